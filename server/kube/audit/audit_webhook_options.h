// kube-apiserver's --audit-webhook-* flags. A value; the defaults are in
// process/config/api_config.h.
#pragma once

#include <cstdint>

#include "absl/time/time.h"

namespace pintle::server::kube {

struct AuditWebhookOptions {
  int64_t buffer_size = 0;  // events that wait
  int64_t batch_max_size = 0;
  absl::Duration batch_max_wait;
  bool throttles = false;
  double throttle_qps = 0;  // batches a second
  int64_t throttle_burst = 0;
  absl::Duration initial_backoff;
  bool truncates = false;
  int64_t truncate_max_batch_bytes = 0, truncate_max_event_bytes = 0;
};

}  // namespace pintle::server::kube

// kube-apiserver's --audit-webhook-* flags. A value.
#pragma once

#include <cstdint>

#include "absl/time/time.h"

namespace pintle::server::kube {

struct AuditWebhookOptions {
  int64_t buffer_size = 10'000;  // events that wait
  int64_t batch_max_size = 400;
  absl::Duration batch_max_wait = absl::Seconds(30);
  bool throttles = true;
  double throttle_qps = 10;  // batches a second
  int64_t throttle_burst = 15;
  absl::Duration initial_backoff = absl::Seconds(10);
  bool truncates = false;
  int64_t truncate_max_batch_bytes = 10 << 20, truncate_max_event_bytes = 100 << 10;
};

}  // namespace pintle::server::kube

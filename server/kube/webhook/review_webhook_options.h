// Where a ReviewWebhook is, and how long its answers count. A value.
#pragma once

#include <string>

#include "absl/time/time.h"
#include "server/kube/webhook/callee.h"

namespace pintle::server::kube {

struct ReviewWebhookOptions {
  Callee callee{};
  std::string version = "v1";
  absl::Duration timeout = absl::Seconds(30);
  absl::Duration positive_ttl{}, negative_ttl{};         // 0: not cached
  absl::Duration retry_delay = absl::Milliseconds(500);  // the first; later ones are longer
};

}  // namespace pintle::server::kube

// The kubeconfig files of webhooks, which are read at startup.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "server/kube/request/config_object.h"
#include "server/kube/webhook/callee.h"

namespace pintle::server::kube {

// The cluster and user of its current context, or without one, those that have no name.
absl::StatusOr<Callee> ReadWebhookKubeconfig(const ConfigFile& origin);

// The credentials for admission webhooks, by "host:port", "*.domain:port" or "*". Port 443 may be
// omitted. Without a "*", the current context's user takes its place.
using WebhookUsers = std::map<std::string, Callee>;
absl::StatusOr<WebhookUsers> ReadWebhookUsers(const ConfigFile& origin);
Callee WithCredentials(Callee callee, const WebhookUsers& users);

}  // namespace pintle::server::kube

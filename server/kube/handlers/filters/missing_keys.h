// Requests that meet a value whose key has yet to come from a KMS plugin
// (docs/decisions/0029-kms.md), or that is damaged. Thread: the call's.
#pragma once

#include "server/kube/handlers/filters/filter.h"

namespace pintle::server::kube {

// From here on, an error that a missing key may have caused is not sent: the request waits for
// the plugin and starts again, or gets 503 if the plugin has failed or the value is damaged.
void DeferErrorsForKeys(const PassPtr& pass);
// Clients take a resource that discovery does not list for gone.
void RejectPartialDiscovery(const PassPtr& pass);

// Whether a role, CRD or APIService that this request has looked for cannot be decrypted yet.
bool LacksServerState(const Call& call);

}  // namespace pintle::server::kube

// Calls to admission webhooks. `hooks` and `request` live until `done` is called, on the exchange's
// thread.
#pragma once

#include "absl/functional/any_invocable.h"
#include "server/kube/admission/admission_request.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// One after another; each may change request.object.
void RunMutatingWebhooks(const CallPtr& call, const WebhookSet::List& hooks,
                         AdmissionRequest& request, absl::AnyInvocable<void(Result<Done>)> done);

// All at once. While a conversion is pending it fails before any call, and can be run again.
void RunValidatingWebhooks(const CallPtr& call, const WebhookSet::List& hooks,
                           AdmissionRequest& request, absl::AnyInvocable<void(Result<Done>)> done);

}  // namespace pintle::server::kube

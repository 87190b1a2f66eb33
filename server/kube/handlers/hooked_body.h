// AskAboutBody: webhooks and admission policies have a say in what is posted to a part of an
// object, too: evictions, bindings and requests for tokens. Thread: the exchange's.
#pragma once

#include "absl/functional/any_invocable.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// Calls `next` with the call's body as they leave it, at once when nobody wants to hear of it; else
// answers with the refusal.
void AskAboutBody(const CallPtr& call, absl::AnyInvocable<void()> next);

}  // namespace pintle::server::kube

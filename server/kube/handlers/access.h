// Access: who asks, and whether they may. Both come before anything else of a request is done.
//
// A façade without an authenticator and an authorizer serves everybody, and listens on loopback
// only. Thread: the exchange's.
#pragma once

#include "absl/functional/any_invocable.h"
#include "net/http/http.h"
#include "server/kube/authorization/attributes.h"
#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

// Calls `next` with who asks; else answers 401. `next` keeps `request` alive.
void Identify(FaceContext& face, const net::HttpRequest& request, const Reply& reply,
              absl::AnyInvocable<void(UserPtr)> next);

// Calls `next` when it is allowed; else answers 403. A refusal rests on a linearizable read: a
// right may have been given through another member.
void Authorize(FaceContext& face, Attributes attributes, const Reply& reply,
               absl::AnyInvocable<void()> next, std::shared_ptr<AuditRecord> audit = nullptr);
// The same without an answer.
void IsAllowed(FaceContext& face, Attributes attributes, net::Executor& executor,
               absl::AnyInvocable<void(Result<Decision>)> done);

// Calls `next` once the node authorizer would not hold up the thread to load the index of pods.
void AfterPodIndex(FaceContext& face, net::Executor& executor, absl::AnyInvocable<void()> next);

}  // namespace pintle::server::kube

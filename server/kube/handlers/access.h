// Whether somebody may do something. Without an authorizer everybody may, and the API listens on
// loopback only. Thread: the call's.
#pragma once

#include "absl/functional/any_invocable.h"
#include "server/kube/authorization/attributes.h"
#include "server/kube/handlers/settle.h"

namespace pintle::server::kube {

// By what this member has applied, and without calling a webhook. Only "allowed" is final.
Decision DecideNow(FaceContext& face, const Attributes& attributes);

// A denial rests on a linearizable read: a right may have been given through another member.
// Errors: as AwaitNeeds.
void AwaitDecision(const CallPtr& call, Wait wait, Attributes attributes,
                   absl::AnyInvocable<void(Result<Decision>)> next);

// The error for a decision that does not allow it.
StatusError DenialOf(const Attributes& attributes, const Decision& decision);

}  // namespace pintle::server::kube

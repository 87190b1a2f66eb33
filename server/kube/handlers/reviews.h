// Reviews: questions about users and their rights, which POST answers. Thread: the exchange's.
#pragma once

#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

void HandleReview(CallPtr call);

// Each answers the call with the review and its status, now or later.
void AnswerAuthenticationReview(CallPtr call, Json review);  // token_reviews.cc
void AnswerAccessReview(CallPtr call, Json review);          // access_reviews.cc

}  // namespace pintle::server::kube

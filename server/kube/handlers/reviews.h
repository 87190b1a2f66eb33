// Reviews: questions about users and their rights, which POST answers. Thread: the exchange's.
#pragma once

#include "server/kube/handlers/call.h"

namespace pintle::server::kube {

void HandleReview(CallPtr call);        // reviews.cc
void HandleTokenRequest(CallPtr call);  // authentication/token_request.cc

// Each answers the call with the review and its status, now or later.
void AnswerAuthenticationReview(CallPtr call, Json review);  // authentication/reviews.cc
void AnswerAccessReview(CallPtr call, Json review);          // authorization/access_reviews.cc

// Reads the body as the type that is given.
Result<Json> ReadReview(Call& call, std::string_view group, std::string_view kind);

}  // namespace pintle::server::kube

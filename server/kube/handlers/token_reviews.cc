// Who asks, and whose a token is, asked by POST.
#include <utility>

#include "object/model/document/path.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/handlers/reviews.h"
#include "server/kube/handlers/settle.h"

namespace pintle::server::kube {
namespace {

void AnswerTokenReview(const CallPtr& call, Json review) {
  const std::string token = StringAt(review, {"spec", "token"});
  if (token.empty())
    return call->reply.SendError(BadRequest("token is required for TokenReview in authentication"));
  auto answer = [call, review](Result<Authenticator::TokenOwner> owner) mutable {
    // Callers cache a review's result, and these errors say nothing about the token.
    if (!owner.ok() && (owner.error().code == 429 || owner.error().lacks_key))
      return call->reply.SendError(owner.error());
    if (!owner.ok()) {
      review["status"] = {{"authenticated", false}};
      const StatusError& error = owner.error();
      review["status"]["error"] = error.code == 401 ? error.cause : error.message;
      return call->reply.Send(201, review);
    }
    review["status"] = {{"authenticated", true}, {"user", UserInfoOf(*owner->user)}};
    if (!owner->audiences.empty()) review["status"]["audiences"] = owner->audiences;
    call->reply.Send(201, review);
  };
  if (call->face.authenticator == nullptr) return answer(InvalidToken());
  AwaitSettled<Authenticator::TokenOwner>(
      call, {Wait::kOutside, Cause::kAuthentication},
      [call, token, audiences = StringsOf(At(review, {"spec", "audiences"}))](auto resume) {
        call->face.authenticator->ReviewToken(token, audiences, call->info.user->name,
                                              call->executor(), std::move(resume));
      },
      std::move(answer));
}

}  // namespace

void AnswerAuthenticationReview(CallPtr call, Json review) {
  if (call->resource().kind == "TokenReview") return AnswerTokenReview(call, std::move(review));
  review["status"] = {{"userInfo", UserInfoOf(*call->info.user)}};
  call->reply.Send(201, review);
}

}  // namespace pintle::server::kube

#include "server/kube/handlers/reviews.h"

#include <utility>

#include "server/kube/handlers/request_body.h"
#include "server/kube/request/write_options.h"

namespace pintle::server::kube {
namespace {

Result<Json> ReadReview(Call& call) {
  KUBE_ASSIGN_OR_RETURN(call.info.options, ParseWriteOptions(call.info, call.request));
  return DecodeRequestObject(call);
}

}  // namespace

void HandleReview(CallPtr call) {
  const Resource& resource = call->resource();
  Result<Json> review = ReadReview(*call);
  if (!review.ok()) return call->reply.SendError(review.error());
  if (resource.group == "authentication.k8s.io")
    return AnswerAuthenticationReview(std::move(call), *std::move(review));
  AnswerAccessReview(std::move(call), *std::move(review));
}

}  // namespace pintle::server::kube

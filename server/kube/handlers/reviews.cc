#include "server/kube/handlers/reviews.h"

#include <utility>

#include "server/kube/registry/object_body.h"
#include "server/kube/request/write_options.h"

namespace pintle::server::kube {

Result<Json> ReadReview(Call& call, std::string_view group, std::string_view kind) {
  KUBE_ASSIGN_OR_RETURN(CommonWriteOptions options,
                        ParseWriteOptions("CreateOptions", call.info.query));
  StrictProblems problems;
  const ExpectedType type{std::string(group), "v1", std::string(kind),
                          call.face.schema.FindByKind(group, "v1", kind)};
  KUBE_ASSIGN_OR_RETURN(Json body, ParseBody(call.request, type.definition, &problems));
  return DecodeAs(type, std::move(body), options.field_validation, std::move(problems),
                  call.reply.warnings);
}

void HandleReview(CallPtr call) {
  const Resource& resource = call->resource();
  Result<Json> review = ReadReview(*call, resource.group, resource.kind);
  if (!review.ok()) return call->reply.SendError(review.error());
  if (resource.group == "authentication.k8s.io")
    return AnswerAuthenticationReview(std::move(call), *std::move(review));
  AnswerAccessReview(std::move(call), *std::move(review));
}

}  // namespace pintle::server::kube

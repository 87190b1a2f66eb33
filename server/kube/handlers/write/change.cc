#include "server/kube/handlers/write/change.h"

#include <utility>

#include "object/text.h"
#include "server/kube/handlers/request_body.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/openapi/decode.h"

namespace pintle::server::kube {

Result<Change> Change::Decode(Call& call) {
  Change change;
  if (call.info.verb == Verb::kUpdate) {
    KUBE_ASSIGN_OR_RETURN(change.document, DecodeRequestObject(call));
    KUBE_RETURN_IF_ERROR(CheckPlace(call.info, change.document));
    return change;
  }
  KUBE_ASSIGN_OR_RETURN(change.patch_type, FindPatchType(call.request.headers.Get("content-type")));
  if (change.patch_type == PatchType::kApply) {
    change.kind = UpdateKind::kApply;
    KUBE_ASSIGN_OR_RETURN(change.applied, ReadApplied(call));
    return change;
  }
  change.kind = UpdateKind::kPatch;
  if (change.patch_type == PatchType::kStrategicMerge && call.resource().shape != nullptr)
    return UnsupportedMediaType(
        "the body of the request was in an unknown format - accepted media types include: "
        "application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml");
  if (call.info.query.Has("force"))
    return InvalidKind("meta.k8s.io", "PatchOptions", "",
                       {{FieldError::Type::kForbidden, "force",
                         "Forbidden: may not be specified for non-apply patch"}});
  absl::StatusOr<Json> parsed = ParseJsonBody(call.request.body, nullptr);
  if (!parsed.ok())
    return BadRequest(StrCat("error decoding patch: ", std::string(parsed.status().message())));
  change.document = *std::move(parsed);
  AuditPatch(call, change.document);
  return change;
}

Result<Json> Change::Of(const RequestInfo& info, const Json& old,
                        std::vector<std::string>& warnings) const {
  if (kind == UpdateKind::kPut) return document;
  const ExpectedType type = BodyTypeOf(info);
  KUBE_ASSIGN_OR_RETURN(Json patched, ApplyPatch(patch_type, old, document, type.definition));
  KUBE_ASSIGN_OR_RETURN(
      Json object, DecodeAs(type, std::move(patched), info.options.field_validation, {}, warnings));
  if (Name(object).empty()) return BadRequest("name must be provided");
  KUBE_RETURN_IF_ERROR(CheckPlace(info, object));
  return object;
}

}  // namespace pintle::server::kube

#include "server/kube/handlers/write/change.h"

#include <utility>

#include "object/model/codec/decode.h"
#include "object/model/document/json_share.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"
#include "server/kube/handlers/request_body.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

Result<Done> CheckPatchOperations(const Json& patch, std::string_view text,
                                  StrictProblems& problems) {
  for (size_t i = 0; patch.is_array() && i < patch.size() && patch[i].is_object(); ++i) {
    for (const auto& [name, value] : patch[i].items()) {
      const bool is_text = name == "op" || name == "path" || name == "from";
      if (is_text && !value.is_string() && !value.is_null())
        return BadRequest(StrCat("error decoding patch: json: cannot unmarshal ", value.type_name(),
                                 " into Go struct field jsonPatchOp.", name, " of type string"));
      if (!is_text && name != "value" && problems.messages.size() < kMaxStrictProblems)
        problems.messages.push_back("unknown field " + Quoted(StrCat("[", i, "].", name)));
    }
  }
  problems.SortAsIn(text);
  for (std::string& message : problems.messages) message.insert(0, "json patch ");
  return Done{};
}

// The body was well-formed, so a result that cannot be decoded is a 422.
StatusError InvalidPatchResult(const Json& patch, StatusError error) {
  if (error.code != 400 || !Contains(error.message, " cannot be handled as a ")) return error;
  FieldErrors errors;
  AddInvalid(errors, "patch", Dump(patch), error.message.substr(error.message.find(": ") + 2));
  return InvalidKind("", "", "", errors);
}

}  // namespace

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
  absl::StatusOr<Json> parsed = ParseJsonBody(call.request.body, &change.problems);
  if (!parsed.ok())
    return BadRequest(StrCat("error decoding patch: ", std::string(parsed.status().message())));
  change.document = *std::move(parsed);
  AuditPatch(call, change.document);
  if (change.patch_type == PatchType::kJson &&
      call.info.options.field_validation != FieldValidation::kIgnore)
    KUBE_RETURN_IF_ERROR(CheckPatchOperations(change.document, call.request.body, change.problems));
  return change;
}

Result<Json> Change::Of(const RequestInfo& info, const Json& old,
                        std::vector<std::string>& warnings) const {
  if (kind == UpdateKind::kPut) return CopySharing(document, old);
  const ExpectedType type = BodyTypeOf(info);
  KUBE_ASSIGN_OR_RETURN(Json patched, ApplyPatch(patch_type, old, document, type.definition));
  Result<Json> object =
      DecodeAs(type, std::move(patched), info.options.field_validation, problems, warnings);
  if (!object.ok()) return InvalidPatchResult(document, std::move(object).error());
  if (Name(*object).empty()) return BadRequest("name must be provided");
  KUBE_RETURN_IF_ERROR(CheckPlace(info, *object));
  return object;
}

}  // namespace pintle::server::kube

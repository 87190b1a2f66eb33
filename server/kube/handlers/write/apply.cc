#include "server/kube/handlers/write/apply.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_replace.h"
#include "object/model/document/path.h"
#include "object/model/ownership/merge.h"
#include "object/text.h"
#include "server/kube/handlers/request_body.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/new_defaults.h"
#include "server/kube/registry/owners.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kLastAppliedAnnotation = "kubectl.kubernetes.io/last-applied-configuration";
constexpr size_t kMaxAnnotationBytes = 256 * 1024;  // of all together

// Upstream has no reason and no better code for it.
StatusError Untyped(const ExpectedType& type, const Json& document,
                    const std::vector<std::string>& problems) {
  std::string list = problems.front();
  if (problems.size() > 1) list = StrCat("errors:\n  ", Join(problems, "\n  "));
  StatusError error;
  error.code = 500;
  error.message = StrCat("failed to create typed patch object (",
                         StringAt(document, {"metadata", "namespace"}), "/", Name(document), "; ",
                         type.group, "/", type.version, ", Kind=", type.kind, "): ", list);
  return error;
}

Result<Done> CheckDocument(const Json& document, const WriteOptions& options,
                           const ExpectedType& type) {
  if (!options.sent.contains("fieldManager"))
    return InvalidKind("meta.k8s.io", "PatchOptions", "",
                       {{FieldError::Type::kRequired, "fieldManager",
                         "Required value: is required for apply patch"}});
  if (!document.is_object()) return BadRequest("error decoding YAML: an object is expected");
  const std::string version = StringAt(document, {"apiVersion"}),
                    kind = StringAt(document, {"kind"});
  if (version != type.group_version() || kind != type.kind)
    return BadRequest(StrCat("invalid object type: ", Contains(version, "/") ? "" : "/", version,
                             ", Kind=", kind));
  if (!At(document, {"metadata", "managedFields"}).is_null())
    return BadRequest("metadata.managedFields must be nil");
  if (type.definition == nullptr) return Done{};
  const std::vector<std::string> problems = ownership::ProblemsOf(document, type.definition);
  if (!problems.empty()) return Untyped(type, document, problems);
  return Done{};
}

// By manager, as people read it; clients take the causes.
StatusError ApplyConflict(const std::vector<ownership::Conflict>& conflicts) {
  StatusError error;
  error.code = 409;
  error.reason = "Conflict";
  Json& causes = error.details["causes"] = Json::array();
  std::string list;
  const std::string* manager = nullptr;
  for (const ownership::Conflict& each : conflicts) {
    causes.push_back({{"reason", "FieldManagerConflict"},
                      {"message", StrCat("conflict with ", each.manager)},
                      {"field", each.field}});
    if (manager == nullptr || *manager != each.manager)
      StrAppend(&list, list.empty() ? "" : "\n", "conflicts with ", each.manager, ":");
    manager = &each.manager;
    StrAppend(&list, "\n- ", each.field);
  }
  error.message = StrCat("Apply failed with ", conflicts.size(), " conflicts: ", list);
  if (conflicts.size() == 1)
    error.message = StrCat("Apply failed with 1 conflict: conflict with ", conflicts[0].manager,
                           ": ", conflicts[0].field);
  return error;
}

// An object that `kubectl apply` made stays readable for it.
void KeepLastApplied(Json& object, const std::string& text) {
  if (StringAt(object, {"metadata", "annotations", kLastAppliedAnnotation}).empty()) return;
  Json& annotations = object["metadata"]["annotations"];
  annotations[kLastAppliedAnnotation] = text;
  size_t bytes = 0;
  for (const auto& [name, value] : annotations.items())
    bytes += name.size() + (value.is_string() ? value.get_ref<const std::string&>().size() : 0);
  if (bytes > kMaxAnnotationBytes) annotations.erase(kLastAppliedAnnotation);
}

std::string TextOf(Json document) {
  if (const auto metadata = document.find("metadata");
      metadata != document.end() && metadata->is_object()) {
    const auto annotations = metadata->find("annotations");
    if (annotations != metadata->end() && annotations->is_object())
      annotations->erase(kLastAppliedAnnotation);
  }
  // As Go writes it, or the next client-side apply would find a change.
  return absl::StrReplaceAll(Dump(document),
                             {{"<", "\\u003c"}, {">", "\\u003e"}, {"&", "\\u0026"}}) +
         "\n";
}

}  // namespace

Result<AppliedConfiguration> ReadApplied(Call& call) {
  const WriteOptions& options = call.info.options;
  const ExpectedType type = BodyTypeOf(call.info);
  StrictProblems problems;
  KUBE_ASSIGN_OR_RETURN(Json document, ParseYaml(call.request.body, &problems));
  if (document.is_structured())
    KUBE_RETURN_IF_ERROR(CheckListedObjects(call.resource(), document, nullptr));
  AuditPatch(call, document);
  KUBE_RETURN_IF_ERROR(CheckDocument(document, options, type));
  if (options.field_validation == FieldValidation::kStrict && !problems.yaml.empty())
    return BadRequest(
        "error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n  " +
        Join(problems.yaml, "\n  "));
  AppliedConfiguration applied;
  applied.force = options.force;
  if (options.field_manager == "kubectl") applied.text = TextOf(document);
  // Only a copy is decoded: false, 0, "" and null are applied like any other value.
  KUBE_RETURN_IF_ERROR(
      DecodeAs(type, document, options.field_validation, std::move(problems), call.reply.warnings));
  MakeObject(document, "metadata");
  applied.document = std::move(document);
  return applied;
}

Result<Json> ApplyTo(const AppliedConfiguration& applied, WriteAttempt& attempt, const Json& old) {
  const Resource& resource = *attempt.context.info.resource;
  Json object = old;
  Json owners = old.empty() ? Json() : TakeOwners(object);
  OwnedWrite owned(attempt);
  const std::vector<ownership::Conflict> conflicts =
      ownership::Apply(object, owners, applied.document, owned.write(), applied.force);
  KUBE_RETURN_IF_ERROR(owned.conversion_result());
  if (!conflicts.empty()) return ApplyConflict(conflicts);
  KUBE_RETURN_IF_ERROR(CheckListedObjects(resource, object, &old));
  std::vector<std::string> no_warnings;
  ExpectedType type = BodyTypeOf(attempt.context.info);
  type.nulls = Nulls::kKeep;
  KUBE_ASSIGN_OR_RETURN(
      object, DecodeAs(type, std::move(object), FieldValidation::kIgnore, {}, no_warnings));
  if (resource.has_status && At(object, {"status"}).is_null() && !old.contains("status"))
    object.erase("status");
  if (!applied.text.empty()) KeepLastApplied(object, applied.text);
  if (attempt.context.info.handler() != SubresourceHandler::kScale) {
    resource.set_defaults(object);
    if (attempt.stored) AddNewDefaults(attempt, object);
  }
  PutOwners(object, std::move(owners));
  return object;
}

}  // namespace pintle::server::kube

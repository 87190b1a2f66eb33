// Create, update and patch: from the request to a plan, and from the plan's outcome to the answer.
#include <utility>

#include "server/kube/handlers/apply.h"
#include "server/kube/handlers/call.h"
#include "server/kube/handlers/with_lease.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/patch.h"
#include "server/kube/meta/text.h"
#include "server/kube/registry/object_body.h"
#include "server/kube/registry/owners.h"
#include "server/kube/registry/plans.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/response/table.h"

namespace pintle::server::kube {
namespace {

UpdateScope ScopeOf(const Call& call) {
  const std::string_view subresource = call.info.subresource_name();
  if (subresource == "status" || subresource == "approval") return UpdateScope::kStatus;
  if (call.info.subresource_name() == "finalize") return UpdateScope::kFinalize;
  return UpdateScope::kMain;
}

// The URL says where; the object may repeat it.
Result<Done> SettlePlace(const Call& call, Json& object) {
  const Resource& resource = call.resource();
  Json& metadata = object["metadata"];
  if (!resource.namespaced) {
    metadata.erase("namespace");
    return Done{};
  }
  const std::string own = StringAt(object, {"metadata", "namespace"});
  if (!own.empty() && own != call.info.name_space)
    return BadRequest(
        "the namespace of the provided object does not match the namespace sent on the request");
  metadata["namespace"] = call.info.name_space;
  return Done{};
}

Result<Json> DecodeRequestObject(const Call& call, FieldValidation validation,
                                 std::vector<std::string>& warnings) {
  StrictProblems problems;
  const ExpectedType type = TypeOf(call.resource(), call.face.schema);
  if (type.shape != nullptr && Contains(call.request.headers.Get("content-type"), kProtobufType))
    return UnsupportedMediaType(
        "the body of the request was in an unknown format - accepted media types include: "
        "application/json, application/yaml");
  KUBE_ASSIGN_OR_RETURN(Json body, ParseBody(call.request, type.definition, &problems));
  KUBE_ASSIGN_OR_RETURN(Json object,
                        DecodeAs(type, std::move(body), validation, std::move(problems), warnings));
  call.resource().set_defaults(object);
  KUBE_RETURN_IF_ERROR(SettlePlace(call, object));
  return object;
}

Result<Json> ReadNewObject(const Call& call, FieldValidation validation,
                           std::vector<std::string>& warnings) {
  KUBE_ASSIGN_OR_RETURN(Json object, DecodeRequestObject(call, validation, warnings));
  if (!StringAt(object, {"metadata", "resourceVersion"}).empty())
    return BadRequest("resourceVersion should not be set on objects to be created");
  OwnNewObject(ContextOf(call, kv::LeaseId()), object);
  return object;
}

// Each plan changes the object. Few creates are planned twice: those read their request again, and
// no copy is made for the others.
MakePlanner CreatePlanners(const CallPtr& call, FieldValidation validation, Json object) {
  const auto first = std::make_shared<Json>(std::move(object));
  return [call, validation, first](kv::LeaseId lease) -> Planner {
    return [call, validation, first,
            context = ContextOf(*call, lease)](const kv::ReadView& view) -> Result<WritePlan> {
      if (!first->is_null()) return PlanCreate(context, std::exchange(*first, nullptr), view);
      std::vector<std::string> known_warnings;
      KUBE_ASSIGN_OR_RETURN(Json again, ReadNewObject(*call, validation, known_warnings));
      return PlanCreate(context, std::move(again), view);
    };
  };
}

MakePlanner UpdatePlanners(const CallPtr& call, UpdateInput input) {
  return [call, input = std::move(input)](kv::LeaseId lease) -> Planner {
    UpdateInput leased = input;
    leased.context = ContextOf(*call, lease);
    return
        [leased = std::move(leased)](const kv::ReadView& view) { return PlanUpdate(leased, view); };
  };
}

void Write(const CallPtr& call, WriteOptions options, MakePlanner make_planner) {
  WriteWithLease(call, options, std::move(make_planner),
                 [call](Result<WritePlan> outcome) { SendWritten(*call, std::move(outcome)); });
}

Result<Json> CheckPutObject(const Call& call, Json object) {
  const std::string name = Name(object);
  if (name.empty()) {
    object["metadata"]["name"] = call.info.name;
  } else if (name != call.info.name) {
    return BadRequest(StrCat("the name of the object (", name,
                             ") does not match the name on the URL (", call.info.name, ")"));
  }
  return object;
}

struct PatchInput {
  PatchType type = PatchType::kMerge;
  Json document;
  FieldValidation validation = FieldValidation::kWarn;
  ExpectedType expected;
  const Resource* resource = nullptr;
  std::shared_ptr<std::vector<std::string>> warnings;
  StrictProblems problems;  // of the document's text
};

Result<Json> PatchObject(const PatchInput& input, const Json& old) {
  KUBE_ASSIGN_OR_RETURN(Json patched,
                        ApplyPatch(input.type, old, input.document, input.expected.definition));
  input.warnings->clear();  // this attempt's count, not an earlier one's
  KUBE_ASSIGN_OR_RETURN(Json object, DecodeAs(input.expected, std::move(patched), input.validation,
                                              input.problems, *input.warnings));
  input.resource->set_defaults(object);
  if (At(object, {"metadata", "namespace"}) != At(old, {"metadata", "namespace"}))
    return BadRequest(
        "the namespace of the provided object does not match the namespace sent on "
        "the request");
  return object;
}

Result<PatchInput> MakePatchInput(Call& call, PatchType type, const CommonWriteOptions& options) {
  PatchInput input;
  input.type = type;
  if (call.info.query.Has("force"))
    return InvalidKind("meta.k8s.io", "PatchOptions", "",
                       {{FieldError::Type::kForbidden, "force",
                         "Forbidden: may not be specified for non-apply patch"}});
  absl::StatusOr<Json> parsed = ParseJsonBody(call.request.body, nullptr);
  if (!parsed.ok())
    return BadRequest(StrCat("error decoding patch: ", std::string(parsed.status().message())));
  input.document = *std::move(parsed);
  input.validation = options.field_validation;
  input.expected = TypeOf(call.resource(), call.face.schema);
  input.resource = &call.resource();
  input.warnings = std::make_shared<std::vector<std::string>>();
  return input;
}

// What apply creates where there is nothing yet.
Result<Json> AppliedAsNew(const Call& call, const AppliedConfiguration& applied,
                          const PlanContext& context) {
  KUBE_ASSIGN_OR_RETURN(Json object, ApplyTo(applied, context, UpdateScope::kMain, Json::object()));
  KUBE_RETURN_IF_ERROR(SettlePlace(call, object));
  return CheckPutObject(call, std::move(object));
}

// Whether its name and namespace are those of the URL.
Result<Done> CheckPlace(const Call& call, const AppliedConfiguration& applied) {
  Json place = {{"metadata", At(applied.document, {"metadata"})}};
  KUBE_RETURN_IF_ERROR(SettlePlace(call, place));
  KUBE_RETURN_IF_ERROR(CheckPutObject(call, std::move(place)));
  return Done{};
}

Result<Done> StartCreate(const CallPtr& call) {
  KUBE_ASSIGN_OR_RETURN(CommonWriteOptions options,
                        ParseWriteOptions("CreateOptions", call->info.query));
  KUBE_ASSIGN_OR_RETURN(Json object,
                        ReadNewObject(*call, options.field_validation, call->reply.warnings));
  Write(call, {options.dry_run}, CreatePlanners(call, options.field_validation, std::move(object)));
  return Done{};
}

Result<Done> StartUpdate(const CallPtr& call) {
  KUBE_ASSIGN_OR_RETURN(CommonWriteOptions options,
                        ParseWriteOptions("UpdateOptions", call->info.query));
  KUBE_ASSIGN_OR_RETURN(Json decoded,
                        DecodeRequestObject(*call, options.field_validation, call->reply.warnings));
  KUBE_ASSIGN_OR_RETURN(Json checked, CheckPutObject(*call, std::move(decoded)));
  const auto object = std::make_shared<const Json>(std::move(checked));
  UpdateInput input;
  input.scope = ScopeOf(*call);
  input.subresource = call->info.subresource;
  input.name = call->info.name;
  input.change = [object](const Json&) -> Result<Json> { return *object; };
  // Who names a version means an object that is there: a late writer must not bring it back.
  const std::string version = StringAt(*object, {"metadata", "resourceVersion"});
  if (call->resource().create_on_update && input.scope == UpdateScope::kMain &&
      (version.empty() || version == "0")) {
    input.create = [call, object]() -> Result<Json> {
      Json created = *object;
      OwnNewObject(ContextOf(*call, kv::LeaseId()), created);
      return created;
    };
  }
  Write(call, {options.dry_run}, UpdatePlanners(call, std::move(input)));
  return Done{};
}

Result<Done> StartApply(const CallPtr& call, const CommonWriteOptions& options) {
  const ExpectedType type = TypeOf(call->resource(), call->face.schema);
  KUBE_ASSIGN_OR_RETURN(AppliedConfiguration read, ReadApplied(*call, options, type));
  const auto applied = std::make_shared<const AppliedConfiguration>(std::move(read));
  const PlanContext context = ContextOf(*call, kv::LeaseId());
  UpdateInput input;
  input.scope = ScopeOf(*call);
  input.subresource = call->info.subresource;
  input.name = call->info.name;
  input.is_patch = true;
  input.is_apply = true;
  if (call->info.subresource == nullptr) {
    KUBE_RETURN_IF_ERROR(CheckPlace(*call, *applied));
    input.create = [call, applied, context] { return AppliedAsNew(*call, *applied, context); };
  }
  input.change = [applied, context, scope = input.scope](const Json& old) {
    return ApplyTo(*applied, context, scope, old);
  };
  Write(call, {options.dry_run}, UpdatePlanners(call, std::move(input)));
  return Done{};
}

Result<Done> StartPatch(const CallPtr& call) {
  KUBE_ASSIGN_OR_RETURN(CommonWriteOptions options,
                        ParseWriteOptions("PatchOptions", call->info.query));
  KUBE_ASSIGN_OR_RETURN(PatchType type, FindPatchType(call->request.headers.Get("content-type")));
  if (type == PatchType::kApply) return StartApply(call, options);
  if (type == PatchType::kStrategicMerge && call->resource().shape != nullptr)
    return UnsupportedMediaType(
        "the body of the request was in an unknown format - accepted media types include: "
        "application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml");
  KUBE_ASSIGN_OR_RETURN(PatchInput patch, MakePatchInput(*call, type, options));
  UpdateInput input;
  input.scope = ScopeOf(*call);
  input.subresource = call->info.subresource;
  input.name = call->info.name;
  input.is_patch = true;
  const std::shared_ptr<std::vector<std::string>> warnings = patch.warnings;
  input.change = [patch = std::move(patch)](const Json& old) { return PatchObject(patch, old); };
  WriteWithLease(call, {options.dry_run}, UpdatePlanners(call, std::move(input)),
                 [call, warnings](Result<WritePlan> outcome) {
                   std::vector<std::string>& all = call->reply.warnings;
                   all.insert(all.end(), warnings->begin(), warnings->end());
                   SendWritten(*call, std::move(outcome));
                 });
  return Done{};
}

}  // namespace

void HandleCreate(CallPtr call) {
  if (Result<Done> started = StartCreate(call); !started.ok())
    call->reply.SendError(started.error());
}

void HandleUpdate(CallPtr call) {
  if (Result<Done> started = StartUpdate(call); !started.ok())
    call->reply.SendError(started.error());
}

void HandlePatch(CallPtr call) {
  if (Result<Done> started = StartPatch(call); !started.ok())
    call->reply.SendError(started.error());
}

}  // namespace pintle::server::kube

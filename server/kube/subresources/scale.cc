// The scale subresource: an autoscaling/v1 Scale as a window on spec.replicas.
#include <algorithm>
#include <utility>

#include "server/kube/handlers/apply.h"
#include "server/kube/handlers/call.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/with_lease.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/meta/patch.h"
#include "server/kube/meta/text.h"
#include "server/kube/registry/object_body.h"
#include "server/kube/registry/plans.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

// A ReplicationController's selector is a plain map, that of newer kinds has parts.
std::string SelectorText(const Json& selector) {
  const bool plain = std::any_of(selector.begin(), selector.end(),
                                 [](const Json& part) { return part.is_string(); });
  return plain ? FormatLabels(selector) : FormatLabelSelector(selector);
}

// Kinds with a scale of their own say where its parts are.
int64_t CountOf(const Json& number) {
  return number.is_number_integer() ? number.get<int64_t>() : 0;
}

Json ScaleOf(const Resource& resource, const Json& object) {
  Json metadata = Json::object();
  for (const char* name : {"name", "namespace", "uid", "resourceVersion", "creationTimestamp"}) {
    const Json& value = At(object, {"metadata", name});
    if (!value.is_null()) metadata[name] = value;
  }
  Json spec = Json::object();
  const ScalePaths& own = resource.scale;
  const int64_t replicas =
      own.wanted != nullptr ? CountOf(own.wanted(object)) : IntAt(object, {"spec", "replicas"});
  if (replicas != 0) spec["replicas"] = replicas;
  Json status = {{"replicas", own.present != nullptr ? CountOf(own.present(object))
                                                     : IntAt(object, {"status", "replicas"})}};
  const std::string selector = own.selector != nullptr
                                   ? own.selector(object)
                                   : SelectorText(At(object, {"spec", "selector"}));
  if (!selector.empty()) status["selector"] = selector;
  return {{"kind", "Scale"},
          {"apiVersion", "autoscaling/v1"},
          {"metadata", std::move(metadata)},
          {"spec", std::move(spec)},
          {"status", std::move(status)}};
}

ExpectedType ScaleType(const Schema& schema) {
  return {"autoscaling", "v1", "Scale", schema.FindByKind("autoscaling", "v1", "Scale")};
}

// `old` with the replicas, and the precondition, that `scale` asks for.
Result<Json> ApplyScale(const Resource& resource, const Json& scale, const Json& old) {
  const std::string name = Name(old);
  if (!Name(scale).empty() && Name(scale) != name)
    return BadRequest(StrCat("the name of the object (", Name(scale),
                             ") does not match the name on the URL (", name, ")"));
  const int64_t replicas = IntAt(scale, {"spec", "replicas"});
  if (replicas < 0) {
    FieldErrors errors;
    AddInvalid(errors, "spec.replicas", replicas, "must be greater than or equal to 0");
    return InvalidKind("autoscaling", "Scale", name, errors);
  }
  Json object = old;
  if (resource.scale.set != nullptr) {
    resource.scale.set(object, replicas);
  } else {
    object["spec"]["replicas"] = replicas;
  }
  object["metadata"]["resourceVersion"] = StringAt(scale, {"metadata", "resourceVersion"});
  if (const std::string uid = Uid(scale); !uid.empty()) object["metadata"]["uid"] = uid;
  return object;
}

using Change = std::function<Result<Json>(const Json& old)>;

Result<Change> PatchedScale(const Call& call, PatchType patch_type,
                            const CommonWriteOptions& options) {
  absl::StatusOr<Json> document = ParseJsonBody(call.request.body, nullptr);
  if (!document.ok())
    return BadRequest(StrCat("error decoding patch: ", std::string(document.status().message())));
  return Change([&resource = call.resource(), type = ScaleType(call.face.schema), patch_type,
                 options, document = *std::move(document)](const Json& old) -> Result<Json> {
    std::vector<std::string> warnings;
    KUBE_ASSIGN_OR_RETURN(
        Json patched, ApplyPatch(patch_type, ScaleOf(resource, old), document, type.definition));
    KUBE_ASSIGN_OR_RETURN(Json scale, DecodeAs(type, std::move(patched), options.field_validation,
                                               StrictProblems(), warnings));
    return ApplyScale(resource, scale, old);
  });
}

// Applied replicas are owned in the object that is scaled.
Result<Change> AppliedScale(Call& call, const PlanContext& context,
                            const CommonWriteOptions& options) {
  KUBE_ASSIGN_OR_RETURN(AppliedConfiguration applied,
                        ReadApplied(call, options, ScaleType(call.face.schema)));
  applied.text.clear();
  applied.document["kind"] = call.resource().kind;
  applied.document["apiVersion"] = call.resource().group_version();
  applied.document.erase("status");
  // Permission to scale does not cover labels, finalizers or owners.
  applied.document["metadata"] = ScaleOf(call.resource(), applied.document)["metadata"];
  if (const ScalePaths& own = call.resource().scale; own.set != nullptr) {
    const int64_t replicas = IntAt(applied.document, {"spec", "replicas"});
    applied.document.erase("spec");
    own.set(applied.document, replicas);
  }
  return Change([applied = std::move(applied), context](const Json& old) {
    return ApplyTo(applied, context, UpdateScope::kMain, old);
  });
}

Result<Change> PutScale(Call& call, const CommonWriteOptions& options) {
  const ExpectedType type = ScaleType(call.face.schema);
  StrictProblems problems;
  KUBE_ASSIGN_OR_RETURN(Json body, ParseBody(call.request, type.definition, &problems));
  KUBE_ASSIGN_OR_RETURN(Json scale, DecodeAs(type, std::move(body), options.field_validation,
                                             std::move(problems), call.reply.warnings));
  return Change([&resource = call.resource(), scale = std::move(scale)](const Json& old) {
    return ApplyScale(resource, scale, old);
  });
}

Result<Change> ScaleChange(Call& call, UpdateInput& input) {
  KUBE_ASSIGN_OR_RETURN(
      CommonWriteOptions options,
      ParseWriteOptions(input.is_patch ? "PatchOptions" : "UpdateOptions", call.info.query));
  if (!input.is_patch) return PutScale(call, options);
  KUBE_ASSIGN_OR_RETURN(PatchType type, FindPatchType(call.request.headers.Get("content-type")));
  input.is_apply = type == PatchType::kApply;
  return input.is_apply ? AppliedScale(call, input.context, options)
                        : PatchedScale(call, type, options);
}

Result<Done> StartScale(const CallPtr& call) {
  UpdateInput input;
  input.context = ContextOf(*call, kv::LeaseId());
  input.name = call->info.name;
  input.is_patch = call->info.verb == Verb::kPatch;
  KUBE_ASSIGN_OR_RETURN(input.change, ScaleChange(*call, input));
  const bool dry_run = call->info.query.Has("dryRun");  // checked by now
  RunCallWrite(
      call, {dry_run},
      [input = std::move(input)](const kv::ReadView& view) { return PlanUpdate(input, view); },
      [call](Result<WritePlan> outcome) {
        if (!outcome.ok()) return call->reply.SendError(outcome.error());
        call->reply.Send(200, ScaleOf(call->resource(), outcome->object));
      });
  return Done{};
}

}  // namespace

void HandleScaleGet(CallPtr call) {
  WithObject(call, [call](const Result<Json>& object) {
    if (!object.ok()) return call->reply.SendError(object.error());
    call->reply.Send(200, ScaleOf(call->resource(), *object));
  });
}

void HandleScaleWrite(CallPtr call) {
  if (Result<Done> started = StartScale(call); !started.ok())
    call->reply.SendError(started.error());
}

}  // namespace pintle::server::kube

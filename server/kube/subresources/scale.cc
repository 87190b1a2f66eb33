// The scale subresource: an autoscaling/v1 Scale as a window on spec.replicas.
#include <algorithm>
#include <utility>

#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/write/change.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/owners.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/validation.h"
#include "server/kube/subresources/subresources.h"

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

// `object` with the replicas, and the precondition, that `scale` asks for.
Result<Json> ApplyScale(const Resource& resource, const Json& scale, Json object) {
  const std::string name = Name(object);
  const int64_t replicas = IntAt(scale, {"spec", "replicas"});
  if (replicas < 0) {
    FieldErrors errors;
    AddInvalid(errors, "spec.replicas", replicas, "must be greater than or equal to 0");
    return InvalidKind("autoscaling", "Scale", name, errors);
  }
  if (resource.scale.set != nullptr) {
    resource.scale.set(object, replicas);
  } else {
    object["spec"]["replicas"] = replicas;
  }
  object["metadata"]["resourceVersion"] = StringAt(scale, {"metadata", "resourceVersion"});
  if (const std::string uid = Uid(scale); !uid.empty()) object["metadata"]["uid"] = uid;
  return object;
}

// A Scale has no field for zero replicas, so the writer has removed it and nobody owns it. The next
// apply of the parent, such as helm's, then has no conflict.
void DisownReplicas(const RequestInfo& info, Json& parent) {
  Json owners = TakeOwners(parent);
  if (!owners.is_array()) return;
  std::erase_if(owners.get_ref<Json::array_t&>(), [&](const Json& entry) {
    return At(entry, {"subresource"}) == "scale" && At(entry, {"operation"}) == "Update" &&
           At(entry, {"manager"}) == info.options.field_manager;
  });
  PutOwners(parent, std::move(owners));
}

// Applied replicas are owned in the object that is scaled.
void RetargetToParent(const Resource& resource, AppliedConfiguration& applied) {
  applied.text.clear();
  applied.document["kind"] = resource.kind;
  applied.document["apiVersion"] = resource.group_version();
  applied.document.erase("status");
  // Permission to scale does not cover labels, finalizers or owners.
  applied.document["metadata"] = ScaleOf(resource, applied.document)["metadata"];
  if (const ScalePaths& own = resource.scale; own.set != nullptr) {
    const int64_t replicas = IntAt(applied.document, {"spec", "replicas"});
    applied.document.erase("spec");
    own.set(applied.document, replicas);
  }
}

// Admission sees the Scale. Its parent is attempt.plan.object throughout.
class ScaleOperation final : public WriteOperation {
 public:
  explicit ScaleOperation(Change change) : change_(std::move(change)) {}

  Result<Done> Begin(WriteAttempt& attempt) override {
    const RequestInfo& info = attempt.context.info;
    KUBE_RETURN_IF_ERROR(RequireStored(attempt));
    const Json& stored = attempt.stored->object;
    old_scale_ = ScaleOf(*info.resource, stored);
    attempt.operation = Operation::kUpdate;
    attempt.old = &old_scale_;
    if (change_.kind == UpdateKind::kApply) {
      KUBE_ASSIGN_OR_RETURN(attempt.plan.object, ApplyTo(change_.applied, attempt, stored));
      attempt.object = ScaleOf(*info.resource, attempt.plan.object);
    } else {
      attempt.plan.object = stored;
      KUBE_ASSIGN_OR_RETURN(attempt.object, change_.Of(info, old_scale_, attempt.warnings));
    }
    return Done{};
  }

  Result<Done> Validate(WriteAttempt& attempt) override {
    const RequestInfo& info = attempt.context.info;
    Json& parent = attempt.plan.object;
    KUBE_RETURN_IF_ERROR(CheckPlace(info, attempt.object));
    KUBE_ASSIGN_OR_RETURN(parent, ApplyScale(*info.resource, attempt.object, std::move(parent)));
    // The resourceVersion of a Scale is optional even where its parent's is not.
    const bool unconditional = StringAt(parent, {"metadata", "resourceVersion"}).empty();
    if (unconditional) SetResourceVersion(parent, attempt.stored->mod_revision);
    if (change_.kind != UpdateKind::kApply) {
      KUBE_RETURN_IF_ERROR(RecordOwners(attempt, parent));
      if (IntAt(attempt.object, {"spec", "replicas"}) == 0) DisownReplicas(info, parent);
    }
    KUBE_RETURN_IF_ERROR(PrepareUpdate(attempt, parent, change_.kind));
    attempt.object = ScaleOf(*info.resource, parent);
    return Done{};
  }

  Result<Done> Plan(WriteAttempt& /*attempt*/) override { return Done{}; }

  void Respond(const CallPtr& call, WritePlan plan) override {
    call->reply.Send(200, ScaleOf(call->resource(), plan.object));
  }

 private:
  const Change change_;
  Json old_scale_;
};

}  // namespace

void HandleScaleGet(CallPtr call) {
  WithObject(call, [call](const Result<Json>& object) {
    if (!object.ok()) return call->reply.SendError(object.error());
    call->reply.Send(200, ScaleOf(call->resource(), *object));
  });
}

Result<OperationPtr> MakeScale(Call& call) {
  KUBE_ASSIGN_OR_RETURN(Change change, Change::Decode(call));
  if (change.kind == UpdateKind::kApply) RetargetToParent(call.resource(), change.applied);
  return OperationPtr(std::make_unique<ScaleOperation>(std::move(change)));
}

}  // namespace pintle::server::kube

// The scale subresource: an autoscaling/v1 Scale as a window on spec.replicas.
#include <algorithm>
#include <cstdint>
#include <map>
#include <tuple>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"
#include "server/kube/handlers/list_options.h"
#include "server/kube/handlers/write/change.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/owners.h"
#include "server/kube/request/registry.h"
#include "server/kube/response/table.h"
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

// Only a custom resource can lack them. Its Scale would show 0, which a client then writes back.
bool LacksReplicas(const Resource& resource, const Json& object) {
  return resource.scale.wanted != nullptr && resource.scale.wanted(object).is_null();
}

// As in kube-apiserver, a patch is applied to this number if there are no replicas, since a Scale
// does not tell 0 from none.
constexpr int64_t kNoReplicas = INT32_MIN;

// `problem` ends the sentence.
std::string AboutReplicasField(const Resource& resource, std::string_view problem) {
  Json object = Json::object();
  resource.scale.set(object, 1);
  std::string path;
  for (const Json* part = &object; part->is_object() && !part->empty(); part = &*part->begin())
    StrAppend(&path, ".", part->begin().key());
  return StrCat("the spec replicas field ", Quoted(path), " ", problem);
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

void SendScale(const Call& call, const Json& parent) {
  Resource scales;
  scales.group = "autoscaling";
  scales.kind = "Scale";
  scales.columns = {NameColumn(),
                    {"Desired", "integer", "", "The desired number of replicas."},
                    {"Available", "integer", "", "The observed number of replicas."},
                    AgeColumn()};
  scales.row = [](const Json& scale) {
    return std::vector<Json>{Name(scale), IntAt(scale, {"spec", "replicas"}),
                             IntAt(scale, {"status", "replicas"}), ObjectAge(scale)};
  };
  const Result<Json> rendered =
      RenderObject(scales, call.form, ScaleOf(call.resource(), parent), call.now());
  rendered.ok() ? call.reply.Send(200, *rendered) : call.reply.SendError(rendered.error());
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

// The path of the replicas. Without `paths`, that of a Scale.
ownership::FieldSet ReplicasField(const ScalePaths& paths = {}) {
  Json object = Json::object();
  if (paths.set != nullptr) paths.set(object, 1);
  if (paths.set == nullptr) object["spec"]["replicas"] = 1;
  ownership::FieldSet set = Json::object(), *node = &set;
  for (const Json* part = &object; part->is_object() && !part->empty(); part = &*part->begin())
    node = &((*node)["f:" + part->begin().key()] = Json::object());
  return set;
}

// What an entry of the parent owns of the replicas, whose path depends on a CRD's version.
ownership::FieldSet OwnedReplicas(const PlanContext& context, const Json& entry) {
  const Resource& own = *context.info.resource;
  const std::string version = StringAt(entry, {"apiVersion"});
  const Resource* row =
      context.registry->Find(own.group, version.substr(version.find('/') + 1), own.plural);
  return ownership::Common(ReplicasField((row == nullptr ? own : *row).scale),
                           At(entry, {"fieldsV1"}));
}

// The managers of a Scale are those of its parent's replicas.
Json ManagersOfScale(const PlanContext& context, const Json& parent) {
  Json managers = Json::array();
  for (const Json& entry : At(parent, {"metadata", "managedFields"})) {
    if (OwnedReplicas(context, entry).empty()) continue;
    managers.push_back(entry);
    managers.back()["apiVersion"] = "autoscaling/v1";
    managers.back()["fieldsV1"] = ReplicasField();
  }
  return managers;
}

void ReturnManagers(const PlanContext& context, const Json& of_scale, Json& parent) {
  const auto id = [](const Json& entry) {
    return std::tuple(StringAt(entry, {"manager"}), StringAt(entry, {"operation"}),
                      StringAt(entry, {"subresource"}));
  };
  std::map<decltype(id(parent)), Json> gained;
  for (const Json& entry : of_scale) {
    if (!ownership::Common(ReplicasField(), At(entry, {"fieldsV1"})).empty())
      gained[id(entry)] = entry;
  }
  Json managers = Json::array();
  for (Json& entry : TakeOwners(parent)) {
    const ownership::FieldSet owned = OwnedReplicas(context, entry);
    if (!owned.empty() && gained.erase(id(entry)) == 0) ownership::Remove(entry["fieldsV1"], owned);
    if (!At(entry, {"fieldsV1"}).empty()) managers.push_back(std::move(entry));
  }
  for (auto& [key, entry] : gained) {
    entry.erase("time");  // as upstream
    entry["apiVersion"] = context.info.resource->group_version();
    entry["fieldsV1"] = ReplicasField(context.info.resource->scale);
    managers.push_back(std::move(entry));
  }
  ownership::SortEntries(managers);
  PutOwners(parent, std::move(managers));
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
    attempt.plan.object = stored;
    Json managers = ManagersOfScale(attempt.context, stored);
    const bool lacks_replicas = LacksReplicas(*info.resource, stored);
    bool has_replicas = true;
    if (change_.kind == UpdateKind::kApply) {
      has_replicas = !At(change_.applied.document, {"spec", "replicas"}).is_null();
      Json managed = old_scale_;
      PutOwners(managed, std::move(managers));
      KUBE_ASSIGN_OR_RETURN(attempt.object, ApplyTo(change_.applied, attempt, managed));
      managers = TakeOwners(attempt.object);
    } else {
      Json marked = old_scale_;
      if (lacks_replicas) marked["spec"]["replicas"] = kNoReplicas;
      KUBE_ASSIGN_OR_RETURN(attempt.object, change_.Of(info, marked, attempt.warnings));
      has_replicas = IntAt(attempt.object, {"spec", "replicas"}) != kNoReplicas;
      ownership::RecordUpdate(managers, old_scale_, attempt.object, OwnedWrite(attempt).write());
    }
    if (lacks_replicas && !has_replicas)
      return BadRequest(AboutReplicasField(*info.resource, "cannot be empty"));
    ReturnManagers(attempt.context, managers, attempt.plan.object);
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
    KUBE_RETURN_IF_ERROR(PrepareUpdate(attempt, parent, change_.kind));
    attempt.object = ScaleOf(*info.resource, parent);
    return Done{};
  }

  Result<Done> Plan(WriteAttempt& /*attempt*/) override { return Done{}; }

  void Respond(const CallPtr& call, WritePlan plan) override { SendScale(*call, plan.object); }

 private:
  const Change change_;
  Json old_scale_;
};

}  // namespace

void HandleScaleGet(CallPtr call) {
  WithObject(call, [call](const Result<Json>& object) {
    if (!object.ok()) return call->reply.SendError(object.error());
    if (LacksReplicas(call->resource(), *object))
      return call->reply.SendError(
          InternalError(AboutReplicasField(call->resource(), "does not exist")));
    SendScale(*call, *object);
  });
}

Result<OperationPtr> MakeScale(Call& call) {
  KUBE_ASSIGN_OR_RETURN(Change change, Change::Decode(call));
  return OperationPtr(std::make_unique<ScaleOperation>(std::move(change)));
}

}  // namespace pintle::server::kube

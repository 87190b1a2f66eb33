#include "server/kube/controlplane/flow_keeper.h"

#include <algorithm>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/apiserver/flow_defaults.h"
#include "object/model/kinds/typed_equal.h"
#include "object/times.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/server_write.h"
#include "server/kube/storage/server_leases.h"

namespace pintle::server::kube {
namespace {

constexpr char kAutoUpdateSpec[] = "apf.kubernetes.io/autoupdate-spec";
constexpr size_t kMaxFlowWrites = 100;  // in one round

const Resource& FlowSchemaResource() {
  static const Resource& row = *FindResource(kFlowControlGroup, "v1", "flowschemas");
  return row;
}

const Resource& PriorityLevelResource() {
  static const Resource& row =
      *FindResource(kFlowControlGroup, "v1", "prioritylevelconfigurations");
  return row;
}

std::string FlowNameInKey(std::string_view key) {
  return std::string(key.substr(key.rfind('/') + 1));
}

std::string LevelOfSchema(const Json& schema) {
  return StringAt(schema, {"spec", "priorityLevelConfiguration", "name"});
}

Json DanglingCondition(const std::string& level, bool exists) {
  return {{"type", "Dangling"},
          {"status", exists ? "False" : "True"},
          {"reason", exists ? "Found" : "NotFound"},
          {"message",
           StrCat("This FlowSchema references the PriorityLevelConfiguration object named ",
                  Quoted(level), exists ? " and it exists" : " but there is no such object")}};
}

bool HasDanglingCondition(const Json& schema, const Json& wanted) {
  const Json& conditions = At(schema, {"status", "conditions"});
  return std::any_of(conditions.begin(), conditions.end(), [&](const Json& each) {
    return At(each, {"type"}) == "Dangling" && At(each, {"status"}) == wanted["status"] &&
           At(each, {"message"}) == wanted["message"];
  });
}

class FlowPlanner {
 public:
  FlowPlanner(const FaceContext& face, const StoreView& view) : face_(face), view_(view) {}

  std::vector<StoreTxn> Plan(const std::set<std::string>& mismarked) {
    for (const auto& [name, spec] : DefaultPriorityLevels())
      PlanDefault(PriorityLevelResource(), name, spec);
    for (const auto& [name, spec] : DefaultFlowSchemas())
      PlanDefault(FlowSchemaResource(), name, spec);
    if (!txns_.empty()) return std::move(txns_);
    for (const std::string& name : mismarked) {
      if (txns_.size() == kMaxFlowWrites) break;
      PlanDangling(name);
    }
    return std::move(txns_);
  }

 private:
  void Add(Result<WritePlan> plan) {
    if (plan.ok()) txns_.push_back(std::move(plan->txn));
  }

  static bool IsKeptCurrent(const Json& object) {
    const Json& marked = At(object, {"metadata", "annotations", kAutoUpdateSpec});
    return IsMandatoryFlowObject(Name(object)) || marked == "true";
  }

  void PlanDefault(const Resource& row, const std::string& name, Json spec) {
    const Result<std::optional<Stored>> found = ReadObject(view_, row, {"", name});
    if (!found.ok()) return;
    ServerWrite write(row, {"", name}, face_.addresses, face_.options.now());
    write.set_field_manager("api-priority-and-fairness-config-producer-v1");
    const Json* stored = *found ? &(*found)->object : nullptr;
    if (stored == nullptr) {
      return Add(write.Create(
          {{"kind", row.kind},
           {"apiVersion", row.group_version()},
           {"metadata", {{"name", name}, {"annotations", {{kAutoUpdateSpec, "true"}}}}},
           {"spec", std::move(spec)}},
          view_));
    }
    if (const Json& shares = At(*stored, {"spec", "exempt"});
        spec.contains("exempt") && shares.is_object())
      spec["exempt"] = shares;
    if (!IsKeptCurrent(*stored) || SemanticEqual(At(*stored, {"spec"}), spec)) return;
    Add(write.Update(
        [&spec](Json object) -> Result<Json> {
          object["spec"] = spec;
          return object;
        },
        view_));
  }

  // The view decides, because the followers may be ahead of it.
  void PlanDangling(const std::string& name) {
    const Resource& row = FlowSchemaResource();
    const Result<std::optional<Stored>> found = ReadObject(view_, row, {"", name});
    if (!found.ok() || !*found) return;
    const Json& schema = (*found)->object;
    const std::string level = LevelOfSchema(schema);
    const Result<StoredPair> stored_level =
        ReadPair(view_, StorageKey(PriorityLevelResource(), {"", level}));
    if (!stored_level.ok()) return;
    Json wanted = DanglingCondition(level, /*exists=*/static_cast<bool>(*stored_level));
    if (HasDanglingCondition(schema, wanted)) return;
    Json conditions = Json::array();
    for (const Json& each : At(schema, {"status", "conditions"})) {
      if (At(each, {"type"}) != "Dangling") conditions.push_back(each);
    }
    wanted["lastTransitionTime"] = Rfc3339Seconds(face_.options.now());
    conditions.push_back(std::move(wanted));
    ServerWrite write(row, {"", Name(schema)}, face_.addresses, face_.options.now());
    write.set_field_manager("api-priority-and-fairness-config-consumer-v1");
    write.set_subresource(&row.subresources.front());
    Add(write.Update(
        [&conditions](Json object) -> Result<Json> {
          MakeObject(object, "status")["conditions"] = conditions;
          return object;
        },
        view_));
  }

  const FaceContext& face_;
  const StoreView& view_;
  std::vector<StoreTxn> txns_;
};

}  // namespace

FlowKeeper::FlowKeeper(const FaceContext& face)
    : face_(face),
      schema_follower_(
          face.store, CollectionRange(FlowSchemaResource(), ""),
          {.forget =
               [this] {
                 schemas_.clear();
                 by_level_.clear();
                 mismarked_.clear();
               },
           .put =
               [this](const kv::KeyValueView& pair) {
                 SetSchema(FlowNameInKey(pair.key), ParseStored(pair.value));
               },
           .remove = [this](std::string_view key) { SetSchema(FlowNameInKey(key), nullptr); }}),
      level_follower_(
          face.store, CollectionRange(PriorityLevelResource(), ""),
          {.forget =
               [this] {
                 levels_.clear();
                 for (const auto& each : schemas_) Review(each.first);
               },
           .put = [this](const kv::KeyValueView& pair) { SetLevel(FlowNameInKey(pair.key), true); },
           .remove = [this](std::string_view key) { SetLevel(FlowNameInKey(key), false); }}) {}

void FlowKeeper::SetSchema(const std::string& name, const Json& object) {
  if (const auto old = schemas_.extract(name)) by_level_.erase({old.mapped().level, name});
  mismarked_.erase(name);
  if (!object.is_object()) return;
  Schema& schema = schemas_[name];
  schema.level = LevelOfSchema(object);
  for (const bool exists : {false, true}) {
    if (HasDanglingCondition(object, DanglingCondition(schema.level, exists)))
      schema.says_level_exists = exists;
  }
  by_level_.emplace(schema.level, name);
  Review(name);
}

void FlowKeeper::SetLevel(const std::string& name, bool exists) {
  const bool has_changed = exists ? levels_.insert(name).second : levels_.erase(name) > 0;
  if (!has_changed) return;
  for (auto each = by_level_.lower_bound({name, ""});
       each != by_level_.end() && each->first == name; ++each)
    Review(each->second);
}

void FlowKeeper::Review(const std::string& name) {
  const Schema& schema = schemas_.at(name);
  if (schema.says_level_exists == levels_.contains(schema.level)) {
    mismarked_.erase(name);
  } else {
    mismarked_.insert(name);
  }
}

std::vector<StoreTxn> FlowKeeper::Plan(const StoreView& view) {
  if (HasKubeApiServer(view)) return {};
  const std::lock_guard lock(mutex_);
  level_follower_.CatchUp();
  schema_follower_.CatchUp();
  return FlowPlanner(face_, view).Plan(mismarked_);
}

}  // namespace pintle::server::kube

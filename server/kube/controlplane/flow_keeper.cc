#include "server/kube/controlplane/flow_keeper.h"

#include <algorithm>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/apiserver/flow_defaults.h"
#include "object/model/kinds/typed_equal.h"
#include "object/times.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/server_write.h"
#include "server/kube/storage/read_range.h"
#include "server/kube/storage/server_leases.h"

namespace pintle::server::kube {
namespace {

constexpr char kAutoUpdateSpec[] = "apf.kubernetes.io/autoupdate-spec";
constexpr size_t kMaxFlowWrites = 100;  // in one round

class FlowPlanner {
 public:
  FlowPlanner(const FaceContext& face, const StoreView& view) : face_(face), view_(view) {}

  std::vector<StoreTxn> Plan() {
    const Resource& schema_row = *FindResource(kFlowControlGroup, "v1", "flowschemas");
    const Resource& level_row =
        *FindResource(kFlowControlGroup, "v1", "prioritylevelconfigurations");
    const auto schemas = ReadRange(view_, schema_row, CollectionRange(schema_row, ""));
    const auto levels = ReadRange(view_, level_row, CollectionRange(level_row, ""));
    if (!schemas.ok() || !levels.ok()) return {};
    for (const auto& [name, spec] : DefaultPriorityLevels())
      PlanDefault(level_row, *levels, name, spec);
    for (const auto& [name, spec] : DefaultFlowSchemas())
      PlanDefault(schema_row, *schemas, name, spec);
    if (!txns_.empty()) return std::move(txns_);
    for (const Stored& schema : *schemas) {
      if (txns_.size() < kMaxFlowWrites) PlanDangling(schema_row, schema.object, *levels);
    }
    return std::move(txns_);
  }

 private:
  static const Json* Named(const std::vector<Stored>& all, const std::string& name) {
    const auto found =
        std::ranges::find_if(all, [&](const Stored& each) { return Name(each.object) == name; });
    return found == all.end() ? nullptr : &found->object;
  }

  void Add(Result<WritePlan> plan) {
    if (plan.ok()) txns_.push_back(std::move(plan->txn));
  }

  static bool IsKeptCurrent(const Json& object) {
    const Json& marked = At(object, {"metadata", "annotations", kAutoUpdateSpec});
    return IsMandatoryFlowObject(Name(object)) || marked == "true";
  }

  void PlanDefault(const Resource& row, const std::vector<Stored>& all, const std::string& name,
                   Json spec) {
    ServerWrite write(row, {"", name}, face_.addresses, face_.options.now());
    write.set_field_manager("api-priority-and-fairness-config-producer-v1");
    const Json* stored = Named(all, name);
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

  void PlanDangling(const Resource& row, const Json& schema, const std::vector<Stored>& levels) {
    const std::string level = StringAt(schema, {"spec", "priorityLevelConfiguration", "name"});
    const bool exists = Named(levels, level) != nullptr;
    Json wanted = {
        {"type", "Dangling"},
        {"status", exists ? "False" : "True"},
        {"reason", exists ? "Found" : "NotFound"},
        {"message",
         StrCat("This FlowSchema references the PriorityLevelConfiguration object named ",
                Quoted(level), exists ? " and it exists" : " but there is no such object")}};
    Json conditions = Json::array();
    for (const Json& each : At(schema, {"status", "conditions"})) {
      if (At(each, {"type"}) != "Dangling") {
        conditions.push_back(each);
      } else if (At(each, {"status"}) == wanted["status"] &&
                 At(each, {"message"}) == wanted["message"]) {
        return;
      }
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

std::vector<StoreTxn> PlanFlowObjects(const FaceContext& face, const StoreView& view) {
  return HasKubeApiServer(view) ? std::vector<StoreTxn>() : FlowPlanner(face, view).Plan();
}

}  // namespace pintle::server::kube

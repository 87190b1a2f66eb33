#include "server/kube/controlplane/policy_keeper.h"

#include <algorithm>
#include <utility>

#include "server/kube/authorization/default_policy.h"
#include "server/kube/authorization/policy_rule.h"
#include "server/kube/handlers/call.h"
#include "server/kube/handlers/with_lease.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/owners.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/storage/read_range.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kAutoUpdate = "rbac.authorization.kubernetes.io/autoupdate";

const Resource& ClusterRoles() {
  static const Resource& row = *FindResource("rbac.authorization.k8s.io", "v1", "clusterroles");
  return row;
}

// Adds to the list `list` of `object` what it lacks of `wanted`.
void AddMissing(const Json& wanted, Json& list) {
  if (!list.is_array()) list = Json::array();
  for (const Json& each : wanted) {
    const bool is_there = std::any_of(
        list.begin(), list.end(), [&](const Json& other) { return SemanticEqual(each, other); });
    if (!is_there) list.push_back(each);
  }
}

// What was added by hand stays.
Result<Json> Mended(const Json& wanted, const Json& old) {
  if (StringAt(old, {"metadata", "annotations", kAutoUpdate}) == "false") return old;
  Json object = old;
  for (const char* map : {"labels", "annotations"}) {
    Json& own = MakeObject(object["metadata"], map);
    for (const auto& [key, value] : wanted["metadata"][map].items())
      SetDefault(own, key.c_str(), value);
  }
  if (const Json& subjects = At(wanted, {"subjects"}); !subjects.empty())
    AddMissing(subjects, object["subjects"]);
  const Json& selectors = At(wanted, {"aggregationRule", "clusterRoleSelectors"});
  if (!selectors.empty())
    AddMissing(selectors, MakeObject(object, "aggregationRule")["clusterRoleSelectors"]);
  const PolicyRules held = RulesIn(old);
  for (const PolicyRule& rule : RulesIn(wanted)) {
    if (!Missing(held, {rule}).empty()) object["rules"].push_back(ToJson(rule));
  }
  return object;
}

// A binding cannot be led to another role: it makes place for a new one.
bool LeadsElsewhere(const Json& wanted, const Json& old) {
  return StringAt(old, {"metadata", "annotations", kAutoUpdate}) != "false" &&
         !SemanticEqual(At(old, {"roleRef"}), At(wanted, {"roleRef"}));
}

Result<WritePlan> PlanMending(const FaceContext& face, const PolicyObject& wanted,
                              const kv::ReadView& view) {
  UpdateInput input;
  input.context = ContextOfServer(face, *wanted.row, wanted.name_space);
  input.name = Name(wanted.object);
  KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> there,
                        ReadObject(view, *wanted.row, {wanted.name_space, input.name}));
  if (!there) {
    Json object = wanted.object;
    OwnNewObject(input.context, object);
    return PlanCreate(input.context, std::move(object), view);
  }
  if (LeadsElsewhere(wanted.object, there->object))
    return PlanRemoval(input.context, *there, there->object, view);
  input.change = [&wanted](const Json& old) { return Mended(wanted.object, old); };
  return PlanUpdate(input, view);
}

}  // namespace

StoreTxn PolicyKeeper::Plan(const kv::ReadView& view) {
  const std::lock_guard lock(mutex_);
  StoreTxn txn = PlanDefaults(view);
  return txn.empty() ? PlanGathered(view) : std::move(txn);
}

StoreTxn PolicyKeeper::PlanDefaults(const kv::ReadView& view) {
  const std::vector<PolicyObject>& policy = DefaultPolicy();
  StoreTxn txn;
  well_at_.resize(policy.size());
  for (size_t i = 0; i < policy.size(); ++i) {
    const PolicyObject& each = policy[i];
    const Result<kv::EncodedKeyValue> found =
        ReadPair(view, StorageKey(*each.row, {each.name_space, Name(each.object)}));
    kv::KeyValueView pair;
    if (!found.ok()) continue;
    if (*found != nullptr && kv::ParseKeyValue(**found, pair) && pair.mod_revision == well_at_[i])
      continue;
    Result<WritePlan> plan = PlanMending(face_, each, view);
    if (!plan.ok()) continue;  // its namespace comes first
    if (plan->txn.empty()) well_at_[i] = pair.mod_revision;
    txn.Add(std::move(plan->txn));
  }
  return txn;
}

PolicyKeeper::State PolicyKeeper::StateOfRoles(const kv::ReadView& view) {
  kv::RangeRequest request;
  request.range = CollectionRange(ClusterRoles(), "");
  request.sort_target = kv::SortTarget::kMod;
  request.sort_order = kv::SortOrder::kDescend;
  request.limit = 1;
  request.keys_only = true;
  const absl::StatusOr<kv::RangeResult> found = view.Range(request);
  kv::KeyValueView newest;
  if (!found.ok() || found->kvs.empty() || !kv::ParseKeyValue(*found->kvs[0], newest)) return {};
  return {found->count, newest.mod_revision};
}

StoreTxn PolicyKeeper::PlanGathered(const kv::ReadView& view) {
  StoreTxn txn;
  const State state = StateOfRoles(view);
  if (state == gathered_at_) return txn;
  const Result<std::vector<Stored>> roles =
      ReadRange(view, ClusterRoles(), CollectionRange(ClusterRoles(), ""));
  if (!roles.ok()) return txn;
  for (const Stored& role : *roles) {
    if (At(role.object, {"aggregationRule", "clusterRoleSelectors"}).empty()) continue;
    UpdateInput input;
    input.context = ContextOfServer(face_, ClusterRoles(), "");
    input.context.field_manager = "clusterrole-aggregation-controller";
    input.name = Name(role.object);
    const std::shared_ptr<const PolicyRules> rules = face_.authorizer->RulesOfRole("", input.name);
    if (rules == nullptr || *rules == RulesIn(role.object)) continue;
    input.change = [&rules](const Json& old) -> Result<Json> {
      Json object = old;
      object["rules"] = Json::array();
      for (const PolicyRule& rule : *rules) object["rules"].push_back(ToJson(rule));
      return object;
    };
    Result<WritePlan> plan = PlanUpdate(input, view);
    if (plan.ok()) txn.Add(std::move(plan->txn));
  }
  if (txn.empty()) gathered_at_ = state;
  return txn;
}

}  // namespace pintle::server::kube

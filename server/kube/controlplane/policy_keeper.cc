#include "server/kube/controlplane/policy_keeper.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "object/model/document/path.h"
#include "object/model/kinds/typed_equal.h"
#include "server/kube/admission/steps.h"
#include "server/kube/authorization/default_policy.h"
#include "server/kube/authorization/policy_rule.h"
#include "server/kube/handlers/call.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/registry/server_write.h"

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

// As upstream, a cluster that has closed system:discovery to anonymous users does not get them back
// through the binding that was split from it.
Result<Json> NewPolicyObject(const PolicyObject& wanted, const StoreView& view) {
  Json object = wanted.object;
  if (Name(object) != "system:public-info-viewer" || !object.contains("roleRef")) return object;
  KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> source,
                        ReadObject(view, *wanted.row, {"", "system:discovery"}));
  if (!source) return object;
  object["subjects"] = source->object.value("subjects", Json::array());
  for (const char* map : {"labels", "annotations"}) {
    if (const Json& own = At(source->object, {"metadata", map}); own.is_object())
      object["metadata"][map] = own;
  }
  return Mended(wanted.object, object);
}

Result<WritePlan> PlanMending(const FaceContext& face, const PolicyObject& wanted,
                              const StoreView& view) {
  const ObjectKey key{wanted.name_space, Name(wanted.object)};
  const ServerWrite write(*wanted.row, key, face.addresses, face.options.now());
  KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> there, ReadObject(view, *wanted.row, key));
  if (!there) {
    KUBE_ASSIGN_OR_RETURN(Json object, NewPolicyObject(wanted, view));
    return write.Create(std::move(object), view);
  }
  if (LeadsElsewhere(wanted.object, there->object)) return write.Remove(view);
  return write.Update([&wanted](const Json& old) { return Mended(wanted.object, old); }, view);
}

// In any order. `distinct` has no rule twice.
bool AreSameRules(const PolicyRules& distinct, const PolicyRules& others) {
  if (distinct.size() != others.size()) return false;
  const absl::flat_hash_set<PolicyRule> set(others.begin(), others.end());
  return std::ranges::all_of(distinct,
                             [&set](const PolicyRule& rule) { return set.contains(rule); });
}

}  // namespace

StoreTxn PolicyKeeper::Plan(const StoreView& view) {
  const std::lock_guard lock(mutex_);
  StoreTxn txn = PlanDefaults(view);
  return txn.empty() ? PlanGathered(view) : std::move(txn);
}

StoreTxn PolicyKeeper::PlanDefaults(const StoreView& view) {
  const std::vector<PolicyObject>& policy = DefaultPolicy();
  StoreTxn txn;
  well_at_.resize(policy.size());
  written_.resize(policy.size());
  for (size_t i = 0; i < policy.size(); ++i) {
    const PolicyObject& each = policy[i];
    if (!face_.options.has_own_roles && Name(each.object).starts_with("pintle:")) continue;
    const Result<StoredPair> found =
        ReadPair(view, StorageKey(*each.row, {each.name_space, Name(each.object)}));
    if (!found.ok()) continue;
    const StoredPair& pair = *found;
    if (pair && pair.mod_revision == well_at_[i]) continue;
    // What was just written need not be decoded to be found complete.
    if (pair && pair.value == std::exchange(written_[i], {}) && !pair.value.empty()) {
      well_at_[i] = pair.mod_revision;
      continue;
    }
    Result<WritePlan> plan = PlanMending(face_, each, view);
    if (!plan.ok()) continue;  // its namespace comes first
    if (plan->txn.empty()) well_at_[i] = pair.mod_revision;
    if (!plan->txn.puts.empty()) written_[i] = plan->txn.puts.back().value;
    txn.Add(std::move(plan->txn));
  }
  return txn;
}

PolicyKeeper::State PolicyKeeper::StateOfRoles(const StoreView& view) {
  kv::RangeRequest request;
  request.range = CollectionRange(ClusterRoles(), "");
  request.sort_target = kv::SortTarget::kMod;
  request.sort_order = kv::SortOrder::kDescend;
  request.limit = 1;
  request.keys_only = true;
  const Result<PairPage> found = ReadPairs(view, request);
  if (!found.ok() || found->pairs.empty()) return {};
  return {found->count, found->pairs.front().mod_revision};
}

StoreTxn PolicyKeeper::PlanGathered(const StoreView& view) {
  StoreTxn txn;
  const State state = StateOfRoles(view);
  if (state == gathered_at_) return txn;
  const Result<std::vector<Stored>> roles =
      ReadWithWord(view, ClusterRoles(), CollectionRange(ClusterRoles(), ""), "aggregationRule");
  if (!roles.ok()) return txn;
  for (const Stored& role : *roles) {
    if (At(role.object, {"aggregationRule", "clusterRoleSelectors"}).empty()) continue;
    const std::string name = Name(role.object);
    const std::shared_ptr<const PolicyRules> rules = face_.authorizer->RulesOfRole("", name);
    // The controller manager writes the same rules, in an order of its own.
    if (rules == nullptr || AreSameRules(*rules, RulesIn(role.object))) continue;
    ServerWrite write(ClusterRoles(), {"", name}, face_.addresses, face_.options.now());
    write.set_field_manager("clusterrole-aggregation-controller");
    const auto gather = [&rules](const Json& old) -> Result<Json> {
      Json object = old;
      object["rules"] = Json::array();
      for (const PolicyRule& rule : *rules) object["rules"].push_back(ToJson(rule));
      return object;
    };
    Result<WritePlan> plan = write.Update(gather, view);
    if (plan.ok()) txn.Add(std::move(plan->txn));
  }
  if (txn.empty()) gathered_at_ = state;
  return txn;
}

}  // namespace pintle::server::kube

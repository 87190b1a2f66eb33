#include "server/kube/admission/policy/policy_set.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {

namespace {

template <typename Made>
std::shared_ptr<const Made> SharePolicyObject(const Json& object) {
  return std::make_shared<const Made>(Made::Of(object));
}

}  // namespace

PolicySet::PolicySet(Store& store, const char* policies, const char* bindings)
    : policies_(store, kAdmissionGroup, policies, SharePolicyObject<AdmissionPolicy>),
      bindings_(store, kAdmissionGroup, bindings, SharePolicyObject<PolicyBinding>) {}

void PolicySet::SetStatic(const StaticManifests& manifests) {
  std::map<std::string, std::shared_ptr<const AdmissionPolicy>> by_name;
  for (const Json& object : manifests.objects)
    by_name[Name(object)] = SharePolicyObject<AdmissionPolicy>(object);
  List bound;
  for (const Json& object : manifests.bindings) {
    const auto binding = SharePolicyObject<PolicyBinding>(object);
    bound.push_back({by_name.at(binding->policy), binding});
  }
  const std::lock_guard lock(mutex_);
  static_ = std::make_shared<const List>(std::move(bound));
  Bind();
}

void PolicySet::Bind() {
  absl::flat_hash_map<std::string_view, const std::shared_ptr<const AdmissionPolicy>*> by_name;
  by_name.reserve(policies_.all().size());
  for (const auto& each : policies_.all()) by_name[each.second->name] = &each.second;
  List bound = *static_;
  for (const auto& each : bindings_.all()) {
    const auto found = by_name.find(each.second->policy);
    if (found != by_name.end()) bound.push_back({*found->second, each.second});
  }
  bound_ = std::make_shared<const List>(std::move(bound));
}

Result<PolicySet::ListPtr> PolicySet::Current(const RequestInfo& info) {
  const std::lock_guard lock(mutex_);
  // Nobody can lock the cluster by a policy that refuses its own removal.
  const bool configures_admission = info.resource->group == kAdmissionGroup;
  if (configures_admission && !info.resource->kind.ends_with("WebhookConfiguration"))
    return static_;
  const bool policies_changed = policies_.CatchUp();
  if (bindings_.CatchUp() || policies_changed) Bind();
  if (configures_admission) return bound_;
  KUBE_RETURN_IF_ERROR(policies_.CheckComplete());
  KUBE_RETURN_IF_ERROR(bindings_.CheckComplete());
  return bound_;
}

Result<PolicySet::ListPtr> PolicySet::For(const RequestInfo& info) {
  KUBE_ASSIGN_OR_RETURN(ListPtr bound, Current(info));
  const auto may_match = [&](const BoundPolicy& each) {
    return each.policy->matcher.MayMatch(info);
  };
  return std::ranges::any_of(*bound, may_match) ? std::move(bound) : nullptr;
}

}  // namespace pintle::server::kube

#include "server/kube/admission/policy/policy_set.h"

#include <map>
#include <utility>

namespace pintle::server::kube {

namespace {

constexpr char kPolicyGroup[] = "admissionregistration.k8s.io";

template <typename Made>
std::shared_ptr<const Made> Share(const Json& object) {
  return std::make_shared<const Made>(Made::Of(object));
}

}  // namespace

PolicySet::OneSort::OneSort(replica::LocalMember& member, const char* policies,
                            const char* bindings)
    : policies_(member, kPolicyGroup, policies, Share<AdmissionPolicy>),
      bindings_(member, kPolicyGroup, bindings, Share<PolicyBinding>) {}

PolicySet::ListPtr PolicySet::OneSort::Current() {
  const std::lock_guard lock(mutex_);
  const bool policies_changed = policies_.CatchUp();
  const bool bindings_changed = bindings_.CatchUp();
  if (!policies_changed && !bindings_changed) return bound_;
  std::map<std::string_view, std::shared_ptr<const AdmissionPolicy>> by_name;
  for (const auto& each : policies_.all()) by_name[each.second->name] = each.second;
  List bound;
  for (const auto& each : bindings_.all()) {
    const auto found = by_name.find(each.second->policy);
    if (found != by_name.end()) bound.push_back({found->second, each.second});
  }
  bound_ = std::make_shared<const List>(std::move(bound));
  return bound_;
}

PolicySet::PolicySet(replica::LocalMember& member)
    : validating_(member, "validatingadmissionpolicies", "validatingadmissionpolicybindings"),
      mutating_(member, "mutatingadmissionpolicies", "mutatingadmissionpolicybindings") {}

}  // namespace pintle::server::kube

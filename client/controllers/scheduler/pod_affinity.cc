#include "client/controllers/scheduler/pod_affinity.h"

#include <algorithm>
#include <vector>

#include "client/controllers/scheduler/matching.h"
#include "object/json_selectors.h"

namespace pintle::client::controllers {
namespace {

class AffinityTerm {
 public:
  AffinityTerm(const Json& term, const Json& owner)
      : term_(&term), own_namespace_(Namespace(owner)), selector_(PodSelectorOf(term, owner)) {}

  std::string topology_key() const { return std::string(Str(*term_, "topologyKey")); }

  bool Matches(const Json& pod, const ClusterState& cluster) const {
    return MatchesLabelSelector(selector_, At(pod, "metadata.labels")) &&
           Covers(Namespace(pod), cluster);
  }

 private:
  bool Covers(std::string_view name_space, const ClusterState& cluster) const {
    const Json& listed = Array(*term_, "namespaces");
    for (const Json& name : listed) {
      if (Str(name, "") == name_space) return true;
    }
    const Json& selector = At(*term_, "namespaceSelector");
    if (selector.is_null()) return listed.empty() && name_space == own_namespace_;
    if (IsEmptySelector(selector)) return true;
    const ObjectPtr object = cluster.Find(Namespaces(), std::string(name_space));
    return object != nullptr && MatchesLabelSelector(selector, At(*object, "metadata.labels"));
  }

  const Json* term_;
  std::string_view own_namespace_;
  Json selector_;
};

std::vector<AffinityTerm> RequiredTerms(const Json& pod, std::string_view kind) {
  std::vector<AffinityTerm> terms;
  const Json& affinity = At(At(pod, "spec.affinity"), kind);
  for (const Json& term : Array(affinity, "requiredDuringSchedulingIgnoredDuringExecution")) {
    terms.emplace_back(term, pod);
  }
  return terms;
}

void AddDomainOf(const NodeState& node, const std::string& key, auto& domains) {
  if (const std::string* value = node.FindLabel(key)) domains[key].insert(*value);
}

bool InAnyDomain(const NodeState& node, const auto& domains) {
  return std::ranges::any_of(domains, [&](const auto& entry) {
    const std::string* value = node.FindLabel(entry.first);
    return value != nullptr && entry.second.contains(*value);
  });
}

}  // namespace

PodAffinityFilter::PodAffinityFilter(const Json& pod, const ClusterState& cluster) {
  FindRequired(pod, cluster);
  FindAvoided(pod, cluster);
  FindForbidden(pod, cluster);
}

void PodAffinityFilter::FindRequired(const Json& pod, const ClusterState& cluster) {
  const std::vector<AffinityTerm> terms = RequiredTerms(pod, "podAffinity");
  if (terms.empty()) return;
  const auto matches_all = [&](const Json& other) {
    return std::ranges::all_of(
        terms, [&](const AffinityTerm& term) { return term.Matches(other, cluster); });
  };
  cluster.ForEachNode([&](const NodeState& node) {
    if (std::ranges::none_of(node.pods,
                             [&](const auto& entry) { return matches_all(*entry.second.object); }))
      return;
    for (const AffinityTerm& term : terms) AddDomainOf(node, term.topology_key(), required_);
  });
  starts_group_ = required_.empty() && matches_all(pod);
  for (const AffinityTerm& term : terms) required_.try_emplace(term.topology_key());
}

void PodAffinityFilter::FindAvoided(const Json& pod, const ClusterState& cluster) {
  for (const AffinityTerm& term : RequiredTerms(pod, "podAntiAffinity")) {
    const auto matches = [&](const auto& entry) {
      return term.Matches(*entry.second.object, cluster);
    };
    cluster.ForEachNode([&](const NodeState& node) {
      if (std::ranges::any_of(node.pods, matches)) AddDomainOf(node, term.topology_key(), avoided_);
    });
  }
}

void PodAffinityFilter::FindForbidden(const Json& pod, const ClusterState& cluster) {
  cluster.ForEachNode([&](const NodeState& node) {
    for (const std::string& key : node.pods_with_anti_affinity) {
      for (const AffinityTerm& term : RequiredTerms(*node.pods.at(key).object, "podAntiAffinity")) {
        if (term.Matches(pod, cluster)) AddDomainOf(node, term.topology_key(), forbidden_);
      }
    }
  });
}

std::string_view PodAffinityFilter::Reject(const NodeState& node) const {
  for (const auto& [key, values] : required_) {
    const std::string* value = node.FindLabel(key);
    if (value == nullptr || !(starts_group_ || values.contains(*value))) {
      return "node(s) didn't match pod affinity rules";
    }
  }
  if (InAnyDomain(node, avoided_)) return "node(s) didn't match pod anti-affinity rules";
  if (InAnyDomain(node, forbidden_))
    return "node(s) didn't satisfy existing pods anti-affinity rules";
  return {};
}

}  // namespace pintle::client::controllers

#include "server/kube/authorization/cluster_role_set.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "object/json_selectors.h"
#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/authorization/policy_rule.h"

namespace pintle::server::kube {
namespace {

// Terms only find candidates, which the selector then checks, so two labels may share one.
std::string LabelTerm(std::string_view key, const Json& value) {
  return StrCat(key, "=", StringAt(value, {}));
}

std::vector<std::string> TermsOfLabels(const Json& labels) {
  std::vector<std::string> terms = {""};
  if (!labels.is_object()) return terms;
  for (const auto& [key, value] : labels.items()) {
    terms.emplace_back(key);
    terms.push_back(LabelTerm(key, value));
  }
  return terms;
}

// For each requirement that needs a label, the terms that can satisfy it.
std::vector<std::vector<std::string>> RequiredTerms(const Json& selector) {
  std::vector<std::vector<std::string>> required;
  if (const Json& labels = At(selector, {"matchLabels"}); labels.is_object()) {
    for (const auto& [key, value] : labels.items()) {
      if (!value.is_null()) required.push_back({LabelTerm(key, value)});
    }
  }
  for (const Json& expression : At(selector, {"matchExpressions"})) {
    const std::string key = StringAt(expression, {"key"}), op = StringAt(expression, {"operator"});
    if (op == "Exists") required.push_back({key});
    if (op != "In") continue;
    std::vector<std::string>& terms = required.emplace_back();
    for (const Json& value : At(expression, {"values"})) terms.push_back(LabelTerm(key, value));
  }
  return required;
}

}  // namespace

ClusterRoleSet::Terms ClusterRoleSet::RarestTerms(const Json& selector, const RolesByTerm& index) {
  Terms rarest = {""};
  size_t fewest = SIZE_MAX;
  for (Terms& terms : RequiredTerms(selector)) {
    size_t count = 0;
    for (const std::string& term : terms) {
      if (const auto found = index.find(term); found != index.end()) count += found->second.size();
    }
    if (count >= fewest) continue;
    fewest = count;
    rarest = std::move(terms);
  }
  return rarest;
}

void ClusterRoleSet::Set(const std::string& name, const Json& object) {
  const Json& labels = At(object, {"metadata", "labels"});
  const Json& selectors = At(object, {"aggregationRule", "clusterRoleSelectors"});
  PolicyRules rules = selectors.empty() ? RulesIn(object) : PolicyRules();
  if (const auto found = roles_.find(name); found != roles_.end()) {
    Role& known = *found->second;
    if (!object.is_null() && known.labels == labels && known.selectors == selectors &&
        (!selectors.empty() || known.own_rules->rules() == rules))
      return;
    Unlink(known);
    roles_.erase(found);
  }
  if (object.is_null()) return;
  auto made = std::make_unique<Role>();
  Role& role = *made;
  role.name = name;
  role.labels = labels;
  role.selectors = selectors;
  if (selectors.empty()) {
    role.own_rules = std::make_shared<const RoleRules>(std::move(rules));
  } else {
    role.gathered = std::make_unique<Gathered>();
  }
  roles_.emplace(role.name, std::move(made));
  Link(role);
}

void ClusterRoleSet::Link(Role& role) {
  changed_labels_.push_back(role.labels);
  for (const std::string& term : TermsOfLabels(role.labels)) by_label_[term].insert(&role);
  for (const Json& selector : role.selectors) {
    for (std::string& term : RarestTerms(selector, by_anchor_))
      role.anchors.push_back(std::move(term));
  }
  for (const std::string& term : role.anchors) by_anchor_[term].insert(&role);
}

void ClusterRoleSet::Unlink(Role& role) {
  const auto remove = [&role](const Terms& terms, RolesByTerm& index) {
    for (const std::string& term : terms) {
      const auto found = index.find(term);
      if (found == index.end()) continue;  // it was named twice
      found->second.erase(&role);
      if (found->second.empty()) index.erase(found);
    }
  };
  changed_labels_.push_back(role.labels);
  remove(TermsOfLabels(role.labels), by_label_);
  remove(role.anchors, by_anchor_);
}

// An aggregated role that selects a changed role has changed too, for those that select it.
void ClusterRoleSet::Settle() {
  std::vector<Json> changed = std::exchange(changed_labels_, {});
  absl::flat_hash_set<const Role*> outdated;
  while (!changed.empty()) {
    const Json labels = std::move(changed.back());
    changed.pop_back();
    const auto selects = [&labels](const Json& each) { return SelectorMatches(each, labels); };
    for (const std::string& term : TermsOfLabels(labels)) {
      const auto found = by_anchor_.find(term);
      if (found == by_anchor_.end()) continue;
      for (Role* role : found->second) {
        if (outdated.contains(role) ||
            std::none_of(role->selectors.cbegin(), role->selectors.cend(), selects))
          continue;
        outdated.insert(role);
        role->gathered = std::make_unique<Gathered>();
        changed.push_back(role->labels);
      }
    }
  }
}

std::vector<const ClusterRoleSet::Role*> ClusterRoleSet::SelectedBy(const Json& selector) const {
  std::vector<const Role*> selected;
  Terms terms = RarestTerms(selector, by_label_);
  for (const std::string& term : absl::flat_hash_set<std::string>(terms.begin(), terms.end())) {
    const auto found = by_label_.find(term);
    if (found == by_label_.end()) continue;
    for (const Role* role : found->second) {
      if (SelectorMatches(selector, role->labels)) selected.push_back(role);
    }
  }
  std::ranges::sort(selected, {}, &Role::name);
  return selected;
}

// Without recursion, because a chain of roles can have any length.
PolicyRules ClusterRoleSet::Gather(const Role& aggregated) const {
  PolicyRules rules;
  absl::flat_hash_set<PolicyRule> distinct;
  absl::flat_hash_set<const Role*> seen = {&aggregated};
  std::vector<const Role*> pending = {&aggregated};
  while (!pending.empty()) {
    const Role& role = *pending.back();
    pending.pop_back();
    if (role.own_rules != nullptr) {
      for (const PolicyRule& rule : role.own_rules->rules()) {
        if (distinct.insert(rule).second) rules.push_back(rule);
      }
    }
    const auto before = std::ssize(pending);
    for (const Json& selector : role.selectors) {
      for (const Role* each : SelectedBy(selector)) {
        if (seen.insert(each).second) pending.push_back(each);
      }
    }
    std::reverse(pending.begin() + before, pending.end());
  }
  return rules;
}

ClusterRoleSet::RulesPtr ClusterRoleSet::Find(std::string_view name) const {
  const auto found = roles_.find(name);
  if (found == roles_.end()) return nullptr;
  const Role& role = *found->second;
  if (role.own_rules != nullptr) return role.own_rules;
  Gathered& gathered = *role.gathered;
  std::call_once(gathered.once,
                 [&] { gathered.rules = std::make_shared<const RoleRules>(Gather(role)); });
  return gathered.rules;
}

}  // namespace pintle::server::kube

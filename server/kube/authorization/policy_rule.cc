#include "server/kube/authorization/policy_rule.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/status_error.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostParts = 10'000;
// Limits of one coverage check. Past them a rule counts as missing, whole.
constexpr size_t kMaxComparisons = 100'000'000;  // as if no comparison ended early
constexpr size_t kMaxRulePartBytes = size_t{8} << 20;
constexpr size_t kMaxDescriptionBytes = size_t{64} << 10;

bool Has(const std::vector<std::string>& all, std::string_view one) {
  return std::find(all.begin(), all.end(), one) != all.end();
}

bool HasOrAll(const std::vector<std::string>& all, std::string_view one) {
  return Has(all, "*") || Has(all, one);
}

// "pods", "pods/log". "*" has the subresources, too; "*/scale" is that of every resource.
bool HasResource(const std::vector<std::string>& all, std::string_view resource) {
  if (HasOrAll(all, resource)) return true;
  const size_t slash = resource.find('/');
  return slash != std::string_view::npos && Has(all, StrCat("*", resource.substr(slash)));
}

bool PathMatches(std::string_view pattern, std::string_view path) {
  if (pattern == path) return true;
  if (!pattern.ends_with('*')) return false;
  return path.starts_with(pattern.substr(0, pattern.find_last_not_of('*') + 1));
}

bool HasPath(const std::vector<std::string>& patterns, std::string_view path) {
  return std::any_of(patterns.begin(), patterns.end(),
                     [&](const std::string& each) { return PathMatches(each, path); });
}

template <typename Covers>
bool EachOf(const std::vector<std::string>& wanted, Covers covers) {
  return std::all_of(wanted.begin(), wanted.end(), covers);
}

// `held` alone gives everything that `wanted` says.
bool Gives(const PolicyRule& held, const PolicyRule& wanted) {
  const bool names = held.names.empty() ||
                     (!wanted.names.empty() && EachOf(wanted.names, [&](const std::string& each) {
                       return Has(held.names, each);
                     }));
  return names && EachOf(wanted.verbs, [&](const auto& v) { return HasOrAll(held.verbs, v); }) &&
         EachOf(wanted.groups, [&](const auto& g) { return HasOrAll(held.groups, g); }) &&
         EachOf(wanted.resources, [&](const auto& r) { return HasResource(held.resources, r); }) &&
         EachOf(wanted.paths, [&](const auto& p) { return HasPath(held.paths, p); });
}

bool AnyGives(const PolicyRules& held, const PolicyRule& wanted) {
  return std::any_of(held.begin(), held.end(),
                     [&](const PolicyRule& each) { return Gives(each, wanted); });
}

size_t PartsOf(const PolicyRule& rule) {
  size_t parts = rule.verbs.size();
  for (const size_t factor : {rule.groups.size(), rule.resources.size(), rule.names.size()})
    parts = std::min(parts * std::max<size_t>(factor, 1), kMostParts + 1);
  return std::min(parts + rule.verbs.size() * rule.paths.size(), kMostParts + 1);
}

struct RuleSize {
  size_t comparisons = 1;  // against one text; a long text counts several times
  size_t part_bytes = 0;   // of its largest part
};

RuleSize SizeOfRule(const PolicyRule& rule) {
  constexpr size_t kBytesPerComparison = 256;
  RuleSize size;
  for (const auto* list : {&rule.verbs, &rule.groups, &rule.resources, &rule.names, &rule.paths}) {
    size_t longest = 0;
    for (const std::string& text : *list) {
      longest = std::max(longest, text.size());
      size.comparisons += 1 + text.size() / kBytesPerComparison;
    }
    size.part_bytes += longest;
  }
  return size;
}

template <typename Visit>
void ForEachRulePart(const PolicyRule& rule, Visit visit) {
  const std::vector<std::string> any_name = {""};
  for (const std::string& verb : rule.verbs) {
    for (const std::string& path : rule.paths) visit({.verbs = {verb}, .paths = {path}});
    for (const std::string& group : rule.groups) {
      for (const std::string& resource : rule.resources) {
        for (const std::string& name : rule.names.empty() ? any_name : rule.names) {
          PolicyRule part{.verbs = {verb}, .groups = {group}, .resources = {resource}};
          if (!rule.names.empty()) part.names = {name};
          visit(std::move(part));
        }
      }
    }
  }
}

void DescribeList(const char* name, const std::vector<std::string>& list, std::string& text) {
  if (list.empty()) return;
  StrAppend(&text, text.size() > 1 ? ", " : "", name, ":[");
  for (size_t i = 0; i < list.size(); ++i) StrAppend(&text, i == 0 ? "" : " ", Quoted(list[i]));
  text += ']';
}

}  // namespace

PolicyRules RulesIn(const Json& role) {
  PolicyRules rules;
  for (const Json& each : At(role, {"rules"})) {
    rules.push_back({.verbs = StringsOf(At(each, {"verbs"})),
                     .groups = StringsOf(At(each, {"apiGroups"})),
                     .resources = StringsOf(At(each, {"resources"})),
                     .names = StringsOf(At(each, {"resourceNames"})),
                     .paths = StringsOf(At(each, {"nonResourceURLs"}))});
  }
  return rules;
}

PolicyRules RulesForEverything() {
  return {{.verbs = {"*"}, .groups = {"*"}, .resources = {"*"}}, {.verbs = {"*"}, .paths = {"*"}}};
}

Json ToJson(const PolicyRule& rule) {
  Json written = {{"verbs", rule.verbs}};
  if (!rule.groups.empty()) written["apiGroups"] = rule.groups;
  if (!rule.resources.empty()) written["resources"] = rule.resources;
  if (!rule.names.empty()) written["resourceNames"] = rule.names;
  if (!rule.paths.empty()) written["nonResourceURLs"] = rule.paths;
  return written;
}

bool Allows(const PolicyRule& rule, const Attributes& wanted) {
  if (!HasOrAll(rule.verbs, wanted.verb)) return false;
  if (wanted.is_path()) return HasPath(rule.paths, wanted.path);
  if (!HasOrAll(rule.groups, wanted.group)) return false;
  if (!rule.names.empty() && !Has(rule.names, wanted.name)) return false;
  if (wanted.subresource.empty()) return HasOrAll(rule.resources, wanted.resource);
  return HasResource(rule.resources, StrCat(wanted.resource, "/", wanted.subresource));
}

PolicyRules Missing(const PolicyRules& held, const PolicyRules& wanted) {
  PolicyRules missing;
  size_t held_size = 0;
  for (const PolicyRule& rule : held) held_size += SizeOfRule(rule).comparisons;
  size_t comparisons = 0, parts = 0, part_bytes = 0;
  for (const PolicyRule& rule : wanted) {
    const RuleSize size = SizeOfRule(rule);
    comparisons += held_size * size.comparisons;
    if (comparisons <= kMaxComparisons && AnyGives(held, rule)) continue;
    const size_t count = PartsOf(rule);
    parts += count;
    part_bytes += count * size.part_bytes;
    comparisons += count * held_size;
    if (parts > kMostParts || part_bytes > kMaxRulePartBytes || comparisons > kMaxComparisons) {
      missing.push_back(rule);
      continue;
    }
    ForEachRulePart(rule, [&](PolicyRule part) {
      if (!AnyGives(held, part)) missing.push_back(std::move(part));
    });
  }
  return missing;
}

std::string Describe(const PolicyRules& missing) {
  PolicyRules together;
  std::map<std::vector<std::string>, size_t> places;  // of resources, by group, resource and name
  for (const PolicyRule& rule : missing) {
    const bool is_part =
        rule.paths.empty() && rule.groups.size() == 1 && rule.resources.size() == 1;
    if (is_part && rule.names.size() <= 1) {
      std::vector<std::string> what = {rule.groups[0], rule.resources[0]};
      what.insert(what.end(), rule.names.begin(), rule.names.end());
      const auto [place, is_new] = places.emplace(std::move(what), together.size());
      if (!is_new) {
        std::vector<std::string>& verbs = together[place->second].verbs;
        verbs.insert(verbs.end(), rule.verbs.begin(), rule.verbs.end());
        continue;
      }
    }
    together.push_back(rule);
  }
  std::set<std::string> lines;
  for (const PolicyRule& rule : together) {
    std::string line = "{";
    DescribeList("APIGroups", rule.groups, line);
    DescribeList("Resources", rule.resources, line);
    DescribeList("NonResourceURLs", rule.paths, line);
    DescribeList("ResourceNames", rule.names, line);
    DescribeList("Verbs", rule.verbs, line);
    lines.insert(line + "}");
  }
  const std::string text = Join({lines.begin(), lines.end()}, "\n");
  return text.size() <= kMaxDescriptionBytes ? text : text.substr(0, kMaxDescriptionBytes) + "...";
}

}  // namespace pintle::server::kube

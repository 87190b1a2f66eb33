#include "server/kube/authorization/role_rules.h"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "absl/hash/hash.h"
#include "object/text.h"
#include "server/kube/authorization/policy_rule.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxScannedRuleBytes = size_t{16} << 10;
constexpr uint32_t kNoRule = UINT32_MAX;

enum class RulePart : uint8_t { kVerb, kGroup, kResource, kName, kEveryName };

// A collision costs a look at a rule that does not match.
uint64_t RulePartHash(RulePart part, std::string_view text) {
  return uint64_t{absl::HashOf(part, text)} & ~uint64_t{kNoRule};
}

// The rules that cover one part of a request, by its own text or by a wildcard.
class CoveringRules {
 public:
  CoveringRules(std::span<const uint64_t> index, std::initializer_list<uint64_t> hashes) {
    std::ranges::transform(hashes, runs_.begin(), [index](uint64_t hash) {
      return std::span(std::ranges::lower_bound(index, hash),
                       std::ranges::upper_bound(index, hash | kNoRule));
    });
  }

  uint32_t FirstFrom(uint32_t rule) const {
    const auto position = [](uint64_t entry) { return static_cast<uint32_t>(entry); };
    uint32_t first = kNoRule;
    for (const std::span<const uint64_t> run : runs_) {
      const auto found = std::ranges::lower_bound(run, rule, {}, position);
      if (found != run.end()) first = std::min(first, position(*found));
    }
    return first;
  }

 private:
  std::array<std::span<const uint64_t>, 3> runs_;
};

}  // namespace

size_t MemoryOfRule(const PolicyRule& rule) {
  size_t bytes = sizeof(rule);
  for (const auto* list : {&rule.verbs, &rule.groups, &rule.resources, &rule.names, &rule.paths}) {
    for (const std::string& text : *list) bytes += sizeof(std::string) + text.size();
  }
  return bytes;
}

RoleRules::RoleRules(PolicyRules rules) : rules_(std::move(rules)) {
  using enum RulePart;
  size_t bytes = 0;
  for (const PolicyRule& rule : rules_) bytes += MemoryOfRule(rule);
  if (bytes <= kMaxScannedRuleBytes) return;
  for (uint32_t i = 0; i < rules_.size(); ++i) {
    const PolicyRule& rule = rules_[i];
    for (const auto& [part, texts] :
         {std::pair(kVerb, &rule.verbs), std::pair(kGroup, &rule.groups),
          std::pair(kResource, &rule.resources), std::pair(kName, &rule.names)}) {
      for (const std::string& text : *texts) index_.push_back(RulePartHash(part, text) | i);
    }
    if (rule.names.empty()) index_.push_back(RulePartHash(kEveryName, "") | i);
  }
  std::ranges::sort(index_);
  index_.shrink_to_fit();
}

bool RoleRules::Allows(const Attributes& wanted) const {
  using enum RulePart;
  // Only ClusterRoleBindings grant paths, so no tenant can make that scan long.
  if (index_.empty() || wanted.is_path())
    return std::ranges::any_of(rules_,
                               [&](const auto& rule) { return kube::Allows(rule, wanted); });
  const std::string resource = wanted.subresource.empty()
                                   ? wanted.resource
                                   : StrCat(wanted.resource, "/", wanted.subresource);
  const std::string of_every_resource =
      "*" + resource.substr(std::min(resource.find('/'), resource.size()));
  const CoveringRules parts[] = {
      {index_, {RulePartHash(kName, wanted.name), RulePartHash(kEveryName, "")}},
      {index_,
       {RulePartHash(kResource, resource), RulePartHash(kResource, "*"),
        RulePartHash(kResource, of_every_resource)}},
      {index_, {RulePartHash(kGroup, wanted.group), RulePartHash(kGroup, "*")}},
      {index_, {RulePartHash(kVerb, wanted.verb), RulePartHash(kVerb, "*")}}};
  // Each part skips the rules that it does not cover, until all four stop at the same one.
  for (uint32_t rule = 0; rule != kNoRule;) {
    const uint32_t from = rule;
    for (const CoveringRules& part : parts) rule = part.FirstFrom(rule);
    if (rule == from && kube::Allows(rules_[rule++], wanted)) return true;
  }
  return false;
}

}  // namespace pintle::server::kube

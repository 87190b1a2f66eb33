#include "server/kube/authorization/role_rules.h"

#include <algorithm>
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

// Sets `bit` in the marks of the rules that have one of `hashes`. False: there are none.
bool MarkRules(std::span<const uint64_t> index, std::initializer_list<uint64_t> hashes, uint8_t bit,
               std::vector<uint8_t>& marks) {
  bool any = false;
  for (const uint64_t hash : hashes) {
    for (auto each = std::ranges::lower_bound(index, hash);
         each != index.end() && *each <= (hash | kNoRule); ++each) {
      marks[static_cast<uint32_t>(*each)] |= bit;
      any = true;
    }
  }
  return any;
}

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
  constexpr uint8_t kAllParts = 15;
  std::vector<uint8_t> marks(rules_.size());
  if (!MarkRules(index_,
                 {RulePartHash(kResource, resource), RulePartHash(kResource, "*"),
                  RulePartHash(kResource, of_every_resource)},
                 1, marks) ||
      !MarkRules(index_, {RulePartHash(kName, wanted.name), RulePartHash(kEveryName, "")}, 2,
                 marks) ||
      !MarkRules(index_, {RulePartHash(kVerb, wanted.verb), RulePartHash(kVerb, "*")}, 4, marks) ||
      !MarkRules(index_, {RulePartHash(kGroup, wanted.group), RulePartHash(kGroup, "*")}, 8, marks))
    return false;
  for (size_t i = 0; i < marks.size(); ++i) {
    if (marks[i] == kAllParts && kube::Allows(rules_[i], wanted)) return true;
  }
  return false;
}

}  // namespace pintle::server::kube

// RoleRules: the rules of one role. A long role has an index, so that a decision looks only at
// rules that name what it is about. Immutable; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "server/kube/authorization/authorizer.h"

namespace pintle::server::kube {

class RoleRules {
 public:
  explicit RoleRules(PolicyRules rules);

  const PolicyRules& rules() const { return rules_; }
  bool Allows(const Attributes& wanted) const;

 private:
  PolicyRules rules_;
  // Sorted. Each is the hash of a verb, group, resource or name, and below it the position of a
  // rule that has it. Empty: the role is short.
  std::vector<uint64_t> index_;
};

// Roughly, with its strings.
size_t MemoryOfRule(const PolicyRule& rule);

}  // namespace pintle::server::kube

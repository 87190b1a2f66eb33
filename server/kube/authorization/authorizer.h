// Authorizer: whether somebody may do something. Nothing is allowed that no rule allows.
//
// Decides by what this member has applied: a right that was given by another member a moment ago
// may not be there yet, so whoever refuses asks again after a linearizable read (access.h).
// Owner: KubeFace. Threads: any.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/kube/authorization/attributes.h"

namespace pintle::server::kube {

struct Decision {
  bool allowed = false;
  std::string reason{};     // for people: which binding allows it
  bool is_open = false;     // not allowed so far: a webhook has to be asked (meta/needs.h)
  bool is_denied = false;   // by a webhook, which is more than that nobody allows it
  bool has_failed = false;  // not allowed, and a webhook did not answer
};

// Rights as a role has them.
struct PolicyRule {
  std::vector<std::string> verbs;
  std::vector<std::string> groups{};
  std::vector<std::string> resources{};  // "pods", "pods/log", "*/scale", "*"
  std::vector<std::string> names{};      // empty: all
  std::vector<std::string> paths{};      // of what is no resource; "*" at the end is anything

  bool operator==(const PolicyRule&) const = default;
  template <typename Hash>
  friend Hash AbslHashValue(Hash hash, const PolicyRule& rule) {
    return Hash::combine(std::move(hash), rule.verbs, rule.groups, rule.resources, rule.names,
                         rule.paths);
  }
};
using PolicyRules = std::vector<PolicyRule>;

struct HeldRules {
  static constexpr size_t kMaxBytes = size_t{4} << 20;

  PolicyRules rules;
  size_t bytes = 0;
  bool is_complete = true;  // false: the rest did not fit
};

class Authorizer {
 public:
  virtual ~Authorizer() = default;
  virtual Decision Authorize(const Attributes& attributes) = 0;
  virtual bool has_webhooks() const { return false; }
  // Everything that the user may do in that namespace.
  virtual HeldRules RulesFor(const User& user, std::string_view name_space) = 0;
  // What a Role gives, or with an empty namespace a ClusterRole; null: there is none of that name.
  virtual std::shared_ptr<const PolicyRules> RulesOfRole(std::string_view name_space,
                                                         std::string_view role) = 0;
};

}  // namespace pintle::server::kube

#include "server/kube/authorization/role_rules.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "server/kube/authorization/policy_rule.h"

namespace pintle::server::kube {
namespace {

class RandomRules {
 public:
  explicit RandomRules(unsigned seed) : random_(seed) {}

  PolicyRule Rule() {
    PolicyRule rule{.verbs = Some("v"), .groups = Some("g"), .resources = Some("r")};
    for (std::string& resource : rule.resources) {
      if (random_() % 3 == 0) resource += "/" + One("s", 2);
    }
    if (random_() % 2 == 0) rule.names = Some("n");
    return rule;
  }

  Attributes Request() {
    return {.user = nullptr,
            .verb = One("v", 8),
            .group = One("g", 8),
            .resource = One("r", 8),
            .subresource = random_() % 3 == 0 ? One("s", 2) : "",
            .name = random_() % 3 == 0 ? "" : One("n", 8)};
  }

 private:
  std::string One(const std::string& stem, unsigned of) {
    return random_() % 20 == 0 ? "*" : stem + std::to_string(random_() % of);
  }
  std::vector<std::string> Some(const std::string& stem) {
    std::vector<std::string> all(random_() % 3);
    for (std::string& each : all) each = One(stem, 8);
    return all;
  }

  std::mt19937 random_;
};

TEST(RoleRules, TheIndexDecidesAsAScanDoes) {
  for (unsigned seed = 0; seed < 10; ++seed) {
    RandomRules random(seed);
    PolicyRules rules(300);
    for (PolicyRule& rule : rules) rule = random.Rule();
    const RoleRules role(rules);
    const auto compare = [&](unsigned own_seed) {
      RandomRules requests(own_seed);
      int allowed = 0;
      for (int i = 0; i < 1000; ++i) {
        const Attributes wanted = requests.Request();
        const bool expected = std::ranges::any_of(
            rules, [&](const PolicyRule& rule) { return Allows(rule, wanted); });
        ASSERT_EQ(role.Allows(wanted), expected) << "seed " << seed << ", request " << i;
        allowed += expected ? 1 : 0;
      }
      EXPECT_GT(allowed, 20);
      EXPECT_LT(allowed, 980);
    };
    const std::jthread other(compare, seed + 100);
    compare(seed + 200);
  }
}

}  // namespace
}  // namespace pintle::server::kube

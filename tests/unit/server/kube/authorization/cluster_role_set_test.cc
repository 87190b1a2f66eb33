#include "server/kube/authorization/cluster_role_set.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>
#include <string>
#include <thread>

#include "object/json_selectors.h"
#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

using RoleObjects = std::map<std::string, Json>;

Json RoleWithVerb(const Json& labels, const std::string& verb) {
  return {{"metadata", {{"labels", labels}}},
          {"rules", Json::array({{{"verbs", Json::array({verb})}}})}};
}

Json RoleWithSelectors(const Json& labels, const Json& selectors) {
  return {{"metadata", {{"labels", labels}}},
          {"aggregationRule", {{"clusterRoleSelectors", selectors}}}};
}

Json SelectorsFor(const std::string& key, const std::string& value) {
  return Json::array({{{"matchLabels", {{key, value}}}}});
}

class RandomClusterRoles {
 public:
  explicit RandomClusterRoles(unsigned seed) : random_(seed) {}

  std::string Word(const char* stem, unsigned of) { return StrCat(stem, random_() % of); }

  // Null: a deletion.
  Json Role() {
    if (random_() % 5 == 0) return nullptr;
    if (random_() % 3 != 0) return RoleWithVerb(Labels(), Word("verb", 30));
    Json selectors = Json::array();
    for (size_t i = 1 + random_() % 2; i > 0; --i) selectors.push_back(Selector());
    return RoleWithSelectors(Labels(), selectors);
  }

 private:
  Json Labels() {
    Json labels = Json::object();
    for (size_t i = random_() % 3; i > 0; --i) labels[Word("k", 3)] = Word("v", 3);
    return labels;
  }

  Json Selector() {
    constexpr const char* kOperators[] = {"In", "In", "Exists", "NotIn", "DoesNotExist"};
    Json expressions = Json::array();
    for (size_t i = random_() % 3; i > 0; --i) {
      expressions.push_back({{"key", Word("k", 3)},
                             {"operator", kOperators[random_() % 5]},
                             {"values", Json::array({Word("v", 3), Word("v", 3)})}});
    }
    return {{"matchLabels", Labels()}, {"matchExpressions", expressions}};
  }

  std::mt19937 random_;
};

std::set<std::string> VerbsByScan(const RoleObjects& all, const std::string& name,
                                  std::set<std::string>& seen) {
  std::set<std::string> verbs;
  if (!seen.insert(name).second) return verbs;
  for (const Json& rule : At(all.at(name), {"rules"})) verbs.insert(StringAt(rule["verbs"][0], {}));
  for (const Json& selector : At(all.at(name), {"aggregationRule", "clusterRoleSelectors"})) {
    for (const auto& [other, role] : all) {
      if (SelectorMatches(selector, At(role, {"metadata", "labels"})))
        verbs.merge(VerbsByScan(all, other, seen));
    }
  }
  return verbs;
}

void CompareWithScan(const ClusterRoleSet& roles, const RoleObjects& all, const std::string& name) {
  const ClusterRoleSet::RulesPtr found = roles.Find(name);
  ASSERT_EQ(found != nullptr, all.contains(name));
  if (found == nullptr) return;
  std::set<std::string> seen, verbs;
  for (const PolicyRule& rule : found->rules()) EXPECT_TRUE(verbs.insert(rule.verbs[0]).second);
  ASSERT_EQ(verbs, VerbsByScan(all, name, seen)) << name;
}

TEST(ClusterRoleSet, AggregatesAsAScanDoes) {
  constexpr unsigned kRoles = 16;
  for (unsigned seed = 0; seed < 20 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomClusterRoles random(seed);
    ClusterRoleSet roles;
    RoleObjects all;
    for (int step = 0; step < 200 && !HasFailure(); ++step) {
      for (int changes = 1 + step % 2; changes > 0; --changes) {
        const std::string name = random.Word("r", kRoles);
        roles.Set(name, all[name] = random.Role());
        if (all[name].is_null()) all.erase(name);
      }
      roles.Settle();
      // Only some, so that others are still not gathered at the next change.
      for (int i = 0; i < 6; ++i) CompareWithScan(roles, all, random.Word("r", kRoles));
    }
    const auto compare_all = [&] {
      for (unsigned i = 0; i < kRoles; ++i) CompareWithScan(roles, all, StrCat("r", i));
    };
    const std::jthread other(compare_all);
    compare_all();
  }
}

TEST(ClusterRoleSet, KeepsGatheredRulesWhenAnotherRoleChanges) {
  ClusterRoleSet roles;
  roles.Set("sum", RoleWithSelectors(nullptr, SelectorsFor("team", "a")));
  roles.Set("part", RoleWithVerb({{"team", "a"}}, "get"));
  roles.Settle();
  const ClusterRoleSet::RulesPtr before = roles.Find("sum");
  roles.Set("other", RoleWithVerb({{"team", "b"}}, "list"));
  roles.Settle();
  EXPECT_EQ(roles.Find("sum"), before);
}

TEST(ClusterRoleSet, GathersThroughALongChain) {
  constexpr int kLength = 20'000;
  ClusterRoleSet roles;
  roles.Set("r0", RoleWithVerb({{"link", "0"}}, "get"));
  for (int i = 1; i <= kLength; ++i) {
    roles.Set(StrCat("r", i),
              RoleWithSelectors({{"link", StrCat(i)}}, SelectorsFor("link", StrCat(i - 1))));
    roles.Settle();
  }
  EXPECT_EQ(roles.Find(StrCat("r", kLength))->rules().size(), 1U);
}

}  // namespace
}  // namespace pintle::server::kube

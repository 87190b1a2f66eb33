#include "server/kube/selection/selector_values.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>

#include "object/text.h"

namespace pintle::server::kube {
namespace {

// Few and many requirements take different paths, and so do short and long texts.
TEST(SelectorValues, SatisfyWhatAMapOfThemDoes) {
  using Operator = LabelSelector::Operator;
  std::mt19937 random(1);
  const auto random_key = [&] { return StrCat("k", random() % 30); };
  const auto random_value = [&] { return std::string(random() % 4 * 64, 'v'); };
  int satisfied = 0;
  for (int round = 0; round < 1000; ++round) {
    std::map<std::string, std::string> labels;
    for (size_t i = random() % 40; i > 0; --i) labels[random_key()] = random_value();
    SelectorValues values;
    for (const auto& [key, value] : labels) values.Add(key, value);
    const auto holds = [&](const LabelSelector::Requirement& each) {
      const auto found = labels.find(each.key);
      return found == labels.end() ? each.IsSatisfiedBy(std::nullopt)
                                   : each.IsSatisfiedBy(found->second);
    };
    std::vector<LabelSelector::Requirement> requirements;
    for (const size_t count = random() % 40; requirements.size() < count;) {
      const LabelSelector::Requirement drawn = {
          .key = random_key(),
          .op = random() % 2 == 0 ? Operator::kIn : Operator::kNotIn,
          .values = {random_value()}};
      // Otherwise a long selector would never match.
      if (holds(drawn) || random() % 30 == 0) requirements.push_back(drawn);
    }
    const bool expected = std::ranges::all_of(requirements, holds);
    ASSERT_EQ(values.Satisfy(requirements), expected) << "round " << round;
    satisfied += expected ? 1 : 0;
  }
  EXPECT_GT(satisfied, 200);
  EXPECT_LT(satisfied, 800);
}

}  // namespace
}  // namespace pintle::server::kube

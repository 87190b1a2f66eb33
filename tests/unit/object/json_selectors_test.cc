#include "object/json_selectors.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

namespace pintle {
namespace {

TEST(Selectors, MatchAsKubernetesDoes) {
  const Json labels = Json::parse(R"({"app":"web","tier":"front","n":"5"})");
  const std::vector<std::pair<const char*, bool>> table = {
      {R"({})", true},
      {R"({"matchLabels":{"app":"web"}})", true},
      {R"({"matchLabels":{"app":"db"}})", false},
      {R"({"matchExpressions":[{"key":"app","operator":"In","values":["web","x"]}]})", true},
      {R"({"matchExpressions":[{"key":"app","operator":"NotIn","values":["web"]}]})", false},
      {R"({"matchExpressions":[{"key":"absent","operator":"NotIn","values":["web"]}]})", true},
      {R"({"matchExpressions":[{"key":"tier","operator":"Exists"}]})", true},
      {R"({"matchExpressions":[{"key":"tier","operator":"DoesNotExist"}]})", false},
      {R"({"matchExpressions":[{"key":"n","operator":"Gt","values":["4"]}]})", false},
      {R"({"matchExpressions":[{"key":"n","operator":"Lt","values":["4"]}]})", false},
      {R"({"matchExpressions":[{"key":"n","operator":"Near","values":["4"]}]})", false}};
  for (const auto& [selector, expected] : table) {
    EXPECT_EQ(MatchesLabelSelector(Json::parse(selector), labels), expected) << selector;
  }
  EXPECT_FALSE(MatchesLabelSelector(Json(), labels)) << "null selects nothing";
  EXPECT_TRUE(SelectorMatches(Json(), labels));
}

TEST(Selectors, CompareIntegersInNodeSelectors) {
  const auto matches = [](const char* key, const char* op, const char* value) {
    return MatchesRequirement({{"key", key}, {"operator", op}, {"values", Json::array({value})}},
                              {{"example.com/n", "5"}, {"app", "web"}});
  };
  EXPECT_TRUE(matches("example.com/n", "Gt", "4"));
  EXPECT_TRUE(matches("example.com/n", "Lt", "10"));
  EXPECT_TRUE(matches("example.com/n", "In", "5"));
  EXPECT_FALSE(matches("example.com/n", "Gt", "5"));
  EXPECT_FALSE(matches("example.com/n", "Gt", "x"));
  EXPECT_FALSE(matches("app", "Lt", "1"));
  EXPECT_FALSE(matches("absent", "Lt", "1"));
}

}  // namespace

}  // namespace pintle

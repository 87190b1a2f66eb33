// Rules alone: what one allows, and what some lack.
#include "server/kube/authorization/policy_rule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <numeric>

#include "object/text.h"

namespace pintle::server::kube {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

const PolicyRule kEverything{.verbs = {"*"}, .groups = {"*"}, .resources = {"*"}};

TEST(PolicyRule, AllowsWhatItSays) {
  struct Case {
    PolicyRule rule;
    const char* verb;
    const char* group;
    const char* resource;  // with its subresource
    const char* name;
    bool allows;
  };
  const PolicyRule reads_pods{.verbs = {"get", "list"}, .groups = {""}, .resources = {"pods"}};
  const PolicyRule reads_logs{.verbs = {"get"}, .groups = {""}, .resources = {"pods/log"}};
  const PolicyRule scales{.verbs = {"*"}, .groups = {"apps", ""}, .resources = {"*/scale"}};
  const PolicyRule named{
      .verbs = {"get"}, .groups = {""}, .resources = {"secrets"}, .names = {"a", "b"}};
  for (const Case& each : std::initializer_list<Case>{
           {reads_pods, "get", "", "pods", "x", true},
           {reads_pods, "list", "", "pods", "", true},
           {reads_pods, "watch", "", "pods", "", false},
           {reads_pods, "get", "apps", "pods", "x", false},
           {reads_pods, "get", "", "pods/log", "x", false},
           {reads_logs, "get", "", "pods/log", "x", true},
           {reads_logs, "get", "", "pods", "x", false},
           {scales, "patch", "apps", "deployments/scale", "x", true},
           {scales, "patch", "apps", "deployments", "x", false},
           {scales, "patch", "batch", "jobs/scale", "x", false},
           {scales, "get", "apps", "deployments/status", "x", false},
           {named, "get", "", "secrets", "b", true},
           {named, "get", "", "secrets", "c", false},
           {named, "get", "", "secrets", "", false},
           {kEverything, "escalate", "x.example.com", "widgets/status", "x", true},
       }) {
    const std::vector<std::string_view> parts = Split(each.resource, '/');
    const Attributes wanted{.user = nullptr,
                            .verb = each.verb,
                            .group = each.group,
                            .resource = std::string(parts[0]),
                            .subresource = parts.size() > 1 ? std::string(parts[1]) : "",
                            .name = each.name};
    EXPECT_EQ(Allows(each.rule, wanted), each.allows)
        << each.verb << " " << each.group << " " << each.resource << " " << each.name;
  }
}

TEST(PolicyRule, PathsEndWithAStar) {
  const PolicyRule rule{.verbs = {"get"}, .paths = {"/healthz", "/api/*"}};
  const auto allows = [&](const PolicyRule& by, const char* method, const char* path) {
    return Allows(by, AttributesOfPath(nullptr, method, path));
  };
  EXPECT_TRUE(allows(rule, "GET", "/healthz"));
  EXPECT_TRUE(allows(rule, "GET", "/api/v1"));
  EXPECT_FALSE(allows(rule, "GET", "/healthz/x"));
  EXPECT_FALSE(allows(rule, "GET", "/api"));
  EXPECT_FALSE(allows(rule, "POST", "/api/v1"));
  EXPECT_FALSE(allows(kEverything, "GET", "/healthz")) << "a path is no resource";
  EXPECT_TRUE(allows({.verbs = {"*"}, .paths = {"*"}}, "POST", "/x"));
}

TEST(PolicyRule, SomeLackWhatOthersGive) {
  const PolicyRules held = {
      {.verbs = {"get", "list"}, .groups = {""}, .resources = {"pods", "*/status"}},
      {.verbs = {"get"}, .groups = {""}, .resources = {"secrets"}, .names = {"a"}},
      {.verbs = {"get"}, .paths = {"/api/*"}}};
  const auto lack = [&](const PolicyRule& rule) { return Describe(Missing(held, {rule})); };
  EXPECT_EQ(lack({.verbs = {"list"}, .groups = {""}, .resources = {"pods", "nodes/status"}}), "");
  EXPECT_EQ(lack({.verbs = {"get"}, .groups = {""}, .resources = {"secrets"}, .names = {"a"}}), "");
  EXPECT_EQ(lack({.verbs = {"get"}, .paths = {"/api/v1", "/api/*"}}), "");
  EXPECT_EQ(lack({.verbs = {"get"}, .groups = {""}, .resources = {"secrets"}}),
            R"({APIGroups:[""], Resources:["secrets"], Verbs:["get"]})");
  EXPECT_EQ(
      lack({.verbs = {"get", "watch", "delete"}, .groups = {"", "apps"}, .resources = {"pods"}}),
      "{APIGroups:[\"\"], Resources:[\"pods\"], Verbs:[\"watch\" \"delete\"]}\n"
      "{APIGroups:[\"apps\"], Resources:[\"pods\"], Verbs:[\"get\" \"watch\" \"delete\"]}");
  EXPECT_EQ(lack({.verbs = {"get"}, .paths = {"/metrics"}}),
            R"({NonResourceURLs:["/metrics"], Verbs:["get"]})");
  EXPECT_THAT(Missing({kEverything}, {held[0], held[1]}), IsEmpty());
}

TEST(PolicyRule, LongTextsAreNotCopiedIntoEveryPart) {
  PolicyRule rule{.groups = {std::string(500'000, 'g')}, .resources = {"pods"}};
  for (int i = 0; i < 9000; ++i) rule.verbs.push_back(StrCat("v", i));
  const PolicyRules missing = Missing({}, {rule});
  EXPECT_THAT(missing, SizeIs(1));
  EXPECT_LT(Describe(missing).size(), 70'000U);
}

TEST(PolicyRule, WhatTakesTooLongToCompareCountsAsMissing) {
  PolicyRule rule{.verbs = {"get"}, .groups = {""}, .resources = {"pods"}};
  for (int i = 0; i < 9000; ++i) rule.names.push_back(StrCat("n", i));
  EXPECT_THAT(Missing({rule}, {rule}), IsEmpty());
  for (int i = 0; i < 1000; ++i) rule.names.push_back(StrCat("m", i));
  EXPECT_THAT(Missing({rule}, {rule}), SizeIs(1));
}

TEST(PolicyRule, ARuleOfTooManyPartsIsHeldAsAWhole) {
  PolicyRule vast{.groups = {""}};
  for (int i = 0; i < 10'000; ++i) {
    vast.verbs.push_back(StrCat("v", i));
    vast.resources.push_back(StrCat("r", i));
  }
  EXPECT_THAT(Missing({kEverything}, {vast}), IsEmpty());
  EXPECT_THAT(Missing({}, {vast}), SizeIs(1));
}

}  // namespace
}  // namespace pintle::server::kube

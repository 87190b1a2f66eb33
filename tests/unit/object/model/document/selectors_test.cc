#include "object/model/document/selectors.h"

#include <gtest/gtest.h>

#include "object/model/document/json.h"
#include "object/model/document/path.h"

namespace pintle::model {
namespace {

bool Matches(const char* selector, const Json& labels) {
  absl::StatusOr<LabelSelector> parsed = LabelSelector::Parse(selector);
  EXPECT_TRUE(parsed.ok()) << selector << ": " << parsed.status();
  return parsed.ok() && parsed->Matches(labels);
}

TEST(LabelSelector, MatchesAsKubernetesDoes) {
  const Json labels = {{"app", "web"}, {"tier", ""}, {"n", "5"}};
  for (const char* yes :
       {"", "app", "app=web", "app==web", " app = web ", "app!=db", "other!=x", "!other",
        "app in (web,db)", "app in (db, web)", "app notin (db)", "other notin (a)",
        "tier=", "tier in ()", "n>4", "n<6", "app=web,!other,n>1", "in!=x", "notin!=x"})
    EXPECT_TRUE(Matches(yes, labels)) << yes;
  for (const char* no : {"other", "app=db", "app!=web", "!app", "app in (db)", "app notin (web)",
                         "other in (a)", "n>5", "n<5", "app>1", "other>1", "app=web,other", "app="})
    EXPECT_FALSE(Matches(no, labels)) << no;
  EXPECT_TRUE(Matches("!app", nullptr));
  EXPECT_FALSE(Matches("app", nullptr));
}

TEST(LabelSelector, RefusesInKubernetesWords) {
  const std::pair<const char*, const char*> cases[] = {
      {"a===b", "unable to parse requirement: found '=', expected: identifier"},
      {"=a", "found '=', expected: !, identifier, or 'end of string'"},
      {"a,,b", "found ',', expected: identifier after ','"},
      {"a b", "unable to parse requirement: found 'b', expected: in, notin, =, ==, !=, gt, lt"},
      {"a in b", "unable to parse requirement: found 'b' expected: '('"},
      {"a in (b", "unable to parse requirement: found '', expected: ',' or ')'"},
      {"!", "unable to parse requirement: found '', expected: identifier"},
      {"a=b c", "found 'c', expected: ',' or 'end of string'"},
      {"a>b",
       "unable to parse requirement: values[0]: Invalid value: \"b\": for 'Gt', 'Lt' operators, "
       "the "
       "value must be an integer"}};
  for (const auto& [selector, message] : cases) {
    absl::StatusOr<LabelSelector> parsed = LabelSelector::Parse(selector);
    ASSERT_FALSE(parsed.ok()) << selector;
    EXPECT_EQ(parsed.status().message(), message) << selector;
    EXPECT_TRUE(absl::IsInvalidArgument(parsed.status()));
  }
  EXPECT_FALSE(LabelSelector::Parse("-a=b").ok());
  EXPECT_FALSE(LabelSelector::Parse("a=-b-").ok());
}

std::vector<FieldLabel> PodFields() {
  return {{"spec.nodeName",
           [](const Json& pod) {
             return StringAt(pod, {"spec", "nodeName"});
           }},
          {"status.phase", [](const Json& pod) {
             return StringAt(pod, {"status", "phase"});
           }}};
}

TEST(FieldSelector, ReadsPathsOfTheRow) {
  const std::vector<FieldLabel> pods = PodFields();
  const Json pod = {{"metadata", {{"name", "p"}, {"namespace", "ns"}}},
                    {"spec", {{"nodeName", "n1"}}},
                    {"status", {{"phase", "Running"}}}};
  for (const char* yes : {"", "metadata.name=p", "metadata.name==p,spec.nodeName=n1",
                          "status.phase!=Succeeded,status.phase!=Failed"}) {
    absl::StatusOr<FieldSelector> parsed = FieldSelector::Parse(pods, yes);
    ASSERT_TRUE(parsed.ok()) << yes;
    EXPECT_TRUE(parsed->Matches(pod)) << yes;
  }
  for (const char* no :
       {"metadata.name!=p", "spec.nodeName=", "metadata.namespace=x", "metadata.name=p\\,q"}) {
    absl::StatusOr<FieldSelector> parsed = FieldSelector::Parse(pods, no);
    ASSERT_TRUE(parsed.ok()) << no;
    EXPECT_FALSE(parsed->Matches(pod)) << no;
  }
}

TEST(FieldSelector, GivesItsNameAway) {
  const std::vector<FieldLabel> pods = PodFields();
  const auto take = [&](std::string_view text) {
    absl::StatusOr<FieldSelector> selector = FieldSelector::Parse(pods, text);
    const std::string name = selector->TakeName();
    return name + (selector->empty() ? "" : " and more");
  };
  EXPECT_EQ(take("metadata.name=p"), "p");
  EXPECT_EQ(take("status.phase=Running,metadata.name=p"), "p and more");
  EXPECT_EQ(take("metadata.name=p,metadata.name=q"), "p and more");
  EXPECT_EQ(take("metadata.name!=p"), " and more");
  EXPECT_EQ(take("metadata.name="), " and more");
}

TEST(FieldSelector, RefusesUnknownPaths) {
  const std::vector<FieldLabel> maps;
  EXPECT_EQ(FieldSelector::Parse(maps, "foo=1").status().message(),
            "\"foo\" is not a known field selector: only \"metadata.name\", "
            "\"metadata.namespace\"");
  EXPECT_EQ(FieldSelector::Parse(PodFields(), "foo=1").status().message(),
            "field label not supported: foo");
  EXPECT_EQ(FieldSelector::Parse(maps, "metadata.name").status().message(),
            "invalid selector: 'metadata.name'; can't understand 'metadata.name'");
  EXPECT_FALSE(FieldSelector::Parse(maps, "metadata.name=a\\z").ok());
}

}  // namespace
}  // namespace pintle::model

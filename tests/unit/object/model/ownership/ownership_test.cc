// Who owns which fields, and what an apply does to an object, without a server.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "object/model/ownership/managers.h"
#include "object/model/ownership/merge.h"

namespace pintle::model::ownership {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

const Definition* DefinitionOf(const char* api_version, const char* kind) {
  const Definition* definition = BuiltInSchema().FindByKind(api_version, kind);
  EXPECT_NE(definition, nullptr) << kind;
  return definition;
}

Write ByManager(const char* manager, const Definition* definition, const char* version = "v1",
                const char* time = "2024-01-01T00:00:00Z") {
  Write write;
  write.manager = manager;
  write.api_version = version;
  write.time = time;
  write.definition = definition;
  return write;
}

// {"manager Operation": fields…} of a list of managers.
Json Summary(const Json& managed) {
  Json summary = Json::object();
  for (const Json& entry : managed)
    summary[entry.value("manager", "") + " " + entry.value("operation", "")] = entry["fieldsV1"];
  return summary;
}

Json Parse(const char* text) { return Json::parse(text); }

TEST(FieldSet, SetsAreAddedTakenAwayAndIntersected) {
  struct Case {
    const char *left, *right, *sum, *rest, *common;
  };
  const Case cases[] = {
      {R"({})", R"({"f:a":{}})", R"({"f:a":{}})", R"({})", R"({})"},
      {R"({"f:a":{}})", R"({"f:a":{}})", R"({"f:a":{}})", R"({})", R"({"f:a":{}})"},
      // A parent and its child are two paths.
      {R"({"f:a":{}})", R"({"f:a":{"f:b":{}}})", R"({"f:a":{".":{},"f:b":{}}})", R"({"f:a":{}})",
       R"({})"},
      {R"({"f:a":{"f:b":{}}})", R"({"f:a":{}})", R"({"f:a":{".":{},"f:b":{}}})",
       R"({"f:a":{"f:b":{}}})", R"({})"},
      {R"({"f:a":{".":{},"f:b":{},"f:c":{}}})", R"({"f:a":{".":{},"f:b":{}}})",
       R"({"f:a":{".":{},"f:b":{},"f:c":{}}})", R"({"f:a":{"f:c":{}}})",
       R"({"f:a":{".":{},"f:b":{}}})"},
      {R"({"f:a":{".":{},"f:b":{}}})", R"({"f:a":{"f:b":{}}})", R"({"f:a":{".":{},"f:b":{}}})",
       R"({"f:a":{}})", R"({"f:a":{"f:b":{}}})"},
      {R"({"f:l":{"k:{\"name\":\"x\"}":{".":{},"f:i":{}}}})",
       R"({"f:l":{"k:{\"name\":\"y\"}":{}}})",
       R"({"f:l":{"k:{\"name\":\"x\"}":{".":{},"f:i":{}},"k:{\"name\":\"y\"}":{}}})",
       R"({"f:l":{"k:{\"name\":\"x\"}":{".":{},"f:i":{}}}})", R"({})"},
  };
  for (const Case& each : cases) {
    const FieldSet left = Parse(each.left), right = Parse(each.right);
    FieldSet sum = left, rest = left;
    Add(sum, right);
    Remove(rest, right);
    EXPECT_EQ(sum, Parse(each.sum)) << each.left << " + " << each.right;
    EXPECT_EQ(rest, Parse(each.rest)) << each.left << " - " << each.right;
    EXPECT_EQ(Common(left, right), Parse(each.common)) << each.left << " & " << each.right;
    EXPECT_EQ(Common(right, left), Parse(each.common)) << each.right << " & " << each.left;
  }
}

TEST(FieldSet, BranchesGoWithAllBelowThem) {
  FieldSet set = Parse(R"({"f:a":{".":{},"f:b":{"f:c":{}}},"f:d":{},"f:e":{"f:f":{}}})");
  RemoveBranches(set, Parse(R"({"f:a":{"f:b":{}},"f:e":{"f:f":{}},"f:z":{}})"));
  EXPECT_EQ(set, Parse(R"({"f:a":{},"f:d":{}})"));
}

TEST(FieldSet, PathsReadAsInMessages) {
  std::vector<std::string> paths;
  ForEachPath(Parse(R"({"f:metadata":{"f:finalizers":{".":{},"v:\"x\"":{}}},
                        "f:spec":{"f:ports":{"k:{\"port\":80,\"protocol\":\"TCP\"}":{"f:name":{}},
                                             "i:2":{}}}})"),
              [&](const std::string& path) { paths.push_back(path); });
  EXPECT_THAT(paths, ElementsAre(".metadata.finalizers", ".metadata.finalizers[=\"x\"]",
                                 ".spec.ports[2]", ".spec.ports[port=80,protocol=\"TCP\"].name"));
}

TEST(FieldSet, KnowsWhatIsNone) {
  EXPECT_TRUE(IsFieldSet(Parse(R"({"f:a":{".":{},"k:{\"n\":1}":{},"v:1":{},"i:0":{}}})")));
  for (const char* bad : {"[]", "3", R"({"a":{}})", R"({"f:a":1})", R"({"k:[]":{}})", R"({"f":{}})",
                          R"({"i:x":{}})", R"({"k:a":{}})", R"({"k:{":{}})", R"({".":1})"})
    EXPECT_FALSE(IsFieldSet(Parse(bad))) << bad;
}

TEST(Fields, OfANewDeploymentAreThoseThatUpstreamWrites) {
  const Json deployment = Parse(R"({
      "kind": "Deployment", "apiVersion": "apps/v1",
      "metadata": {"name": "d", "namespace": "default", "labels": {"app": "d"}},
      "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "d"}},
               "strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "25%"}},
               "template": {"metadata": {"labels": {"app": "d"}},
                            "spec": {"containers": [{"name": "c", "image": "i",
                                                     "resources": {},
                                                     "ports": [{"containerPort": 80}]}],
                                     "securityContext": {}}}}})");
  const FieldChanges changes =
      ChangesBetween(Json::object(), deployment, DefinitionOf("apps/v1", "Deployment"));
  EXPECT_EQ(changes.set, Parse(R"({
      "f:metadata": {"f:labels": {".": {}, "f:app": {}}},
      "f:spec": {"f:replicas": {}, "f:selector": {},
                 "f:strategy": {"f:type": {}, "f:rollingUpdate": {".": {}, "f:maxSurge": {}}},
                 "f:template": {
                     "f:metadata": {"f:labels": {".": {}, "f:app": {}}},
                     "f:spec": {"f:containers": {"k:{\"name\":\"c\"}": {
                                    ".": {}, "f:name": {}, "f:image": {}, "f:resources": {},
                                    "f:ports": {".": {},
                                        "k:{\"containerPort\":80,\"protocol\":\"TCP\"}": {
                                            ".": {}, "f:containerPort": {}}}}},
                                "f:securityContext": {}}}}})"));
  EXPECT_THAT(changes.removed, IsEmpty());
}

TEST(Fields, ChangesAreToldFromWhatStayed) {
  const Definition* pod = DefinitionOf("v1", "Pod");
  const Json before = Parse(R"({
      "metadata": {"name": "p", "resourceVersion": "1", "finalizers": ["a/1", "a/2"],
                   "annotations": {"x": "1", "y": "1"}},
      "spec": {"nodeSelector": {"a": "1"}, "tolerations": [{"key": "a"}],
               "containers": [{"name": "one", "image": "i:1"}, {"name": "two", "image": "i:1"}]}})");
  const Json after = Parse(R"({
      "metadata": {"name": "p", "resourceVersion": "2", "finalizers": ["a/2", "a/3"],
                   "annotations": {"y": "2"}},
      "spec": {"nodeSelector": {"a": "1", "b": "1"}, "tolerations": [{"key": "a"}],
               "containers": [{"name": "two", "image": "i:1"}, {"name": "one", "image": "i:2"}]}})");
  const FieldChanges changes = ChangesBetween(before, after, pod);
  EXPECT_EQ(changes.set, Parse(R"({
      "f:metadata": {"f:finalizers": {"v:\"a/3\"": {}}, "f:annotations": {"f:y": {}}},
      "f:spec": {"f:nodeSelector": {},
                 "f:containers": {"k:{\"name\":\"one\"}": {"f:image": {}}}}})"));
  EXPECT_EQ(changes.removed, Parse(R"({
      "f:metadata": {"f:finalizers": {"v:\"a/1\"": {}}, "f:annotations": {"f:x": {}}}})"));
  EXPECT_THAT(ChangesBetween(after, after, pod).set, IsEmpty());
}

TEST(Fields, WithoutASchemaObjectsGoMemberByMemberAndListsAsAWhole) {
  const Json object = Parse(R"({"spec": {"a": {"b": 1}, "list": [{"name": "x"}], "none": {}}})");
  EXPECT_EQ(
      FieldsOf(object, nullptr),
      Parse(R"({"f:spec": {".": {}, "f:a": {".": {}, "f:b": {}}, "f:list": {}, "f:none": {}}})"));
  Json other = object;
  other["spec"]["list"].push_back(1);
  EXPECT_EQ(ChangesBetween(object, other, nullptr).set, Parse(R"({"f:spec": {"f:list": {}}})"));
}

TEST(Fields, AnAppliersClaimsHaveNoNamedParents) {
  const Json map = Parse(R"({"kind": "ConfigMap", "apiVersion": "v1", "metadata": {"name": "a"},
                             "data": {"k": "v"}})");
  EXPECT_EQ(FieldsOf(map, DefinitionOf("v1", "ConfigMap")), Parse(R"({"f:data": {"f:k": {}}})"));
}

TEST(Merge, KeepsTheOrderThatWasApplied) {
  struct Case {
    std::vector<std::string> live, applied, merged;
  };
  const std::vector<Case> cases = {
      {{}, {"a", "b"}, {"a", "b"}},
      {{"a"}, {"b"}, {"a", "b"}},
      {{"a", "b"}, {"b", "a"}, {"b", "a"}},
      {{"a", "b", "c"}, {"b", "a"}, {"b", "c", "a"}},
      {{"x", "a", "y", "b"}, {"a", "n", "b"}, {"x", "a", "y", "n", "b"}},
      {{"a", "x"}, {"n", "a"}, {"n", "a", "x"}},
  };
  const auto pod = [](const std::vector<std::string>& names) {
    Json object = {{"spec", {{"containers", Json::array()}}}};
    for (const std::string& name : names) object["spec"]["containers"].push_back({{"name", name}});
    return object;
  };
  for (const Case& each : cases) {
    Json object = pod(each.live);
    Merge(object, pod(each.applied), DefinitionOf("v1", "Pod"));
    EXPECT_EQ(object, pod(each.merged)) << pod(each.live) << " with " << pod(each.applied);
  }
}

TEST(Merge, ReplacesLeavesAndMergesTheRest) {
  Json object = Parse(R"({"metadata": {"finalizers": ["a"], "labels": {"x": "1"}},
                          "spec": {"nodeSelector": {"a": "1"},
                                   "containers": [{"name": "c", "image": "i", "args": ["1", "2"],
                                                   "ports": [{"containerPort": 1, "protocol": "TCP"}]}]}})");
  Merge(object, Parse(R"({"metadata": {"finalizers": ["b"], "labels": {"y": "1"}},
                          "spec": {"nodeSelector": {"b": "1"},
                                   "containers": [{"name": "c", "args": ["3"],
                                                   "ports": [{"containerPort": 1, "name": "p"}]}]}})"),
        DefinitionOf("v1", "Pod"));
  EXPECT_EQ(object,
            Parse(R"({"metadata": {"finalizers": ["a", "b"], "labels": {"x": "1", "y": "1"}},
                              "spec": {"nodeSelector": {"b": "1"},
                                       "containers": [{"name": "c", "image": "i", "args": ["3"],
                                                       "ports": [{"containerPort": 1, "protocol": "TCP",
                                                                  "name": "p"}]}]}})"));
}

TEST(Merge, FindsWhatTheSchemaDoesNotAllow) {
  EXPECT_THAT(
      ProblemsOf(Parse(R"({"spec": {"bogus": 1, "ports": [{"port": 80, "x": 1}, {"port": 80}],
                                            "selector": {"any": "thing"}}})"),
                 DefinitionOf("v1", "Service")),
      ElementsAre(".spec.bogus: field not declared in schema",
                  ".spec.ports[port=80,protocol=\"TCP\"].x: field not declared in schema",
                  ".spec.ports: duplicate entries for key [port=80,protocol=\"TCP\"]"));
  EXPECT_THAT(ProblemsOf(Parse(R"({"metadata": {"finalizers": [{}]}, "spec": {"ports": [3]}})"),
                         DefinitionOf("v1", "Service")),
              ElementsAre(".metadata.finalizers: element 0: associative list without keys has an "
                          "element that's a map type",
                          ".spec.ports: element 0: associative list with keys may not have non-map "
                          "elements"));
  EXPECT_THAT(ProblemsOf(Parse(R"({"any": {"thing": 1}})"), nullptr), IsEmpty());
}

class ApplyTest : public ::testing::Test {
 protected:
  std::vector<std::string> DoApply(const char* manager, const char* applied, bool force = false) {
    std::vector<std::string> conflicts;
    for (const Conflict& each :
         Apply(object_, managed_, Parse(applied), ByManager(manager, definition_), force))
      conflicts.push_back(each.manager + ": " + each.field);
    return conflicts;
  }
  void Update(const char* manager, const char* merge_patch,
              const char* time = "2024-01-01T00:00:00Z") {
    const Json before = object_;
    object_.merge_patch(Parse(merge_patch));
    RecordUpdate(managed_, before, object_, ByManager(manager, definition_, "v1", time));
  }

  const Definition* definition_ = DefinitionOf("v1", "ConfigMap");
  Json object_ = Json::object();
  Json managed_;
};

TEST_F(ApplyTest, AFieldThatIsNoLongerAppliedGoes) {
  EXPECT_THAT(
      DoApply("one", R"({"metadata": {"name": "a"}, "data": {"a": "1", "b": "1", "c": "1"}})"),
      IsEmpty());
  EXPECT_THAT(DoApply("two", R"({"metadata": {"name": "a"}, "data": {"b": "1"}})"), IsEmpty());
  Update("editor", R"({"data": {"z": "1"}})");
  EXPECT_THAT(DoApply("one", R"({"metadata": {"name": "a"}, "data": {"a": "2"}})"), IsEmpty());
  // b is another's too, z was never the manager's, c is gone.
  EXPECT_EQ(object_,
            Parse(R"({"metadata": {"name": "a"}, "data": {"a": "2", "b": "1", "z": "1"}})"));
  EXPECT_EQ(Summary(managed_), Parse(R"({"one Apply": {"f:data": {"f:a": {}}},
                                         "two Apply": {"f:data": {"f:b": {}}},
                                         "editor Update": {"f:data": {"f:z": {}}}})"));
  EXPECT_THAT(DoApply("one", R"({"metadata": {"name": "a"}})"), IsEmpty());
  EXPECT_EQ(object_["data"], Parse(R"({"b": "1", "z": "1"})"));
  EXPECT_FALSE(Summary(managed_).contains("one Apply"));
}

TEST_F(ApplyTest, OthersFieldsAreConflictsUnlessForced) {
  DoApply("one", R"({"data": {"a": "1", "b": "1"}})");
  Update("probe", R"({"data": {"b": "2", "c": "2"}})");
  const Json before = object_, owners = managed_;
  EXPECT_THAT(DoApply("one", R"({"data": {"a": "1", "b": "1"}})"),
              ElementsAre("\"probe\" using v1: .data.b"));
  EXPECT_THAT(DoApply("two", R"({"data": {"a": "2", "b": "3", "c": "2"}})"),
              ElementsAre("\"one\": .data.a", "\"probe\" using v1: .data.b"));
  EXPECT_EQ(object_, before);
  EXPECT_EQ(managed_, owners);
  EXPECT_THAT(DoApply("two", R"({"data": {"a": "2", "b": "3", "c": "2"}})", true), IsEmpty());
  EXPECT_EQ(object_["data"], Parse(R"({"a": "2", "b": "3", "c": "2"})"));
  EXPECT_EQ(Summary(managed_), Parse(R"({"two Apply": {"f:data": {"f:a": {}, "f:b": {}, "f:c": {}}},
                                         "probe Update": {"f:data": {"f:c": {}}}})"));
}

TEST_F(ApplyTest, SubresourcesAreManagersOfTheirOwn) {
  object_ = Parse(R"({"data": {"a": "1"}})");
  managed_ = Parse(
      R"([{"manager": "m", "operation": "Update", "apiVersion": "v1", "fieldsType": "FieldsV1",
                        "subresource": "status", "fieldsV1": {"f:data": {"f:a": {}}}}])");
  EXPECT_THAT(DoApply("n", R"({"data": {"a": "2"}})"),
              ElementsAre("\"m\" with subresource \"status\" using v1: .data.a"));
}

TEST_F(ApplyTest, WhatWasThereBeforeTheFirstApplyHasAnOwnerToo) {
  object_ = Parse(R"({"metadata": {"name": "a", "uid": "u"}, "data": {"a": "1", "b": "1"}})");
  Update("nobody", R"({"data": {"b": "2"}})");
  EXPECT_THAT(managed_, IsEmpty());  // not tracked until somebody applies
  EXPECT_THAT(DoApply("one", R"({"data": {"a": "2"}})"),
              ElementsAre("\"before-first-apply\" using v1: .data.a"));
  EXPECT_THAT(DoApply("one", R"({"data": {"a": "1"}})"), IsEmpty());
  EXPECT_EQ(Summary(managed_), Parse(R"({"one Apply": {"f:data": {"f:a": {}}},
                      "before-first-apply Update": {"f:data": {".": {}, "f:a": {}, "f:b": {}}}})"));
}

TEST_F(ApplyTest, KubectlTakesOverWhatItAppliedItself) {
  const char* last =
      R"({"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"a"},"data":{"a":"1","b":"1"}})";
  Update("kubectl-client-side-apply",
         R"({"metadata": {"name": "a"}, "data": {"a": "1", "b": "1"}})");
  const Json annotation = {
      {"metadata",
       {{"annotations", {{"kubectl.kubernetes.io/last-applied-configuration", last}}}}}};
  Update("kubectl-client-side-apply", annotation.dump().c_str());
  EXPECT_THAT(DoApply("other", R"({"data": {"a": "2"}})"),
              ElementsAre("\"kubectl-client-side-apply\" using v1: .data.a"));
  Update("editor", R"({"data": {"b": "9"}})");
  EXPECT_THAT(DoApply("kubectl", R"({"data": {"a": "2", "b": "1"}})"),
              ElementsAre("\"editor\" using v1: .data.b"));
  EXPECT_THAT(DoApply("kubectl", R"({"data": {"a": "2"}})"), IsEmpty());
  EXPECT_EQ(object_["data"]["a"], "2");
}

TEST_F(ApplyTest, AnItemGoesWithWhatOthersAddedToIt) {
  definition_ = DefinitionOf("v1", "Pod");
  DoApply(
      "one",
      R"({"spec": {"containers": [{"name": "a", "image": "i"}, {"name": "b", "image": "i"}]}})");
  const Json before = object_;
  object_["spec"]["containers"][1]["image"] = "j";
  object_["spec"]["containers"][1]["tty"] = true;
  RecordUpdate(managed_, before, object_, ByManager("editor", definition_));
  DoApply("one", R"({"spec": {"containers": [{"name": "a", "image": "i"}]}})");
  EXPECT_EQ(object_, Parse(R"({"spec": {"containers": [{"name": "a", "image": "i"}]}})"));
}

TEST_F(ApplyTest, TheOldestUpdatersBecomeOne) {
  DoApply("one", R"({"metadata": {"name": "a"}, "data": {"x": "1"}})");
  for (int i = 10; i < 25; ++i) {
    const std::string number = std::to_string(i);
    Update(("m" + number).c_str(), ("{\"data\": {\"k" + number + "\": \"1\"}}").c_str(),
           ("2024-01-01T00:00:" + number + "Z").c_str());
  }
  const Json summary = Summary(managed_);
  EXPECT_EQ(managed_.size(), kMostUpdaters + 1);
  EXPECT_EQ(summary["ancient-changes Update"]["f:data"].size(), 6u);
  EXPECT_TRUE(summary.contains("m24 Update"));
  EXPECT_FALSE(summary.contains("m15 Update"));
  EXPECT_EQ(managed_[0]["manager"], "one");  // applies first, then by age
  EXPECT_EQ(managed_[1]["manager"], "ancient-changes");
}

TEST(Managers, EntriesOfAnotherVersionSeeTheObjectInThatVersion) {
  Json managed = Parse(R"([{"manager": "old", "operation": "Update", "apiVersion": "x/v1",
                            "fieldsType": "FieldsV1", "fieldsV1": {"f:target": {}, "f:most": {}}}])");
  Write write = ByManager("new", nullptr, "x/v2");
  // What v2 calls "metric" is the "target" of v1.
  const Definition open{.partial = true};
  write.form_of = [&](std::string_view) { return Form{.definition = &open}; };
  write.convert = [](Json& object, const std::string& /*from*/, const std::string& to) {
    EXPECT_EQ(to, "x/v1");
    object["target"] = object["metric"];
    object.erase("metric");
  };
  RecordUpdate(managed, Parse(R"({"metric": 1, "most": 1})"), Parse(R"({"metric": 2, "most": 1})"),
               write);
  EXPECT_EQ(Summary(managed),
            Parse(R"({"old Update": {"f:most": {}}, "new Update": {"f:metric": {}}})"));
}

TEST(Managers, WhatCannotBeReadCountsAsNobody) {
  const Json before = Parse(R"({"data": {"a": "1"}})"), after = Parse(R"({"data": {"a": "2"}})");
  for (
      const char* bad :
      {"3", R"(["x"])", R"([{"manager": "m"}])",
       R"([{"operation": "Update", "apiVersion": "v1", "fieldsType": "FieldsV1", "fieldsV1": "x"}])",
       R"([{"operation": "Update", "apiVersion": "v1", "fieldsType": "FieldsV1", "fieldsV1": {"x": {}}}])",
       R"([{"operation": "Own", "apiVersion": "v1", "fieldsType": "FieldsV1", "fieldsV1": {}}])"}) {
    Json managed = Parse(bad);
    RecordUpdate(managed, before, after, ByManager("m", nullptr));
    EXPECT_EQ(managed, Json::array()) << bad;
    managed = Parse(bad);
    Json object = before;
    EXPECT_EQ(Apply(object, managed, after, ByManager("m", nullptr), false).size(), 1u) << bad;
  }
}

TEST_F(ApplyTest, AnEmptyMapCanBeMeant) {
  definition_ = DefinitionOf("v1", "Service");
  Update("one", R"({"spec": {"selector": {"a": "1"}}})");
  EXPECT_THAT(DoApply("two", R"({"spec": {"selector": {}}})"),
              ElementsAre("\"one\" using v1: .spec.selector"));
}

TEST_F(ApplyTest, AMapThatOthersOwnStaysTheirs) {
  DoApply("one", R"({"metadata": {"labels": {"a": "1"}}, "data": {"x": "1"}})");
  managed_.push_back(Parse(R"({"manager": "two", "operation": "Update", "apiVersion": "v1",
                               "fieldsType": "FieldsV1", "fieldsV1": {"f:metadata": {"f:labels": {}}}})"));
  DoApply("one", R"({"data": {"x": "1"}})");
  EXPECT_EQ(Summary(managed_)["two Update"], Parse(R"({"f:metadata": {"f:labels": {}}})"));
  EXPECT_TRUE(object_["metadata"]["labels"].empty());
}

TEST_F(ApplyTest, OnlyAChangeMakesAManagerOrItsTimeNew) {
  Update("one", R"({"data": {"a": "1", "b": "1"}})", "2024-01-01T00:00:00Z");
  Update("two", R"({"data": {"a": "1"}})", "2024-01-02T00:00:00Z");
  ASSERT_EQ(managed_.size(), 1u);
  EXPECT_EQ(managed_[0]["time"], "2024-01-01T00:00:00Z");
  Update("two", R"({"data": {"a": null, "b": "2"}})", "2024-01-03T00:00:00Z");
  EXPECT_EQ(Summary(managed_),
            Parse(R"({"one Update": {"f:data": {}}, "two Update": {"f:data": {"f:b": {}}}})"));
  EXPECT_EQ(managed_[1]["time"], "2024-01-03T00:00:00Z");
}

}  // namespace
}  // namespace pintle::model::ownership

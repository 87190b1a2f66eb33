#include "object/model/patch/patch.h"

#include <gtest/gtest.h>

#include "object/model/schema/schema.h"

namespace pintle::model {
namespace {

const Definition* PodType() { return BuiltInSchema().Find("io.k8s.api.core.v1.Pod"); }

// What a strategic merge makes of a pod's spec.
Json MergeSpec(const char* spec, const char* patch) {
  Result<Json> merged =
      StrategicMerge({{"spec", Json::parse(spec)}}, {{"spec", Json::parse(patch)}}, PodType());
  if (!merged.ok()) return merged.error().message;
  return (*merged)["spec"];
}

TEST(FindPatchType, KnowsFourTypes) {
  EXPECT_EQ(*FindPatchType("application/json-patch+json"), PatchType::kJson);
  EXPECT_EQ(*FindPatchType("application/merge-patch+json; charset=utf-8"), PatchType::kMerge);
  EXPECT_EQ(*FindPatchType("application/strategic-merge-patch+json"), PatchType::kStrategicMerge);
  EXPECT_EQ(*FindPatchType("application/apply-patch+yaml"), PatchType::kApply);
  EXPECT_EQ(FindPatchType("application/json").error().code, 415);
  EXPECT_EQ(FindPatchType("").error().message, "415: Unsupported Media Type");
}

TEST(JsonPatch, AppliesOrRefuses) {
  const Json document = {{"a", 1}, {"list", {1, 2}}};
  const Json patch = Json::parse(R"([{"op":"test","path":"/a","value":1},
      {"op":"replace","path":"/a","value":2},{"op":"add","path":"/list/-","value":3}])");
  Result<Json> patched = ApplyPatch(PatchType::kJson, document, patch, nullptr);
  ASSERT_TRUE(patched.ok());
  EXPECT_EQ(*patched, Json::parse(R"({"a":2,"list":[1,2,3]})"));
  for (const char* bad :
       {R"([{"op":"remove","path":"/nothing"}])", R"([{"op":"test","path":"/a","value":9}])",
        R"([{"op":"replace","path":"/x/y","value":1}])", R"([{"op":"fly","path":"/a"}])"}) {
    Result<Json> refused = ApplyPatch(PatchType::kJson, document, Json::parse(bad), nullptr);
    ASSERT_FALSE(refused.ok()) << bad;
    EXPECT_EQ(refused.error().code, 422) << bad;
    EXPECT_EQ(refused.error().message,
              "the server rejected our request due to an error in our request");
  }
  EXPECT_EQ(ApplyPatch(PatchType::kJson, document, Json::object(), nullptr).error().code, 400);
  Json many = Json::array();
  for (size_t i = 0; i <= kMaxJsonPatchOperations; ++i)
    many.push_back({{"op", "test"}, {"path", "/a"}, {"value", 1}});
  EXPECT_EQ(ApplyPatch(PatchType::kJson, document, many, nullptr).error().code, 413);
}

TEST(MergePatch, NullDeletesAndListsAreReplaced) {
  Result<Json> patched =
      ApplyPatch(PatchType::kMerge, Json::parse(R"({"a":{"b":1,"c":2},"l":[1]})"),
                 Json::parse(R"({"a":{"b":null,"d":3},"l":[2,3]})"), nullptr);
  EXPECT_EQ(*patched, Json::parse(R"({"a":{"c":2,"d":3},"l":[2,3]})"));
}

struct MergeCase {
  const char* what;
  const char* original;
  const char* patch;
  const char* expected;
};

class StrategicMergeTest : public ::testing::TestWithParam<MergeCase> {};

TEST_P(StrategicMergeTest, Merges) {
  const MergeCase& c = GetParam();
  EXPECT_EQ(MergeSpec(c.original, c.patch), Json::parse(c.expected)) << c.what;
}

INSTANTIATE_TEST_SUITE_P(
    Directives, StrategicMergeTest,
    ::testing::Values(
        MergeCase{"maps merge", R"({"nodeSelector":{"a":"1","b":"2"}})",
                  R"({"nodeSelector":{"a":null,"c":"3"}})",
                  R"({"nodeSelector":{"b":"2","c":"3"}})"},
        MergeCase{"items merge by key",
                  R"({"containers":[{"name":"a","image":"1"},{"name":"b","image":"2"}]})",
                  R"({"containers":[{"name":"b","image":"3"}]})",
                  R"({"containers":[{"name":"a","image":"1"},{"name":"b","image":"3"}]})"},
        MergeCase{"nested lists merge by their own key",
                  R"({"containers":[{"name":"a","env":[{"name":"X","value":"1"}]}]})",
                  R"({"containers":[{"name":"a","env":[{"name":"X","value":"2"}]}]})",
                  R"({"containers":[{"name":"a","env":[{"name":"X","value":"2"}]}]})"},
        MergeCase{"item deletion", R"({"containers":[{"name":"a"},{"name":"b"}]})",
                  R"({"containers":[{"$patch":"delete","name":"a"}]})",
                  R"({"containers":[{"name":"b"}]})"},
        MergeCase{"list replacement", R"({"containers":[{"name":"a"},{"name":"b"}]})",
                  R"({"containers":[{"$patch":"replace"},{"name":"c"}]})",
                  R"({"containers":[{"name":"c"}]})"},
        MergeCase{"map replacement", R"({"securityContext":{"runAsUser":1,"fsGroup":2}})",
                  R"({"securityContext":{"$patch":"replace","runAsUser":3}})",
                  R"({"securityContext":{"runAsUser":3}})"},
        MergeCase{"map deletion", R"({"securityContext":{"runAsUser":1}})",
                  R"({"securityContext":{"$patch":"delete"}})", R"({"securityContext":{}})"},
        MergeCase{"order directive", R"({"containers":[{"name":"a"},{"name":"b"},{"name":"c"}]})",
                  R"({"$setElementOrder/containers":[{"name":"c"},{"name":"a"}],
                      "containers":[{"name":"a","image":"x"}]})",
                  R"({"containers":[{"name":"b"},{"name":"c"},{"name":"a","image":"x"}]})"},
        MergeCase{"order directive appends", R"({"containers":[{"name":"a"}]})",
                  R"({"$setElementOrder/containers":[{"name":"a"},{"name":"n"}],
                      "containers":[{"name":"n","image":"x"}]})",
                  R"({"containers":[{"name":"a"},{"name":"n","image":"x"}]})"},
        MergeCase{"order directive and deletion", R"({"containers":[{"name":"a"},{"name":"b"}]})",
                  R"({"$setElementOrder/containers":[{"name":"b"}],
                      "containers":[{"$patch":"delete","name":"a"}]})",
                  R"({"containers":[{"name":"b"}]})"},
        MergeCase{"kept keys", R"({"volumes":[{"name":"v","emptyDir":{}}]})",
                  R"({"volumes":[{"$retainKeys":["name","hostPath"],"name":"v",
                      "hostPath":{"path":"/x"}}]})",
                  R"({"volumes":[{"name":"v","hostPath":{"path":"/x"}}]})"},
        MergeCase{"lists without a merge key are replaced", R"({"tolerations":[{"key":"a"}]})",
                  R"({"tolerations":[{"key":"b"}]})", R"({"tolerations":[{"key":"b"}]})"},
        MergeCase{"a new value loses its nulls, and each map with $patch", R"({})",
                  R"({"containers":[{"name":"n","image":null},{"name":"m","$patch":"replace"}],
                      "nodeSelector":{"$patch":"replace","a":"1"}})",
                  R"({"containers":[{"name":"n"}]})"},
        MergeCase{"other directives stay in it, for decoding to report", R"({})",
                  R"({"containers":[{"name":"n","$retainKeys":["name"]}]})",
                  R"({"containers":[{"name":"n","$retainKeys":["name"]}]})"},
        MergeCase{"so do those in a list without a strategy", R"({"tolerations":[{"key":"a"}]})",
                  R"({"tolerations":[{"key":"a","$patch":"delete"}]})",
                  R"({"tolerations":[{"key":"a","$patch":"delete"}]})"},
        MergeCase{"an embedded struct is always there", R"({"containers":[{"name":"a"}]})",
                  R"({"containers":[{"name":"a","resources":{"$patch":"replace","limits":{}}}]})",
                  R"({"containers":[{"name":"a","resources":{"limits":{}}}]})"},
        MergeCase{"a repeated key is patched at its first item, and grouped",
                  R"({"containers":[{"name":"a"},{"name":"b"},{"name":"a","tty":true}]})",
                  R"({"containers":[{"name":"a","image":"1"}]})",
                  R"({"containers":[{"name":"a","image":"1"},{"name":"a","tty":true},
                                    {"name":"b"}]})"},
        MergeCase{"a deletion removes every item with the key",
                  R"({"containers":[{"name":"a"},{"name":"b"},{"name":"a"}]})",
                  R"({"containers":[{"$patch":"delete","name":"a"}]})",
                  R"({"containers":[{"name":"b"}]})"},
        MergeCase{"a replacement follows the server's own items",
                  R"({"containers":[{"name":"a"},{"name":"b"}]})",
                  R"({"$setElementOrder/containers":[{"name":"n"}],
                      "containers":[{"name":"n"},{"$patch":"delete","name":"a"}]})",
                  R"({"containers":[{"name":"b"},{"name":"n"}]})"},
        MergeCase{"a list without a strategy is ordered too",
                  R"({"containers":[{"name":"a","args":["x","y","x"]}]})",
                  R"({"containers":[{"name":"a","$setElementOrder/args":["y","x"]}]})",
                  R"({"containers":[{"name":"a","args":["y","x","x"]}]})"}));

TEST(StrategicMerge, ReplacesTheSelectorOfADisruptionBudget) {
  const Result<Json> merged =
      StrategicMerge(Json::parse(R"({"spec":{"selector":{"matchLabels":{"a":"1"}}}})"),
                     Json::parse(R"({"spec":{"selector":{"matchLabels":{"b":"2"}}}})"),
                     BuiltInSchema().Find("io.k8s.api.policy.v1.PodDisruptionBudget"));
  ASSERT_TRUE(merged.ok());
  EXPECT_EQ((*merged)["spec"]["selector"], Json::parse(R"({"matchLabels":{"b":"2"}})"));
}

TEST(StrategicMerge, TakesAWholeFloatAsAnInteger) {
  EXPECT_TRUE(MergeSpec("{}", R"({"priority":2.0})")["priority"].is_number_integer());
}

TEST(StrategicMerge, PrimitiveLists) {
  const Json pod = {{"metadata", {{"finalizers", {"a", "b"}}}}};
  Result<Json> added =
      StrategicMerge(pod, Json::parse(R"({"metadata":{"finalizers":["c","a"]}})"), PodType());
  ASSERT_TRUE(added.ok());
  Json finalizers = (*added)["metadata"]["finalizers"];
  std::sort(finalizers.begin(), finalizers.end());
  EXPECT_EQ(finalizers, Json({"a", "b", "c"}));
  Result<Json> removed = StrategicMerge(
      pod, Json::parse(R"({"metadata":{"$deleteFromPrimitiveList/finalizers":["a"]}})"), PodType());
  ASSERT_TRUE(removed.ok());
  EXPECT_EQ((*removed)["metadata"]["finalizers"], Json::array({"b"}));
}

TEST(StrategicMerge, RejectsWhatDoesNotFitWithUpstreamsCodes) {
  const Json pod = Json::parse(R"({"spec":{"containers":[{"name":"a"},{"name":"b"}]}})");
  for (const auto& [code, patch] : std::initializer_list<std::pair<int, const char*>>{
           {500, R"({"containers":[{"image":"x"}]})"},
           {500, R"({"containers":[null]})"},
           {500, R"({"containers":[{"$patch":"fly","name":"a"}]})"},
           {500, R"({"containers":[{"$patch":"merge","name":"a"}]})"},
           {500, R"({"$patch":"merge"})"},
           {500, R"({"$setElementOrder/containers":[{"name":"a"}],"containers":[{"name":"b"}]})"},
           {500, R"({"$setElementOrder/containers":[{"name":"a"}],"containers":null})"},
           {500, R"({"$setElementOrder/containers":[{}]})"},
           {500, R"({"$setElementOrder/absent":[]})"},
           {400, R"({"$setElementOrder":[]})"},
           {400, R"({"$deleteFromPrimitiveList":[]})"},
           {400, R"({"$retainKeys":"containers"})"},
           {400, R"({"$retainKeys":["containers"],"hostPID":true})"}}) {
    const Result<Json> merged = StrategicMerge(pod, {{"spec", Json::parse(patch)}}, PodType());
    ASSERT_FALSE(merged.ok()) << patch;
    EXPECT_EQ(merged.error().code, code) << patch;
  }
}

// kubectl sends this for a list in which a key repeats at a distance.
TEST(StrategicMerge, RejectsItemsThatAreNotInTheGivenOrder) {
  EXPECT_EQ(MergeSpec(R"({"volumes":[{"name":"a"},{"name":"b"}]})",
                      R"({"$setElementOrder/volumes":[{"name":"a"},{"name":"b"},{"name":"a"}],
                          "volumes":[{"name":"a"},{"name":"a"},{"name":"b"}]})"),
            "The order in patch list:\n[map[name:a] map[name:a] map[name:b]]\n doesn't match "
            "$setElementOrder list:\n[map[name:a] map[name:b] map[name:a]]\n");
}

TEST(JsonPatch, FindsTheEmbeddedStructsThatGoWrites) {
  const Json pod = Json::parse(R"({"spec":{"containers":[{"name":"a"}]}})");
  const auto add = [&](const char* path) {
    return ApplyJsonPatch(pod, Json::array({{{"op", "add"}, {"path", path}, {"value", 1}}}),
                          PodType());
  };
  EXPECT_TRUE(add("/spec/containers/0/resources/limits").ok());
  EXPECT_FALSE(add("/spec/containers/0/securityContext/runAsUser").ok());
}

TEST(JsonPatch, AgreesWithTheLibraryOnEveryOperation) {
  const Json document = Json::parse(R"({"a":{"b":1},"l":[1,2,3],"x/~":4,"":5})");
  const char* const paths[] = {"/a",   "/a/b", "/a/c",   "/l/0", "/l/2",   "/l/3",
                               "/l/4", "/l/-", "/x~1~0", "/",    "/no/no", "a"};
  for (const char* op : {"add", "remove", "replace", "move", "copy", "test"}) {
    for (const char* path : paths) {
      for (const char* from : paths) {
        const Json patch =
            Json::array({{{"op", op}, {"path", path}, {"from", from}, {"value", 1}}});
        Json expected;
        try {
          // Unlike the RFC, Kubernetes' library replaces an absent member of an object.
          const bool adds = patch[0]["op"] == "replace" && patch[0]["path"] == "/a/c";
          Json standard = patch;
          if (adds) standard[0]["op"] = "add";
          // It also copies one, as null.
          if (patch[0]["op"] == "copy" && patch[0]["from"] == "/a/c")
            standard[0].update({{"op", "add"}, {"value", nullptr}});
          expected = document.patch(standard);
        } catch (const Json::exception&) {
          expected = "rejected";
        }
        const Result<Json> patched = ApplyJsonPatch(document, patch);
        EXPECT_EQ(patched.ok() ? *patched : Json("rejected"), expected) << patch;
      }
    }
  }
}

TEST(JsonPatch, LimitsCopiesAndDepth) {
  const auto accepts = [](const Json& value, int times, const char* operations) {
    const Json once = Json::parse(operations);
    Json patch = Json::array();
    for (int i = 0; i < times; ++i) patch.insert(patch.end(), once.begin(), once.end());
    return ApplyJsonPatch({{"a", value}}, patch).ok();
  };
  const char* const copy = R"([{"op":"copy","from":"/a","path":"/b"},{"op":"remove","path":"/b"}])";
  EXPECT_TRUE(accepts(std::string(1'000'000, 'x'), 3, copy));
  EXPECT_FALSE(accepts(std::string(1'000'000, 'x'), 4, copy));
  EXPECT_FALSE(accepts(std::string(1000, 'x'), 1, R"([{"op":"add","path":"/a/b","value":1}])"));
  const char* const wrap = R"([{"op":"add","path":"/b","value":{}},
      {"op":"move","from":"/a","path":"/b/a"},{"op":"move","from":"/b","path":"/a"}])";
  EXPECT_TRUE(accepts(1, 99, wrap));
  EXPECT_FALSE(accepts(1, 100, wrap));
  EXPECT_FALSE(accepts(1, 3000, wrap));
}

TEST(StrategicMerge, LimitsRepeatedMergesIntoOneItem) {
  const Json large = {{"name", "c"}, {"image", std::string(1'000'000, 'x')}};
  const Json pod = {{"spec", {{"containers", Json::array({large})}}}};
  const Json patch = {{"spec", {{"containers", Json::array_t(20, Json{{"name", "c"}})}}}};
  const Result<Json> merged = StrategicMerge(pod, patch, PodType());
  ASSERT_FALSE(merged.ok());
  EXPECT_EQ(merged.error().code, 413);
}

}  // namespace
}  // namespace pintle::model

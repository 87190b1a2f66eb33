// PlacePod on the cases of scheduling_cases.yaml.
#include "client/controllers/scheduler/scheduling.h"

#include <map>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/text_file.h"
#include "client/controllers/framework/pod_util.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "object/yaml.h"

namespace pintle::client::controllers {
namespace {

ObjectPtr CaseNode(const std::string& name, const Json& patch = Json::object()) {
  Json node = Json::parse(R"({"status":{"allocatable":{"cpu":"2","memory":"1Gi","pods":"10"},
                                        "conditions":[{"type":"Ready","status":"True"}]}})");
  node["metadata"]["name"] = name;
  node.merge_patch(patch);
  return std::make_shared<const Json>(std::move(node));
}

ObjectPtr CasePod(const std::string& name, const Json& given) {
  Json pod{{"metadata",
            {{"name", name},
             {"namespace", given.value("namespace", "default")},
             {"labels", At(given, "labels")}}},
           {"spec", At(given, "spec")},
           {"status", At(given, "status")}};
  Json& containers = pod["spec"]["containers"];
  if (containers.is_null()) containers.push_back(At(given, "c"));
  containers[0]["name"] = "c0";
  if (Bool(given, "terminating")) pod["metadata"]["deletionTimestamp"] = "2023-01-01T00:00:00Z";
  return std::make_shared<const Json>(std::move(pod));
}

TEST(Scheduling, DecidesEveryCase) {
  const absl::StatusOr<YamlStream> yaml = ReadYaml(
      base::ReadTextFile(PINTLE_SOURCE_DIR "/tests/unit/client/scheduling_cases.yaml").value());
  ASSERT_TRUE(yaml.ok()) << yaml.status();
  const Json cases = YamlToJson<Json>(yaml->FirstDocument());
  ASSERT_GT(cases.size(), 80U);
  for (const Json& row : cases) {
    SCOPED_TRACE(std::string(Str(row, "name")));
    ClusterState cluster([&](const ResourceType& type, const std::string& key) -> ObjectPtr {
      for (const Json& object : Array(row, "objects")) {
        if (Str(object, "kind") == type.kind && KeyOf(object) == key)
          return std::make_shared<const Json>(object);
      }
      return nullptr;
    });
    const Json nodes = row.value("nodes", Json{{"a", Json::object()}});
    for (const auto& [name, patch] : nodes.items()) cluster.SetNode(CaseNode(name, patch));
    int count = 0;
    for (const Json& given : Array(row, "running")) {
      const ObjectPtr pod = CasePod(absl::StrCat("r", count++), given);
      if (!IsFinished(*pod)) cluster.SetPod(pod, std::string(Str(given, "spec.nodeName")));
    }
    const ObjectPtr pod = CasePod("p", row["pod"]);
    const Placement placement = PlacePod(*pod, cluster);
    const std::string want(Str(row, "want"));
    const bool fits = nodes.contains(want);
    EXPECT_EQ(placement.node, fits ? want : "");
    EXPECT_EQ(placement.message,
              fits ? "" : absl::StrCat("0/", nodes.size(), " nodes are available: ", want, "."));
    EXPECT_EQ(FitsOn(*pod, cluster.node(fits ? want : "a"), cluster), fits);
  }
}

TEST(Scheduling, SpreadsThePodsOfAControllerAndFollowsRemovals) {
  ClusterState cluster([](const ResourceType&, const std::string&) { return nullptr; });
  const auto replica = [](const std::string& name) {
    Json pod = *CasePod(name, Json::parse(R"({"c":{"resources":{"requests":{"cpu":"1"}}}})"));
    pod["metadata"]["ownerReferences"] = Json::parse(R"([{"uid":"rs","controller":true}])");
    return std::make_shared<const Json>(std::move(pod));
  };
  cluster.SetPod(replica("0"), "a");  // before its node is known
  EXPECT_EQ(PlacePod(*replica("p"), cluster).message, "no nodes available to schedule pods");
  for (const char* name : {"a", "b"}) cluster.SetNode(CaseNode(name));
  for (const char* name : {"1", "2"})
    cluster.SetPod(CasePod(absl::StrCat("other", name), Json::object()), "b");
  std::string order;
  for (const char* name : {"1", "2", "3"}) {
    const std::string node = PlacePod(*replica(name), cluster).node;
    cluster.SetPod(replica(name), node);
    order += node;
  }
  EXPECT_EQ(order, "bab");
  EXPECT_EQ(PlacePod(*replica("p"), cluster).node, "");
  EXPECT_FALSE(cluster.SetPod(replica("1"), "b")) << "nothing changed";
  EXPECT_TRUE(cluster.RemovePod("default/1"));
  EXPECT_EQ(PlacePod(*replica("p"), cluster).node, "b");
  cluster.RemoveNode("b");
  EXPECT_EQ(PlacePod(*replica("p"), cluster).message,
            "0/1 nodes are available: 1 Insufficient cpu.");
}

}  // namespace

}  // namespace pintle::client::controllers

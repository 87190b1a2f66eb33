// Taints and evictions, with nodes whose heartbeats the test sends.
#include <set>

#include "absl/strings/str_cat.h"
#include "client/controllers/framework/taints.h"
#include "gmock/gmock.h"
#include "tests/unit/client/cluster_fixture.h"

namespace pintle::client::controllers {
namespace {

class NodeLifecycleTest : public ClusterFixture {
 protected:
  // A node with one pod for each letter, which is its zone. The pods tolerate no failure.
  void StartNodes(const std::string& zones) {
    for (const char zone : zones) {
      const std::string name = std::to_string(count_++);
      Create(Nodes(), name,
             R"({"metadata":{"labels":{"topology.kubernetes.io/zone":")" + std::string(1, zone) +
                 R"("}}})");
      Create(Pods(), name,
             R"({"spec":{"nodeName":")" + name +
                 R"(","tolerations":[{"operator":"Exists","tolerationSeconds":0}]}})");
      Heartbeat(name);
    }
    StartControllers({"nodelifecycle"});
  }
  void Heartbeat(const std::string& name) {
    const Json ready{
        {"type", "Ready"}, {"status", "True"}, {"lastHeartbeatTime", Rfc3339(v_.executor.now())}};
    Merge(Nodes(), name, {{"status", {{"conditions", Json::array({ready})}}}});
  }
  // The first `silent` nodes send no heartbeats.
  void RunFor(int seconds, int silent) {
    for (; seconds > 0; seconds -= 5) {
      for (int i = silent; i < count_; ++i) Heartbeat(std::to_string(i));
      Pass(5);
    }
  }
  int Evicted() const {
    return std::ranges::count_if(server_.All(Pods()),
                                 [](const Json& pod) { return Deleting(pod); });
  }
  std::set<std::string> Taints(const std::string& name) const {
    std::set<std::string> taints;
    const Json node = Get(Nodes(), name);
    for (const Json& taint : Array(node, "spec.taints")) {
      const std::string_view key = Str(taint, "key");
      taints.insert(
          std::string(key.substr(key.find('/') + 1)).append(":").append(Str(taint, "effect")));
    }
    return taints;
  }

  int count_ = 0;
};

using Names = std::set<std::string>;

TEST_F(NodeLifecycleTest, EvictsAMinorityOneNodeEveryTenSeconds) {
  StartNodes("aaaaaaa");
  RunFor(50, 3);
  EXPECT_EQ(Evicted(), 1);
  RunFor(10, 3);
  EXPECT_EQ(Evicted(), 2);
  RunFor(60, 3);
  EXPECT_EQ(Evicted(), 3);
  EXPECT_EQ(Taints("0"), (Names{"unreachable:NoExecute", "unreachable:NoSchedule"}));
  RunFor(5, 0);
  EXPECT_EQ(Taints("0"), Names{});
}

TEST_F(NodeLifecycleTest, EvictsNothingWhileMostNodesAreSilent) {
  StartNodes("aab");
  RunFor(10, 1);  // they do not stop in the same instant
  RunFor(400, 2);
  EXPECT_EQ(Taints("0"), Names{"unreachable:NoSchedule"});
  RunFor(400, 3);
  RunFor(30, 1);  // nor do they return in the same instant
  EXPECT_EQ(Evicted(), 0);
  RunFor(30, 1);
  EXPECT_EQ(Evicted(), 1);
}

TEST_F(NodeLifecycleTest, CallsOffAnEvictionWhenTheOutageSpreads) {
  StartNodes("aaa");
  Merge(Pods(), "0", {{"spec", {{"tolerations", nullptr}}}});
  RunFor(100, 1);
  EXPECT_TRUE(Taints("0").contains("unreachable:NoExecute"));
  RunFor(400, 3);
  EXPECT_EQ(Taints("0"), Names{"unreachable:NoSchedule"});
  EXPECT_EQ(Evicted(), 0);
}

TEST_F(NodeLifecycleTest, EvacuatesAZoneOnlyWhenAllOfItIsDown) {
  StartNodes("aaaabbbbb");
  RunFor(200, 3);
  EXPECT_EQ(Evicted(), 0);
  RunFor(200, 4);
  EXPECT_EQ(Evicted(), 4);
}

TEST_F(NodeLifecycleTest, TaintsFollowConditionsAndLeaveOthersAlone) {
  StartNodes("aa");
  Merge(Nodes(), "0",
        Json::parse(
            R"({"spec":{"unschedulable":true,"taints":[{"key":"mine","effect":"NoSchedule"}]}})"));
  Json conditions = Json::array({{{"type", "Ready"}, {"status", "False"}}});
  for (const char* type : {"DiskPressure", "MemoryPressure", "PIDPressure", "NetworkUnavailable"}) {
    conditions.push_back({{"type", type}, {"status", "True"}});
  }
  Merge(Nodes(), "0", {{"status", {{"conditions", conditions}}}});
  Pass(6);
  EXPECT_EQ(Taints("0"),
            (Names{"disk-pressure:NoSchedule", "memory-pressure:NoSchedule", "mine:NoSchedule",
                   "network-unavailable:NoSchedule", "not-ready:NoExecute", "not-ready:NoSchedule",
                   "pid-pressure:NoSchedule", "unschedulable:NoSchedule"}));
  Merge(Nodes(), "0", {{"spec", {{"unschedulable", false}}}});
  RunFor(5, 0);
  EXPECT_EQ(Taints("0"), Names{"mine:NoSchedule"});
}

TEST_F(NodeLifecycleTest, HonoursATolerationOfATaintWithoutATime) {
  StartNodes("a");
  const std::string patient =
      R"({"spec":{"nodeName":"0","tolerations":[{"key":"k","tolerationSeconds":60}]}})";
  Create(Pods(), "early", patient);
  RunFor(100, 0);
  Reject("DELETE", "/pods/0", 403);  // which must not hold up the others
  Merge(Nodes(), "0", Json::parse(R"({"spec":{"taints":[{"key":"k","effect":"NoExecute"}]}})"));
  RunFor(50, 0);
  Create(Pods(), "late", patient);
  EXPECT_EQ(Evicted(), 0);
  RunFor(20, 0);
  EXPECT_TRUE(Deleting(Get(Pods(), "early")));
  EXPECT_FALSE(Deleting(Get(Pods(), "late")));
  RunFor(50, 0);
  EXPECT_TRUE(Deleting(Get(Pods(), "late")));
}

TEST(NodeHealth, EvictionWaitsForTheTolerationOfEachPod) {
  const absl::Time now = absl::FromUnixSeconds(1'700'000'000);
  Json node;
  Json& taint = node["spec"]["taints"][0];
  taint = {{"key", kTaintUnreachable}, {"effect", "NoExecute"}, {"timeAdded", Rfc3339(now)}};
  const auto when = [&](const char* tolerations) {
    const Json pod{{"spec", {{"tolerations", Json::parse(tolerations)}}}};
    return EvictionTime(pod, node, NoExecuteTimes(node, {}, now + absl::Hours(1)),
                        absl::Seconds(60));
  };
  EXPECT_EQ(when("[]"), now + absl::Seconds(60));
  EXPECT_EQ(when(R"([{"operator":"Exists","tolerationSeconds":300}])"), now + absl::Seconds(60))
      << "admission's default";
  EXPECT_EQ(when(R"([{"operator":"Exists","tolerationSeconds":7}])"), now + absl::Seconds(7));
  EXPECT_EQ(when(R"([{"operator":"Exists"}])"), absl::InfiniteFuture());
  taint["key"] = "drained";
  EXPECT_EQ(when("[]"), absl::InfinitePast());
  taint["effect"] = "NoSchedule";
  EXPECT_EQ(when("[]"), absl::InfiniteFuture());
}

TEST(NodeHealth, SilenceIsReportedOnce) {
  Json node = Json::parse(R"({"status":{"conditions":[{"type":"Ready","status":"True"}]}})");
  Json& conditions = node["status"]["conditions"];
  conditions = ConditionsWhenSilent(node, absl::UnixEpoch()).value();
  EXPECT_EQ(Str(FindCondition(conditions, "Ready"), "reason"), "NodeStatusUnknown");
  EXPECT_EQ(ConditionsWhenSilent(node, absl::UnixEpoch()), std::nullopt);
}

}  // namespace

}  // namespace pintle::client::controllers

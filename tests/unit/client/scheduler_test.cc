// The scheduler's queue and bindings. Its decisions are in scheduling_test.cc.
#include "absl/strings/str_cat.h"
#include "tests/unit/client/cluster_fixture.h"

namespace pintle::client::controllers {
namespace {

class SchedulerTest : public ClusterFixture {
 protected:
  SchedulerTest() {
    Create(Nodes(), "n",
           R"({"metadata":{"labels":{"zone":"one"}},"status":{"allocatable":{"pods":"500"},
                             "conditions":[{"type":"Ready","status":"True"}]}})");
  }
  // Only one of these fits on the node.
  void CreateRival(const std::string& name, int priority = 0) {
    Create(Pods(), name,
           absl::StrCat(R"({"spec":{"containers":[{"ports":[{"hostPort":80}]}],"priority":)",
                        priority, "}}"));
  }
  bool Bound(const std::string& name) const {
    return !Str(Get(Pods(), name), "spec.nodeName").empty();
  }
};

TEST_F(SchedulerTest, ServesABacklogByPriority) {
  for (int i = 0; i < 5; ++i) CreateRival(absl::StrCat("p", i), i == 3 ? 10 : -i);
  StartControllers({"scheduler"});
  for (int i = 0; i < 5; ++i) EXPECT_EQ(Bound(absl::StrCat("p", i)), i == 3) << i;
}

TEST_F(SchedulerTest, GivesAFreedPlaceToTheHighestPriorityEvenWhenAnotherPodJustArrived) {
  CreateRival("first", 100);
  CreateRival("common");
  CreateRival("urgent", 10);
  StartControllers({"scheduler"});
  Remove(Pods(), "first");
  CreateRival("newcomer", 5);
  Pass(1);
  EXPECT_TRUE(Bound("urgent"));
  EXPECT_FALSE(Bound("newcomer") || Bound("common"));
  Merge(Pods(), "urgent", {{"status", {{"phase", "Succeeded"}}}});
  Pass(1);
  EXPECT_TRUE(Bound("newcomer"));
  EXPECT_FALSE(Bound("common"));
}

TEST_F(SchedulerTest, RetriesAPodWhenWhatItWaitsForAppears) {
  StartControllers({"scheduler"});
  Create(Pods(), "follower", R"({"spec":{"priority":9,"affinity":{"podAffinity":{
      "requiredDuringSchedulingIgnoredDuringExecution":[{"topologyKey":"zone",
      "labelSelector":{"matchLabels":{"a":"b"}}}]}}}})");
  Create(Pods(), "mounter",
         R"({"spec":{"volumes":[{"persistentVolumeClaim":{"claimName":"c"}}]}})");
  Create(Pods(), "other");
  Pass(1);
  EXPECT_TRUE(Bound("other"));
  EXPECT_FALSE(Bound("follower") || Bound("mounter"));
  Merge(Pods(), "other", {{"metadata", {{"labels", {{"a", "b"}}}}}});
  Pass(1);
  EXPECT_TRUE(Bound("follower"));
  Create(PersistentVolumes(), "v");
  Create(PersistentVolumeClaims(), "c",
         R"({"spec":{"volumeName":"v"},"status":{"phase":"Bound"}})");
  Pass(1);
  EXPECT_TRUE(Bound("mounter"));
}

TEST_F(SchedulerTest, KeepsThePlaceOfABindingWhoseResponseWasLost) {
  StartControllers({"scheduler"});
  CreateRival("a");
  CreateRival("b");
  int losses = 0;
  server_.lose_answer_of = [&](const net::HttpClientRequest& request) {
    if (!request.target.ends_with("/binding") || losses++ > 0) return false;
    server_.Hold("pods");
    return true;
  };
  Pass(90);
  EXPECT_TRUE(Bound("a"));
  EXPECT_FALSE(Bound("b"));
}

TEST_F(SchedulerTest, FreesThePlaceOfAPodThatCannotBeBound) {
  StartControllers({"scheduler"});
  Reject("POST", "/denied/binding", 403);
  CreateRival("denied", 10);
  CreateRival("other");
  Pass(5);
  EXPECT_TRUE(Bound("other"));
}

}  // namespace

}  // namespace pintle::client::controllers

// Much work, or stuck work, for some keys leaves room for the others.
#include "absl/strings/str_cat.h"
#include "tests/unit/client/cluster_fixture.h"

namespace pintle::client::controllers {
namespace {

class FairnessTest : public ClusterFixture {
 protected:
  void CreateReplicaSet(const std::string& name, int replicas, const std::string& name_space) {
    const Json labels{{"app", name}};
    Create(ReplicaSets(), name,
           Dump({{"metadata", {{"namespace", name_space}}},
                 {"spec",
                  {{"replicas", replicas},
                   {"selector", {{"matchLabels", labels}}},
                   {"template", {{"metadata", {{"labels", labels}}}}}}}}));
  }
  void ExpectASmallReplicaSetToStart() {
    CreateReplicaSet("small", 1, "default");
    Pass(1.5);
    EXPECT_EQ(std::ranges::count(server_.All(Pods()), "default", Namespace), 1);
  }
};

TEST_F(FairnessTest, LargeReplicaSetsShareTheRateLimit) {
  for (int i = 0; i < 12; ++i) CreateReplicaSet(absl::StrCat("large", i), 100, "kube-system");
  StartControllers({"replicaset"});
  ExpectASmallReplicaSetToStart();
}

TEST_F(FairnessTest, StuckReplicaSetsDoNotHoldEveryWorker) {
  Reject("POST", "kube-system/pods", 429);  // retried until the request's time is up
  for (int i = 0; i < 40; ++i) CreateReplicaSet(absl::StrCat("stuck", i), 1, "kube-system");
  StartControllers({"replicaset"});
  ExpectASmallReplicaSetToStart();
}

// Every sync takes 20 ms of virtual time.
class SlowController final : public Controller {
 public:
  SlowController(Context context, absl::Duration& spent)
      : Controller(context, "slow", 2), spent_(spent) {}
  void Touch(const std::string& key) { queue().Add(key); }
  std::map<std::string, int> syncs;

 private:
  Plan Sync(const std::string& key) override {
    ++syncs[key];
    spent_ += absl::Milliseconds(20);
    return {};
  }
  void EnqueueAll() override {}

  absl::Duration& spent_;
};

TEST_F(FairnessTest, AKeyWithSlowSyncsRestsAndMissesNoChange) {
  absl::Duration spent;
  v_.loop.monotonic_clock = [&] { return v_.executor.now() + spent; };
  EndpointSet endpoints(1);
  KubeClient client(v_.loop, server_, endpoints, {.qps = 0});
  EventRecorder events(v_.loop, client, "test");
  InformerSet informers(v_.loop, client);
  SlowController controller({v_.loop, client, events, informers}, spent);
  controller.Start();
  for (int i = 0; i < 100; ++i) {
    controller.Touch("large");
    Pass(0.01);
  }
  EXPECT_EQ(controller.syncs["large"], 6);  // every 180 ms
  controller.Touch("other");
  Pass(0);
  EXPECT_EQ(controller.syncs["other"], 1);
  Pass(10);
  EXPECT_EQ(controller.syncs["large"], 7);
}

TEST_F(FairnessTest, EveryPodBecomesAvailableAfterMinReadySeconds) {
  CreateReplicaSet("web", 2, "default");
  Merge(ReplicaSets(), "web", {{"spec", {{"minReadySeconds", 30}}}});
  StartControllers({"replicaset"});
  for (const Json& pod : server_.All(Pods())) {
    const Json ready{
        {"type", "Ready"}, {"status", "True"}, {"lastTransitionTime", Rfc3339(v_.loop.now())}};
    Merge(Pods(), std::string(Name(pod)), {{"status", {{"conditions", Json::array({ready})}}}});
    Pass(10);
  }
  Pass(15);
  EXPECT_EQ(Int(Get(ReplicaSets(), "web"), "status.availableReplicas"), 1);
  Pass(10);
  EXPECT_EQ(Int(Get(ReplicaSets(), "web"), "status.availableReplicas"), 2);
}

TEST_F(FairnessTest, InformersConnectAFewAtATimeAndPassThoseThatHang) {
  EndpointSet endpoints(1);
  KubeClient client(v_.loop, server_, endpoints, {.qps = 0});
  InformerSet informers(v_.loop, client);
  for (int i = 0; i < 100; ++i) informers.Named(Pods(), std::to_string(i));
  server_.Freeze(0);
  informers.Start();
  Pass(0.5);
  EXPECT_EQ(server_.log.size(), DialLimiter::kMaxActive);
  Pass(1);
  EXPECT_EQ(server_.log.size(), 2 * DialLimiter::kMaxActive);
  server_.Up(0);
  Pass(70);  // the first lists wait out the server's timeout
  EXPECT_EQ(server_.streams(), 100U);
}

TEST_F(FairnessTest, ANamespaceIsEmptiedOfManyResourcesInSeconds) {
  ResourceType type;
  for (int i = 0; i < 500; ++i) {
    type = {absl::StrCat("g", i / 2, ".example"), absl::StrCat("v", i % 2),
            absl::StrCat("things", i), absl::StrCat("Thing", i), true};
    server_.AddKind(type);
  }
  Create(type, "last");
  StartControllers({"namespace"});
  Remove(Namespaces(), "default");
  Pass(7);
  EXPECT_FALSE(Exists(Namespaces(), "default"));
  EXPECT_FALSE(Exists(type, "last"));
}

}  // namespace

}  // namespace pintle::client::controllers

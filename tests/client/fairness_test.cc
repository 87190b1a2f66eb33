// Much work, or stuck work, for some keys leaves room for the others.
#include "absl/strings/str_cat.h"
#include "tests/client/cluster_fixture.h"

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
  Pass(15);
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

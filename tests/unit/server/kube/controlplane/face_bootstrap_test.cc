// What every cluster has without being asked: who makes it, and that it comes back.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kSlices[] = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";

class BootstrapTest : public FaceTest {
 protected:
  static KubeOptions At(const std::string& address, bool secure = false) {
    KubeOptions options;
    options.advertised_address = address;
    options.secure = secure;
    return options;
  }
  // Long enough for two looks and what they write.
  void Wait(absl::Duration time = absl::Seconds(11)) {
    for (; time > absl::ZeroDuration(); time -= absl::Seconds(1))
      executor_.Advance(absl::Seconds(1));
  }
};

TEST_F(BootstrapTest, TheServiceHasTheFirstAddress) {
  Start(At("10.0.0.1:6443", /*secure=*/true));
  const Json service = Must(200, "GET", std::string(kServices) + "/kubernetes");
  EXPECT_EQ(service["spec"]["type"], "ClusterIP");
  EXPECT_EQ(service["spec"]["clusterIP"], "10.96.0.1");
  const Json port = {{"name", "https"}, {"protocol", "TCP"}, {"port", 443}, {"targetPort", 6443}};
  EXPECT_EQ(service["spec"]["ports"], Json::array({port}));
  const Json classes = Must(200, "GET", "/apis/scheduling.k8s.io/v1/priorityclasses");
  ASSERT_EQ(classes["items"].size(), 2u);
  EXPECT_EQ(classes["items"][0]["value"], 2'000'000'000);
  EXPECT_EQ(classes["items"][1]["value"], 2'000'001'000);
}

TEST_F(BootstrapTest, NothingIsWrittenBeforeAFacadeIsAsked) {
  const int64_t revision = member_.loop.revision();
  face_->KeepUp(executor_);
  Wait(absl::Minutes(1));
  EXPECT_EQ(member_.loop.revision(), revision);
  EXPECT_EQ(member_.proposals, 0);
}

TEST_F(BootstrapTest, ItLeadsToTheFacadesAndComesBack) {
  Start(At("10.0.0.1:6443"));
  face_->KeepUp(executor_);
  Must(200, "GET", "/readyz");
  Wait(absl::Seconds(1));
  const std::string endpoints = std::string(kDefault) + "endpoints/kubernetes";
  const Json port = {{"name", "http"}, {"port", 6443}, {"protocol", "TCP"}};
  EXPECT_EQ(Must(200, "GET", endpoints)["subsets"],
            Json::array({{{"addresses", Json::array({{{"ip", "10.0.0.1"}}})},
                          {"ports", Json::array({port})}}}));
  const Json slice = Must(200, "GET", std::string(kSlices) + "/kubernetes");
  EXPECT_EQ(slice["endpoints"][0]["addresses"], Json::array({"10.0.0.1"}));
  EXPECT_EQ(slice["metadata"]["labels"]["kubernetes.io/service-name"], "kubernetes");

  const int64_t revision = member_.loop.revision();
  Wait(absl::Minutes(1));
  EXPECT_EQ(member_.loop.revision(), revision) << "written although nothing has changed";

  Must(200, "DELETE", std::string(kServices) + "/kubernetes");
  Must(200, "DELETE", endpoints);
  Must(200, "DELETE", std::string(kSlices) + "/kubernetes");
  Wait();
  EXPECT_EQ(Must(200, "GET", std::string(kServices) + "/kubernetes")["spec"]["clusterIP"],
            "10.96.0.1");
  Must(200, "GET", endpoints);
  Must(200, "GET", std::string(kSlices) + "/kubernetes");
}

TEST_F(BootstrapTest, EveryFacadeIsThereUntilItsLeaseEnds) {
  Start(At("127.0.0.1:8001"));
  face_->KeepUp(executor_);
  Must(200, "GET", "/readyz");
  auto other = KubeFace::Create(member_, At("127.0.0.1:8002"));
  ASSERT_TRUE(other.ok());
  (*other)->KeepUp(executor_);
  Wait();
  const std::string endpoints = std::string(kDefault) + "endpoints/kubernetes";
  EXPECT_EQ(Must(200, "GET", endpoints)["subsets"].size(), 2u);
  EXPECT_EQ(Must(200, "GET", kSlices)["items"].size(), 2u) << "a slice has one set of ports";

  other->reset();
  for (const kv::LeaseId lease : member_.leases()) {
    const std::vector<std::string> keys = member_.view()->LeaseKeys(lease);
    if (keys != std::vector<std::string>{"/registry/masterleases/127.0.0.1:8002"}) continue;
    ASSERT_TRUE(member_.loop.Try(kv::LeaseRevokeRequest{lease}).ok());
  }
  Wait();
  EXPECT_EQ(Must(200, "GET", endpoints)["subsets"].size(), 1u);
  EXPECT_EQ(Must(200, "GET", kSlices)["items"].size(), 1u);
}

}  // namespace
}  // namespace pintle::server::kube::testing

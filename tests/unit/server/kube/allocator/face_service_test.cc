// Services through the whole façade: what the server allocates and fills in, families, PUT, many at
// once.
#include <set>

#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

std::string MessageOf(const Json& status) { return status.value("message", std::string()); }

TEST_F(FaceTest, AServiceIsOfTheClustersFamily) {
  const Json plain = Must(201, "POST", kServices, Service("a"));
  EXPECT_EQ(plain["spec"]["ipFamilies"], Json::array({"IPv4"}));
  EXPECT_EQ(plain["spec"]["ipFamilyPolicy"], "SingleStack");
  // Takes a second family where there is one.
  const Json prefers =
      Must(201, "POST", kServices, Service("b", {{"ipFamilyPolicy", "PreferDualStack"}}));
  EXPECT_EQ(prefers["spec"]["ipFamilies"], Json::array({"IPv4"}));
  EXPECT_THAT(MessageOf(Must(422, "POST", kServices, Service("c", {{"ipFamilies", {"IPv6"}}}))),
              HasSubstr("spec.ipFamilies[0]: Invalid value: \"IPv6\": not configured on this "
                        "cluster"));
  EXPECT_THAT(MessageOf(Must(422, "POST", kServices,
                             Service("c", {{"ipFamilyPolicy", "RequireDualStack"}}))),
              HasSubstr("this cluster is not configured for dual-stack services"));
}

TEST_F(FaceTest, ServicesAreReplacedWithoutAVersion) {
  const Json made = Must(201, "POST", kServices, Service("a", {{"type", "NodePort"}}));
  Json wanted = Service("a", {{"type", "NodePort"}, {"selector", {{"app", "y"}}}});
  const Json changed = Must(200, "PUT", std::string(kServices) + "/a", wanted);
  EXPECT_EQ(changed["spec"]["selector"]["app"], "y");
  EXPECT_EQ(changed["spec"]["clusterIP"], made["spec"]["clusterIP"]);
  EXPECT_EQ(changed["spec"]["ports"], made["spec"]["ports"]);
}

TEST_F(FaceTest, AServiceThatBecomesANameKeepsNothingOfItsNetwork) {
  Must(201, "POST", kServices, Service("a"));
  const Json named = Patch(200, std::string(kServices) + "/a", "merge",
                           {{"spec", {{"type", "ExternalName"}, {"externalName", "a.b"}}}});
  for (const char* name : {"clusterIP", "clusterIPs", "ipFamilies", "internalTrafficPolicy"}) {
    EXPECT_FALSE(named["spec"].contains(name)) << name;
  }
}

TEST_F(FaceTest, LocalLoadBalancersHaveAHealthPort) {
  const Json made =
      Must(201, "POST", kServices,
           Service("a", {{"type", "LoadBalancer"}, {"externalTrafficPolicy", "Local"}}));
  const int64_t health = made["spec"]["healthCheckNodePort"];
  EXPECT_GE(health, 30000);
  EXPECT_NE(health, made["spec"]["ports"][0]["nodePort"]);
  const Json bare =
      Must(201, "POST", kServices,
           Service("b", {{"type", "LoadBalancer"}, {"allocateLoadBalancerNodePorts", false}}));
  EXPECT_FALSE(bare["spec"]["ports"][0].contains("nodePort"));
}

TEST_F(FaceTest, ALoadBalancersAddressHasAMode) {
  Must(201, "POST", kServices, Service("a", {{"type", "LoadBalancer"}}));
  const std::string status = std::string(kServices) + "/a/status";
  Json patch = Json::parse(R"({"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.8"}]}}})");
  EXPECT_EQ(Patch(200, status, "merge", patch)["status"]["loadBalancer"]["ingress"][0]["ipMode"],
            "VIP");
  // The request's type decides the default, although a write to the status does not change it.
  patch["spec"]["type"] = "ClusterIP";
  EXPECT_THAT(MessageOf(Patch(422, status, "merge", patch)),
              HasSubstr("ipMode: Required value: must be specified when `ip` is set"));
}

TEST_F(FaceTest, AnyNumberOfServicesAtOnce) {
  Must(200, "GET", "/readyz");
  constexpr int kServicesAtOnce = 60;
  const auto all = [&](const char* method, int status) {
    std::vector<std::shared_ptr<Exchange>> exchanges;
    for (int i = 0; i < kServicesAtOnce; ++i) {
      const std::string name = "s" + std::to_string(i);
      const bool creates = std::string_view(method) == "POST";
      exchanges.push_back(Begin(method, creates ? kServices : std::string(kServices) + "/" + name,
                                creates ? Service(name).dump() : ""));
    }
    executor_.Run();
    std::set<std::string> addresses;
    for (const auto& exchange : exchanges) {
      EXPECT_EQ(exchange->status(), status) << exchange->body();
      addresses.insert(exchange->json()["spec"]["clusterIP"].get<std::string>());
    }
    EXPECT_EQ(addresses.size(), static_cast<size_t>(kServicesAtOnce));
  };
  all("POST", 201);
  all("DELETE", 200);
  EXPECT_TRUE(Must(200, "GET", kServices)["items"].size() <= 1);  // default/kubernetes
  all("POST", 201);
  Must(200, "DELETE", std::string(kServices) + "?labelSelector=%21component");
  EXPECT_TRUE(Must(200, "GET", kServices)["items"].size() <= 1);
}

TEST_F(FaceTest, DeleteAnswersWithTheObjectWhereUpstreamDoes) {
  const Json service = Must(201, "POST", kServices, Service("a"));
  const Json gone = Must(200, "DELETE", std::string(kServices) + "/a");
  EXPECT_EQ(gone["kind"], "Service");
  EXPECT_EQ(gone["metadata"]["uid"], service["metadata"]["uid"]);
}

TEST_F(FaceTest, NobodyManagesTheClusterIpsThatFollowFromClusterIp) {
  const Json made = Must(201, "POST", kServices, Service("s", {{"clusterIP", "None"}}));
  EXPECT_EQ(made["spec"]["clusterIPs"], Json::array({"None"}));
  const Json& owned = made["metadata"]["managedFields"][0]["fieldsV1"]["f:spec"];
  EXPECT_TRUE(owned.contains("f:clusterIP"));
  EXPECT_FALSE(owned.contains("f:clusterIPs"));
}

}  // namespace
}  // namespace pintle::server::kube::testing

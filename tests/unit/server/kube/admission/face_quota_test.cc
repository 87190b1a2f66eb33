// ResourceQuota: what a namespace has used is exact, whoever creates and deletes at the same time.
#include "absl/strings/str_replace.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kQuotas[] = "/api/v1/namespaces/default/resourcequotas";
constexpr char kCountedClaims[] = "/api/v1/namespaces/default/persistentvolumeclaims";

class QuotaTest : public FaceTest {
 protected:
  void Allow(const std::string& name, const Json& hard, Json spec = Json::object()) {
    spec["hard"] = hard;
    Must(201, "POST", kQuotas, {{"metadata", {{"name", name}}}, {"spec", spec}});
  }
  Json Used(const std::string& name = "q") {
    const Json quota = Must(200, "GET", std::string(kQuotas) + "/" + name);
    return quota["status"]["used"];
  }
  static Json Asking(const std::string& name, const char* cpu) {
    Json pod = Pod(name);
    pod["spec"]["containers"][0]["resources"] = {{"requests", {{"cpu", cpu}}}};
    return pod;
  }
  std::string Refusal(const std::string& path, const Json& object) {
    return Must(403, "POST", path, object).value("message", "");
  }
};

TEST_F(QuotaTest, CountsWhatIsThereAlready) {
  Must(201, "POST", kPods, Asking("a", "200m"));
  Must(201, "POST", kMaps, ConfigMap("m"));
  Must(201, "POST", kDeployments, Deployment("d"));
  Allow("q", {{"pods", "5"},
              {"requests.cpu", "1"},
              {"configmaps", "9"},
              {"count/deployments.apps", "2"},
              {"count/leases.coordination.k8s.io", "2"}});
  const Json quota = Must(200, "GET", std::string(kQuotas) + "/q");
  EXPECT_EQ(quota["status"]["hard"], quota["spec"]["hard"]);
  EXPECT_EQ(quota["status"]["used"], Json({{"pods", "1"},
                                           {"requests.cpu", "200m"},
                                           {"configmaps", "1"},
                                           {"count/deployments.apps", "1"},
                                           {"count/leases.coordination.k8s.io", "0"}}));
}

TEST_F(QuotaTest, RefusesWhatExceedsItAndGivesBackWhatGoes) {
  Allow("q", {{"pods", "2"}, {"requests.cpu", "1"}});
  Must(201, "POST", kPods, Asking("a", "600m"));
  EXPECT_EQ(Refusal(kPods, Asking("b", "500m")),
            "pods \"b\" is forbidden: exceeded quota: q, requested: requests.cpu=500m, used: "
            "requests.cpu=600m, limited: requests.cpu=1");
  Must(201, "POST", kPods, Asking("b", "400m"));
  EXPECT_EQ(Refusal(kPods, Asking("c", "1m")),
            "pods \"c\" is forbidden: exceeded quota: q, requested: pods=1,requests.cpu=1m, used: "
            "pods=2,requests.cpu=1, limited: pods=2,requests.cpu=1");
  EXPECT_EQ(Used(), Json({{"pods", "2"}, {"requests.cpu", "1"}}));
  Must(200, "DELETE", std::string(kPods) + "/a");
  EXPECT_EQ(Used(), Json({{"pods", "1"}, {"requests.cpu", "400m"}}));
  Must(201, "POST", kPods, Asking("c", "600m"));
}

TEST_F(QuotaTest, IsDecodedOnlyForWritesThatItMayLimit) {
  const std::string key = "/registry/resourcequotas/default/q";
  Allow("q", {{"configmaps", "0"}, {"count/deployments.apps", "0"}});
  const std::string stored = ValueAt(key);
  // Only a full parse rejects this member.
  PutValue(key, stored.substr(0, stored.rfind('}')) + R"(,"x":[nil]})");
  Must(201, "POST", kPods, Pod("a"));
  EXPECT_GE(Do("POST", kMaps, ConfigMap("a"))->status(), 500);
  EXPECT_GE(Do("POST", kDeployments, Deployment("a"))->status(), 500);
  // Nobody can tell what a truncated one limits.
  PutValue(key, stored.substr(0, stored.find("\"hard\"")));
  EXPECT_GE(Do("POST", kPods, Pod("b"))->status(), 500);
  PutValue(key, absl::StrReplaceAll(stored, {{"configmaps", "\\u0063onfigmaps"}}));
  Must(403, "POST", kMaps, ConfigMap("a"));
}

TEST_F(QuotaTest, WantsToKnowWhatPodsAskFor) {
  Allow("q", {{"requests.cpu", "1"}, {"limits.memory", "1Gi"}});
  EXPECT_EQ(Refusal(kPods, Pod("p")),
            "pods \"p\" is forbidden: failed quota: q: must specify limits.memory for: c; "
            "requests.cpu for: c");
}

TEST_F(QuotaTest, APodThatHasEndedUsesNothing) {
  Allow("q", {{"pods", "1"}, {"count/pods", "5"}});
  Json pod = Must(201, "POST", kPods, Pod("p"));
  pod["status"]["phase"] = "Succeeded";
  Must(200, "PUT", std::string(kPods) + "/p/status", pod);
  EXPECT_EQ(Used(), Json({{"pods", "0"}, {"count/pods", "1"}}));
  Must(201, "POST", kPods, Pod("next"));
  Must(200, "DELETE", std::string(kPods) + "/p");
  EXPECT_EQ(Used(), Json({{"pods", "1"}, {"count/pods", "1"}}));
}

TEST_F(QuotaTest, ServicesAndClaimsAreChargedWhenTheyGrow) {
  Allow("q", {{"services.nodeports", "1"}, {"requests.storage", "3Gi"}});
  Must(201, "POST", kServices, Service("s"));
  EXPECT_EQ(Used()["services.nodeports"], "0");
  Patch(200, std::string(kServices) + "/s", "merge", {{"spec", {{"type", "NodePort"}}}});
  EXPECT_EQ(Used()["services.nodeports"], "1");
  EXPECT_EQ(
      Refusal(kServices, Service("t", {{"type", "NodePort"}})),
      "services \"t\" is forbidden: exceeded quota: q, requested: services.nodeports=1, used: "
      "services.nodeports=1, limited: services.nodeports=1");
  Patch(200, std::string(kServices) + "/s", "merge", {{"spec", {{"type", "ClusterIP"}}}});
  EXPECT_EQ(Used()["services.nodeports"], "0");

  Json claim = {
      {"metadata", {{"name", "c"}}},
      {"spec",
       {{"accessModes", {"ReadWriteOnce"}}, {"resources", {{"requests", {{"storage", "2Gi"}}}}}}}};
  Must(201, "POST", kCountedClaims, claim);
  claim["metadata"]["name"] = "d";
  EXPECT_EQ(Refusal(kCountedClaims, claim),
            "persistentvolumeclaims \"d\" is forbidden: exceeded quota: q, requested: "
            "requests.storage=2Gi, used: requests.storage=2Gi, limited: requests.storage=3Gi");
}

TEST_F(QuotaTest, ScopesChooseThePods) {
  Allow("best", {{"pods", "1"}}, {{"scopes", {"BestEffort"}}});
  const Json high = {{"scopeName", "PriorityClass"}, {"operator", "In"}, {"values", {"high"}}};
  Allow("high", {{"pods", "1"}}, {{"scopeSelector", {{"matchExpressions", Json::array({high})}}}});
  Must(201, "POST", "/apis/scheduling.k8s.io/v1/priorityclasses",
       {{"metadata", {{"name", "high"}}}, {"value", 9}});
  Must(201, "POST", kPods, Pod("a"));
  Must(201, "POST", kPods, Asking("b", "1m"));
  EXPECT_EQ(Used("best")["pods"], "1");
  EXPECT_EQ(Used("high")["pods"], "0");
  Json pod = Asking("c", "1m");
  pod["spec"]["priorityClassName"] = "high";
  Must(201, "POST", kPods, pod);
  pod["metadata"]["name"] = "d";
  EXPECT_EQ(Refusal(kPods, pod),
            "pods \"d\" is forbidden: exceeded quota: high, requested: pods=1, used: pods=1, "
            "limited: pods=1");
  Must(201, "POST", kMaps, ConfigMap("m"));
}

TEST_F(QuotaTest, ConcurrentCreatesSpendItOnceAndNobodyStarves) {
  Allow("q", {{"pods", "20"}});
  const int64_t before = member_.proposals;
  std::vector<std::shared_ptr<Exchange>> creates;
  creates.reserve(50);
  for (int i = 0; i < 50; ++i)
    creates.push_back(Begin("POST", kPods, Pod("p" + std::to_string(i)).dump()));
  executor_.Run();
  int made = 0;
  for (const auto& each : creates) {
    EXPECT_TRUE(each->status() == 201 || each->status() == 403) << each->body();
    made += each->status() == 201;
  }
  EXPECT_EQ(made, 20);
  EXPECT_EQ(Used()["pods"], "20");
  EXPECT_EQ(member_.proposals, before + 20) << "no create was planned in vain";

  std::vector<std::shared_ptr<Exchange>> deletes;
  for (int i = 0; i < 20; ++i)
    deletes.push_back(Begin("DELETE", std::string(kPods) + "/p" + std::to_string(i)));
  executor_.Run();
  EXPECT_EQ(Used()["pods"], "0");
}

TEST_F(QuotaTest, AChangedQuotaIsCountedAgain) {
  Allow("q", {{"pods", "2"}});
  Must(201, "POST", kMaps, ConfigMap("m"));
  Patch(200, std::string(kQuotas) + "/q", "merge",
        {{"spec", {{"hard", {{"configmaps", "1"}, {"pods", nullptr}}}}}});
  EXPECT_EQ(Used(), Json({{"configmaps", "1"}}));
  EXPECT_EQ(Refusal(kMaps, ConfigMap("n")),
            "configmaps \"n\" is forbidden: exceeded quota: q, requested: configmaps=1, used: "
            "configmaps=1, limited: configmaps=1");
}

// Controllers that count by their caches would undo what is exact.
TEST_F(QuotaTest, StatusIsTheServersToKeep) {
  Allow("q", {{"configmaps", "1"}});
  Must(201, "POST", kMaps, ConfigMap("m"));
  Json quota = Must(200, "GET", std::string(kQuotas) + "/q");
  quota["status"]["used"]["configmaps"] = "0";
  Must(200, "PUT", std::string(kQuotas) + "/q/status", quota);
  EXPECT_EQ(Used()["configmaps"], "1");
}

// What others have written to the same store is found sooner or later.
TEST_F(QuotaTest, AllAreCountedAgainNowAndThen) {
  Allow("q", {{"configmaps", "5"}});
  KubeOptions options;
  options.disabled_admission_plugins = {"ResourceQuota"};
  Start(std::move(options));
  Must(201, "POST", kMaps, ConfigMap("m"));
  EXPECT_EQ(Used()["configmaps"], "0");
  Start(KubeOptions());
  face_->KeepUp(executor_);
  for (int i = 0; i < 6; ++i) executor_.Advance(absl::Seconds(1));
  EXPECT_EQ(Used()["configmaps"], "1");
}

// As if the member that took the quota had failed before its count.
class UncountedQuotaTest : public QuotaTest {
 protected:
  void SetUp() override {
    QuotaTest::SetUp();
    Must(201, "POST", kMaps, ConfigMap("m"));
    Store("/registry/resourcequotas/default/q", R"({"apiVersion":"v1","kind":"ResourceQuota",
        "metadata":{"name":"q","namespace":"default"},"spec":{"hard":{"configmaps":"1"}}})");
  }
  void Store(const std::string& key, const std::string& value) {
    ASSERT_TRUE(member_.loop.Try(kv::PutRequest{.key = key, .value = value}).ok());
  }
};

TEST_F(UncountedQuotaTest, AWriterCountsItFirst) {
  EXPECT_THAT(Refusal(kMaps, ConfigMap("n")), ::testing::HasSubstr("exceeded quota"));
}

TEST_F(UncountedQuotaTest, TheKeeperCountsItWithinSeconds) {
  face_->KeepUp(executor_);
  for (int i = 0; i < 6; ++i) executor_.Advance(absl::Seconds(1));
  Store("/registry/resourcequotas/default/later", R"({"apiVersion":"v1","kind":"ResourceQuota",
      "metadata":{"name":"later","namespace":"default"},"spec":{"hard":{"configmaps":"9"}}})");
  for (int i = 0; i < 6; ++i) executor_.Advance(absl::Seconds(1));
  EXPECT_EQ(Used("later")["configmaps"], "1");
}

TEST_F(UncountedQuotaTest, WritersYieldToARecountThatHasLostToThem) {
  const std::string recount = "/registry/pintle/quota-recounts/default/q";
  Store("/registry/resourcequotas/default/q", R"({"apiVersion":"v1","kind":"ResourceQuota",
      "metadata":{"name":"q","namespace":"default"},"spec":{"hard":{"configmaps":"9"}},
      "status":{"hard":{"configmaps":"9"},"used":{"configmaps":"5"}}})");
  Store(recount, "true");
  Must(201, "POST", kMaps, ConfigMap("n"));
  EXPECT_EQ(Used()["configmaps"], "2");
  EXPECT_TRUE(member_.view()->Range({.range = {recount, ""}})->kvs.empty());
}

TEST_F(QuotaTest, DryRunsSpendNothing) {
  Allow("q", {{"configmaps", "1"}});
  Must(201, "POST", std::string(kMaps) + "?dryRun=All", ConfigMap("m"));
  Must(201, "POST", kMaps, ConfigMap("m"));
  Must(403, "POST", std::string(kMaps) + "?dryRun=All", ConfigMap("n"));
  Must(200, "DELETE", std::string(kMaps) + "/m?dryRun=All");
  EXPECT_EQ(Used()["configmaps"], "1");
}

}  // namespace
}  // namespace pintle::server::kube::testing

// ServiceAccount: as whom new pods come to the server.
#include "tests/unit/server/kube/authorization/rbac_harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kAccounts[] = "/api/v1/namespaces/default/serviceaccounts";
constexpr char kTokenPlace[] = "/var/run/secrets/kubernetes.io/serviceaccount";

class AccountsTest : public RbacTest {
 protected:
  static Json Of(const char* account, Json pod = Pod("p")) {
    pod["spec"]["serviceAccountName"] = account;
    return pod;
  }
  static bool HasToken(const Json& pod) { return pod["spec"].contains("volumes"); }
};

TEST_F(AccountsTest, PodsGetATokenAndTheSecretsOfTheirAccount) {
  MakeAccount(
      {{"metadata", {{"name", "robot"}}}, {"imagePullSecrets", Json::array({{{"name", "pull"}}})}});
  Json sent = Of("robot");
  sent["spec"]["initContainers"] = Json::array({{{"name", "i"}, {"image", "busybox:1"}}});
  const Json spec = Must(201, "POST", kPods, sent, Admin())["spec"];
  const std::string volume = spec["volumes"][0]["name"].get<std::string>();
  EXPECT_TRUE(volume.starts_with("kube-api-access-")) << volume;
  EXPECT_EQ(volume.size(), 21U);
  EXPECT_EQ(spec["volumes"][0]["projected"], Json::parse(R"({"defaultMode":420,"sources":[
      {"serviceAccountToken":{"expirationSeconds":3607,"path":"token"}},
      {"configMap":{"name":"kube-root-ca.crt","items":[{"key":"ca.crt","path":"ca.crt"}]}},
      {"downwardAPI":{"items":[{"path":"namespace",
          "fieldRef":{"apiVersion":"v1","fieldPath":"metadata.namespace"}}]}}]})"));
  const Json mount = {{"name", volume}, {"readOnly", true}, {"mountPath", kTokenPlace}};
  for (const char* list : {"initContainers", "containers"})
    EXPECT_EQ(spec[list][0]["volumeMounts"], Json::array({mount})) << list;
  EXPECT_EQ(spec["imagePullSecrets"][0]["name"], "pull");

  Json choosy = Of("robot", Pod("q"));
  choosy["spec"]["imagePullSecrets"] = Json::array({{{"name", "own"}}});
  const Json own = Must(201, "POST", kPods, choosy, Admin());
  EXPECT_EQ(own["spec"]["imagePullSecrets"], choosy["spec"]["imagePullSecrets"]);
}

TEST_F(AccountsTest, WhatIsMountedThereStays) {
  Json pod = Pod("p");
  const Json mount = {{"name", "own"}, {"mountPath", kTokenPlace}};
  pod["spec"]["volumes"] = Json::array({{{"name", "own"}, {"emptyDir", Json::object()}}});
  pod["spec"]["containers"][0]["volumeMounts"] = Json::array({mount});
  const Json spec = Must(201, "POST", kPods, pod, Admin())["spec"];
  EXPECT_EQ(spec["volumes"].size(), 1U);
  EXPECT_EQ(spec["containers"][0]["volumeMounts"].size(), 1U);
}

TEST_F(AccountsTest, PodsAndAccountsCanDoWithoutAToken) {
  MakeAccount({{"metadata", {{"name", "quiet"}}}, {"automountServiceAccountToken", false}});
  EXPECT_FALSE(HasToken(Must(201, "POST", kPods, Of("quiet", Pod("a")), Admin())));
  Json pod = Of("quiet", Pod("b"));
  pod["spec"]["automountServiceAccountToken"] = true;
  EXPECT_TRUE(HasToken(Must(201, "POST", kPods, pod, Admin()))) << "the pod's word counts";
  pod = Pod("c");
  pod["spec"]["automountServiceAccountToken"] = false;
  EXPECT_FALSE(HasToken(Must(201, "POST", kPods, pod, Admin())));
}

TEST_F(AccountsTest, AnAccountThatIsNotThereIsRefused) {
  EXPECT_EQ(Refusal("POST", kPods, Of("robot"), Admin()),
            "pods \"p\" is forbidden: error looking up service account default/robot: "
            "serviceaccount \"robot\" not found");
  MakeAccount({{"metadata", {{"name", "robot"}}}});
  Must(201, "POST", kPods, Of("robot"), Admin());
}

// The controllers that make the account come later than pods that were waiting for the namespace.
TEST_F(AccountsTest, PodsOfANewNamespaceBringTheirAccount) {
  Must(201, "POST", "/api/v1/namespaces", {{"metadata", {{"name", "new"}}}}, Admin());
  const std::string there = "/api/v1/namespaces/new/";
  Must(404, "GET", there + "serviceaccounts/default", nullptr, Admin());
  const auto first = Begin("POST", there + "pods", Pod("a").dump(), Admin());
  const auto second = Begin("POST", there + "pods", Pod("b").dump(), Admin());
  executor_.Run();
  EXPECT_EQ(first->status(), 201) << first->body();
  EXPECT_EQ(second->status(), 201) << second->body();
  EXPECT_EQ(first->json()["metadata"]["name"], "a");
  EXPECT_TRUE(HasToken(first->json()));
  const Json account = Must(200, "GET", there + "serviceaccounts/default", nullptr, Admin());
  EXPECT_FALSE(account["metadata"]["uid"].get<std::string>().empty());
  EXPECT_EQ(Version(account), Version(first->json())) << "one transaction";
}

TEST_F(AccountsTest, ControllersMayMakeWhatNamespacesHave) {
  const HeaderList controllers = As("system:kube-controller-manager");
  Must(201, "POST", kAccounts, {{"metadata", {{"name", "default"}}}}, controllers);
  Must(201, "POST", kMaps, ConfigMap("kube-root-ca.crt", {{"ca.crt", "old"}}), controllers);
  Must(200, "PUT", std::string(kMaps) + "/kube-root-ca.crt",
       ConfigMap("kube-root-ca.crt", {{"ca.crt", "new"}}), controllers);
}

TEST_F(AccountsTest, AnAccountMayLimitItsPodsToItsSecrets) {
  Json account = {{"metadata", {{"name", "strict"}}},
                  {"secrets", Json::array({{{"name", "own"}}})},
                  {"imagePullSecrets", Json::array({{{"name", "pull"}}})}};
  account["metadata"]["annotations"]["kubernetes.io/enforce-mountable-secrets"] = "true";
  MakeAccount(account);
  const auto with = [](const char* secret, const char* way) {
    Json pod = Of("strict");
    Json& container = pod["spec"]["containers"][0];
    const std::string how = way;
    const Json reference = {{"name", secret}, {"key", "k"}};
    if (how == "volume")
      pod["spec"]["volumes"] = Json::array({{{"name", "v"}, {"secret", {{"secretName", secret}}}}});
    if (how == "env")
      container["env"] =
          Json::array({{{"name", "E"}, {"valueFrom", {{"secretKeyRef", reference}}}}});
    if (how == "envFrom") container["envFrom"] = Json::array({{{"secretRef", {{"name", secret}}}}});
    return pod;
  };
  const std::string start = "pods \"p\" is forbidden: ";
  const std::string end =
      "secret.secretName=\"other\" is not allowed because service account strict does not "
      "reference that secret";
  EXPECT_EQ(Refusal("POST", kPods, with("other", "volume"), Admin()), start + "volume with " + end);
  EXPECT_EQ(Refusal("POST", kPods, with("other", "env"), Admin()),
            start + "container c with envVar E referencing " + end);
  EXPECT_EQ(Refusal("POST", kPods, with("other", "envFrom"), Admin()),
            start + "container c with envFrom referencing " + end);
  Json pulling = Of("strict");
  pulling["spec"]["imagePullSecrets"] = Json::array({{{"name", "other"}}});
  EXPECT_EQ(Refusal("POST", kPods, pulling, Admin()),
            start +
                "imagePullSecrets[0].name=\"other\" is not allowed because service account "
                "strict does not reference that imagePullSecret");
  Must(201, "POST", kPods, with("own", "envFrom"), Admin());
}

TEST_F(AccountsTest, MirrorsOfStaticPodsHaveNone) {
  Json pod = Pod("p");
  pod["metadata"]["annotations"]["kubernetes.io/config.mirror"] = "x";
  pod["spec"]["nodeName"] = "n";
  const Json made = Must(201, "POST", kPods, pod, Admin());
  EXPECT_FALSE(HasToken(made));
  EXPECT_FALSE(made["spec"].contains("serviceAccountName"));
  EXPECT_EQ(Refusal("POST", kPods, Of("default", pod), Admin()),
            "pods \"p\" is forbidden: a mirror pod may not reference service accounts");
  pod["spec"]["imagePullSecrets"] = Json::array({{{"name", "pull"}}});
  EXPECT_EQ(Refusal("POST", kPods, pod, Admin()),
            "pods \"p\" is forbidden: a mirror pod may not reference secrets");
  pod["spec"].erase("imagePullSecrets");
  const Json sources = Json::array({{{"serviceAccountToken", {{"path", "t"}}}}});
  pod["spec"]["volumes"] = Json::array({{{"name", "v"}, {"projected", {{"sources", sources}}}}});
  EXPECT_EQ(Refusal("POST", kPods, pod, Admin()),
            "pods \"p\" is forbidden: a mirror pod may not use ServiceAccountToken volume "
            "projections");
}

// Where everybody may do everything, pods need no accounts, unless somebody wants it so.
TEST_F(FaceTest, WithoutAccessControlPodsNeedNoAccount) {
  Json pod = Pod("p");
  pod["spec"]["serviceAccountName"] = "robot";
  EXPECT_FALSE(Must(201, "POST", kPods, pod)["spec"].contains("volumes"));
  Must(404, "GET", std::string(kAccounts) + "/default");
  KubeOptions options;
  options.now = options.monotonic_now = [this] { return now_; };
  options.enabled_admission_plugins = {"ServiceAccount"};
  Start(std::move(options));
  pod["metadata"]["name"] = "q";
  Must(403, "POST", kPods, pod);
  EXPECT_TRUE(Must(201, "POST", kPods, Pod("r"))["spec"].contains("volumes"));
}

}  // namespace
}  // namespace pintle::server::kube::testing

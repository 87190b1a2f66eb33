// pods/resize, pods/ephemeralcontainers and bindings. Statuses and messages are those of
// kube-apiserver 1.34.
#include "object/text.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

class PodChangeTest : public FaceTest {
 protected:
  void SetUp() override {
    KubeOptions options;
    options.enabled_admission_plugins = {"ServiceAccount"};
    Start(std::move(options));
    Must(201, "POST", kPods, Json::parse(R"({"metadata":{"name":"p"},"spec":{
        "volumes":[{"name":"v","emptyDir":{}}],
        "initContainers":[{"name":"i","image":"i"},{"name":"s","image":"i","restartPolicy":"Always"}],
        "containers":[{"name":"c","image":"i","resources":{
            "requests":{"cpu":"100m"},"limits":{"cpu":"900m","memory":"20Mi"}}}]}})"));
  }

  Json Change(int status, const char* subresource, const std::string& patch) {
    return Patch(status, StrCat(kPods, "/p/", subresource), "strategic-merge", Json::parse(patch));
  }
  Json Resize(int status, const std::string& resources) {
    return Change(status, "resize",
                  StrCat(R"({"spec":{"containers":[{"name":"c","resources":)", resources, "}]}}"));
  }
  Json Debug(int status, const std::string& more) {
    return Change(
        status, "ephemeralcontainers",
        StrCat(R"({"spec":{"ephemeralContainers":[{"name":"e","image":"i")", more, "}]}}"));
  }
  static std::string Message(const Json& status) { return status.value("message", ""); }
};

TEST_F(PodChangeTest, ResizeChangesOnlyCpuAndMemory) {
  const Json pod = Change(200, "resize", R"({"metadata":{"labels":{"a":"b"}},"spec":{
      "containers":[{"name":"c","image":"other","resources":{"requests":{"cpu":"150m"}}}],
      "initContainers":[{"name":"s","resources":{"requests":{"memory":"1Mi"}}}]}})");
  EXPECT_EQ(pod["metadata"]["generation"], 2);
  EXPECT_FALSE(pod["metadata"].contains("labels"));
  EXPECT_EQ(pod["spec"]["containers"][0]["image"], "i");
  EXPECT_EQ(pod["spec"]["containers"][0]["resources"]["requests"]["cpu"], "150m");
  EXPECT_THAT(Message(Resize(422, R"({"requests":{"ephemeral-storage":"1Gi"}})")),
              HasSubstr("only cpu and memory resources are mutable"));
  EXPECT_THAT(Message(Resize(422, R"({"limits":{"cpu":null}})")),
              HasSubstr("resource limits cannot be removed"));
  EXPECT_THAT(Message(Resize(422, R"({"requests":{"cpu":"1"}})")),
              HasSubstr("less than or equal to cpu limit"));
  EXPECT_THAT(
      Message(Change(422, "resize", R"({"spec":{"containers":[{"name":"d","image":"i"}]}})")),
      HasSubstr("containers may not be added or removed on resize"));
  Change(200, "resize",
         R"({"spec":{"initContainers":[{"name":"i","resources":{"requests":{"cpu":"1"}}}]}})");
}

TEST_F(PodChangeTest, ResizeIsHeldToLimitRangesAndQuotas) {
  // The quota needs a request of every container.
  Change(200, "resize",
         R"({"spec":{"initContainers":[{"name":"i","resources":{"requests":{"cpu":"0"}}},
      {"name":"s","resources":{"requests":{"cpu":"0"}}}]}})");
  Must(201, "POST", StrCat(kDefault, "limitranges"), Json::parse(R"({"metadata":{"name":"l"},
      "spec":{"limits":[{"type":"Pod","max":{"memory":"30Mi"}}]}})"));
  EXPECT_THAT(Message(Resize(403, R"({"limits":{"memory":"40Mi"}})")),
              HasSubstr("maximum memory usage per Pod"));
  Must(201, "POST", StrCat(kDefault, "resourcequotas"),
       Json::parse(R"({"metadata":{"name":"q"},"spec":{"hard":{"requests.cpu":"500m"}}})"));
  const auto used = [&] {
    return Must(200, "GET", StrCat(kDefault, "resourcequotas/q"))["status"]["used"]["requests.cpu"];
  };
  const auto report = [&](const char* cpu) {
    Change(200, "status",
           StrCat(R"({"status":{"containerStatuses":[{"name":"c","resources":{"requests":{"cpu":")",
                  cpu, R"("}}}]}})"));
  };
  EXPECT_THAT(Message(Resize(403, R"({"requests":{"cpu":"600m"}})")), HasSubstr("exceeded quota"));
  Resize(200, R"({"requests":{"cpu":"400m"}})");
  EXPECT_EQ(used(), "400m");
  report("400m");
  Resize(200, R"({"requests":{"cpu":"200m"}})");
  EXPECT_EQ(used(), "400m") << "until the kubelet has taken it back";
  report("200m");
  EXPECT_EQ(used(), "200m");
}

TEST_F(PodChangeTest, EphemeralContainersAreOnlyAdded) {
  EXPECT_THAT(Message(Debug(422, R"(,"targetContainerName":"x")")),
              HasSubstr("targetContainerName: Not found"));
  for (const char* more : {R"(,"ports":[{"containerPort":1}])", R"(,"lifecycle":{})",
                           R"(,"resources":{"requests":{"cpu":"1"}})",
                           R"(,"volumeMounts":[{"name":"v","mountPath":"/a","subPath":"x"}])"})
    EXPECT_THAT(Message(Debug(422, more)), HasSubstr("cannot be set for an Ephemeral Container"));
  const Json pod = Debug(200, R"(,"targetContainerName":"c")");
  EXPECT_EQ(pod["spec"]["ephemeralContainers"][0]["imagePullPolicy"], "Always");
  EXPECT_THAT(Message(Debug(422, R"(,"tty":true)")), HasSubstr("\"e\" may not be changed"));
  EXPECT_THAT(
      Message(Change(422, "ephemeralcontainers", R"({"spec":{"ephemeralContainers":null}})")),
      HasSubstr("\"e\" may not be removed"));
  Change(422, "", R"({"spec":{"ephemeralContainers":[{"name":"f","image":"i"}]}})");
}

TEST_F(PodChangeTest, EphemeralContainersPassPodSecurityAndTheAccountsSecrets) {
  Patch(200, "/api/v1/namespaces/default", "merge",
        {{"metadata", {{"labels", {{"pod-security.kubernetes.io/enforce", "baseline"}}}}}});
  EXPECT_THAT(Message(Debug(403, R"(,"securityContext":{"privileged":true})")),
              HasSubstr("violates PodSecurity"));
  Patch(200, StrCat(kDefault, "serviceaccounts/default"), "merge",
        {{"metadata", {{"annotations", {{"kubernetes.io/enforce-mountable-secrets", "true"}}}}}});
  EXPECT_THAT(Message(Debug(403, R"(,"envFrom":[{"secretRef":{"name":"s"}}])")),
              HasSubstr("does not reference that secret"));
  Debug(200, "");
}

TEST_F(PodChangeTest, ANewPodsLabelKeysAreMergedIntoItsSelectors) {
  Json pod = Pod("q", {{"a", "1"}, {"b", "2"}});
  const Json::json_pointer term(
      "/spec/affinity/podAntiAffinity/requiredDuringSchedulingIgnoredDuringExecution/0");
  pod[term] = Json::parse(
      R"({"topologyKey":"k","labelSelector":{},"matchLabelKeys":["a","none"],"mismatchLabelKeys":["b"]})");
  const Json merged =
      Json::parse(R"({"matchExpressions":[{"key":"a","operator":"In","values":["1"]},
      {"key":"b","operator":"NotIn","values":["2"]}]})");
  const std::string dry_run = StrCat(kPods, "?dryRun=All");
  EXPECT_EQ(Must(201, "POST", dry_run, pod)[term]["labelSelector"], merged);
  pod[term]["labelSelector"] = merged;
  Must(422, "POST", dry_run, pod);
  pod[term]["labelSelector"] = Json::object();
  for (int i = 3; i < 1000; ++i) pod[term]["matchLabelKeys"].push_back(StrCat("k", i));
  EXPECT_EQ(Must(201, "POST", dry_run, pod)[term]["labelSelector"], merged);
  pod[term]["matchLabelKeys"].push_back("last");
  Must(422, "POST", dry_run, pod);
}

TEST_F(PodChangeTest, HostProcessesCountAsPrivilegedUnlessTheyAreStored) {
  Json pod = Pod("stored");
  pod["spec"]["hostNetwork"] = true;
  pod["spec"]["securityContext"]["windowsOptions"]["hostProcess"] = true;
  Json stored = Must(201, "POST", kPods, pod);
  KubeOptions options;
  options.admission.allows_privileged = false;
  Start(std::move(options));
  stored["metadata"]["labels"]["a"] = "b";
  Must(200, "PUT", StrCat(kPods, "/stored"), stored);
  pod["metadata"]["name"] = "new";
  Must(422, "POST", kPods, pod);
}

TEST_F(PodChangeTest, BindingsNameThePodInTheBody) {
  const auto bind = [&](int status, const char* pod) {
    return Message(Must(status, "POST", StrCat(kDefault, "bindings"),
                        {{"metadata", {{"name", pod}}}, {"target", {{"name", "n"}}}}));
  };
  EXPECT_EQ(bind(400, ""), "Name parameter required.");
  EXPECT_EQ(bind(404, "absent"), "pods \"absent\" not found");
  bind(201, "p");
  EXPECT_EQ(Must(200, "GET", StrCat(kPods, "/p"))["spec"]["nodeName"], "n");
  EXPECT_THAT(bind(409, "p"), HasSubstr("already assigned"));
  Must(405, "GET", StrCat(kDefault, "bindings"));
}

}  // namespace
}  // namespace pintle::server::kube::testing

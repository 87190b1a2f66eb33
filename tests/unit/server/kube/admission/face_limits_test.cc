// LimitRanger: what pods and claims get, and may ask for, in a namespace with limit ranges.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kLimits[] = "/api/v1/namespaces/default/limitranges";
constexpr char kLimitedClaims[] = "/api/v1/namespaces/default/persistentvolumeclaims";

class LimitsTest : public FaceTest {
 protected:
  void Limit(const Json& limit) {
    Must(201, "POST", kLimits,
         {{"metadata", {{"name", "limits"}}}, {"spec", {{"limits", Json::array({limit})}}}});
  }
  static Json Asking(const Json& resources) {
    Json pod = Pod("p");
    pod["spec"]["containers"][0]["resources"] = resources;
    return pod;
  }
  // Why a pod with these resources is refused.
  std::string Refusal(const Json& resources) {
    const Json status = Must(403, "POST", kPods, Asking(resources));
    return status.value("message", "");
  }
  static Json Claim(const char* storage) {
    return {{"metadata", {{"name", "c"}}},
            {"spec",
             {{"accessModes", {"ReadWriteOnce"}},
              {"resources", {{"requests", {{"storage", storage}}}}}}}};
  }
};

TEST_F(LimitsTest, SilentContainersGetTheDefaults) {
  Limit({{"type", "Container"},
         {"default", {{"cpu", "500m"}, {"memory", "256Mi"}}},
         {"defaultRequest", {{"cpu", "100m"}}}});
  Json sent = Pod("p");
  sent["spec"]["initContainers"] = Json::array({{{"name", "i"}, {"image", "busybox:1"}}});
  const Json pod = Must(201, "POST", kPods, sent);
  const Json expected = {{"limits", {{"cpu", "500m"}, {"memory", "256Mi"}}},
                         {"requests", {{"cpu", "100m"}, {"memory", "256Mi"}}}};
  EXPECT_EQ(pod["spec"]["containers"][0]["resources"], expected);
  EXPECT_EQ(pod["spec"]["initContainers"][0]["resources"], expected);
  EXPECT_EQ(pod["status"]["qosClass"], "Burstable");
  EXPECT_EQ(pod["metadata"]["annotations"]["kubernetes.io/limit-ranger"],
            "LimitRanger plugin set: cpu, memory request for container c; cpu, memory limit for "
            "container c; cpu, memory request for init container i; cpu, memory limit for init "
            "container i");
}

TEST_F(LimitsTest, WhatIsSaidStays) {
  Limit({{"type", "Container"}, {"default", {{"cpu", "500m"}}}});
  const Json resources = {{"limits", {{"cpu", "2"}}}, {"requests", {{"cpu", "1"}}}};
  const Json pod = Must(201, "POST", kPods, Asking(resources));
  EXPECT_EQ(pod["spec"]["containers"][0]["resources"], resources);
  EXPECT_FALSE(pod["metadata"].contains("annotations"));
}

TEST_F(LimitsTest, ContainersStayWithinMinimumMaximumAndRatio) {
  Limit({{"type", "Container"},
         {"min", {{"cpu", "100m"}}},
         {"max", {{"cpu", "1"}}},
         {"maxLimitRequestRatio", {{"cpu", "2"}}}});
  const auto cpu = [](const char* request, const char* limit) {
    return Json{{"requests", {{"cpu", request}}}, {"limits", {{"cpu", limit}}}};
  };
  EXPECT_EQ(Refusal(cpu("50m", "100m")),
            "pods \"p\" is forbidden: minimum cpu usage per Container is 100m, but request is 50m");
  EXPECT_EQ(Refusal(cpu("1", "2")),
            "pods \"p\" is forbidden: maximum cpu usage per Container is 1, but limit is 2");
  EXPECT_EQ(Refusal(cpu("200m", "500m")),
            "pods \"p\" is forbidden: cpu max limit to request ratio per Container is 2, but "
            "provided ratio is 2.500000");
  EXPECT_EQ(Refusal(cpu("50m", "2")),
            "pods \"p\" is forbidden: [minimum cpu usage per Container is 100m, but request is "
            "50m, maximum cpu usage per Container is 1, but limit is 2, cpu max limit to request "
            "ratio per Container is 2, but provided ratio is 40.000000]");
  Must(201, "POST", kPods, Asking(cpu("500m", "1")));
}

TEST_F(LimitsTest, APodCountsAsAWhole) {
  Limit({{"type", "Pod"}, {"max", {{"memory", "1Gi"}}}});
  EXPECT_EQ(Refusal(Json::object()),
            "pods \"p\" is forbidden: maximum memory usage per Pod is 1Gi.  No limit is specified");
  Json pod = Asking({{"limits", {{"memory", "600Mi"}}}});
  pod["spec"]["containers"].push_back(pod["spec"]["containers"][0]);
  pod["spec"]["containers"][1]["name"] = "d";
  EXPECT_EQ(Must(403, "POST", kPods, pod)["message"],
            "pods \"p\" is forbidden: maximum memory usage per Pod is 1Gi, but limit is 1200Mi");
  // One after the other they need no more than the largest.
  pod["spec"]["initContainers"] = Json::array({pod["spec"]["containers"][1]});
  pod["spec"]["containers"].erase(1);
  Must(201, "POST", kPods, pod);
}

TEST_F(LimitsTest, ClaimsAskForAnAllowedSize) {
  Limit({{"type", "PersistentVolumeClaim"},
         {"min", {{"storage", "1Gi"}}},
         {"max", {{"storage", "10Gi"}}}});
  EXPECT_EQ(Must(403, "POST", kLimitedClaims, Claim("20Gi"))["message"],
            "persistentvolumeclaims \"c\" is forbidden: maximum storage usage per "
            "PersistentVolumeClaim is 10Gi, but request is 20Gi");
  EXPECT_EQ(Must(403, "POST", kLimitedClaims, Claim("1Mi"))["message"],
            "persistentvolumeclaims \"c\" is forbidden: minimum storage usage per "
            "PersistentVolumeClaim is 1Gi, but request is 1Mi");
  Must(201, "POST", kLimitedClaims, Claim("5Gi"));
}

// A rule that comes while a pod is on its way counts for the pod.
TEST_F(LimitsTest, ARuleIsNotMissed) {
  Must(200, "GET", kPods);
  const int64_t before = member_.proposals;
  auto pod = Begin("POST", kPods, Pod("p").dump());
  executor_.Run();
  EXPECT_EQ(pod->status(), 201);
  EXPECT_EQ(member_.proposals, before + 1) << "no rule, no second attempt";
  const std::string space = "/api/v1/namespaces/default";
  const std::string version = Version(Must(200, "GET", space));
  Limit({{"type", "Container"}, {"default", {{"cpu", "1"}}}});
  EXPECT_NE(Version(Must(200, "GET", space)), version) << "what creates guard has changed";
}

TEST_F(LimitsTest, APluginCanBeOff) {
  KubeOptions options;
  options.disabled_admission_plugins = {"LimitRanger"};
  Start(std::move(options));
  Limit({{"type", "Container"}, {"default", {{"cpu", "1"}}}, {"max", {{"cpu", "1"}}}});
  const Json pod = Must(201, "POST", kPods, Pod("p"));
  EXPECT_EQ(pod["spec"]["containers"][0]["resources"], Json::object());

  KubeOptions unknown;
  unknown.enabled_admission_plugins = {"NoSuchThing"};
  const auto face = KubeFace::Create(member_, std::move(unknown));
  EXPECT_EQ(face.status().message(), "enable-admission-plugins plugin \"NoSuchThing\" is unknown");
}

}  // namespace
}  // namespace pintle::server::kube::testing

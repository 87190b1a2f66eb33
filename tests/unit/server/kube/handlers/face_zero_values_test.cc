// "", 0 and false: what they mean depends on the field, and never on the form that a client speaks.
// Upstream's controllers write whole objects back in protobuf.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kProtobuf[] = "application/vnd.kubernetes.protobuf";

class ZeroValuesTest : public FaceTest {
 protected:
  // As a client does that has a typed object: reads it in protobuf, writes it back, reads it.
  Json RoundTrip(const std::string& url) {
    const auto read = Do("GET", url, nullptr, {{"accept", kProtobuf}});
    const auto written = Begin("PUT", url, read->body(), {{"content-type", kProtobuf}});
    executor_.Run();
    EXPECT_EQ(written->status(), 200) << written->body();
    return Must(200, "GET", url);
  }
};

TEST_F(ZeroValuesTest, ZerosThatWereMeantSurviveProtobuf) {
  Json deployment = Deployment("d");
  deployment["spec"]["replicas"] = 0;
  deployment["spec"]["strategy"]["rollingUpdate"] = {{"maxUnavailable", 0}, {"maxSurge", 1}};
  const Json made = Must(201, "POST", kDeployments, deployment);
  const Json kept = RoundTrip(std::string(kDeployments) + "/d");
  EXPECT_EQ(kept["spec"], made["spec"]);
  EXPECT_EQ(kept["spec"]["strategy"]["rollingUpdate"]["maxUnavailable"], 0);
  EXPECT_EQ(kept["metadata"]["generation"], 1);

  const std::string budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
  Must(201, "POST", budgets, Json::parse(R"({"metadata":{"name":"b"},"spec":{"maxUnavailable":0,
      "selector":{"matchLabels":{"app":"d"}}}})"));
  EXPECT_EQ(RoundTrip(budgets + "/b")["spec"]["maxUnavailable"], 0);
  EXPECT_EQ(
      RoundTrip("/apis/policy/v1beta1/namespaces/default/poddisruptionbudgets/b")["spec"]
                                                                                 ["maxUnavailable"],
      0);
}

TEST_F(ZeroValuesTest, AZeroThatWasAbsentIsAChange) {
  Must(201, "POST", kDeployments, Deployment("d"));
  int generation = 1;
  for (const char* change : {R"({"spec":{"securityContext":{"runAsUser":0}}})",
                             R"({"spec":{"automountServiceAccountToken":false}})",
                             R"({"metadata":{"labels":{"empty":""}}})"}) {
    const Json patched = Patch(200, std::string(kDeployments) + "/d", "merge",
                               {{"spec", {{"template", Json::parse(change)}}}});
    EXPECT_EQ(patched["metadata"]["generation"], ++generation) << change;
  }
}

TEST_F(ZeroValuesTest, EmptyTextsGetTheDefault) {
  Json pod = Pod("p");
  pod["spec"]["dnsPolicy"] = "";
  pod["spec"]["restartPolicy"] = "";
  pod["spec"]["containers"][0].update(Json::parse(R"({"ports":[{"containerPort":80,"protocol":""}],
      "env":[{"name":"A","value":""}],"livenessProbe":{"httpGet":{"port":80,"path":""}}})"));
  const Json spec = Must(201, "POST", kPods, pod)["spec"];
  EXPECT_EQ(spec["dnsPolicy"], "ClusterFirst");
  EXPECT_EQ(spec["restartPolicy"], "Always");
  const Json& container = spec["containers"][0];
  EXPECT_EQ(container["ports"][0]["protocol"], "TCP");
  EXPECT_EQ(container["livenessProbe"]["httpGet"]["path"], "/");
  EXPECT_EQ(container["env"], Json::parse(R"([{"name":"A"}])"));

  const Json service =
      Must(201, "POST", kServices, Service("s", Json::parse(R"({"type":"","sessionAffinity":"",
      "ports":[{"port":80,"protocol":"","targetPort":0}]})")));
  EXPECT_EQ(service["spec"]["type"], "ClusterIP");
  EXPECT_EQ(service["spec"]["sessionAffinity"], "None");
  EXPECT_EQ(service["spec"]["ports"][0]["targetPort"], 80);
  const Json binding = Must(
      201, "POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
      Json::parse(
          R"({"metadata":{"name":"b"},"roleRef":{"apiGroup":"","kind":"ClusterRole","name":"r"}})"));
  EXPECT_EQ(binding["roleRef"]["apiGroup"], "rbac.authorization.k8s.io");
}

// No class at all is another wish than the default one.
TEST_F(ZeroValuesTest, EmptyTextsThatWereMeantStay) {
  const Json claim = Must(201, "POST", std::string(kDefault) + "persistentvolumeclaims",
                          Json::parse(R"({"metadata":{"name":"c"},"spec":{"storageClassName":"",
      "accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}})"));
  EXPECT_EQ(claim["spec"]["storageClassName"], "");
  const Json kept = RoundTrip(std::string(kDefault) + "persistentvolumeclaims/c");
  EXPECT_EQ(kept["spec"]["storageClassName"], "");
}

TEST_F(ZeroValuesTest, CountsThatAVersionAlwaysSaysAreThere) {
  const Json autoscaler =
      Must(201, "POST", "/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers",
           Json::parse(R"({"metadata":{"name":"a"},"spec":{"maxReplicas":3,
      "scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"d"}}})"));
  EXPECT_EQ(autoscaler["status"], Json::parse(R"({"currentReplicas":0,"desiredReplicas":0})"));
}

TEST_F(ZeroValuesTest, WithoutASelectorTheTemplateDoesNotMatchIt) {
  Json deployment = Deployment("d");
  deployment["spec"].erase("selector");
  const Json causes = Must(422, "POST", kDeployments, deployment)["details"]["causes"];
  ASSERT_EQ(causes.size(), 2U);
  EXPECT_EQ(causes[0]["field"], "spec.selector");
  EXPECT_EQ(causes[1]["field"], "spec.template.metadata.labels");
}

// Controllers tell by it whether their copy of a slice is behind.
TEST_F(ZeroValuesTest, LabelsOfSlicesCountAsAGeneration) {
  const std::string slices = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";
  Must(201, "POST", slices, Json::parse(R"({"metadata":{"name":"s"},"addressType":"IPv4",
      "endpoints":[{"addresses":["10.0.0.1"]}]})"));
  const auto generation = [&](const Json& patch) {
    return Patch(200, slices + "/s", "merge", patch)["metadata"]["generation"];
  };
  EXPECT_EQ(generation({{"metadata", {{"annotations", {{"a", "b"}}}}}}), 1);
  EXPECT_EQ(generation({{"metadata", {{"labels", {{"a", "b"}}}}}}), 2);
}

}  // namespace
}  // namespace pintle::server::kube::testing

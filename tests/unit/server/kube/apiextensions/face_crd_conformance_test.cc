// What upstream's conformance and integration suites expect of CRDs, and of a quota's status.
#include <string>

#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr char kAllCrds[] = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
constexpr char kThings[] = "/apis/things.k8s.io/v1/namespaces/default/things";

Json ThingCrd(const char* properties = "{}") {
  Json crd = Json::parse(R"({
    "metadata": {"name": "things.things.k8s.io",
                 "annotations": {"api-approved.kubernetes.io": "https://example.com/1"}},
    "spec": {"group": "things.k8s.io", "scope": "Namespaced", "names": {"plural": "things", "kind": "Thing"},
             "versions": [{"name": "v1", "served": true, "storage": true}]}})");
  crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"] = {
      {"type", "object"}, {"properties", Json::parse(properties)}};
  return crd;
}

Json Thing() {
  return {{"apiVersion", "things.k8s.io/v1"}, {"kind", "Thing"}, {"metadata", {{"name", "a"}}}};
}

std::string ReasonOf(const Json& crd, const std::string& type) {
  for (const Json& condition : crd["status"]["conditions"]) {
    if (condition["type"] == type) return condition["reason"];
  }
  return {};
}

TEST_F(FaceTest, ACrdIsEstablishedOnceItsCaBundleIsValid) {
  Json crd = ThingCrd();
  crd["spec"]["conversion"] =
      Json::parse(R"({"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"],
      "clientConfig": {"url": "https://127.0.0.1:1/", "caBundle": "Cg=="}}})");
  const Json created = Must(201, "POST", kAllCrds, crd);
  EXPECT_EQ(ReasonOf(created, "Established"), "InvalidCABundle");
  EXPECT_EQ(ReasonOf(created, "KubernetesAPIApprovalPolicyConformant"), "ApprovedAnnotation");
  Must(404, "GET", kThings);
  Patch(200, std::string(kAllCrds) + "/things.things.k8s.io", "json",
        Json::parse(
            R"([{"op": "remove", "path": "/spec/conversion/webhook/clientConfig/caBundle"}])"));
  Must(200, "GET", kThings);
}

TEST_F(FaceTest, ACustomResourceIsRejectedInUpstreamsWays) {
  Must(201, "POST", kAllCrds, ThingCrd());
  Must(404, "POST", "/apis/things.k8s.io/v1/things", Thing());
  Json other = Thing();
  other["kind"] = "Other";
  EXPECT_THAT(Must(422, "POST", kThings, other)["message"], HasSubstr("must be Thing"));
}

TEST_F(FaceTest, ADeprecatedVersionNamesItsSuccessorAndSelectableFieldsArePublished) {
  Json crd = ThingCrd(R"({"size": {"type": "string"}})");
  Json& versions = crd["spec"]["versions"];
  versions[0]["selectableFields"] = Json::parse(R"([{"jsonPath": ".size"}])");
  versions.push_back(versions[0]);
  versions[0]["deprecated"] = true;
  versions[1].update({{"name", "v2"}, {"storage", false}});
  Must(201, "POST", kAllCrds, crd);
  EXPECT_THAT(std::string(Do("GET", kThings)->headers().Get("warning")),
              HasSubstr("; use things.k8s.io/v2 Thing"));
  EXPECT_THAT(Do("GET", "/openapi/v3/apis/things.k8s.io/v1")->body(),
              HasSubstr(R"("x-kubernetes-selectable-fields":[{"fieldPath":"size"}])"));
}

TEST_F(FaceTest, UnknownMetadataInADefaultIsPruned) {
  Must(201, "POST", kAllCrds, ThingCrd(R"({"outer": {"type": "object",
      "default": {"inner": {"apiVersion": "v1", "kind": "K", "metadata": {"name": "n", "unknown": 1}}},
      "properties": {"inner": {"type": "object", "x-kubernetes-embedded-resource": true,
                               "x-kubernetes-preserve-unknown-fields": true}}}})"));
  EXPECT_EQ(Must(201, "POST", kThings, Thing())["outer"]["inner"]["metadata"],
            Json({{"name", "n"}}));
}

TEST_F(FaceTest, AQuotasStatusShowsOtherLimitsOnlyUntilItIsCountedAgain) {
  const std::string path = std::string(kDefault) + "resourcequotas";
  Must(201, "POST", path, {{"metadata", {{"name", "q"}}}, {"spec", {{"hard", {{"pods", "1"}}}}}});
  Must(201, "POST", kPods, Pod("a"));
  const Json status = {{"hard", {{"pods", "2"}}}, {"used", {{"pods", "0"}}}};
  EXPECT_EQ(Patch(200, path + "/q/status", "merge", {{"status", status}})["status"]["hard"]["pods"],
            "2");
  Must(403, "POST", kPods, Pod("b"));
  EXPECT_EQ(Must(200, "GET", path + "/q")["status"]["hard"]["pods"], "1");
}

}  // namespace
}  // namespace pintle::server::kube::testing

// Admission that depends on a pod's node.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

class NodeAdmissionTest : public FaceTest {
 protected:
  void SetUp() override {
    FaceTest::SetUp();
    Must(201, "POST", "/api/v1/nodes", Json::parse(R"({"metadata":{"name":"n","labels":{
        "topology.kubernetes.io/zone":"north","other":"x"}},
        "status":{"allocatable":{"cpu":"2","memory":"1Gi"}}})"));
  }
  Json Create(const char* spec) {
    Json pod = Pod("p");
    pod["spec"].merge_patch(Json::parse(spec));
    return Must(201, "POST", kPods, pod);
  }
  std::string Resize(int status, const char* spec) {
    return Patch(status, path_ + "/resize", "strategic-merge", {{"spec", Json::parse(spec)}})
        .value("message", "");
  }
  const std::string path_ = std::string(kPods) + "/p";
  const Json zone_ = {{"topology.kubernetes.io/zone", "north"}};
};

TEST_F(NodeAdmissionTest, APodThatNamesItsNodeGetsTheZone) {
  EXPECT_EQ(Create(R"({"nodeName":"n"})")["metadata"]["labels"], zone_);
}

TEST_F(NodeAdmissionTest, ABindingCopiesTheZoneAndEndsTheNomination) {
  const std::string first = Version(Create("{}"));
  Patch(200, path_ + "/status", "merge", {{"status", {{"nominatedNodeName", "n"}}}});
  Json binding = {{"metadata", {{"name", "p"}, {"resourceVersion", first}}},
                  {"target", {{"kind", "Node"}, {"name", "n"}}}};
  Must(409, "POST", path_ + "/binding", binding);
  binding["metadata"].erase("resourceVersion");
  Must(201, "POST", path_ + "/binding", binding);
  const Json pod = Must(200, "GET", path_);
  EXPECT_EQ(pod["metadata"]["labels"], zone_);
  EXPECT_FALSE(pod["status"].contains("nominatedNodeName"));
}

TEST_F(NodeAdmissionTest, AResizeMustFitTheNode) {
  Create(
      R"({"nodeName":"n","containers":[{"name":"c","image":"i","resources":{"requests":{"cpu":"1"}}}]})");
  Resize(200, R"({"containers":[{"name":"c","resources":{"requests":{"cpu":"2"}}}]})");
  EXPECT_THAT(
      Resize(403, R"({"containers":[{"name":"c","resources":{"requests":{"cpu":"2500m"}}}]})"),
      HasSubstr("allocatable resources: cpu, requested: 2500, allocatable: 2000"));
}

TEST_F(NodeAdmissionTest, NewKindsOfResizeNeedADeclaredFeature) {
  Create(R"({"nodeName":"n","resources":{"requests":{"cpu":"1"}},
      "initContainers":[{"name":"i","image":"i","resources":{"requests":{"cpu":"100m"}}}]})");
  const char* of_pod = R"({"resources":{"requests":{"cpu":"2"}}})";
  const char* of_init = R"({"initContainers":[{"name":"i","resources":{"requests":{"cpu":"1"}}}]})";
  EXPECT_THAT(Resize(403, of_pod), HasSubstr("features InPlacePodLevelResourcesVerticalScaling"));
  EXPECT_THAT(Resize(403, of_init), HasSubstr("features InPlacePodVerticalScalingInitContainers"));
  Patch(200, "/api/v1/nodes/n/status", "merge", Json::parse(R"({"status":{"declaredFeatures":[
      "InPlacePodLevelResourcesVerticalScaling","InPlacePodVerticalScalingInitContainers"]}})"));
  Resize(200, of_pod);
  Resize(200, of_init);
  Resize(200, R"({"resources":null})");  // as a client that is older than the field
  EXPECT_EQ(Must(200, "GET", std::string(kPods) + "/p")["spec"]["resources"]["requests"]["cpu"],
            "2");
}

}  // namespace
}  // namespace pintle::server::kube::testing

// A node gets at what its pods use, and at nothing else.
#include "tests/unit/server/kube/authorization/rbac_harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

class NodeTest : public RbacTest {
 protected:
  void SetUp() override {
    RbacTest::SetUp();
    MakeAccount({{"metadata", {{"name", "robot"}}}});
    const Json env = {{"name", "E"},
                      {"valueFrom", {{"secretKeyRef", {{"name", "env"}, {"key", "k"}}}}}};
    const Json sources = Json::array({{{"configMap", {{"name", "map"}}}}});
    Json pod = Pod("p");
    pod["spec"]["nodeName"] = "n1";
    pod["spec"]["serviceAccountName"] = "robot";
    pod["spec"]["imagePullSecrets"] = Json::array({{{"name", "pull"}}});
    pod["spec"]["containers"][0]["env"] = Json::array({env});
    pod["spec"]["volumes"] =
        Json::array({{{"name", "a"}, {"secret", {{"secretName", "file"}}}},
                     {{"name", "b"}, {"projected", {{"sources", sources}}}},
                     {{"name", "c"}, {"persistentVolumeClaim", {{"claimName", "claim"}}}}});
    Must(201, "POST", kPods, pod, Admin());
  }
  static HeaderList Node(const std::string& name) {
    return As("system:node:" + name, "system:nodes");
  }
  // What both nodes are told: the one with the pod, and another.
  void OnlyItsNode(const std::string& method, const std::string& target) {
    EXPECT_NE(Do(method, target, nullptr, Node("n1"))->status(), 403) << method << " " << target;
    EXPECT_EQ(Do(method, target, nullptr, Node("n2"))->status(), 403) << method << " " << target;
  }
};

TEST_F(NodeTest, GraphIsLoadedBeforeANodeAsks) {
  const auto metrics = [this] { return Do("GET", "/metrics", nullptr, Admin())->body(); };
  constexpr char kNoIndex[] = "\npintle_selector_index_bytes 0\n";
  EXPECT_THAT(metrics(), HasSubstr(kNoIndex));
  face_->KeepUp(executor_);
  executor_.Run();
  EXPECT_THAT(metrics(), ::testing::Not(HasSubstr(kNoIndex)));
}

TEST_F(NodeTest, SeesWhatItsPodsUse) {
  for (const char* path : {"secrets/env", "secrets/pull", "secrets/file", "configmaps/map",
                           "persistentvolumeclaims/claim", "pods/p", "serviceaccounts/robot",
                           "secrets?fieldSelector=metadata.name%3Denv"})
    OnlyItsNode("GET", std::string(kDefault) + path);
  OnlyItsNode("POST", std::string(kDefault) + "serviceaccounts/robot/token");
  OnlyItsNode("GET", "/api/v1/pods?fieldSelector=spec.nodeName%3Dn1");
  const Json requirement = {
      {"key", "spec.nodeName"}, {"operator", "In"}, {"values", Json::array({"n1"})}};
  const Json asked = {{"verb", "list"},
                      {"resource", "pods"},
                      {"fieldSelector", {{"requirements", Json::array({requirement})}}}};
  EXPECT_EQ(Review(Node("n1"), asked)["allowed"], true);
  EXPECT_EQ(Review(Node("n2"), asked)["allowed"], false);
  for (const char* path : {"secrets/other", "configmaps/other", "secrets", "pods"})
    Must(403, "GET", std::string(kDefault) + path, nullptr, Node("n1"));
  EXPECT_THAT(
      Must(403, "GET", std::string(kDefault) + "secrets/other", nullptr, Node("n1"))["message"],
      HasSubstr(": no relationship found between node 'n1' and this object"));
  Must(200, "DELETE", std::string(kPods) + "/p?gracePeriodSeconds=0", nullptr, Admin());
  Must(403, "GET", std::string(kDefault) + "secrets/env", nullptr, Node("n1"));
}

TEST_F(NodeTest, AdmissionConfinesItsWritesToPods) {
  const std::string pod = std::string(kPods) + "/p";
  Must(404, "DELETE", pod + "-gone", nullptr, Node("n1"));
  EXPECT_THAT(Refusal("DELETE", pod, nullptr, Node("n2")), HasSubstr("can only delete pods with"));
  EXPECT_THAT(Refusal("PATCH", pod + "/status", Json::object(), Node("n2")),
              HasSubstr("can only update pod status"));
  PutValue("/registry/pods/default/p", "?");
  Must(403, "DELETE", pod, nullptr, Node("n2"));
}

TEST_F(NodeTest, FailingPatchShowsNothingOfAnotherNode) {
  Must(201, "POST", "/api/v1/nodes", {{"metadata", {{"name", "n1"}}}}, Admin());
  const Json patch = {{"metadata", {{"name", "renamed"}}}};
  for (const char* path :
       {"/api/v1/nodes/n1", "/api/v1/nodes/n1/status", "/api/v1/namespaces/default/pods/p/status"})
    EXPECT_THAT(Refusal("PATCH", path, patch, Node("n2")), HasSubstr("node \"n2\""));
}

TEST_F(NodeTest, MirrorPodProjectsOnlyItsOwnFields) {
  const Json node = Must(201, "POST", "/api/v1/nodes", {{"metadata", {{"name", "n1"}}}}, Admin());
  Json pod =
      Json::parse(R"({"metadata":{"name":"m","annotations":{"kubernetes.io/config.mirror":"h"},
      "ownerReferences":[{"apiVersion":"v1","kind":"Node","name":"n1","controller":true}]},
      "spec":{"nodeName":"n1","containers":[{"name":"c","image":"i"}],
      "volumes":[{"name":"v","projected":{"sources":[{"downwardAPI":{}},{}]}}]}})");
  pod["metadata"]["ownerReferences"][0]["uid"] = node["metadata"]["uid"];
  EXPECT_THAT(Refusal("POST", kPods, pod, Node("n1")), HasSubstr("unknown source"));
  pod["spec"]["volumes"][0]["projected"]["sources"].erase(1);
  Must(201, "POST", kPods, pod, Node("n1"));
}

TEST_F(NodeTest, ListOfItsRulesIsIncomplete) {
  const std::string path = "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews";
  const Json review = {{"spec", {{"namespace", "default"}}}};
  EXPECT_EQ(Must(201, "POST", path, review, Node("n1"))["status"]["incomplete"], true);
  EXPECT_EQ(Must(201, "POST", path, review, Admin())["status"]["incomplete"], false);
}

TEST_F(NodeTest, SelectorForItsOwnNodeShowsNoOtherPod) {
  const std::string own = "?fieldSelector=spec.nodeName%3Dn2";
  EXPECT_TRUE(
      Must(200, "GET", kPods + own + ",metadata.name%3Dp", nullptr, Node("n2"))["items"].empty());
  Must(403, "GET", kPods + ("/p" + own), nullptr, Node("n2"));
  for (const std::string& target :
       {"/api/v1/watch/namespaces/default/pods/p" + own, kPods + ("/p" + own) + "&watch=1"})
    EXPECT_THAT(Watch(target, Node("n2"))->body(), ::testing::Not(HasSubstr("robot"))) << target;
}

TEST_F(NodeTest, SeesWhatAnEphemeralContainerAdds) {
  const std::string secret = std::string(kDefault) + "secrets/debug";
  Must(403, "GET", secret, nullptr, Node("n1"));
  Json pod = Must(200, "GET", std::string(kPods) + "/p", nullptr, Admin());
  pod["spec"]["ephemeralContainers"] =
      Json::parse(R"([{"name":"e","image":"i","envFrom":[{"secretRef":{"name":"debug"}}]}])");
  Must(200, "PUT", std::string(kPods) + "/p/ephemeralcontainers", pod, Admin());
  OnlyItsNode("GET", secret);
}

TEST_F(NodeTest, ManagesItsOwnResourceSlices) {
  const std::string slices = "/apis/resource.k8s.io/v1/resourceslices";
  const Json slice =
      Json::parse(R"({"metadata":{"name":"s"},"spec":{"nodeName":"n1","driver":"d.example",
      "pool":{"name":"p","generation":1,"resourceSliceCount":1}}})");
  Must(403, "POST", slices, slice, Node("n2"));
  const Json created = Must(201, "POST", slices, slice, Node("n1"));
  Must(403, "PUT", slices + "/s", created, Node("n2"));
  Must(200, "PUT", slices + "/s", created, Node("n1"));
  Must(403, "GET", slices, nullptr, Node("n1"));
  OnlyItsNode("GET", slices + "?fieldSelector=spec.nodeName%3Dn1");
  Must(403, "DELETE", slices + "/s", nullptr, Node("n2"));
  Must(200, "DELETE", slices + "/s", nullptr, Node("n1"));
}

TEST_F(NodeTest, SeesTheVolumesOfItsClaims) {
  const Json reference = {{"name", "driver"}, {"namespace", "kube-system"}};
  member_.loop.Put("/registry/persistentvolumes/v",
                   Json({{"kind", "PersistentVolume"},
                         {"apiVersion", "v1"},
                         {"metadata", {{"name", "v"}}},
                         {"spec",
                          {{"claimRef", {{"namespace", "default"}, {"name", "claim"}}},
                           {"csi", {{"driver", "d"}, {"nodePublishSecretRef", reference}}}}}})
                       .dump());
  member_.loop.Put("/registry/persistentvolumeclaims/default/claim",
                   Json({{"kind", "PersistentVolumeClaim"},
                         {"apiVersion", "v1"},
                         {"metadata", {{"name", "claim"}, {"namespace", "default"}}},
                         {"spec", {{"volumeName", "v"}}}})
                       .dump());
  OnlyItsNode("GET", "/api/v1/persistentvolumes/v");
  OnlyItsNode("GET", "/api/v1/namespaces/kube-system/secrets/driver");
}

TEST_F(NodeTest, WritesItsOwnObjects) {
  const std::string leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
  const auto named = [](const char* name) -> Json { return {{"metadata", {{"name", name}}}}; };
  Must(201, "POST", "/api/v1/nodes", named("n1"), Node("n1"));
  Must(403, "POST", "/api/v1/nodes", named("n2"), Node("n1"));
  Must(201, "POST", leases, named("n1"), Node("n1"));
  Must(403, "POST", leases, named("n2"), Node("n1"));
  OnlyItsNode("GET", "/api/v1/nodes/n1");
  OnlyItsNode("GET", leases + "/n1");
  Must(403, "GET", "/api/v1/nodes", nullptr, Node("n1"));
  Must(403, "GET", "/apis/coordination.k8s.io/v1/namespaces/default/leases/n1", nullptr,
       Node("n1"));
  Json node = Must(200, "GET", "/api/v1/nodes/n1", nullptr, Node("n1"));
  node["spec"]["taints"] = Json::array({{{"key", "a"}, {"effect", "NoSchedule"}}});
  EXPECT_THAT(Must(403, "PUT", "/api/v1/nodes/n1", node, Node("n1"))["message"],
              HasSubstr("node \"n1\" is not allowed to modify taints"));
}

}  // namespace
}  // namespace pintle::server::kube::testing

// NodeRestriction: what a node may not write, even where its rights are everything, through no part
// of them.
#include "base/crypto/sealed.h"
#include "tests/unit/object/model/kinds/certificate_requests.h"
#include "tests/unit/server/kube/authorization/rbac_harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr char kNodes[] = "/api/v1/nodes";
constexpr char kMirrorNote[] = "kubernetes.io/config.mirror";

class NodeRestrictionTest : public RbacTest {
 protected:
  void SetUp() override {
    RbacTest::SetUp();
    Bind("", "all-of-nodes", "ClusterRole", "cluster-admin", Subject("Group", "system:nodes"));
    for (const char* node : {"n1", "n2"}) {
      Must(201, "POST", kNodes, Named(node), Admin());
      Json pod = Pod(std::string("on-") + node);
      pod["spec"]["nodeName"] = node;
      Must(201, "POST", kPods, pod, Admin());
    }
  }
  void Choose(KubeOptions& options) override {
    options.authentication.service_accounts.sealing_keys = {crypto::NewSealingKey()};
  }

  static Json Named(const std::string& name) { return {{"metadata", {{"name", name}}}}; }
  static HeaderList Node(const std::string& name = "n1") {
    return As("system:node:" + name, "system:nodes");
  }
  static HeaderList Merging(HeaderList who = Node()) {
    who.emplace_back("content-type", "application/merge-patch+json");
    return who;
  }
  // Why n1 may not; without "pods "p" is forbidden: ".
  std::string Why(const std::string& method, const std::string& target, const Json& body) {
    const std::string message = Refusal(method, target, body, Node());
    const std::string_view middle = " is forbidden: ";
    const size_t at = message.find(middle);
    return at == std::string::npos ? message : message.substr(at + middle.size());
  }
  Json Mirror() {
    const Json node = Must(200, "GET", std::string(kNodes) + "/n1", nullptr, Admin());
    Json pod = Pod("static");
    pod["spec"]["nodeName"] = "n1";
    pod["metadata"]["annotations"][kMirrorNote] = "x";
    pod["metadata"]["ownerReferences"] = Json::array({{{"apiVersion", "v1"},
                                                       {"kind", "Node"},
                                                       {"name", "n1"},
                                                       {"controller", true},
                                                       {"uid", node["metadata"]["uid"]}}});
    return pod;
  }
  const std::string own_ = std::string(kPods) + "/on-n1";
  const std::string other_ = std::string(kPods) + "/on-n2";
};

TEST_F(NodeRestrictionTest, PodsOfOthersAreOutOfReachByEveryDoor) {
  const Json label = {{"metadata", {{"labels", {{"a", "b"}}}}}};
  const Json running = {{"status", {{"phase", "Running"}}}};
  EXPECT_EQ(Why("PATCH", other_, label),
            "unexpected operation \"UPDATE\", node \"n1\" can only create and delete mirror pods");
  EXPECT_EQ(Why("PATCH", own_, label),
            "unexpected operation \"UPDATE\", node \"n1\" can only create and delete mirror pods");
  EXPECT_EQ(Why("PATCH", other_ + "/status", running),
            "node \"n1\" can only update pod status for pods with spec.nodeName set to itself");
  EXPECT_EQ(Why("PATCH", own_ + "/status", label),
            "node \"n1\" cannot update labels through pod status");
  const Json claim = {{"name", "c"}, {"resourceClaimName", "of-others"}};
  EXPECT_EQ(Why("PATCH", own_ + "/status",
                {{"status", {{"resourceClaimStatuses", Json::array({claim})}}}}),
            "node \"n1\" cannot update resource claim statues");
  Must(200, "PATCH", own_ + "/status", running, Merging());

  EXPECT_EQ(Why("DELETE", other_, nullptr),
            "node \"n1\" can only delete pods with spec.nodeName set to itself");
  EXPECT_EQ(Why("DELETE", kPods, nullptr),
            "node \"n1\" can only delete pods with spec.nodeName set to itself");
  EXPECT_EQ(Why("POST", other_ + "/eviction", Named("on-n2")),
            "node n1 can only evict pods with spec.nodeName set to itself");
  const Json target = {{"kind", "Node"}, {"name", "n1"}};
  Must(201, "POST", kPods, Pod("free"), Admin());
  EXPECT_EQ(Why("POST", std::string(kPods) + "/free/binding",
                {{"metadata", {{"name", "free"}}}, {"target", target}}),
            "unexpected pod subresource \"binding\", only 'status' and 'eviction' are allowed");
  for (const char* door : {"/ephemeralcontainers", "/resize"}) {
    const auto answer = Do("PATCH", own_ + door, running, Merging());
    EXPECT_EQ(answer->status(), 403) << door;
  }
  Must(200, "GET", other_, nullptr, Admin());
}

TEST_F(NodeRestrictionTest, ItsOwnPodsCanGo) {
  Must(201, "POST", own_ + "/eviction", Named("on-n1"), Node());
  Must(200, "DELETE", own_ + "?gracePeriodSeconds=0", nullptr, Node());
}

// By a pod that names a secret it would get at the secret.
TEST_F(NodeRestrictionTest, OnlyMirrorsAreMade) {
  Json pod = Pod("static");
  pod["spec"]["nodeName"] = "n1";
  EXPECT_EQ(Why("POST", kPods, pod),
            "pod does not have \"kubernetes.io/config.mirror\" annotation, node \"n1\" can only "
            "create mirror pods");
  const Json mirror = Mirror();
  const auto refused = [&](const char* pointer, const Json& value) {
    Json changed = mirror;
    changed[Json::json_pointer(pointer)] = value;
    return Why("POST", kPods, changed);
  };
  const std::string only = "node \"n1\" can only create pods with ";
  EXPECT_EQ(refused("/spec/nodeName", "n2"), only + "spec.nodeName set to itself");
  EXPECT_EQ(refused("/metadata/ownerReferences", Json::array()),
            only + "an owner reference set to itself");
  EXPECT_EQ(refused("/metadata/ownerReferences/0/controller", false),
            only + "a controller owner reference set to itself");
  EXPECT_THAT(refused("/metadata/ownerReferences/0/uid", "u"), HasSubstr("UID mismatch"));
  const std::string reference = "node \"n1\" can not create pods that reference ";
  const auto with_volume = [&](const Json& source) {
    Json volume = {{"name", "v"}};
    volume.update(source);
    return refused("/spec/volumes", Json::array({volume}));
  };
  EXPECT_EQ(with_volume({{"configMap", {{"name", "m"}}}}), reference + "configmaps");
  EXPECT_EQ(with_volume({{"persistentVolumeClaim", {{"claimName", "c"}}}}),
            reference + "persistentvolumeclaims");
  EXPECT_EQ(with_volume({{"csi", {{"driver", "d.example.com"}}}}),
            reference + "csidrivers (via CSI volumes)");
  const Json claim = {{"name", "c"}, {"resourceClaimTemplateName", "t"}};
  EXPECT_EQ(refused("/spec/resourceClaims", Json::array({claim})), reference + "resourceclaims");
  Must(201, "POST", kPods, mirror, Node());
}

TEST_F(NodeRestrictionTest, OnlyItsOwnNodeLeaseAndDrivers) {
  const std::string own = std::string(kNodes) + "/n1";
  const std::string other = std::string(kNodes) + "/n2";
  for (const char* door : {"", "/status"}) {
    EXPECT_EQ(Why("PATCH", other + door, {{"metadata", {{"annotations", {{"a", "b"}}}}}}),
              "node \"n1\" is not allowed to modify node \"n2\"");
  }
  EXPECT_EQ(Why("DELETE", other, nullptr), "node \"n1\" is not allowed to modify node \"n2\"");
  const Json taint = {{"key", "a"}, {"effect", "NoSchedule"}};
  EXPECT_EQ(Why("PATCH", own, {{"spec", {{"taints", Json::array({taint})}}}}),
            "node \"n1\" is not allowed to modify taints");
  const Json owner = {{"apiVersion", "v1"}, {"kind", "Node"}, {"name", "gone"}, {"uid", "u"}};
  EXPECT_EQ(Why("PATCH", own, {{"metadata", {{"ownerReferences", Json::array({owner})}}}}),
            "node \"n1\" is not allowed to modify ownerReferences");

  const std::string leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
  EXPECT_EQ(Why("POST", leases, Named("n2")),
            "can only access node lease with the same name as the requesting node");
  EXPECT_EQ(Why("POST", "/apis/coordination.k8s.io/v1/namespaces/default/leases", Named("n1")),
            "can only access leases in the \"kube-node-lease\" system namespace");
  Must(201, "POST", leases, Named("n1"), Node());
  Must(201, "POST", leases, Named("n2"), Node("n2"));
  EXPECT_EQ(Why("DELETE", leases + "/n2", nullptr),
            "can only access node lease with the same name as the requesting node");
  const Json drivers = {{"metadata", {{"name", "n2"}}}, {"spec", {{"drivers", Json::array()}}}};
  EXPECT_EQ(Why("POST", "/apis/storage.k8s.io/v1/csinodes", drivers),
            "can only access CSINode with the same name as the requesting node");
}

TEST_F(NodeRestrictionTest, LabelsThatPodsTrustAreNotItsOwnToSet) {
  const std::string own = std::string(kNodes) + "/n1";
  const auto labelled = [](const char* label, const Json& value) -> Json {
    return {{"metadata", {{"labels", {{label, value}}}}}};
  };
  for (const char* label :
       {"node-restriction.kubernetes.io/safe", "x.node-restriction.kubernetes.io/safe",
        "node-role.kubernetes.io/control-plane", "kubernetes.io/other", "a.k8s.io/b"}) {
    for (const char* door : {"", "/status"})
      EXPECT_EQ(Why("PATCH", own + door, labelled(label, "true")),
                std::string("is not allowed to modify labels: ") + label);
  }
  for (const char* label :
       {"kubernetes.io/arch", "node.kubernetes.io/a", "x.kubelet.kubernetes.io/b",
        "topology.kubernetes.io/zone", "example.com/c", "notk8s.io/d", "plain"})
    Must(200, "PATCH", own, labelled(label, "true"), Merging());
  const char* given = "node-restriction.kubernetes.io/given";
  Must(200, "PATCH", own, labelled(given, "true"), Merging(Admin()));
  EXPECT_THAT(Why("PATCH", own, labelled(given, nullptr)), HasSubstr(given)) << "nor to take off";

  Json node = labelled("node-restriction.kubernetes.io/safe", "true");
  node["metadata"]["name"] = "n1";
  Must(200, "DELETE", own, nullptr, Admin());
  EXPECT_EQ(Why("POST", kNodes, node),
            "node \"n1\" is not allowed to set the following labels: "
            "node-restriction.kubernetes.io/safe");
}

TEST_F(NodeRestrictionTest, TokensAreForItsOwnPods) {
  const std::string path = std::string(kDefault) + "serviceaccounts/default/token";
  const auto bound = [this](const std::string& pod, const char* kind = "Pod") -> Json {
    const Json made = Must(200, "GET", std::string(kPods) + "/" + pod, nullptr, Admin());
    return {{"spec",
             {{"boundObjectRef",
               {{"apiVersion", "v1"},
                {"kind", kind},
                {"name", pod},
                {"uid", made["metadata"]["uid"]}}}}}};
  };
  EXPECT_EQ(Why("POST", path, {{"spec", Json::object()}}),
            "node requested token not bound to a pod");
  EXPECT_EQ(Why("POST", path, bound("on-n1", "Secret")), "node requested token not bound to a pod");
  EXPECT_EQ(Why("POST", path, bound("on-n2")),
            "node requested token bound to a pod scheduled on a different node");
  Json request = bound("on-n1");
  request["spec"]["boundObjectRef"].erase("uid");
  EXPECT_EQ(Why("POST", path, request), "node requested token with a pod binding without a uid");
  Must(201, "POST", path, bound("on-n1"), Node());
  MakeAccount(Named("robot"));
  Must(400, "POST", std::string(kDefault) + "serviceaccounts/robot/token", bound("on-n1"), Node());
  Must(201, "POST", path, {{"spec", Json::object()}}, Admin());
}

TEST_F(NodeRestrictionTest, TokensAreForWhomThePodNames) {
  const std::string path = std::string(kDefault) + "serviceaccounts/default/token";
  const auto wanted = [this](const std::string& pod, const Json& audiences) -> Json {
    const Json made = Must(200, "GET", std::string(kPods) + "/" + pod, nullptr, Admin());
    return {{"spec",
             {{"audiences", audiences},
              {"boundObjectRef",
               {{"apiVersion", "v1"},
                {"kind", "Pod"},
                {"name", pod},
                {"uid", made["metadata"]["uid"]}}}}}};
  };
  Must(201, "POST", path, wanted("on-n1", {"vault"}), Node());  // its role may everything
  Must(200, "DELETE", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/all-of-nodes",
       nullptr, Admin());
  EXPECT_EQ(Why("POST", path, wanted("on-n1", {"vault"})),
            "audience \"vault\" not found in pod spec volume, system:node:n1 is not authorized to "
            "request tokens for this audience");
  EXPECT_EQ(Why("POST", path, wanted("on-n1", {"vault", "other"})),
            "node may only request 0 or 1 audiences");
  Must(201, "POST", path, wanted("on-n1", Json::array()), Node());
  Json pod = Pod("named");
  pod["spec"]["nodeName"] = "n1";
  pod["spec"]["volumes"] = Json::array(
      {{{"name", "t"},
        {"projected",
         {{"sources",
           Json::array({{{"serviceAccountToken", {{"path", "t"}, {"audience", "vault"}}}}})}}}}});
  Must(201, "POST", kPods, pod, Admin());
  Must(201, "POST", path, wanted("named", {"vault"}), Node());

  pod = Pod("claiming");
  pod["spec"].update(Json::parse(R"({"nodeName":"n1","automountServiceAccountToken":false,
      "volumes":[{"name":"v","persistentVolumeClaim":{"claimName":"data"}}]})"));
  Must(201, "POST", kPods, pod, Admin());
  EXPECT_THAT(Why("POST", path, wanted("claiming", {"disks"})),
              HasSubstr("persistentvolumeclaim \"data\" not found"));
  Must(201, "POST", std::string(kDefault) + "persistentvolumeclaims", Json::parse(R"({
      "metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],"volumeName":"v",
      "resources":{"requests":{"storage":"1Gi"}}}})"),
       Admin());
  Must(201, "POST", "/api/v1/persistentvolumes", Json::parse(R"({"metadata":{"name":"v"},"spec":{
      "accessModes":["ReadWriteOnce"],"capacity":{"storage":"1Gi"},
      "awsElasticBlockStore":{"volumeID":"i"}}})"),
       Admin());
  Must(201, "POST", "/apis/storage.k8s.io/v1/csidrivers", Json::parse(R"({
      "metadata":{"name":"ebs.csi.aws.com"},"spec":{"tokenRequests":[{"audience":"disks"}]}})"),
       Admin());
  Must(201, "POST", path, wanted("claiming", {"disks"}), Node());
  EXPECT_THAT(Why("POST", path, wanted("claiming", Json::array())),
              HasSubstr("audience \"\" not found in pod spec volume"));
  Allow("system:node:n1", "",
        Json::array({Rule({"request-serviceaccounts-token-audience"}, {""}, {""})}));
  Must(201, "POST", path, wanted("claiming", Json::array()), Node());
  Must(403, "POST", path, wanted("claiming", {"vault"}), Node());
}

TEST_F(NodeRestrictionTest, OfClaimsItWritesWhatItDidWithTheVolume) {
  const std::string claims = std::string(kDefault) + "persistentvolumeclaims";
  const Json amount = {{"storage", "1Gi"}};
  const Json claim = {
      {"metadata", {{"name", "c"}}},
      {"spec", {{"accessModes", {"ReadWriteOnce"}}, {"resources", {{"requests", amount}}}}}};
  EXPECT_EQ(Why("POST", claims, claim), "may only update PVC status");
  Must(201, "POST", claims, claim, Admin());
  EXPECT_EQ(Why("DELETE", claims + "/c", nullptr), "may only update PVC status");
  EXPECT_THAT(Why("PATCH", claims + "/c/status", {{"metadata", {{"labels", {{"a", "b"}}}}}}),
              HasSubstr("node \"n1\" is not allowed to update fields other than"));
  Must(200, "PATCH", claims + "/c/status", {{"status", {{"capacity", amount}}}}, Merging());
}

TEST_F(NodeRestrictionTest, ACertificateForANodeIsForItself) {
  const Json request =
      CertificateRequestFor("kubernetes.io/kube-apiserver-client-kubelet", kRequestOfNode1);
  EXPECT_EQ(Refusal("POST", kSigningRequests, request, Node("n2")),
            "certificatesigningrequests.certificates.k8s.io \"r\" is forbidden: can only create a "
            "node CSR with CN=system:node:n2");
  Must(201, "POST", kSigningRequests, request, Node());
}

TEST_F(NodeRestrictionTest, ItMayNotNameAConfigSource) {
  Json node = Json::parse(R"({"spec":{"configSource":{"configMap":{
      "namespace":"kube-system","name":"c","kubeletConfigKey":"k"}}}})");
  EXPECT_EQ(Why("PATCH", std::string(kNodes) + "/n1", node),
            "node \"n1\" is not allowed to update configSource to a new non-nil configSource");
  node["metadata"]["name"] = "n3";
  EXPECT_THAT(Refusal("POST", kNodes, node, Node("n3")), HasSubstr("non-nil configSource"));
}

TEST_F(NodeRestrictionTest, AMirrorPodGivesItNothingToRead) {
  Must(200, "DELETE", In("", "clusterrolebindings") + "/all-of-nodes", nullptr, Admin());
  Must(201, "POST", kMaps, ConfigMap("named"), Admin());
  Json pod = Mirror();
  pod["spec"]["volumes"] = Json::parse(R"([{"name":"v","configMap":{"name":"named"}}])");
  Must(201, "POST", kPods, pod, Admin());
  Must(200, "GET", std::string(kPods) + "/static", nullptr, Node());
  Must(403, "GET", std::string(kMaps) + "/named", nullptr, Node());
  pod["metadata"] = {{"name", "ordinary"}};
  Must(201, "POST", kPods, pod, Admin());
  Must(200, "GET", std::string(kMaps) + "/named", nullptr, Node());
}

}  // namespace
}  // namespace pintle::server::kube::testing

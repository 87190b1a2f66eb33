#include "server/process/keyring/join_objects.h"

#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/crypto/public_keys.h"
#include "base/crypto/signed_token.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "object/release.h"
#include "object/yaml_text.h"

namespace pintle::server::keyring {
namespace {

using nlohmann::json;

// Names are kubeadm's, so that its own commands (token, upgrade node) find these objects.
constexpr char kJoiningGroup[] = "system:bootstrappers:kubeadm:default-node-token";
constexpr char kRbacPath[] = "/apis/rbac.authorization.k8s.io/v1/";

json Named(const std::string& name, json object) {
  object["metadata"]["name"] = name;
  return object;
}

json GroupSubject(const char* name) { return {{"kind", "Group"}, {"name", name}}; }

json RoleBinding(const std::string& name, const char* kind, const std::string& role,
                 json subjects) {
  return Named(name, {{"roleRef",
                       {{"apiGroup", "rbac.authorization.k8s.io"}, {"kind", kind}, {"name", role}}},
                      {"subjects", std::move(subjects)}});
}

json GetRule(const char* resource) {
  return {{"apiGroups", json::array({""})},
          {"resources", json::array({resource})},
          {"verbs", json::array({"get"})}};
}

void AddClusterRoles(std::vector<JoinObject>& objects) {
  const auto bind = [&](const char* name, const std::string& role, const char* group) {
    objects.push_back({absl::StrCat(kRbacPath, "clusterrolebindings"),
                       RoleBinding(name, "ClusterRole", role, json::array({GroupSubject(group)}))});
  };
  const std::string approved = "system:certificates.k8s.io:certificatesigningrequests:";
  objects.push_back({absl::StrCat(kRbacPath, "clusterroles"),
                     Named("kubeadm:get-nodes", {{"rules", json::array({GetRule("nodes")})}})});
  bind("kubeadm:get-nodes", "kubeadm:get-nodes", kJoiningGroup);
  bind("kubeadm:kubelet-bootstrap", "system:node-bootstrapper", kJoiningGroup);
  bind("kubeadm:node-autoapprove-bootstrap", approved + "nodeclient", kJoiningGroup);
  bind("kubeadm:node-autoapprove-certificate-rotation", approved + "selfnodeclient",
       "system:nodes");
}

struct SharedConfigMap {
  std::string name_space, name, role;
  json readers, data;
  bool merges = false;
};

void AddConfigMap(const SharedConfigMap& map, std::vector<JoinObject>& objects) {
  const std::string place = absl::StrCat("namespaces/", map.name_space, "/");
  json rule = GetRule("configmaps");
  rule["resourceNames"] = json::array({map.name});
  objects.push_back({absl::StrCat("/api/v1/", place, "configmaps"),
                     Named(map.name, {{"data", map.data}}), map.merges});
  objects.push_back(
      {absl::StrCat(kRbacPath, place, "roles"), Named(map.role, {{"rules", json::array({rule})}})});
  objects.push_back({absl::StrCat(kRbacPath, place, "rolebindings"),
                     RoleBinding(map.role, "Role", map.role, map.readers)});
}

// A joining machine trusts the CA in it because of the signature by its token: a JWS without the
// payload. kube-controller-manager's bootstrapsigner would add the same, but is off by default.
absl::StatusOr<json> ClusterInfo(const JoinSettings& settings) {
  const std::string kubeconfig = absl::StrCat(
      "apiVersion: v1\nkind: Config\nclusters:\n- name: \"\"\n  cluster:\n    server: ",
      YamlText(settings.server),
      "\n    certificate-authority-data: ", absl::Base64Escape(settings.ca_bundle), "\n");
  const std::string header =
      crypto::Base64Url(json{{"alg", "HS256"}, {"kid", settings.token_id}}.dump());
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<crypto::Signatures> key,
                          crypto::Signatures::Make("HS256", settings.token_secret, {}));
  PINTLE_ASSIGN_OR_RETURN(const std::string signature,
                          key->Sign(header + "." + crypto::Base64Url(kubeconfig)));
  return json{
      {"kubeconfig", kubeconfig},
      {"jws-kubeconfig-" + settings.token_id, header + ".." + crypto::Base64Url(signature)}};
}

std::string ClusterConfiguration(const JoinSettings& settings) {
  return absl::StrCat(
      "apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\n"
      "kubernetesVersion: ",
      KubernetesVersion(), "\ncontrolPlaneEndpoint: ", YamlText(settings.endpoint()),
      "\nnetworking:\n  dnsDomain: cluster.local\n  podSubnet: ", YamlText(settings.pod_cidr),
      "\n");
}

std::string KubeletConfiguration(const JoinSettings& settings) {
  return absl::StrCat(R"(apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication:
  anonymous:
    enabled: false
  webhook:
    enabled: true
  x509:
    clientCAFile: /etc/kubernetes/pki/ca.crt
authorization:
  mode: Webhook
cgroupDriver: systemd
rotateCertificates: true
staticPodPath: /etc/kubernetes/manifests
clusterDomain: cluster.local
clusterDNS:
- )",
                      YamlText(settings.cluster_dns), "\n");
}

json TokenSecret(const JoinSettings& settings) {
  return Named("bootstrap-token-" + settings.token_id,
               {{"type", "bootstrap.kubernetes.io/token"},
                {"stringData",
                 {{"token-id", settings.token_id},
                  {"token-secret", settings.token_secret},
                  {"expiration", absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", settings.expiration,
                                                  absl::UTCTimeZone())},
                  {"usage-bootstrap-authentication", "true"},
                  {"usage-bootstrap-signing", "true"},
                  {"auth-extra-groups", kJoiningGroup}}}});
}

}  // namespace

absl::StatusOr<std::vector<JoinObject>> JoinObjects(const JoinSettings& settings) {
  PINTLE_ASSIGN_OR_RETURN(const json cluster_info, ClusterInfo(settings));
  const json anonymous = json::array({{{"kind", "User"}, {"name", "system:anonymous"}}});
  const json nodes = json::array({GroupSubject(kJoiningGroup), GroupSubject("system:nodes")});
  std::vector<JoinObject> objects;
  AddClusterRoles(objects);
  AddConfigMap({"kube-system",
                "kubeadm-config",
                "kubeadm:nodes-kubeadm-config",
                nodes,
                {{"ClusterConfiguration", ClusterConfiguration(settings)}}},
               objects);
  AddConfigMap({"kube-system",
                "kubelet-config",
                "kubeadm:kubelet-config",
                nodes,
                {{"kubelet", KubeletConfiguration(settings)}}},
               objects);
  AddConfigMap({"kube-public", "cluster-info", "kubeadm:bootstrap-signer-clusterinfo", anonymous,
                cluster_info, /*merges=*/true},
               objects);
  objects.push_back(
      {"/api/v1/namespaces/kube-system/secrets", TokenSecret(settings), /*merges=*/true});
  return objects;
}

absl::StatusOr<std::string> JoinCommandLine(const JoinSettings& settings) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<crypto::PublicKey> keys,
                          crypto::ReadPublicKeys(settings.ca_bundle));
  std::string line = absl::StrCat("kubeadm join ", base::ShellWord(settings.endpoint()),
                                  " --token ", settings.token_id, ".", settings.token_secret);
  for (const crypto::PublicKey& key : keys) {
    std::string
        digest;  // a key's id is the SHA-256 of its SubjectPublicKeyInfo, as kubeadm's pin is
    if (!absl::WebSafeBase64Unescape(key.id, &digest))
      return absl::InternalError("unreadable key id");
    absl::StrAppend(&line,
                    " --discovery-token-ca-cert-hash sha256:", absl::BytesToHexString(digest));
  }
  return line;
}

}  // namespace pintle::server::keyring

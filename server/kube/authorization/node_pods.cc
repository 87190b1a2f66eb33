#include "server/kube/authorization/node_pods.h"

#include <algorithm>
#include <utility>

#include "server/kube/meta/text.h"
#include "server/kube/openapi/json_scan.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kClaims = "persistentvolumeclaims/";
constexpr const char* kSourcesWithSecretRef[] = {"cephfs", "cinder",  "flexVolume", "iscsi",
                                                 "rbd",    "scaleIO", "storageos"};

const Resource& PodRow() {
  static const Resource& row = *FindResource("", "v1", "pods");
  return row;
}

// Only typed references count, and only in the pod's namespace. Free-form maps such as
// volumeAttributes can hold any key.
class UsesOfPod {
 public:
  explicit UsesOfPod(const Json& pod)
      : pod_(pod), name_space_(StringAt(pod, {"metadata", "namespace"})) {}

  std::vector<std::string> Collect() {
    const std::string name = StringAt(pod_, {"metadata", "name"});
    const Json& spec = At(pod_, {"spec"});
    Add("pods", name);
    Add("serviceaccounts", StringAt(spec, {"serviceAccountName"}));
    for (const Json& secret : At(spec, {"imagePullSecrets"}))
      Add("secrets", StringAt(secret, {"name"}));
    for (const char* list : {"containers", "initContainers", "ephemeralContainers"}) {
      for (const Json& container : At(spec, {list})) AddEnvironment(container);
    }
    for (const Json& volume : At(spec, {"volumes"})) {
      AddVolumeSources(volume);
      Add("persistentvolumeclaims", StringAt(volume, {"persistentVolumeClaim", "claimName"}));
      if (!At(volume, {"ephemeral"}).is_null())
        Add("persistentvolumeclaims", StrCat(name, "-", StringAt(volume, {"name"})));
    }
    for (const Json& claim : At(spec, {"resourceClaims"}))
      Add("resourceclaims", StringAt(claim, {"resourceClaimName"}));
    for (const Json& claim : At(pod_, {"status", "resourceClaimStatuses"}))
      Add("resourceclaims", StringAt(claim, {"resourceClaimName"}));
    std::sort(used_.begin(), used_.end());
    used_.erase(std::unique(used_.begin(), used_.end()), used_.end());
    return std::move(used_);
  }

 private:
  void AddEnvironment(const Json& container) {
    for (const Json& source : At(container, {"envFrom"})) {
      Add("secrets", StringAt(source, {"secretRef", "name"}));
      Add("configmaps", StringAt(source, {"configMapRef", "name"}));
    }
    for (const Json& variable : At(container, {"env"})) {
      Add("secrets", StringAt(variable, {"valueFrom", "secretKeyRef", "name"}));
      Add("configmaps", StringAt(variable, {"valueFrom", "configMapKeyRef", "name"}));
    }
  }

  void AddVolumeSources(const Json& volume) {
    Add("configmaps", StringAt(volume, {"configMap", "name"}));
    Add("secrets", StringAt(volume, {"secret", "secretName"}));
    Add("secrets", StringAt(volume, {"azureFile", "secretName"}));
    Add("secrets", StringAt(volume, {"csi", "nodePublishSecretRef", "name"}));
    for (const char* source : kSourcesWithSecretRef)
      Add("secrets", StringAt(volume, {source, "secretRef", "name"}));
    for (const Json& source : At(volume, {"projected", "sources"})) {
      Add("secrets", StringAt(source, {"secret", "name"}));
      Add("configmaps", StringAt(source, {"configMap", "name"}));
    }
  }

  void Add(const char* plural, const std::string& name) {
    if (!name.empty()) used_.push_back(StrCat(plural, "/", name_space_, "/", name));
  }

  const Json& pod_;
  const std::string name_space_;
  std::vector<std::string> used_;
};

// Only an ephemeral container can add a Secret or ConfigMap to a pod that exists.
bool MayUseMore(std::string_view stored) {
  return !stored.starts_with('{') || Contains(stored, "\"ephemeralContainers\"");
}

}  // namespace

std::vector<std::string> SecretsOfPersistentVolume(const Json& spec,
                                                   const std::string& name_space) {
  std::vector<std::string> secrets;
  const auto add = [&](std::string place, const std::string& name) {
    if (!name.empty()) secrets.push_back(StrCat(place.empty() ? name_space : place, "/", name));
  };
  const auto add_reference = [&](const Json& reference) {
    add(StringAt(reference, {"namespace"}), StringAt(reference, {"name"}));
  };
  add(StringAt(spec, {"azureFile", "secretNamespace"}),
      StringAt(spec, {"azureFile", "secretName"}));
  for (const char* source : kSourcesWithSecretRef) add_reference(At(spec, {source, "secretRef"}));
  // A node does not get the Secrets of a CSI driver's controller.
  for (const char* field : {"nodeExpandSecretRef", "nodePublishSecretRef", "nodeStageSecretRef"})
    add_reference(At(spec, {"csi", field}));
  return secrets;
}

std::string NodeOfPod(std::string_view stored) {
  if (!stored.starts_with('{')) return StringAt(ParseStored(stored), {"spec", "nodeName"});
  std::string text(stored);
  const PaddedJson pod(text);
  std::string spec(FindJsonMember(pod, "spec"));
  const PaddedJson padded(spec);
  const std::string_view node = FindJsonMember(padded, "nodeName");  // a name has no escapes
  return node.size() < 2 || node[0] != '"' ? "" : std::string(node.substr(1, node.size() - 2));
}

std::vector<std::string> UsedBy(const Json& pod) { return UsesOfPod(pod).Collect(); }

NodePods::NodePods(replica::LocalMember& member)
    : member_(member),
      follower_(member, CollectionRange(PodRow(), ""),
                {.forget =
                     [this] {
                       pods_.clear();
                       nodes_.clear();
                     },
                 .put = [this](const kv::KeyValueView& pair) { Take(pair); },
                 .remove = [this](std::string_view key) { Remove(std::string(key)); }}) {}

void NodePods::Take(const kv::KeyValueView& pair) {
  const std::string key(pair.key);
  const auto known = pods_.find(key);
  if (known != pods_.end() && !known->second.node.empty() &&
      known->second.create_revision == pair.create_revision && !MayUseMore(pair.value))
    return;
  Remove(key);
  std::string node = NodeOfPod(pair.value);
  if (!node.empty()) nodes_[node][key] = {};
  pods_[key] = {std::move(node), pair.create_revision};
}

// Nothing when the view does not have it yet: its event comes first.
NodePods::Used NodePods::Read(const std::string& key) const {
  const Result<kv::EncodedKeyValue> found = ReadPair(*member_.view(), key);
  kv::KeyValueView pair;
  if (!found.ok() || *found == nullptr || !kv::ParseKeyValue(**found, pair)) return {};
  const auto known = pods_.find(key);
  const bool is_it = known != pods_.end() && known->second.create_revision == pair.create_revision;
  return is_it ? UsedBy(ParseStored(pair.value)) : Used();
}

void NodePods::Remove(const std::string& key) {
  const auto known = pods_.find(key);
  if (known == pods_.end()) return;
  if (const auto node = nodes_.find(known->second.node); node != nodes_.end()) {
    node->second.erase(key);
    if (node->second.empty()) nodes_.erase(node);
  }
  pods_.erase(known);
}

template <typename Use>
bool NodePods::Visit(const std::string& node, Use use) {
  const std::lock_guard lock(mutex_);
  follower_.CatchUp();
  const auto found = nodes_.find(node);
  if (found == nodes_.end()) return false;
  return std::any_of(found->second.begin(), found->second.end(), [&](auto& pod) {
    if (pod.second.empty()) pod.second = Read(pod.first);
    return std::any_of(pod.second.begin(), pod.second.end(), use);
  });
}

bool NodePods::Uses(const std::string& node, std::string_view object) {
  return Visit(node, [&](const std::string& each) { return each == object; });
}

std::vector<std::string> NodePods::ClaimsOf(const std::string& node) {
  std::vector<std::string> claims;
  Visit(node, [&](const std::string& each) {
    if (each.starts_with(kClaims)) claims.push_back(each.substr(kClaims.size()));
    return false;
  });
  return claims;
}

}  // namespace pintle::server::kube

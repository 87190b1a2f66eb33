#include "server/kube/authorization/node_pods.h"

#include <algorithm>
#include <utility>

#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/document/selectors.h"
#include "server/kube/openapi/json_scan.h"
#include "server/kube/resources/pod/pod_spec.h"
#include "server/kube/selection/index_set.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kClaims = "persistentvolumeclaims/";
constexpr const char* kSourcesWithSecretRef[] = {"cephfs", "cinder",  "flexVolume", "iscsi",
                                                 "rbd",    "scaleIO", "storageos"};

const Resource& ServedPods() {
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

std::shared_ptr<const NodePods::Pod> NodePods::Read(const StoreView& view, const std::string& key,
                                                    int64_t mod_revision) {
  {
    const base::MutexLock lock(mutex_);
    const auto cached = cache_.find(key);
    if (cached != cache_.end() && cached->second->mod_revision == mod_revision)
      return cached->second;
  }
  const Result<kv::EncodedKeyValue> found = ReadPair(view, key);
  if (!found.ok() && found.error().lacks_key) store_.NoteBlindVerdict();
  kv::KeyValueView pair;
  if (!found.ok() || *found == nullptr || !kv::ParseKeyValue(**found, pair)) return nullptr;
  const Json object = ParseStored(pair.value);
  if (!object.is_object()) return nullptr;  // not cached: its key may be there next time
  std::vector<std::string> used = UsedBy(object);
  // A node writes its mirror pods itself, so they give it access to nothing else.
  if (!At(object, {"metadata", "annotations", kMirrorAnnotation}).is_null())
    std::erase_if(used, [](const std::string& each) { return !each.starts_with("pods/"); });
  auto pod = std::make_shared<const Pod>(
      Pod{pair.mod_revision, StringAt(object, {"spec", "nodeName"}), std::move(used)});
  const base::MutexLock lock(mutex_);
  if (cache_.size() >= kMaxCachedPods) cache_.clear();
  return cache_[key] = std::move(pod);
}

bool NodePods::Visit(const std::string& node, absl::FunctionRef<bool(const std::string&)> use) {
  constexpr int kMaxAttempts = 3;  // a compaction can end an index that lags
  const LabelSelector::Requirement on_node[] = {{.key = FieldKey(ServedPods(), "spec.nodeName"),
                                                 .op = LabelSelector::Operator::kIn,
                                                 .values = {node}}};
  kv::KeyRange rest = CollectionRange(ServedPods(), "");
  for (int failures = 0; failures < kMaxAttempts;) {
    const std::shared_ptr<CollectionIndex> index = indexes_.Of(ServedPods());
    const StoreView view = store_.view();
    index->BlockUntil(view.revision());
    std::optional<Candidates> pods =
        index->Find(on_node, rest, view.revision(), SIZE_MAX).candidates;
    if (!pods) {
      ++failures;
      continue;
    }
    for (const Candidates::Candidate& candidate : pods->sorted) {
      const std::shared_ptr<const Pod> pod = Read(view, candidate.key, candidate.matching_revision);
      if (pod != nullptr && pod->node == node && std::ranges::any_of(pod->used, use)) return true;
    }
    if (!pods->next_key) return false;
    rest.key = *std::move(pods->next_key);
  }
  store_.NoteBlindVerdict();
  return false;
}

bool NodePods::Uses(const std::string& node, std::string_view object) {
  if (constexpr std::string_view kPods = "pods/"; object.starts_with(kPods)) {
    const Result<kv::EncodedKeyValue> found = ReadPair(
        store_.view(), StrCat(ServedPods().storage_prefix, "/", object.substr(kPods.size())));
    if (!found.ok() && found.error().lacks_key) store_.NoteBlindVerdict();
    kv::KeyValueView pair;
    return found.ok() && *found != nullptr && kv::ParseKeyValue(**found, pair) &&
           NodeOfPod(pair.value) == node;
  }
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

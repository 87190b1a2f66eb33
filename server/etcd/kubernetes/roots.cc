#include "server/etcd/kubernetes/roots.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "server/replica/space/find_key.h"

namespace pintle::server::etcd {
namespace {

using replica::FindKey;

constexpr int kMaxDepthProbes = 16;

// Plain keys may begin with /registry/ too, so the prefix alone proves nothing.
bool IsKubernetesRoot(const kv::ReadView& view, std::string_view root) {
  const auto has = [&](const char* name_space) {
    return FindKey(view, {std::string(root) + "namespaces/" + name_space, ""}).mod_revision > 0;
  };
  return has("default") && (root == kDefaultKeyRoot || has("kube-system"));
}

// Two ConfigMaps in a namespace that is called "namespaces" make /registry/configmaps/ look like a
// root. But a resource's keys have at most a namespace and a name, and a cluster has longer ones.
bool HasNamespacedKeys(const kv::ReadView& view, const std::string& root, int& probes) {
  const auto end_of = [](std::string_view prefix) {
    return std::string(prefix.substr(0, prefix.size() - 1)) + '0';  // '0' follows '/'
  };
  std::string from = root;
  for (int i = 0; i < kMaxDepthProbes; ++i, ++probes) {
    const std::string key = FindKey(view, {from, end_of(root)}).key;
    if (key.empty()) break;
    const std::string_view path = std::string_view(key).substr(root.size());
    const std::string_view resource = FirstKeySegment(path);
    if (!resource.empty() && !FirstKeySegment(path.substr(resource.size() + 1)).empty())
      return true;
    from = resource.empty() ? key + '\0' : end_of(key.substr(0, root.size() + resource.size() + 1));
  }
  return false;
}

}  // namespace

std::string KindKey::Text() const {
  const std::optional<StorageKey> key = ParseStorageKey(root, name_space);
  if (!key) return "";
  std::string text = absl::CHexEscape(key->QualifiedResource());
  if (!key->name_space.empty())
    text += " in the namespace " + absl::CHexEscape(std::string(key->name_space));
  if (root == kDefaultKeyRoot) return text;
  return text + " under " +
         (root == "/" ? "/" : absl::CHexEscape(std::string(root.substr(0, root.size() - 1))));
}

bool KindKey::is_essential() const {
  const std::string_view path = kind.substr(root.size());
  return path == "leases/" || path == "minions/" || IsServerRecordPath(path);
}

KubernetesRoots KubernetesRoots::Find(const kv::ReadView& view, std::set<std::string> candidates) {
  KubernetesRoots found;
  // The default is looked for by name, so that no number of other prefixes can hide it.
  candidates.emplace(kDefaultKeyRoot);
  for (const std::string& root : candidates) {  // each comes after those that it is below
    ++found.probes;
    if (!IsKubernetesRoot(view, root)) continue;
    const bool is_ambiguous = found.Parse(root + "namespaces/default").has_value();
    if (!is_ambiguous || HasNamespacedKeys(view, root, found.probes))
      found.prefixes.push_back(root);
  }
  if (found.prefixes.empty() && FindKey(view, {kCompactRevKey, ""}).mod_revision > 0)
    found.prefixes.emplace_back(kDefaultKeyRoot);
  return found;
}

std::optional<KindKey> KubernetesRoots::Parse(std::string_view key) const {
  const std::optional<StorageKey> parsed = ParseStorageKeyAmong(prefixes, key);
  if (!parsed) return std::nullopt;
  return KindKey{parsed->root, key.substr(0, parsed->resource_prefix_size()),
                 key.substr(0, parsed->namespace_prefix_size())};
}

}  // namespace pintle::server::etcd

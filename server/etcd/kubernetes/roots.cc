#include "server/replica/space/kubernetes_keys.h"

#include <algorithm>
#include <array>

#include "absl/strings/escaping.h"
#include "base/byte_codec.h"

namespace pintle::server::replica {
namespace {

constexpr std::string_view kDefaultRoot = "/registry/";
constexpr int kMaxDepthProbes = 16;
constexpr int kMaxKeySegments = 4;        // below the root: group, resource, namespace and name
constexpr size_t kMaxSegmentBytes = 253;  // of a group, a resource or a namespace
constexpr std::array<std::string_view, 6> kEssentialKinds = {
    "leases/", "minions/", "masterleases/", "peerserverleases/", "ranges/", "pintle/"};

// `prefix` of `key` with the next segment and its slash. Empty: there is no such segment.
std::string_view WithNextSegment(std::string_view key, std::string_view prefix) {
  const size_t length = key.substr(prefix.size(), kMaxSegmentBytes + 1).find('/');
  return length == key.npos || length == 0 ? "" : key.substr(0, prefix.size() + length + 1);
}

// Plain keys may begin with /registry/ too, so the prefix alone proves nothing.
bool IsKubernetesRoot(const kv::ReadView& view, std::string_view root) {
  const auto has = [&](const char* name_space) {
    return FindKey(view, {std::string(root) + "namespaces/" + name_space, ""}).mod_revision > 0;
  };
  return has("default") && (root == kDefaultRoot || has("kube-system"));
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
    const std::string_view resource = WithNextSegment(key, root);
    if (!resource.empty() && !WithNextSegment(key, resource).empty()) return true;
    from = resource.empty() ? key + '\0' : end_of(resource);
  }
  return false;
}

std::optional<KindKey> ParseUnder(std::string_view root, std::string_view key) {
  std::string_view kind = WithNextSegment(key, root);
  if (kind.empty()) return std::nullopt;
  // Custom resources are under their group, and Services and Endpoints under "services".
  if (kind.substr(root.size()) == "services/" || kind.find('.', root.size()) != kind.npos)
    kind = WithNextSegment(key, kind);
  if (kind.empty()) return std::nullopt;
  std::string_view name_space = WithNextSegment(key, kind);
  if (name_space.empty()) name_space = kind;
  // No name has a slash. Such a key may be of a cluster further down that is not known yet.
  if (key.find('/', name_space.size()) != key.npos) return std::nullopt;
  return KindKey{root, kind, name_space};
}

std::string_view BytesOfField(std::string_view message, uint32_t number) {
  base::ByteReader reader(message);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == number) return field.bytes;
  }
  return {};
}

}  // namespace

std::string KindKey::Text() const {
  const auto between = [](std::string_view from, std::string_view to) {
    return absl::CHexEscape(std::string(to.substr(from.size(), to.size() - from.size() - 1)));
  };
  std::string text = between(root, kind);
  if (const size_t slash = text.find('/'); slash != text.npos && !text.starts_with("services/"))
    text = text.substr(slash + 1) + "." + text.substr(0, slash);
  if (name_space != kind) text += " in the namespace " + between(kind, name_space);
  if (root == kDefaultRoot) return text;
  return text + " under " + (root == "/" ? "/" : between("", root));
}

bool KindKey::is_essential() const {
  return std::ranges::find(kEssentialKinds, kind.substr(root.size())) != kEssentialKinds.end();
}

KubernetesRoots KubernetesRoots::Find(const kv::ReadView& view, std::set<std::string> candidates) {
  KubernetesRoots found;
  // The default is looked for by name, so that no number of other prefixes can hide it.
  candidates.emplace(kDefaultRoot);
  for (const std::string& root : candidates) {  // each comes after those that it is below
    ++found.probes;
    if (!IsKubernetesRoot(view, root)) continue;
    const bool is_ambiguous = found.Parse(root + "namespaces/default").has_value();
    if (!is_ambiguous || HasNamespacedKeys(view, root, found.probes))
      found.prefixes.push_back(root);
  }
  if (found.prefixes.empty() && FindKey(view, {kCompactRevKey, ""}).mod_revision > 0)
    found.prefixes.emplace_back(kDefaultRoot);
  return found;
}

// The longest root wins.
std::optional<KindKey> KubernetesRoots::Parse(std::string_view key) const {
  size_t slash = key.size();
  for (int segments = 0; segments < kMaxKeySegments && slash > 0; ++segments) {
    slash = key.rfind('/', slash - 1);
    if (slash == key.npos) break;
    const std::string_view root = key.substr(0, slash + 1);
    if (std::ranges::binary_search(prefixes, root, std::less<>())) return ParseUnder(root, key);
  }
  return std::nullopt;
}

FoundKey FindKey(const kv::ReadView& view, kv::KeyRange range, bool reads_value) {
  const auto found = view.Range(
      {.range = std::move(range), .limit = 1, .keys_only = !reads_value, .skip_count = true});
  kv::KeyValueView pair;
  if (!found.ok() || found->kvs.empty() || !kv::ParseKeyValue(*found->kvs.front(), pair)) return {};
  return {std::string(pair.key), pair.mod_revision, std::ssize(pair.value)};
}

std::optional<bool> IsTerminating(std::string_view value) {
  constexpr std::string_view kMagic("k8s\0", 4);  // of Kubernetes' protobuf envelope
  constexpr uint32_t kRaw = 2, kMetadata = 1, kDeletionTimestamp = 9;
  if (value.starts_with("k8s:enc:")) return std::nullopt;
  // An eviction adds this condition to the pod before it deletes it.
  if (value.find("DisruptionTarget") != value.npos) return true;
  if (!value.starts_with(kMagic)) return value.find(R"("deletionTimestamp":")") != value.npos;
  const std::string_view object = BytesOfField(value.substr(kMagic.size()), kRaw);
  return !BytesOfField(BytesOfField(object, kMetadata), kDeletionTimestamp).empty();
}

}  // namespace pintle::server::replica

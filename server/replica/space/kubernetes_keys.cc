#include "server/replica/space/kubernetes_keys.h"

#include <algorithm>
#include <array>

#include "absl/strings/escaping.h"
#include "base/byte_codec.h"

namespace pintle::server::replica {
namespace {

constexpr std::string_view kDefaultRoot = "/registry/";
constexpr int kMaxRootProbes = 1000, kMaxRootSegments = 6;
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
  if (root != kDefaultRoot) return has("default") && has("kube-system");
  return has("default") || FindKey(view, {kCompactRevKey, ""}).mod_revision > 0;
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
  return root == kDefaultRoot ? text : text + " under " + between("", root);
}

bool KindKey::is_essential() const {
  return std::ranges::find(kEssentialKinds, kind.substr(root.size())) != kEssentialKinds.end();
}

KubernetesRoots KubernetesRoots::Find(const kv::ReadView& view) {
  KubernetesRoots found;
  // The default is looked for by name, so that no number of other prefixes can hide it.
  if (IsKubernetesRoot(view, kDefaultRoot)) found.prefixes.emplace_back(kDefaultRoot);
  for (std::string from = "/"; found.probes < kMaxRootProbes; ++found.probes) {
    const std::string key = FindKey(view, {from, "0"}).key;  // '0' follows '/'
    if (key.empty()) break;
    std::string_view root = WithNextSegment(key, "/");
    for (int depth = 1; !root.empty() && !IsKubernetesRoot(view, root); ++depth)
      root = depth < kMaxRootSegments ? WithNextSegment(key, root) : "";
    if (!root.empty() && root != kDefaultRoot) found.prefixes.emplace_back(root);
    from = root.empty() ? WithNextSegment(key, "/") : root;
    from = from.empty() ? key + '\0' : from.substr(0, from.size() - 1) + '0';
  }
  std::ranges::sort(found.prefixes);
  return found;
}

std::optional<KindKey> KubernetesRoots::Parse(std::string_view key) const {
  const auto after = std::upper_bound(prefixes.begin(), prefixes.end(), key);
  if (after == prefixes.begin() || !key.starts_with(after[-1])) return std::nullopt;
  const std::string_view root = key.substr(0, after[-1].size());
  std::string_view kind = WithNextSegment(key, root);
  // Custom resources are under their group, and Services and Endpoints under "services".
  if (kind.ends_with("/services/") || kind.find('.', root.size()) != kind.npos)
    kind = WithNextSegment(key, kind);
  if (kind.empty()) return std::nullopt;
  const std::string_view name_space = WithNextSegment(key, kind);
  return KindKey{root, kind, name_space.empty() ? kind : name_space};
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

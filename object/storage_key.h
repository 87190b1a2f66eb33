// The keys under which an API server stores objects, whether Pintle's or a kube-apiserver:
// ROOT RESOURCE/[NAMESPACE/]NAME, where ROOT is its --etcd-prefix with a final slash.
//
// This is the only parser of those keys. It knows their layout, but not which kinds exist or have
// namespaces, and is defined inline so that the store can use it without the object model. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace pintle::inline object {

inline constexpr std::string_view kDefaultKeyRoot = "/registry/";
// Every API server that compacts writes this key once per interval. It is outside of the root.
inline constexpr char kCompactRevKey[] = "compact_rev_key";
// Pintle's API marks a transaction that writes only the objects which every cluster has: its last
// compare names this key, which is never written. A member needs those objects to be ready, so a
// full store blocks no such transaction of the member itself (docs/decisions/0045-full-store.md).
inline constexpr char kDefaultObjectsKey[] = "/registry/pintle/default-objects";

// Views of one key, or of a prefix of keys.
struct StorageKey {
  std::string_view root{};        // "/registry/"
  std::string_view resource{};    // "pods", "services/specs", "example.com/sites"
  std::string_view name_space{};  // empty: cluster-scoped, or all namespaces
  std::string_view name{};        // empty: a prefix such as "/registry/pods/shop/"

  // "sites.example.com" for a resource that is stored under its group, and otherwise `resource`.
  std::string QualifiedResource() const {
    const size_t slash = resource.find('/');
    if (slash == resource.npos || resource.starts_with("services/")) return std::string(resource);
    return std::string(resource.substr(slash + 1)).append(".").append(resource.substr(0, slash));
  }
  // The key. Without a name, the prefix of the resource's keys, or of those in the namespace.
  std::string Join() const {
    std::string key = std::string(root).append(resource).append("/");
    if (!name_space.empty()) key.append(name_space).append("/");
    return key.append(name);
  }
  // The lengths of "/registry/pods/" and "/registry/pods/shop/"; equal without a namespace.
  size_t resource_prefix_size() const { return root.size() + resource.size() + 1; }
  size_t namespace_prefix_size() const {
    return resource_prefix_size() + (name_space.empty() ? 0 : name_space.size() + 1);
  }
};

// The first segment of `path`, without the slash that must follow it. Empty: there is none, or it
// is too long for a group, a resource or a namespace.
inline std::string_view FirstKeySegment(std::string_view path) {
  constexpr size_t kMaxSegmentBytes = 253;
  const size_t slash = path.substr(0, kMaxSegmentBytes + 1).find('/');
  return path.substr(0, slash == path.npos ? 0 : slash);
}

// The resource with which `path`, a key without its root, begins. Empty: none.
inline std::string_view ResourceOfKeyPath(std::string_view path) {
  const std::string_view first = FirstKeySegment(path);
  // Custom resources are under their group, and Services and Endpoints under "services".
  if (first != "services" && first.find('.') == first.npos) return first;
  const std::string_view second = FirstKeySegment(path.substr(first.size() + 1));
  return path.substr(0, second.empty() ? 0 : first.size() + 1 + second.size());
}

// nullopt: `key` is not under `root`, or has another layout. With an empty `root`, `key` is a key
// without its root. A server's record (see below) may have the layout of an object.
inline std::optional<StorageKey> ParseStorageKey(std::string_view root, std::string_view key) {
  if (!key.starts_with(root)) return std::nullopt;
  StorageKey parsed{.root = key.substr(0, root.size()),
                    .resource = ResourceOfKeyPath(key.substr(root.size()))};
  if (parsed.resource.empty()) return std::nullopt;
  parsed.name_space = FirstKeySegment(key.substr(parsed.resource_prefix_size()));
  parsed.name = key.substr(parsed.namespace_prefix_size());
  // No name has a slash, so such a key is a plain one, or that of a cluster further down.
  if (parsed.name.find('/') != key.npos) return std::nullopt;
  return parsed;
}

// The same for a store with several clusters, whose `roots` are sorted. One root may be below
// another, and then the longer one wins.
inline std::optional<StorageKey> ParseStorageKeyAmong(std::span<const std::string> roots,
                                                      std::string_view key) {
  constexpr int kMaxSegments = 4;  // below the root: group, resource, namespace and name
  size_t slash = key.size();
  for (int segments = 0; segments < kMaxSegments && slash > 0; ++segments) {
    slash = key.rfind('/', slash - 1);
    if (slash == key.npos) break;
    const std::string_view root = key.substr(0, slash + 1);
    if (std::ranges::binary_search(roots, root, std::less<>())) return ParseStorageKey(root, key);
  }
  return std::nullopt;
}

// Whether `path`, a key without its root, is of what an API server stores besides objects: its
// leases, allocated addresses and ports, and Pintle's own records.
inline bool IsServerRecordPath(std::string_view path) {
  const std::string_view first = path.substr(0, path.find('/'));
  return first == "masterleases" || first == "peerserverleases" || first == "ranges" ||
         first == "pintle";
}

// The root for an --etcd-prefix, in which the slashes at both ends are optional.
inline std::string KeyRootOf(std::string_view etcd_prefix) {
  std::string root = "/";
  for (const char each : etcd_prefix) {
    if (each != '/' || root.back() != '/') root += each;
  }
  return root.back() == '/' ? root : root + '/';
}

// The root under which `key` would be the Namespace "default". Empty: none.
inline std::string_view RootOfDefaultNamespace(std::string_view key) {
  constexpr std::string_view kSuffix = "/namespaces/default";
  if (!key.ends_with(kSuffix) || !key.starts_with('/')) return {};
  return key.substr(0, key.size() - kSuffix.size() + 1);
}

// How keys spell a built-in resource that is not stored under its group: "minions" for "nodes".
inline std::string_view StoredResourceOf(std::string_view plural) {
  if (plural == "nodes") return "minions";
  if (plural == "services") return "services/specs";
  if (plural == "endpoints") return "services/endpoints";
  if (plural == "replicationcontrollers") return "controllers";
  return plural == "ingresses" ? "ingress" : plural;
}

}  // namespace pintle::inline object

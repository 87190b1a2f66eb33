// What the member can tell about Kubernetes from keys and values alone, whether Pintle's API or a
// kube-apiserver has stored them. Pure; any thread.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kv/read_view.h"

namespace pintle::server::replica {

// Every API server that compacts writes this key once per interval.
inline constexpr char kCompactRevKey[] = "compact_rev_key";

// Three prefixes of one key, each with its final slash.
struct KindKey {
  std::string_view root{};        // "/registry/"
  std::string_view kind{};        // "/registry/pods/"
  std::string_view name_space{};  // "/registry/pods/shop/"; `kind` if it has no namespace

  std::string Text() const;  // "pods in the namespace shop", escaped
  // Leases, nodes and the API servers' own records, without which the cluster fails.
  bool is_essential() const;
};

// The prefix, with its final slash, under which `key` would be the Namespace default. Empty: none.
inline std::string_view RootOfDefaultNamespace(std::string_view key) {
  constexpr std::string_view kSuffix = "/namespaces/default";
  if (!key.ends_with(kSuffix) || !key.starts_with('/')) return {};
  return key.substr(0, key.size() - kSuffix.size() + 1);
}

// The --etcd-prefix of each cluster in the store. One may be below another.
struct KubernetesRoots {
  // `candidates`: results of RootOfDefaultNamespace. It also tries "/registry/".
  static KubernetesRoots Find(const kv::ReadView& view, std::set<std::string> candidates);
  // nullopt: it is a plain key. The result refers to `key`.
  std::optional<KindKey> Parse(std::string_view key) const;

  std::vector<std::string> prefixes{};  // sorted
  int probes = 0;                       // the keys that Find has looked at
};

// The first key of the range, with only the size of its value. All is 0 if it is missing or
// unreadable.
struct FoundKey {
  std::string key{};
  int64_t mod_revision = 0, value_bytes = 0;
};
FoundKey FindKey(const kv::ReadView& view, kv::KeyRange range, bool reads_value = false);

// Whether the object is being deleted or evicted. nullopt: the value is encrypted.
std::optional<bool> IsTerminating(std::string_view value);

}  // namespace pintle::server::replica

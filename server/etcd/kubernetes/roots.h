// The Kubernetes clusters in a store and the kinds of their keys, told from the keys alone, whether
// Pintle's API or a kube-apiserver has stored them. Pure; any thread.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kv/read_view.h"
#include "object/storage_key.h"

namespace pintle::server::etcd {

// Three prefixes of one key, each with its final slash.
struct KindKey {
  std::string_view root{};        // "/registry/"
  std::string_view kind{};        // "/registry/pods/"
  std::string_view name_space{};  // "/registry/pods/shop/"; `kind` if it has no namespace

  std::string Text() const;  // "pods in the namespace shop", escaped
  // Leases, nodes and the API servers' own records, without which the cluster fails.
  bool is_essential() const;
};

// The --etcd-prefix of each cluster in the store. One may be below another.
struct KubernetesRoots {
  // `candidates`: results of RootOfDefaultNamespace. It also tries "/registry/".
  static KubernetesRoots Find(const kv::ReadView& view, std::set<std::string> candidates);
  // nullopt: it is a plain key. The result refers to `key`.
  std::optional<KindKey> Parse(std::string_view key) const;

  std::vector<std::string> prefixes{};  // sorted
  int probes = 0;                       // the keys that Find has looked at
};

}  // namespace pintle::server::etcd

// ObjectKeys: the etcd keys of one cluster's objects, under its --etcd-prefix. A plain value.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "object/storage_key.h"

namespace pintle::server::undo {

inline constexpr std::string_view kNamespaceResource = "namespaces";
inline constexpr std::string_view kCrdResource = "apiextensions.k8s.io/customresourcedefinitions";

// Views of a key, with what the built-in kinds tell about it.
struct ObjectKey {
  std::string_view resource;    // as in keys: "pods", "services/specs", "example.com/sites"
  std::string_view name_space;  // empty: cluster-scoped
  std::string_view name;

  // "sites.example.com". Empty for a built-in kind.
  std::string CrdName() const;
  // "Deployment", or what the key tells of any other kind: "sites.example.com".
  std::string Type() const;
};

class ObjectKeys {
 public:
  ObjectKeys() = default;
  // As kube-apiserver takes it: the slashes at both ends are optional.
  explicit ObjectKeys(std::string_view etcd_prefix) : prefix_(KeyRootOf(etcd_prefix)) {}

  // With a slash at both ends.
  const std::string& prefix() const { return prefix_; }
  bool is_default() const { return prefix_ == kDefaultKeyRoot; }

  // nullopt: a plain key, a record of the API server, or another cluster's object.
  std::optional<ObjectKey> Parse(std::string_view key) const;
  // Without a name, the prefix of the resource's keys, or of those in the namespace.
  std::string KeyOf(const ObjectKey& object) const;
  // What the API server stores besides objects, such as allocated ports.
  bool IsServerRecord(std::string_view key) const;
  // The same key under /registry/. `key` is under prefix().
  std::string UnderDefaultPrefix(std::string_view key) const;

 private:
  std::string prefix_{kDefaultKeyRoot};
};

// The --etcd-prefix of the API server that stored this pair; empty if it does not look like an
// object. For an unknown value, pass nullopt: the key alone is weaker evidence.
std::string_view EtcdPrefixOf(std::string_view key, std::optional<std::string_view> value);

}  // namespace pintle::server::undo

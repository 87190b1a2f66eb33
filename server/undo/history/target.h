// Target: the objects or keys that `pintle history` or `pintle undo` is about. A plain value.
#pragma once
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "server/undo/history/object_keys.h"

namespace pintle::server::undo {

class Target {
 public:
  // `text`: TYPE or TYPE/NAME, as for kubectl. A custom resource's type is its plural or singular,
  // with or without the group. Without a namespace, a name is in "default", and a type in all.
  static absl::StatusOr<Target> OfObjects(const std::string& text, const std::string& name_space,
                                          const ObjectKeys& keys = {});
  static Target OfKey(std::string key, bool is_prefix);
  // For a prefix: only its keys in [first, end). An empty `end` is no bound.
  Target Between(std::string first, std::string end) const;

  bool Matches(std::string_view key) const;
  bool is_objects() const { return !type_.empty(); }
  // It names one object or key.
  bool is_single() const { return is_objects() ? !name_.empty() : !is_prefix_; }
  const std::string& name() const { return name_; }
  bool may_be_cluster_scoped() const { return may_be_cluster_scoped_; }
  bool is_namespace() const { return is_objects() && key_ == keys_.KeyOf({kNamespaceResource}); }
  // The namespace that it is, or is in.
  const std::string& ScopeNamespace() const { return is_namespace() ? name_ : name_space_; }
  // The key or prefix of OfKey, or the prefix of a built-in type.
  const std::string& key() const { return key_; }
  const std::string& text() const { return text_; }

 private:
  bool MatchesCustomType(std::string_view resource) const;

  ObjectKeys keys_;
  std::string text_;
  std::string key_;
  bool is_prefix_ = false;
  std::string first_;
  std::string end_;
  bool may_be_cluster_scoped_ = false;
  std::string type_;
  std::string group_;
  std::string name_;
  std::string name_space_;
};

}  // namespace pintle::server::undo

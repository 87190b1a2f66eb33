#include "server/undo/history/object_keys.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "object/model/kinds/resource.h"
#include "object/text.h"

namespace pintle::server::undo {
namespace {

const model::Resource* BuiltInStoredAt(std::string_view resource) {
  static const auto* const kResources = [] {
    auto* made = new std::map<std::string, const model::Resource*, std::less<>>;
    for (const model::Resource& each : model::AllResources()) {
      if (each.storage_prefix.starts_with(kDefaultKeyRoot))
        made->try_emplace(each.storage_prefix.substr(kDefaultKeyRoot.size()), &each);
    }
    return made;
  }();
  const auto found = kResources->find(resource);
  return found == kResources->end() ? nullptr : found->second;
}

// `path`: a key without the cluster's prefix.
std::optional<ObjectKey> ParseKeyPath(std::string_view path) {
  const std::optional<StorageKey> parsed = ParseStorageKey("", path);
  if (!parsed || parsed->name.empty()) return std::nullopt;
  const ObjectKey key{parsed->resource, parsed->name_space, parsed->name};
  const model::Resource* const built_in = BuiltInStoredAt(key.resource);
  if (built_in != nullptr && built_in->namespaced == key.name_space.empty()) return std::nullopt;
  return key;
}

bool IsBuiltInKeyPath(std::string_view path) {
  const std::optional<ObjectKey> key = ParseKeyPath(path);
  return key && BuiltInStoredAt(key->resource) != nullptr;
}

}  // namespace

std::string ObjectKey::CrdName() const {
  if (!Contains(resource, "/") || BuiltInStoredAt(resource) != nullptr) return "";
  return StorageKey{.resource = resource}.QualifiedResource();
}

std::string ObjectKey::Type() const {
  if (const model::Resource* const built_in = BuiltInStoredAt(resource)) return built_in->kind;
  return Contains(resource, "/") ? CrdName() : std::string(resource);
}

std::optional<ObjectKey> ObjectKeys::Parse(std::string_view key) const {
  if (!key.starts_with(prefix_) || IsServerRecord(key)) return std::nullopt;
  key.remove_prefix(prefix_.size());
  const std::optional<ObjectKey> parsed = ParseKeyPath(key);
  if (!parsed || BuiltInStoredAt(parsed->resource) != nullptr || Contains(parsed->resource, "/"))
    return parsed;
  // Either a kind of another Kubernetes release, or a cluster whose prefix is inside this one.
  const std::string_view inner = key.substr(key.find('/') + 1);
  return IsBuiltInKeyPath(inner) || IsServerRecordPath(inner) ? std::nullopt : parsed;
}

std::string ObjectKeys::KeyOf(const ObjectKey& object) const {
  return StorageKey{prefix_, object.resource, object.name_space, object.name}.Join();
}

bool ObjectKeys::IsServerRecord(std::string_view key) const {
  return key == kCompactRevKey ||
         (key.starts_with(prefix_) && IsServerRecordPath(key.substr(prefix_.size())));
}

std::string ObjectKeys::UnderDefaultPrefix(std::string_view key) const {
  return StrCat(kDefaultKeyRoot, key.substr(std::min(key.size(), prefix_.size())));
}

std::string_view EtcdPrefixOf(std::string_view key, std::optional<std::string_view> value) {
  if (!key.starts_with('/')) return {};
  const bool is_json = value && value->starts_with("{\"") && Contains(*value, "\"apiVersion\"");
  const bool is_sealed = value && value->starts_with("k8s:enc:");
  if (value && !is_json && !is_sealed && !value->starts_with(std::string_view("k8s\0", 4)))
    return {};
  for (size_t slash = key.find('/', 1); slash != std::string_view::npos;
       slash = key.find('/', slash + 1)) {
    const std::string_view path = key.substr(slash + 1);
    const std::optional<ObjectKey> object = ParseKeyPath(path);
    const bool is_custom = (is_json || is_sealed) && object && !object->CrdName().empty();
    if (is_custom || IsBuiltInKeyPath(path) || (value && IsServerRecordPath(path)))
      return key.substr(0, slash);
  }
  return {};
}

}  // namespace pintle::server::undo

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
      if (each.storage_prefix.starts_with(kObjectsPrefix))
        made->try_emplace(each.storage_prefix.substr(kObjectsPrefix.size()), &each);
    }
    return made;
  }();
  const auto found = kResources->find(resource);
  return found == kResources->end() ? nullptr : found->second;
}

// `path`: a key without the cluster's prefix.
std::optional<ObjectKey> ParseKeyPath(std::string_view path) {
  size_t end = path.find('/');
  const std::string_view first = path.substr(0, end);
  if (end != std::string_view::npos && (first == "services" || Contains(first, ".")))
    end = path.find('/', end + 1);
  if (end == std::string_view::npos) return std::nullopt;
  ObjectKey key{.resource = path.substr(0, end), .name = path.substr(end + 1)};
  if (const size_t slash = key.name.find('/'); slash != std::string_view::npos) {
    key.name_space = key.name.substr(0, slash);
    key.name.remove_prefix(slash + 1);
  }
  if (key.name.empty() || Contains(key.name, "/")) return std::nullopt;
  const model::Resource* const built_in = BuiltInStoredAt(key.resource);
  if (built_in != nullptr && built_in->namespaced == key.name_space.empty()) return std::nullopt;
  return key;
}

bool IsBuiltInKeyPath(std::string_view path) {
  const std::optional<ObjectKey> key = ParseKeyPath(path);
  return key && BuiltInStoredAt(key->resource) != nullptr;
}

bool IsServerRecordPath(std::string_view path) {
  const std::string_view first = path.substr(0, path.find('/'));
  return first == "masterleases" || first == "peerserverleases" || first == "ranges" ||
         first == "pintle";
}

}  // namespace

std::string ObjectKey::CrdName() const {
  const size_t slash = resource.find('/');
  if (slash == std::string_view::npos || BuiltInStoredAt(resource) != nullptr) return "";
  return StrCat(resource.substr(slash + 1), ".", resource.substr(0, slash));
}

std::string ObjectKey::Type() const {
  if (const model::Resource* const built_in = BuiltInStoredAt(resource)) return built_in->kind;
  return Contains(resource, "/") ? CrdName() : std::string(resource);
}

ObjectKeys::ObjectKeys(std::string_view etcd_prefix) : prefix_("/") {
  for (const char each : StrCat(etcd_prefix, "/")) {
    if (each != '/' || prefix_.back() != '/') prefix_ += each;
  }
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
  return StrCat(prefix_, object.resource, "/", object.name_space,
                object.name_space.empty() ? "" : "/", object.name);
}

bool ObjectKeys::IsServerRecord(std::string_view key) const {
  return key == "compact_rev_key" ||
         (key.starts_with(prefix_) && IsServerRecordPath(key.substr(prefix_.size())));
}

std::string ObjectKeys::UnderDefaultPrefix(std::string_view key) const {
  return StrCat(kObjectsPrefix, key.substr(std::min(key.size(), prefix_.size())));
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

#include "server/takeover/v2_keys.h"

#include <nlohmann/json.hpp>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/bounded_json.h"
#include "base/byte_codec.h"

namespace pintle::server::takeover {
namespace {

constexpr std::string_view kUserKeys = "/1/";

// An etcdserverpb.Request.
struct V2Request {
  uint64_t id = 0;
  std::string_view method, path, value, previous_value;
  bool is_directory = false, is_recursive = false, is_refresh = false;
  uint64_t previous_index = 0;
  std::optional<bool> must_exist;
  int64_t expires_ns = 0;
};

V2Request ParseV2Request(std::string_view data) {
  V2Request request;
  base::ByteReader reader(data);
  for (base::WireField field; base::NextField(reader, field);) {
    if (field.number == 1) request.id = field.integer;
    if (field.number == 2) request.method = field.bytes;
    if (field.number == 3) request.path = field.bytes;
    if (field.number == 4) request.value = field.bytes;
    if (field.number == 5) request.is_directory = field.integer != 0;
    if (field.number == 6) request.previous_value = field.bytes;
    if (field.number == 7) request.previous_index = field.integer;
    if (field.number == 8) request.must_exist = field.integer != 0;
    if (field.number == 9) request.expires_ns = static_cast<int64_t>(field.integer);
    if (field.number == 12) request.is_recursive = field.integer != 0;
    if (field.number == 17) request.is_refresh = field.integer != 0;
  }
  return request;
}

std::string TextOfNode(const nlohmann::json& node, const char* name) {
  const auto found = node.find(name);
  return found != node.end() && found->is_string() ? found->get<std::string>() : "";
}

}  // namespace

V2Keys::V2Keys(std::string_view v2_store) {
  const nlohmann::json store = base::ParseJson(v2_store);
  if (!store.contains("Root")) return;
  for (std::vector<const nlohmann::json*> open = {&store["Root"]}; !open.empty();) {
    const nlohmann::json& json = *open.back();
    open.pop_back();
    const auto children = json.find("Children");
    Node node{TextOfNode(json, "Value"), children != json.end() && children->is_object()};
    if (node.is_directory) {
      for (const nlohmann::json& child : *children) open.push_back(&child);
    }
    absl::Time time;
    if (absl::ParseTime(absl::RFC3339_full, TextOfNode(json, "ExpireTime"), &time, nullptr) &&
        time > absl::UnixEpoch())
      node.expires = time;
    if (const std::string path = TextOfNode(json, "Path"); path.starts_with(kUserKeys))
      nodes_[path] = std::move(node);
  }
}

void V2Keys::Apply(std::string_view data) {
  V2Request request = ParseV2Request(data);
  // An InternalRaftRequest has the whole request in the field of the method.
  if (request.path.empty()) request = ParseV2Request(request.method);
  std::string path(request.path);
  while (path.ends_with('/')) path.pop_back();
  if (request.method == "POST") absl::StrAppend(&path, "/", request.id);
  if (!path.starts_with(kUserKeys)) return;
  const auto found = nodes_.find(path);
  const bool exists = found != nodes_.end();
  if (!request.previous_value.empty() && (!exists || found->second.value != request.previous_value))
    return;
  if (request.method == "DELETE" && request.previous_index == 0) {
    if (exists) nodes_.erase(found);
    if (request.is_recursive)
      nodes_.erase(nodes_.lower_bound(path + "/"), nodes_.lower_bound(path + "0"));
  }
  if (request.method != "PUT" && request.method != "POST") return;
  if (!exists && request.must_exist == true && !request.is_directory) return;
  Node node{std::string(request.value), request.is_directory};
  if (request.expires_ns != 0) node.expires = absl::FromUnixNanos(request.expires_ns);
  if (exists && request.is_refresh) node.value = found->second.value;
  // A creation fails unless the key has expired, so the key lasts as long as either says.
  if (exists && request.must_exist == false)
    node.expires = std::max(node.expires, found->second.expires);
  nodes_[path] = std::move(node);
}

bool V2Keys::HasExpired(std::string path, absl::Time now) const {
  for (; !path.empty(); path.resize(path.rfind('/'))) {
    const auto found = nodes_.find(path);
    if (found != nodes_.end() && found->second.expires <= now) return true;
  }
  return false;
}

std::vector<std::string> V2Keys::At(absl::Time now) const {
  std::vector<std::string> keys;
  for (const auto& [path, node] : nodes_) {
    if (!node.is_directory && !HasExpired(path, now))
      keys.push_back(path.substr(kUserKeys.size() - 1));
  }
  return keys;
}

}  // namespace pintle::server::takeover

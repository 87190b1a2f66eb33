#include "server/convert/takeover/v2_keys.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/bounded_json.h"
#include "base/status_macros.h"
#include "proto/etcd/files.pb.h"
#include "proto/parse.h"
#include "server/convert/takeover/etcd_snap.h"
#include "server/storage/layout.h"

namespace pintle::server::takeover {
namespace {

constexpr std::string_view kUserKeys = "/1/";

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
  etcdfilepb::V2Request request;
  if (!proto::Parse(data, request)) return;
  // An InternalRaftRequest has the whole request in the field of the method.
  if (request.path().empty() && request.method() != "SYNC" &&
      !proto::Parse(std::string(request.method()), request))
    return;
  if (request.method() == "SYNC") return Expire(absl::FromUnixNanos(request.now_unix_ns()));
  std::string path(request.path());
  while (path.ends_with('/')) path.pop_back();
  if (request.method() == "POST") absl::StrAppend(&path, "/", request.id());
  if (!path.starts_with(kUserKeys)) return;
  const auto found = nodes_.find(path);
  const Node* const old = found == nodes_.end() ? nullptr : &found->second;
  const bool compares_value = !request.previous_value().empty();
  const bool compares = compares_value || request.previous_index() != 0;
  if (compares && (old == nullptr || old->is_directory)) return;
  if (compares_value && old->value && *old->value != request.previous_value()) return;
  const bool is_certain = request.previous_index() == 0 && (!compares_value || old->value);
  if (request.method() == "DELETE" && old != nullptr && is_certain &&
      (!old->is_directory || request.is_recursive()))
    return Erase(path);
  if (request.method() != "PUT" && request.method() != "POST") return;
  if ((request.has_must_exist() && request.must_exist() == (old == nullptr)) ||
      (request.is_refresh() && old == nullptr))
    return;
  const bool is_update = request.must_exist();
  // Of a directory, only the TTL can be updated.
  if (old != nullptr && old->is_directory && (!is_update || !request.value().empty())) return;
  Node node{request.value(), is_update || compares ? old->is_directory : request.is_directory()};
  if (request.expires_unix_ns() != 0) node.expires = absl::FromUnixNanos(request.expires_unix_ns());
  if (request.is_refresh()) node.value = old->value;
  if (!is_certain) node = {std::nullopt, false, std::max(node.expires, old->expires)};
  if (MakeParents(path)) nodes_[path] = std::move(node);
}

// etcd deletes expired keys only when its leader has proposed a SYNC.
void V2Keys::Expire(absl::Time now) {
  std::vector<std::string> expired;
  for (const auto& [path, node] : nodes_) {
    if (node.expires <= now) expired.push_back(path);
  }
  for (const std::string& path : expired) Erase(path);
}

void V2Keys::Erase(const std::string& path) {
  nodes_.erase(path);
  nodes_.erase(nodes_.lower_bound(path + "/"), nodes_.lower_bound(path + "0"));
}

bool V2Keys::MakeParents(std::string path) {
  std::vector<std::string> missing;
  for (path.resize(path.rfind('/')); path.starts_with(kUserKeys); path.resize(path.rfind('/'))) {
    const auto found = nodes_.find(path);
    if (found != nodes_.end() && !found->second.is_directory) return false;
    if (found == nodes_.end()) missing.push_back(path);
  }
  for (const std::string& directory : missing) nodes_[directory] = {"", /*is_directory=*/true};
  return true;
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

absl::Status V2Keys::CheckNone(absl::Time now) const {
  const std::vector<std::string> keys = At(now);
  if (keys.empty()) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("etcd has v2 keys (", keys.size(), ", such as ", keys.front(),
                   "), which would be lost: move them to v3 and delete them, or drop them with "
                   "--accept-data-loss"));
}

V2Snapshot NewestV2Snapshot(storage::FileSystem& files, const std::string& data_dir,
                            const EtcdWal& wal) {
  std::vector<raft::EntryId> snapshots = wal.snapshots();
  std::ranges::reverse(snapshots);
  for (const raft::EntryId id : snapshots) {
    if (const auto snap = ReadEtcdSnap(files, data_dir + storage::kEtcdSnapPath, id))
      return {V2Keys(snap->v2_store), id.index};
  }
  return {};
}

absl::Status CheckNoV2Keys(storage::FileSystem& files, const std::string& data_dir,
                           const EtcdWal& wal) {
  V2Snapshot v2 = NewestV2Snapshot(files, data_dir, wal);
  for (raft::Index index = std::max(v2.index + 1, wal.first()); index <= wal.last(); ++index) {
    if (wal.At(index).type != EtcdEntryType::kNormal) continue;
    PINTLE_ASSIGN_OR_RETURN(const std::string data, wal.DataOf(index));
    v2.keys.Apply(data);
  }
  const absl::Status none = v2.keys.CheckNone(absl::Now());
  return none.ok() ? none : absl::FailedPreconditionError(none.message());
}

}  // namespace pintle::server::takeover

#include "server/takeover/etcd_writer.h"

#include <initializer_list>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/str_format.h"
#include "base/byte_codec.h"
#include "base/crc32c.h"
#include "server/takeover/etcd_wal.h"

namespace pintle::server::takeover {
namespace {

// A message whose fields 1, 2, … are these integers. etcd's proto2 writes zeros too.
std::string IntegerFields(std::initializer_list<uint64_t> values) {
  std::string message;
  uint64_t field = 0;
  for (const uint64_t value : values) {
    base::AppendVarint(message, ++field << 3);
    base::AppendVarint(message, value);
  }
  return message;
}

std::string ConfStateMessage(const replica::MemberList& list) {
  std::string message;
  for (const auto& member : list.members) {
    base::AppendVarintField(message, member.is_learner ? 2 : 1, member.id);
  }
  return message;
}

nlohmann::json& AddV2Node(nlohmann::json& parent, const std::string& name) {
  const auto path = parent["Path"].get<std::string>();
  return parent["Children"][name] = {{"Path", (path == "/" ? path : path + "/") + name}};
}

nlohmann::json& AddV2Directory(nlohmann::json& parent, const std::string& name) {
  nlohmann::json& node = AddV2Node(parent, name);
  node["Children"] = nlohmann::json::object();
  return node;
}

std::string JsonText(const nlohmann::json& json) {
  return json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

// etcd 3.4 and 3.5 read the membership from their v2 store.
std::string V2Store(const replica::MemberList& list) {
  nlohmann::json root{{"Path", "/"}};
  AddV2Directory(root, "1");
  nlohmann::json& cluster = AddV2Directory(root, "0");
  nlohmann::json& members = AddV2Directory(cluster, "members");
  for (const auto& member : list.members) {
    nlohmann::json& node = AddV2Directory(members, absl::StrFormat("%x", member.id));
    AddV2Node(node, "raftAttributes")["Value"] =
        JsonText({{"peerURLs", member.peer_urls}, {"isLearner", member.is_learner}});
    AddV2Node(node, "attributes")["Value"] =
        JsonText({{"name", member.name}, {"clientURLs", member.client_urls}});
  }
  nlohmann::json& removed = AddV2Directory(cluster, "removed_members");
  for (const uint64_t id : list.removed) AddV2Node(removed, absl::StrFormat("%x", id));
  return JsonText({{"Root", std::move(root)}, {"CurrentVersion", 2}});
}

}  // namespace

std::string EncodeEtcdWal(const EtcdRaftState& state) {
  std::string file;
  uint32_t checksum = 0;
  const auto append = [&](uint64_t type, std::string_view data) {
    checksum = base::ExtendCrc32c(checksum, data);
    std::string record = IntegerFields({type, checksum});
    base::AppendBytesField(record, 3, data);
    const uint64_t padding = (8 - record.size() % 8) % 8;
    base::AppendFixed64(file, record.size() | (padding == 0 ? 0 : (0x80 | padding) << 56));
    file.append(record).append(padding, '\0');
  };
  append(kChecksumRecord, "");
  append(kMetadataRecord, IntegerFields({state.member_id, state.cluster_id}));
  append(kSnapshotRecord, IntegerFields({0, 0}));
  std::string snapshot = IntegerFields({state.position.index.value(), state.position.term.value()});
  base::AppendMessageField(snapshot, 3, ConfStateMessage(state.members));
  append(kSnapshotRecord, snapshot);
  for (const auto& [id, request] : state.entries) {
    std::string entry = IntegerFields(
        {static_cast<uint64_t>(EtcdEntryType::kNormal), id.term.value(), id.index.value()});
    base::AppendBytesField(entry, 4, request);
    append(kEntryRecord, entry);
  }
  const raft::HardState& hard = state.hard_state;
  append(kStateRecord,
         IntegerFields({hard.term.value(), hard.vote.value(), hard.commit_index.value()}));
  return file;
}

std::string EtcdSnapName(const raft::EntryId& position) {
  return absl::StrFormat("%016x-%016x.snap", position.term.value(), position.index.value());
}

std::string EncodeEtcdSnap(const EtcdRaftState& state) {
  std::string metadata;
  base::AppendMessageField(metadata, 1, ConfStateMessage(state.members));
  base::AppendVarintField(metadata, 2, state.position.index.value());
  base::AppendVarintField(metadata, 3, state.position.term.value());
  std::string snapshot;
  base::AppendMessageField(snapshot, 1, V2Store(state.members));
  base::AppendMessageField(snapshot, 2, metadata);
  std::string file = IntegerFields({base::Crc32c(snapshot)});
  base::AppendMessageField(file, 2, snapshot);
  return file;
}

}  // namespace pintle::server::takeover

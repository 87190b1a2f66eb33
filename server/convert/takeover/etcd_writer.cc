#include "server/convert/takeover/etcd_writer.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_format.h"
#include "base/byte_codec.h"
#include "base/crc32c.h"
#include "proto/etcd/files.pb.h"
#include "server/convert/takeover/etcd_wal.h"

namespace pintle::server::takeover {
namespace {

void SetConfState(const replica::MemberList& list, etcdfilepb::ConfState& conf) {
  for (const auto& member : list.members)
    member.is_learner ? conf.add_learners(member.id) : conf.add_voters(member.id);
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
  const auto append = [&](uint64_t type, const std::string& data) {
    checksum = base::ExtendCrc32c(checksum, data);
    etcdfilepb::WalRecord record;
    record.set_type(type);
    record.set_crc(checksum);
    if (!data.empty()) record.set_data(data);
    const std::string bytes = record.SerializeAsString();
    const uint64_t padding = (8 - bytes.size() % 8) % 8;
    base::AppendFixed64(file, bytes.size() | (padding == 0 ? 0 : (0x80 | padding) << 56));
    file.append(bytes).append(padding, '\0');
  };
  append(kChecksumRecord, "");
  etcdfilepb::WalMetadata metadata;
  metadata.set_member_id(state.member_id);
  metadata.set_cluster_id(state.cluster_id);
  append(kMetadataRecord, metadata.SerializeAsString());
  etcdfilepb::WalSnapshot snapshot;
  snapshot.set_index(0);
  snapshot.set_term(0);
  append(kSnapshotRecord, snapshot.SerializeAsString());
  snapshot.set_index(state.position.index.value());
  snapshot.set_term(state.position.term.value());
  SetConfState(state.members, *snapshot.mutable_conf_state());
  append(kSnapshotRecord, snapshot.SerializeAsString());
  for (const auto& [id, request] : state.entries) {
    etcdfilepb::Entry entry;
    entry.set_type(static_cast<uint64_t>(EtcdEntryType::kNormal));
    entry.set_term(id.term.value());
    entry.set_index(id.index.value());
    if (!request.empty()) entry.set_data(request);
    append(kEntryRecord, entry.SerializeAsString());
  }
  etcdfilepb::HardState hard_state;
  hard_state.set_term(state.hard_state.term.value());
  hard_state.set_vote(state.hard_state.vote.value());
  hard_state.set_commit(state.hard_state.commit_index.value());
  append(kStateRecord, hard_state.SerializeAsString());
  return file;
}

std::string EtcdSnapName(const raft::EntryId& position) {
  return absl::StrFormat("%016x-%016x.snap", position.term.value(), position.index.value());
}

std::string EncodeEtcdSnap(const EtcdRaftState& state) {
  etcdfilepb::Snapshot snapshot;
  snapshot.set_v2_store(V2Store(state.members));
  SetConfState(state.members, *snapshot.mutable_metadata()->mutable_conf_state());
  snapshot.mutable_metadata()->set_index(state.position.index.value());
  snapshot.mutable_metadata()->set_term(state.position.term.value());
  etcdfilepb::SnapFile file;
  file.set_data(snapshot.SerializeAsString());
  file.set_crc(base::Crc32c(file.data()));
  return file.SerializeAsString();
}

}  // namespace pintle::server::takeover

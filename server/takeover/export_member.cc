#include "server/takeover/export_member.h"

#include <algorithm>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/byte_codec.h"
#include "base/status_macros.h"
#include "kv/store.h"
#include "server/backup/etcd_export.h"
#include "server/inspect/overlay_file_system.h"
#include "server/replica/apply/proposal_codec.h"
#include "server/storage/log/checked_text.h"
#include "server/storage/log/wal.h"
#include "server/storage/store/leveldb_backend.h"
#include "server/takeover/etcd_entry.h"
#include "server/takeover/etcd_writer.h"
#include "server/takeover/guard.h"

namespace pintle::server::takeover {
namespace {

absl::Status NeedsCleanStop(const std::string& reason) {
  return absl::FailedPreconditionError(absl::StrCat(
      reason, ". Start Pintle, let this member catch up, stop it with SIGTERM, and try again"));
}

// Only requests that every etcd release applies as Pintle does: other members may have applied the
// entry already.
absl::StatusOr<std::string> EtcdRequestOf(const raft::Entry& entry,
                                          const kv::auth::AuthState& auth) {
  using enum replica::RequestKind;
  static constexpr replica::RequestKind kPortable[] = {kPut,        kDeleteRange, kTxn,
                                                       kCompaction, kLeaseGrant,  kLeaseRevoke};
  if (!IsWrite(entry)) return "";
  replica::DecodedProposal proposal;
  if (entry.kind != raft::EntryKind::kNormal || !replica::DecodeProposal(entry.bytes(), proposal) ||
      std::ranges::count(kPortable, proposal.kind) == 0) {
    return NeedsCleanStop(
        absl::StrCat("log entry ", entry.id.index.value(),
                     " changes members, users or alarms and is not in the store yet"));
  }
  // etcd authorizes a compaction before it proposes it, and would apply a denied one.
  if (proposal.kind == kCompaction && !auth.CheckRoot(proposal.caller).ok()) return "";
  if (proposal.caller == kv::auth::Caller::Cluster())
    proposal.caller = kv::auth::Caller::User("root", auth.revision());
  std::string header;
  base::AppendVarintField(header, 1, entry.id.index.value());
  base::AppendBytesField(header, 2, proposal.caller.user);
  base::AppendVarintField(header, 3, proposal.caller.auth_revision);
  std::string request;
  base::AppendMessageField(request, static_cast<uint32_t>(proposal.kind), proposal.body);
  base::AppendMessageField(request, kHeaderField, header);
  return request;
}

absl::Status ReadLogTail(storage::FileSystem& files, const storage::DataDir& source,
                         const kv::auth::AuthState& auth, EtcdRaftState& state) {
  storage::WalContents log;
  PINTLE_RETURN_IF_ERROR(
      storage::Wal::Open(
          files, source.log_folder(), source.identity(),
          {.most_stored_entries = 0, .witness_path = source.witness_path(), .prepare_inline = true},
          state.position, log)
          .status());
  raft::EntryId last = state.position;
  // Otherwise the store is ahead of the log, or has superseded it.
  if (log.base == state.position) {
    for (const raft::Entry& entry : log.entries) {
      PINTLE_ASSIGN_OR_RETURN(std::string request, EtcdRequestOf(entry, auth));
      state.entries.push_back({entry.id, std::move(request)});
      last = entry.id;
    }
  }
  if (log.damaged || log.base.index > state.position.index || log.hard_state.vote_floor > last)
    return NeedsCleanStop("the member has lost log entries and has not been repaired yet");
  state.hard_state = log.hard_state;
  if (state.hard_state.term < last.term) state.hard_state = {.term = last.term};
  state.hard_state.commit_index = state.position.index;  // the next leader commits the rest
  return absl::OkStatus();
}

absl::Status ReadMembers(const kv::Store& store, EtcdRaftState& state) {
  replica::MemberList& list = state.members;
  const auto bytes = store.GetMeta(replica::kMembersMeta);
  if (!bytes || !replica::DecodeMemberList(*bytes, list))
    return NeedsCleanStop("the store has no member list yet");
  if (list.Find(state.member_id) == nullptr)
    return absl::FailedPreconditionError("this member does not belong to the cluster");
  if (list.pending || std::ranges::any_of(list.members, &replica::ClusterMember::promotes_itself)) {
    return absl::FailedPreconditionError(
        "a membership change is in progress. Start Pintle, let the new member join or remove it, "
        "and try again");
  }
  return absl::OkStatus();
}

absl::Status WriteDatabase(storage::FileSystem& files, kv::Store& store, const std::string& path) {
  backup::EtcdExport database(store.NewSnapshot());
  for (bool more = true; more;) {
    PINTLE_ASSIGN_OR_RETURN(more, database.Measure());
  }
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::File> file, files.OpenForWrite(path));
  for (uint64_t offset = 0;;) {
    PINTLE_ASSIGN_OR_RETURN(const std::string bytes, database.Next());
    if (bytes.empty()) return file->Sync();
    const std::string_view chunk = bytes;
    PINTLE_RETURN_IF_ERROR(file->WriteAt(offset, std::span(&chunk, 1)));
    offset += chunk.size();
  }
}

}  // namespace

absl::Status ExportMember(storage::FileSystem& files, const storage::DataDir& source,
                          const std::string& snap_dir, const std::string& wal_dir) {
  inspect::OverlayFileSystem read_only(files);
  PINTLE_ASSIGN_OR_RETURN(
      const std::unique_ptr<storage::LeveldbBackend> backend,
      storage::LeveldbBackend::Open(
          {.directory = source.store_folder(), .files = &read_only, .flush_on_close = false}));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Store> store,
                          kv::Store::Open(*backend, {.value_cache_bytes = size_t{1} << 20}));
  EtcdRaftState state{
      .cluster_id = source.identity().cluster_id,
      .member_id = source.identity().member_id,
      .position = {raft::Term(store->term()), raft::Index(store->sequence().value())}};
  PINTLE_RETURN_IF_ERROR(ReadMembers(*store, state));
  PINTLE_RETURN_IF_ERROR(ReadLogTail(read_only, source, store->view()->auth(), state));
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, snap_dir));
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, wal_dir));
  PINTLE_RETURN_IF_ERROR(WriteDatabase(files, *store, snap_dir + "/db"));
  PINTLE_RETURN_IF_ERROR(storage::WriteDurably(files, snap_dir + "/" + EtcdSnapName(state.position),
                                               EncodeEtcdSnap(state)));
  return storage::WriteDurably(files, wal_dir + "/" + kFirstEtcdWalName, EncodeEtcdWal(state));
}

}  // namespace pintle::server::takeover

#include "server/convert/takeover/export_member.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "kv/store.h"
#include "server/convert/backup/backup_file.h"
#include "server/convert/takeover/etcd_entry.h"
#include "server/convert/takeover/etcd_writer.h"
#include "server/convert/takeover/guard.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/member/member.h"
#include "server/storage/log/checked_text.h"

namespace pintle::server::takeover {
namespace {

absl::Status NeedsOtherMembers(const std::string& reason) {
  return absl::FailedPreconditionError(absl::StrCat(
      reason,
      ". Start Pintle, let this member catch up, stop it with SIGTERM, and try again. If it "
      "cannot start, roll back the others, and add it to etcd again with an empty data directory"));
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
    return NeedsOtherMembers(
        absl::StrCat("log entry ", entry.id.index.value(),
                     " changes members, users or alarms and may not be committed"));
  }
  // etcd authorizes a compaction before it proposes it, and would apply a denied one.
  if (proposal.kind == kCompaction && !auth.CheckRoot(proposal.caller).ok()) return "";
  if (proposal.caller == kv::auth::Caller::Cluster())
    proposal.caller = kv::auth::Caller::User("root", auth.revision());
  return EncodeEtcdRequest(entry.id.index.value(), proposal);
}

absl::Status ReadLogTail(const replica::Member& member, EtcdRaftState& state) {
  const raft::RawNode& node = member.replica().node();
  const raft::Status status = node.GetStatus();
  if (status.doubtful || status.store_behind_log || state.position.index < status.commit_index)
    return NeedsOtherMembers("the member has lost data and has not been repaired yet");
  std::vector<raft::Entry> tail;
  if (state.position.index < status.last_entry.index)
    node.ReadLog({state.position.index + 1, status.last_entry.index}, tail);
  for (const raft::Entry& entry : tail) {
    PINTLE_ASSIGN_OR_RETURN(std::string request, EtcdRequestOf(entry, member.view()->auth()));
    state.entries.push_back({entry.id, std::move(request)});
  }
  // The next leader commits the tail.
  state.hard_state = {
      .term = status.term, .vote = status.vote, .commit_index = state.position.index};
  return absl::OkStatus();
}

absl::Status ReadMembers(const kv::Store& store, EtcdRaftState& state) {
  absl::StatusOr<replica::MemberList> stored = replica::ReadMemberList(store);
  if (!stored.ok()) return NeedsOtherMembers(std::string(stored.status().message()));
  const replica::MemberList& list = state.members = *std::move(stored);
  if (list.Find(state.member_id) == nullptr)
    return absl::FailedPreconditionError("this member does not belong to the cluster");
  if (list.pending || std::ranges::any_of(list.members, &replica::ClusterMember::promotes_itself)) {
    return absl::FailedPreconditionError(
        "a membership change is in progress. Start Pintle, let the new member join or remove it, "
        "and try again");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ExportMember(storage::FileSystem& files, offline::StoppedMember& stopped,
                          const std::string& snap_dir, const std::string& wal_dir) {
  PINTLE_ASSIGN_OR_RETURN(const replica::Member* member,
                          stopped.Replay(offline::StoppedMember::Extent::kCommitted));
  const kv::Store& store = member->store();
  EtcdRaftState state{
      .cluster_id = stopped.identity().cluster_id,
      .member_id = stopped.identity().member_id,
      .position = {raft::Term(store.term()), raft::Index(store.sequence().value())}};
  PINTLE_RETURN_IF_ERROR(ReadLogTail(*member, state));
  PINTLE_RETURN_IF_ERROR(ReadMembers(store, state));
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, snap_dir));
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, wal_dir));
  PINTLE_RETURN_IF_ERROR(
      backup::WriteBackupFile(files, store.NewSnapshot(), std::nullopt, snap_dir + "/db"));
  PINTLE_RETURN_IF_ERROR(storage::WriteDurably(files, snap_dir + "/" + EtcdSnapName(state.position),
                                               EncodeEtcdSnap(state)));
  return storage::WriteDurably(files, wal_dir + "/" + kFirstEtcdWalName, EncodeEtcdWal(state));
}

}  // namespace pintle::server::takeover

#include "server/convert/takeover/guard.h"

#include <algorithm>

#include "base/status_macros.h"
#include "server/convert/backup/guard_file.h"
#include "server/convert/takeover/origin.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/storage/foreign_files.h"

namespace pintle::server::takeover {
namespace {

// Entries translated from etcd's log have no request ID, and etcd's files hold them too.
bool IsNewWrite(const raft::Entry& entry) {
  if (!IsWrite(entry)) return false;
  replica::DecodedProposal proposal;
  if (entry.kind != raft::EntryKind::kNormal || !replica::DecodeProposal(entry.bytes(), proposal))
    return true;
  const bool automatic_compaction = proposal.kind == replica::RequestKind::kCompaction &&
                                    proposal.caller == kv::auth::Caller::Cluster();
  return proposal.request_id != 0 && !automatic_compaction;
}

}  // namespace

bool IsWrite(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kNormal) return entry.kind != raft::EntryKind::kNoOp;
  replica::DecodedProposal proposal;
  if (!replica::DecodeProposal(entry.bytes(), proposal)) return false;
  switch (proposal.kind) {
    case replica::RequestKind::kAuthenticate:
    case replica::RequestKind::kDowngrade:
    case replica::RequestKind::kFeatureLevel:
    case replica::RequestKind::kFeatureLevelRise:
    case replica::RequestKind::kHashCheck:
    case replica::RequestKind::kLeaseCheckpoint:
    case replica::RequestKind::kMemberAttributes:
    case replica::RequestKind::kMigrationEnd:
    case replica::RequestKind::kSpaceRecord:
    case replica::RequestKind::kTakenOver:
    case replica::RequestKind::kTimeline:
      return false;
    default:
      return true;
  }
}

absl::Status Guard::BeforeAppend(storage::FileSystem& files, raft::Index base,
                                 std::span<const raft::Entry> entries) {
  if (written_) return absl::OkStatus();
  // Entries up to `base` cannot be inspected, so any that follow the migration count as writes.
  const bool etcd_is_current = migrated_at_ > raft::Index() && base <= *migrated_at_ &&
                               std::ranges::none_of(entries, IsNewWrite);
  if (etcd_is_current) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(backup::WriteGuardFile(
      files, place_.data_dir + (migrated_at_ ? storage::kFencePath : storage::kEtcdSnapPath)));
  if (migrated_at_) PINTLE_RETURN_IF_ERROR(MarkOriginOutdated(files, place_));
  written_ = true;
  return absl::OkStatus();
}

absl::Status RemoveMigratedGuard(storage::FileSystem& files, const std::string& data_dir) {
  const std::string path = data_dir + storage::kFencePath;
  if (!backup::IsGuardFile(files, path)) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, files.List(data_dir));
  for (const std::string& name : names) {
    if (storage::IsLinkToMissingData(files, data_dir, name)) return absl::OkStatus();
  }
  PINTLE_RETURN_IF_ERROR(files.Remove(path));
  return files.SyncFolder(data_dir);
}

}  // namespace pintle::server::takeover

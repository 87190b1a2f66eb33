#include "server/convert/takeover/take_over.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/fault_point.h"
#include "base/status_macros.h"
#include "raft/membership.h"
#include "server/convert/backup/store_filler.h"
#include "server/convert/takeover/etcd_entry.h"
#include "server/convert/takeover/origin.h"
#include "server/convert/takeover/v2_keys.h"
#include "server/replica/membership/timeline.h"
#include "server/storage/new_member.h"
#include "server/storage/set_aside.h"

namespace pintle::server::takeover {
namespace {

constexpr size_t kWriteBytes = size_t{4} << 20;

absl::Status FillLog(storage::Wal& wal, const EtcdMember& member) {
  const raft::Index last = std::max(member.base.index, member.wal->last());
  raft::HardState hard_state = member.wal->hard_state();
  hard_state.commit_index = std::min(hard_state.commit_index, last);
  // Only `etcdutl snapshot restore` leaves a vote in the first term. Clients must not take the
  // restored cluster for a stale member of the old one, whose terms were higher.
  if (hard_state.term == raft::Term(1) && hard_state.vote != raft::kNoMember) {
    hard_state.term = replica::RaisedTerm(hard_state.term, absl::Now());
    hard_state.vote = raft::kNoMember;
  }
  PINTLE_RETURN_IF_ERROR(
      wal.ResetTo(member.base, raft::EncodeConfChange(member.conf_state, {}), hard_state));
  // Entries go to the disk some megabytes at a time.
  std::vector<raft::Entry> batch;
  size_t bytes = 0;
  for (raft::Index index = member.base.index + 1; index <= last; ++index) {
    const EtcdWal::Entry& entry = member.wal->At(index);
    PINTLE_ASSIGN_OR_RETURN(const std::string data, member.wal->DataOf(index));
    PINTLE_ASSIGN_OR_RETURN(raft::Entry translated, Translated({raft::Term(entry.term), index},
                                                               entry.type, data, member.settings));
    bytes += batch.emplace_back(std::move(translated)).cost_bytes();
    if (bytes < kWriteBytes) continue;
    bytes = 0;
    PINTLE_RETURN_IF_ERROR(wal.Append(std::nullopt, std::exchange(batch, {}), /*sync=*/false));
  }
  return wal.Append(std::nullopt, batch, /*sync=*/true);
}

// The store, the copied log, and the unused parts of the log's last segments.
uint64_t BytesNeededFor(const EtcdMember& member) {
  uint64_t bytes =
      member.database->database_bytes() + 2 * storage::WalOptions().largest_segment_bytes;
  for (raft::Index index = member.base.index + 1; index <= member.wal->last(); ++index)
    bytes += member.wal->At(index).bytes;
  return bytes;
}

// Of an attempt that was cut short, or failed.
absl::Status RemoveUnfinished(storage::FileSystem& files, const Place& unfinished) {
  const std::string& log = unfinished.wal_dir;
  if (!log.empty()) {
    // Without an unfinished attempt, the log belongs to data that the operator has moved away.
    PINTLE_RETURN_IF_ERROR(
        files.Exists(unfinished.data_dir)
            ? files.RemoveFolder(log)
            : MoveIfPresent(files, log, storage::UnusedPath(files, log + ".previous")));
  }
  return files.RemoveFolder(unfinished.data_dir);
}

}  // namespace

absl::StatusOr<TakenOver> TakeOver(storage::FileSystem& files, const Place& etcd,
                                   storage::DataDirId fresh,
                                   const backup::StoppableProgress& progress,
                                   const EtcdSettings& settings, bool drops_v2_keys) {
  PINTLE_ASSIGN_OR_RETURN(const EtcdMember member,
                          OpenEtcdMember(files, etcd.data_dir, etcd.wal_dir, progress, settings));
  if (!drops_v2_keys) PINTLE_RETURN_IF_ERROR(CheckNoV2Keys(files, etcd.data_dir, *member.wal));
  return Convert(files, etcd, member, fresh, progress, [&](const std::string& own_dir) {
    return RecordOrigin(files, etcd, own_dir, member.position.index);
  });
}

absl::Status RemoveConverted(storage::FileSystem& files, const Place& etcd) {
  const Place unfinished{etcd.data_dir + storage::kMigratingPath, Beside(etcd).wal_dir};
  PINTLE_RETURN_IF_ERROR(MoveIfPresent(files, Beside(etcd).data_dir, unfinished.data_dir));
  return RemoveUnfinished(files, unfinished);
}

absl::StatusOr<TakenOver> Convert(storage::FileSystem& files, const Place& etcd,
                                  const EtcdMember& member, storage::DataDirId fresh,
                                  const backup::StoppableProgress& progress,
                                  absl::FunctionRef<absl::Status(const std::string&)> complete) {
  const Place unfinished{etcd.data_dir + storage::kMigratingPath, Beside(etcd).wal_dir};
  PINTLE_RETURN_IF_ERROR(RemoveUnfinished(files, unfinished));
  backup::Restored content;
  // The log first: what cannot be taken over is found out before the long part.
  const auto fill = [&](storage::Wal& wal, kv::Backend& store) {
    PINTLE_RETURN_IF_ERROR(FillLog(wal, member));
    base::FaultPoint("takeover.log_made");
    const backup::StoreBeginning beginning{.position = member.position,
                                           .conf_state = member.conf_state,
                                           .members = member.members,
                                           .goes_on = true};
    PINTLE_ASSIGN_OR_RETURN(content,
                            backup::FillStore(store, *member.database, beginning, progress));
    if (!member.settings.version)
      PINTLE_RETURN_IF_ERROR(CheckReleaseDoesNotMatter(store, *member.wal, member.position.index));
    base::FaultPoint("takeover.made");
    return complete(unfinished.data_dir);
  };
  storage::NewMember converted(files, Beside(etcd), unfinished.data_dir);
  absl::Status made =
      converted.Build({member.wal->cluster_id(), member.wal->member_id()}, fresh, fill);
  if (made.ok()) made = converted.Activate();
  if (!made.ok()) {
    // After the rename, the WAL is the member's.
    if (files.Exists(unfinished.data_dir)) RemoveUnfinished(files, unfinished).IgnoreError();
    if (!absl::IsResourceExhausted(made)) return made;
    return absl::ResourceExhaustedError(absl::StrCat(
        std::string(made.message()), ". Pintle's files are stored next to etcd's and need up to ",
        BytesNeededFor(member) >> 20, " MB"));
  }
  return TakenOver{.cluster_id = member.wal->cluster_id(),
                   .member_id = member.wal->member_id(),
                   .position = member.position,
                   .last = std::max(member.base.index, member.wal->last()),
                   .torn = member.wal->torn(),
                   .content = std::move(content)};
}

}  // namespace pintle::server::takeover

#include "server/cli/salvage/damaged_member.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "kv/record/memory_backend.h"
#include "server/cli/host/data_files.h"
#include "server/convert/conversion/leveldb_store.h"
#include "server/replica/cluster/cluster.h"
#include "server/storage/log/wal.h"
#include "server/storage/store/manifest.h"

namespace pintle::server::cli {
namespace {

absl::Status OpenStoreOf(DamagedMember& member) {
  PINTLE_ASSIGN_OR_RETURN(member.store,
                          conversion::OpenAnyStore(member.files, member.store_folder));
  if (const auto manifest = storage::Manifest(member.files, member.store_folder, 0).Load();
      manifest.ok())
    member.segments = *manifest->segments;
  member.has_diverged = member.files.Exists(member.store_folder + "/diverged");
  const auto read = [&](const std::string& key) { return member.store->Get(key).value_or(""); };
  const std::optional<kv::StoredState> state = kv::ParseState(read(kv::StateKey()));
  if (!state) return absl::DataLossError(member.store_folder + " is missing or empty");
  member.state = *state;
  member.scheduled_compaction = kv::ParseNumber(read(kv::ScheduledCompactionKey())).value_or(-1);
  member.finished_compaction = kv::ParseNumber(read(kv::FinishedCompactionKey())).value_or(-1);
  const std::string timeline = read(kv::ServerKey(replica::kTimelineMeta));
  if (!timeline.empty() && !DecodeTimeline(timeline, member.origin.timeline))
    return absl::DataLossError("the store's timeline is corrupt");
  PINTLE_ASSIGN_OR_RETURN(member.origin.epochs, replica::ReadEpochChain(*member.store));
  return absl::OkStatus();
}

absl::Status ReadLogOf(DamagedMember& member, const storage::Place& place,
                       const storage::DataDirIdentity& identity) {
  member.log_folder = place.wal_dir;
  if (place.wal_dir.empty()) {
    PINTLE_ASSIGN_OR_RETURN(member.log_folder, storage::LogFolderOf(member.files, place.data_dir));
  }
  const storage::WalOptions options{
      .witness_path = storage::WalWitness::PathFor(place.data_dir + storage::kLogPath),
      .prepare_inline = true};
  const raft::EntryId applied{raft::Term(member.state.term),
                              raft::Index(member.state.sequence.value())};
  absl::Status read = storage::Wal::Open(member.files, member.log_folder, identity.of_log(),
                                         options, applied, member.log)
                          .status();
  if (read.ok() || absl::IsFailedPrecondition(read) || absl::IsPermissionDenied(read)) return read;
  member.log = {.findings = {std::string(read.message())}, .damaged = true};
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::unique_ptr<DamagedMember>> DamagedMember::Open(const Config& config) {
  PINTLE_ASSIGN_OR_RETURN(const auto stopped, OpenStopped(config));
  const storage::DataDirIdentity& identity = stopped->identity();
  PINTLE_RETURN_IF_ERROR(CheckStopped(config));
  const storage::Place& place = stopped->layout().own;
  auto member = std::make_unique<DamagedMember>();
  if (const std::string path = place.data_dir + storage::kLockPath; member->disk->Exists(path)) {
    PINTLE_ASSIGN_OR_RETURN(member->lock, member->disk->LockUnchanged(path));
  }
  member->origin = {
      identity.cluster_id, replica::FirstTimeline(identity.cluster_id), {identity.id.low}};
  member->store_folder = stopped->store_folder();
  const absl::Status opened = OpenStoreOf(*member);
  if (absl::IsFailedPrecondition(opened) || absl::IsPermissionDenied(opened)) return opened;
  if (!opened.ok()) member->ForgetStore();
  PINTLE_RETURN_IF_ERROR(ReadLogOf(*member, place, identity));
  if (opened.ok() || member->HasWholeLog()) return member;
  return base::WithAdvice(
      absl::DataLossError(absl::StrCat("the store's manifest is lost (", opened.message(),
                                       "), and the WAL does not reach back to the first write")),
      "Only the manifest has the users and leases, and tells deleted keys from live ones. Salvage "
      "another member, or restore the archive or a backup with `pintle snapshot restore`.");
}

bool DamagedMember::HasWholeLog() const {
  return log.base.index == raft::Index() && !log.entries.empty() &&
         log.entries.size() >= state.sequence.value() &&
         (!state.sequence || log.entries[state.sequence.value() - 1].id.term.value() == state.term);
}

void DamagedMember::ForgetStore() {
  store = std::make_unique<kv::MemoryBackend>();
  segments.clear();
  has_diverged = false;
  state = {};
  scheduled_compaction = finished_compaction = -1;
}

}  // namespace pintle::server::cli

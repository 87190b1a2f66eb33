#include "server/replica/recovery/recovery.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "raft/membership.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/codec/proposal_codec.h"
#include "server/replica/recovery/force_new_cluster.h"

namespace pintle::server::replica {
namespace {

bool ChangesAuth(const raft::Entry& entry) {
  DecodedProposal proposal;
  if (entry.kind != raft::EntryKind::kNormal || !DecodeProposal(entry.bytes(), proposal))
    return false;
  return proposal.kind >= RequestKind::kAuthEnable &&
         proposal.kind <= RequestKind::kAuthRoleRevokePermission &&
         proposal.kind != RequestKind::kAuthenticate;
}

class Recovery {
 public:
  Recovery(const MemberOptions& options, const MemberEnvironment& environment)
      : options_(options), environment_(environment) {}

  // The store comes before the WAL, which then need not load what the store has.
  absl::StatusOr<Recovered> Run() {
    PINTLE_RETURN_IF_ERROR(ClaimDirectory());
    store_status_ = environment_.host.UpgradeStore(*files_.data_dir);
    if (store_status_.ok()) store_status_ = OpenStore();
    if (!store_status_.ok() && !absl::IsDataLoss(store_status_)) return store_status_;
    PINTLE_RETURN_IF_ERROR(OpenWal());
    PINTLE_RETURN_IF_ERROR(DecodeMembership());
    PINTLE_ASSIGN_OR_RETURN(const bool forced,
                            ShouldForceNewCluster(options_, environment_.files, *files_.data_dir));
    if (forced || IsSoleVoter()) PINTLE_RETURN_IF_ERROR(CheckNothingIsLost());
    if (forced) {
      PINTLE_RETURN_IF_ERROR(
          ForceNewCluster(options_, environment_, files_, RecordedConf(), contents_));
      PINTLE_RETURN_IF_ERROR(DecodeMembership());
    }
    if (std::optional<std::string> members = StoredMembership())
      PINTLE_RETURN_IF_ERROR(files_.wal->RestoreMembers(applied(), *std::move(members)));
    base::FaultPoint("member.log_opened");
    if (!store_status_.ok()) PINTLE_RETURN_IF_ERROR(ReplaceStore());
    base::FaultPoint("member.store_opened");
    return Result();
  }

 private:
  absl::Status ClaimDirectory() {
    storage::FileSystem& disk = environment_.files;
    if (options_.reserve != nullptr) {
      files_.dir_files = options_.reserve->Wrap(disk, storage::DiskReserve::Share::kAll);
      files_.wal_files = options_.reserve->Wrap(disk, storage::DiskReserve::Share::kHalf);
    }
    raft::Random& random = environment_.random;
    const storage::DataDirId new_id{.high = random.Next(), .low = random.Next()};
    PINTLE_ASSIGN_OR_RETURN(
        files_.data_dir, storage::DataDir::Claim(
                             files_.dir_files ? *files_.dir_files : disk, options_.data_dir,
                             {options_.cluster_id, options_.member_id}, new_id, options_.wal_dir));
    files_.peer_notes = std::make_unique<storage::PeerNotes>(disk, files_.data_dir->peers_path());
    files_.store = std::make_unique<ActiveStore>(options_, disk, environment_.host);
    return absl::OkStatus();
  }

  // Checksums do not reveal a divergence, so the store would be served until the next comparison.
  absl::Status OpenStore() {
    if (const std::string mark = files_.data_dir->diverged_path(); environment_.files.Exists(mark))
      return absl::DataLossError(absl::StrCat(mark, " marks it as different from the majority's"));
    return files_.store->Open(files_.data_dir->store_folder());
  }

  absl::Status OpenWal() {
    storage::WalOptions wal = options_.wal;
    wal.witness_path = files_.data_dir->witness_path();
    if (CanSendSnapshot()) wal.most_stored_entries = options_.retention.entries;
    PINTLE_ASSIGN_OR_RETURN(
        files_.wal, storage::Wal::Open(files_.wal_files ? *files_.wal_files : environment_.files,
                                       files_.data_dir->log_folder(), files_.data_dir->identity(),
                                       std::move(wal), applied(), contents_));
    for (const std::string& finding : contents_.findings) base::LogWarning("log: {}", finding);
    return absl::OkStatus();
  }

  // A member that guessed who votes could form a quorum of its own.
  absl::Status DecodeMembership() {
    if (const std::optional<std::string> stored = StoredMembership())
      PINTLE_RETURN_IF_ERROR(Decode(*stored, "the store", stored_conf_));
    if (contents_.base_members)
      PINTLE_RETURN_IF_ERROR(Decode(*contents_.base_members, "the WAL", base_conf_));
    for (const raft::Entry& entry : contents_.entries) {
      if (entry.kind != raft::EntryKind::kConfChange) continue;
      const std::string place = absl::StrCat("log entry ", entry.id.index.value());
      PINTLE_RETURN_IF_ERROR(Decode(entry.bytes(), place, logged_conf_));
    }
    return absl::OkStatus();
  }

  absl::Status Decode(std::string_view bytes, const std::string& place,
                      std::optional<raft::ConfState>& conf) const {
    raft::ConfChange change;
    if (!raft::DecodeConfChange(bytes, change)) {
      return absl::DataLossError(absl::StrCat(
          "cannot decode the Raft membership in ", place, " of ", options_.data_dir,
          ": it is corrupt or was written by a newer version. Start that version, replace this "
          "member, or restore the cluster from a backup"));
    }
    conf = std::move(change.conf_state);
    return absl::OkStatus();
  }

  // As of the store's position, or of the log's base if the store is lost or behind that.
  raft::ConfState RecordedConf() const {
    const bool store_is_behind = applied().index < contents_.base.index || !files_.store->is_open();
    if (store_is_behind && base_conf_) return *base_conf_;
    if (stored_conf_) return *stored_conf_;
    raft::ConfState initial;
    for (const ClusterMember& member : options_.members) initial.voters.emplace_back(member.id);
    std::sort(initial.voters.begin(), initial.voters.end());
    return initial;
  }

  bool IsSoleVoter() const {
    const raft::ConfState conf = logged_conf_ ? *logged_conf_ : RecordedConf();
    return conf.voters.size() == 1 && conf.voters.front() == options_.self() && !conf.joint();
  }

  // With other members, the leader sends what is missing, and the WAL's vote floor keeps this one
  // from voting as if it had never had it.
  absl::Status CheckNothingIsLost() const {
    constexpr char kRestore[] =
        "Restore this member's data directory, or restore the cluster from a backup; starting with "
        "an empty data directory would lose votes and acknowledged entries";
    if (contents_.damaged) {
      return absl::DataLossError(absl::StrCat("the WAL in ", options_.data_dir, " is corrupt: ",
                                              contents_.findings.back(), ". ", kRestore));
    }
    if (!store_status_.ok() && contents_.base.index > raft::Index{0}) {
      return absl::DataLossError(absl::StrCat("the store in ", options_.data_dir, " is corrupt (",
                                              std::string(store_status_.message()),
                                              "), and its WAL only starts at entry ",
                                              contents_.base.index.value() + 1, ". ", kRestore));
    }
    if (applied().index < contents_.base.index) {
      return absl::DataLossError(
          absl::StrCat("the store ", files_.data_dir->store_folder(),
                       " was lost or is outdated: it ends at entry ", applied().index.value(),
                       ", and the WAL only starts at entry ", contents_.base.index.value() + 1,
                       ". Look for a set-aside-store-* beside it first. ", kRestore));
    }
    return absl::OkStatus();
  }

  // The log refills the empty store if it is whole; otherwise a snapshot does. The corrupt store
  // stays until then (store_repair.h).
  absl::Status ReplaceStore() {
    base::LogWarning("rebuilding the store: {}", store_status_.ToString());
    PINTLE_ASSIGN_OR_RETURN(const std::string folder, files_.data_dir->NewStoreFolder());
    PINTLE_RETURN_IF_ERROR(files_.store->Open(folder));
    // The corrupt store may be of the previous format.
    PINTLE_RETURN_IF_ERROR(files_.data_dir->SetFormat(storage::DataDirFormat::kSegments));
    files_.data_dir->UseNewStoreProvisionally();
    return absl::OkStatus();
  }

  Recovered Result() {
    const raft::EntryId position = applied();
    Recovered result{.raft_state = {.hard_state = contents_.hard_state,
                                    .conf_state = RecordedConf(),
                                    .applied_index = position.index,
                                    .applied_term = position.term,
                                    .base_conf = base_conf_},
                     .log = std::make_unique<raft::MemoryLog>(contents_.base),
                     .store_replaced = !store_status_.ok(),
                     .sole_voter = IsSoleVoter()};
    // The commit index is only written with the next sync, but what was applied was committed.
    raft::Index& commit_index = result.raft_state.hard_state.commit_index;
    commit_index = std::max(commit_index, position.index);
    const raft::EntryId last =
        contents_.entries.empty() ? contents_.base : contents_.entries.back().id;
    result.last_index = std::max(last.index, position.index);
    for (const raft::Entry& entry : contents_.entries) {
      if (entry.id.index > commit_index && ChangesAuth(entry))
        result.last_auth_change = entry.id.index;
    }
    result.recovered_as = TimelineOfLoggedRecovery(options_.member_id, contents_.entries);
    result.log->Append(contents_.entries);
    // Now rather than at the first tick, to free the memory.
    DropOldEntries(*result.log, CanSendSnapshot() ? position.index : raft::Index{}, raft::kMaxIndex,
                   options_.retention);
    result.log_is_whole = result.log->FirstIndex() == raft::Index{1};
    result.founds_cluster =
        result.last_index == raft::Index{} && !result.store_replaced && !options_.members.empty();
    base::LogInfo("recovered {} log entries, store at index {}, revision {}",
                  contents_.entries.size(), position.index.value(),
                  files_.store->store().view()->revision());
    result.files = std::move(files_);
    return result;
  }

  raft::EntryId applied() const { return files_.store->position(); }
  std::optional<std::string> StoredMembership() const {
    return files_.store->is_open() ? files_.store->store().GetMeta(kConfStateMeta) : std::nullopt;
  }
  // Until it can, followers catch up from the log alone, so no entry may be dropped.
  bool CanSendSnapshot() const { return StoredMembership().has_value(); }

  const MemberOptions& options_;
  const MemberEnvironment& environment_;
  MemberFiles files_;
  absl::Status store_status_;
  storage::WalContents contents_;
  std::optional<raft::ConfState> stored_conf_, base_conf_, logged_conf_;
};

}  // namespace

absl::StatusOr<Recovered> Recover(const MemberOptions& options,
                                  const MemberEnvironment& environment) {
  return Recovery(options, environment).Run();
}

}  // namespace pintle::server::replica

#include "server/cli/salvage/salvage.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "kv/store.h"
#include "raft/membership.h"
#include "server/cli/core/plan.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/scratch.h"
#include "server/cli/salvage/log_replay.h"
#include "server/cli/salvage/sources.h"
#include "server/convert/backup/backup_file.h"
#include "server/replica/member/replica_node.h"
#include "server/storage/store/unlisted_segments.h"

namespace pintle::server::cli {
namespace {

absl::Status CheckSalvageTarget(const std::string& file, const Config& config,
                                const DamagedMember& member) {
  const auto resolved = [](const std::string& path) {
    std::error_code ignored;
    return std::filesystem::weakly_canonical(storage::AbsolutePath(path), ignored).string() + "/";
  };
  if (member.disk->Exists(file)) return Obstacle(file + " exists", "Name a new file.");
  for (const std::string& directory : {config.data_dir, config.wal_dir, member.log_folder}) {
    if (!directory.empty() && resolved(file).starts_with(resolved(directory)))
      return Obstacle(absl::StrCat(file, " is in ", directory), "Name a file on another disk.");
  }
  return member.disk->FreeBytes(storage::ParentOf(file)).status();
}

absl::StatusOr<MissingRecords> GatherRecords(DamagedMember& member, const SalvageRequest& request,
                                             SourceEnds& ends) {
  absl::StatusOr<MissingRecords> missing = MissingRecords::Find(member);
  if ((!missing.ok() || missing->any_lost() || member.has_diverged) && member.HasWholeLog()) {
    Say("The store is damaged, but the WAL has all of its writes.");
    member.ForgetStore();
    missing = MissingRecords::Find(member);
  }
  PINTLE_RETURN_IF_ERROR(missing.status());
  SearchIndexFile(member, *missing);
  if (request.own_archive) {
    const absl::Status searched = SearchPast(*request.own_archive, member, *missing, ends);
    if (!searched.ok()) Warn(absl::StrCat("not using the archive: ", searched.message()));
  }
  for (const PastSource& source : request.sources)
    PINTLE_RETURN_IF_ERROR(SearchPast(source, member, *missing, ends));
  return missing;
}

// Steps 2 to 4.
class SalvagedStore {
 public:
  SalvagedStore(const DamagedMember& member, kv::Backend& backend)
      : member_(member), backend_(backend) {
    replica::SystemRandom random;
    placeholder_ = absl::StrCat("lost ", random.Next(), " ", random.Next());
  }

  absl::StatusOr<Losses> Build(const MissingRecords& missing, const SourceEnds& ends) {
    losses_.spans = missing.unknown_spans();
    losses_.maybe_missing = missing.UnconfirmedKeys();
    // A compaction leaves no version that a record up to its revision has replaced.
    if (!losses_.spans.empty() && losses_.spans.back().last.main > member_.finished_compaction)
      outdated_before_ = losses_.spans.back().last.main;
    if (member_.has_diverged)
      losses_.others.emplace_back("the store differs from the majority's. Any key may be wrong.");
    PINTLE_RETURN_IF_ERROR(missing.Fill(backend_, placeholder_));
    PINTLE_ASSIGN_OR_RETURN(store_, kv::Store::Open(backend_, {}));
    PINTLE_ASSIGN_OR_RETURN(const int64_t doubtful_entries, ReplayLog());
    PINTLE_RETURN_IF_ERROR(NoteUnusedSegments(doubtful_entries));
    NoteLaterWrites(ends, doubtful_entries);
    PINTLE_RETURN_IF_ERROR(FinishCompaction());
    PINTLE_RETURN_IF_ERROR(FindLosses());
    if (losses_.any()) {
      PINTLE_RETURN_IF_ERROR(RemoveHoles(doubtful_entries));
      BeginOwnEpoch();
    }
    return std::move(losses_);
  }

  int64_t revision() const { return store_->applied_revision(); }
  const replica::EpochChain& epochs() const { return epochs_; }
  // Otherwise the others may have acknowledged writes that this member never got.
  bool IsOnlyVoter() const {
    const std::string bytes = store_->GetMeta(replica::kConfStateMeta).value_or("");
    raft::ConfChange change;
    return raft::DecodeConfChange(bytes, change) && change.conf_state.voters.size() == 1 &&
           change.conf_state.learners.empty() && !change.conf_state.joint();
  }

 private:
  // Also entries that are not known to be committed: they may have been acknowledged.
  absl::StatusOr<int64_t> ReplayLog() {
    const storage::WalContents& log = member_.log;
    const uint64_t stored = member_.state.sequence.value();
    const bool continues_store = log.base.index.value() <= stored;
    LogReplay replay(*store_, member_.origin.cluster_id, placeholder_, outdated_before_, losses_);
    for (const raft::Entry& entry : log.entries) {
      const uint64_t index = entry.id.index.value();
      // A crash during a snapshot's installation leaves the entries that it replaces.
      const bool is_replaced =
          index == stored && member_.state.term != 0 && entry.id.term.value() != member_.state.term;
      if (!continues_store || is_replaced) break;
      if (index > stored) PINTLE_RETURN_IF_ERROR(replay.Apply(entry));
    }
    // Damage to the last write looks like a torn write, but that one may have been acknowledged.
    const raft::EntryId last{raft::Term(store_->term()), raft::Index(store_->sequence().value())};
    if (log.damaged || log.hard_state.vote_floor > last || log.created || !continues_store) {
      losses_.others.push_back(absl::StrCat(
          "any writes after revision ", revision(), ", deletions included. The WAL in ",
          member_.log_folder, " has no usable entry ", store_->sequence().value() + 1,
          log.findings.empty() ? "" : ": ", absl::StrJoin(log.findings, "; ")));
    }
    exact_through_ = std::min(replay.exact_through(), revision());
    PINTLE_ASSIGN_OR_RETURN(epochs_, replica::ReadEpochChain(*backend_.NewSnapshot()));
    return replay.doubtful_entries();
  }

  absl::Status NoteUnusedSegments(int64_t doubtful_entries) {
    storage::FileSystem& disk = *member_.disk;
    PINTLE_ASSIGN_OR_RETURN(auto unused, storage::UnlistedSegmentsIn(disk, member_.store_folder));
    const std::string parent = storage::ParentOf(member_.store_folder);
    PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.List(parent));
    for (const std::string& name : names) {
      if (name.starts_with(storage::kSetAsideSegment))
        unused.try_emplace(absl::StrCat(parent, "/", name));
    }
    for (const auto& [path, last] : unused) {
      if (last != kv::kLastRevision && last.main > revision() + doubtful_entries) {
        losses_.others.push_back(absl::StrCat(
            "the later records in ", path, ", which the manifest does not list. Keep that file."));
      } else if (!storage::IsRedundantSegment(disk, path, backend_, /*was_ahead=*/false)) {
        Warn(absl::StrCat("keep ", path, ": it may hold records that the backup lacks"));
      }
    }
    return absl::OkStatus();
  }

  void NoteLaterWrites(const SourceEnds& ends, int64_t doubtful_entries) {
    replica::Timeline timeline;
    const std::optional<std::string> stored = store_->GetMeta(replica::kTimelineMeta);
    if (!stored || !DecodeTimeline(*stored, timeline)) timeline = member_.origin.timeline;
    const SourceEnd* furthest =
        FindLaterWrites(ends, epochs_, timeline, revision(), doubtful_entries);
    if (furthest == nullptr) return;
    losses_.others.push_back(absl::StrCat("revisions ", revision() + 1, " to ", furthest->revision,
                                          ". They are in ", furthest->name,
                                          "; restore that instead."));
  }

  // A store with losses is no state that the member's history ever had.
  void BeginOwnEpoch() {
    if (epochs_.empty()) return;
    epochs_ = epochs_.UntilRevision(exact_through_);
    epochs_.Begin({.id = replica::SystemRandom().Next() | 1,
                   .reason = replica::Epoch::Reason::kRecovery,
                   .term = store_->term(),
                   .start = {store_->sequence().value(), revision()},
                   .began = absl::Now()});
  }

  absl::Status FinishCompaction() {
    while (!store_->compacted()) PINTLE_RETURN_IF_ERROR(store_->CompactSlice().status());
    return absl::OkStatus();
  }

  absl::Status FindLosses() {
    const auto visit = [&](std::string_view record_key, std::string_view value) {
      const kv::RecordId id = kv::ParseRecordKey(record_key).value_or(kv::RecordId());
      kv::KeyValueView pair;
      kv::ParseKeyValue(value, pair);
      const std::string key(pair.key);
      losses_.maybe_missing.erase(key);
      losses_.maybe_outdated.erase(key);
      if (auto replaced = losses_.values.extract(key)) {
        losses_.old_versions.insert(std::move(replaced));
        placeholders_.erase(key);
        whole_from_ = id.revision.main;
      }
      if (pair.value == placeholder_) {
        losses_.values[key] = id.revision.main;
        placeholders_[key] = {
            .main = id.revision.main,
            .sub = static_cast<uint32_t>(id.revision.sub),
            .bytes = static_cast<uint32_t>(record_key.size() + value.size()) & 0x7fffffffU};
      } else if (!id.tombstone && id.revision.main < outdated_before_) {
        losses_.maybe_outdated[key] = id.revision.main;
      }
      return true;
    };
    return backend_.NewSnapshot()->Scan(kv::FirstRecordKey(0), kv::kFirstStateKey, visit);
  }

  // A client that has seen a lost key gets no event for its disappearance, so its watch must fail.
  // That resumes one revision after the member's last, which therefore has to be compacted too.
  absl::Status RemoveHoles(int64_t doubtful_entries) {
    if (losses_.affects_current_state() ||
        !store_->Apply(kv::CompactRequest{whole_from_}).result.ok())
      store_->RaiseRevision(revision() + doubtful_entries + 2);
    PINTLE_RETURN_IF_ERROR(
        store_->Write(kv::Sequence(store_->sequence().value() + 1), store_->term()));
    store_->Publish();
    PINTLE_RETURN_IF_ERROR(FinishCompaction());
    Say(absl::StrCat("Compacted the history before revision ", store_->finished_compaction(),
                     ", because it is incomplete."));
    auto dead = std::make_shared<std::deque<kv::DeadRecord>>();
    for (const auto& [key, record] : placeholders_) dead->push_back(record);
    return backend_.Apply({.dead = std::move(dead)});
  }

  const DamagedMember& member_;
  kv::Backend& backend_;
  std::string placeholder_;
  std::unique_ptr<kv::Store> store_;
  Losses losses_;
  replica::EpochChain epochs_;
  int64_t exact_through_ = 0;  // as in LogReplay
  int64_t outdated_before_ = 0;
  int64_t whole_from_ = 0;  // the revision that replaced the last lost version
  std::map<std::string, kv::DeadRecord> placeholders_;  // of `losses_.values`
};

}  // namespace

absl::StatusOr<Losses> Salvage(const Config& config, const SalvageRequest& request) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<DamagedMember> member, DamagedMember::Open(config));
  PINTLE_RETURN_IF_ERROR(CheckSalvageTarget(request.file, config, *member));
  SourceEnds ends;
  PINTLE_ASSIGN_OR_RETURN(const MissingRecords missing, GatherRecords(*member, request, ends));
  if (Interrupted()) return absl::CancelledError("interrupted");
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Scratch> scratch, Scratch::Create());
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Backend> backend,
                          scratch->OpenStore(scratch->PathOf("store")));
  SalvagedStore store(*member, *backend);
  PINTLE_ASSIGN_OR_RETURN(Losses losses, store.Build(missing, ends));
  const backup::BackupOrigin origin{.time = absl::Now(),
                                    .cluster_id = member->origin.cluster_id,
                                    .member = config.name,
                                    .had_leader = store.IsOnlyVoter(),
                                    .epochs = store.epochs()};
  PINTLE_RETURN_IF_ERROR(
      backup::WriteBackupFile(*member->disk, backend->NewSnapshot(), origin, request.file));
  Say(absl::StrCat("Saved revision ", store.revision(), " as ", request.file, "."));
  if (!store.IsOnlyVoter()) Warn("other members may have later writes");
  return losses;
}

}  // namespace pintle::server::cli

#include "server/cli/past/backup_past.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/archive/reader/replayed_changes.h"
#include "server/cli/client/download.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/backup_place.h"
#include "server/cli/past/scratch.h"
#include "server/convert/backup/etcd_schema.h"
#include "server/convert/backup/origin.h"
#include "server/convert/backup/store_filler.h"

namespace pintle::server::cli {
namespace {

class BackupPast final : public Past {
 public:
  absl::Status Download(Client& store) {
    PINTLE_ASSIGN_OR_RETURN(download_, Scratch::Create());
    PINTLE_RETURN_IF_ERROR(DownloadSnapshot(store, download_->PathOf("store"), TerminalProgress()));
    return Load(download_->PathOf("store"));
  }

  absl::Status Fetch(const BackupPlace& place) {
    path_ = place.text;
    PINTLE_ASSIGN_OR_RETURN(const std::string path, place.Fetch(download_));
    return Load(path);
  }

  absl::Status Load(const std::string& path) {
    PINTLE_ASSIGN_OR_RETURN(snapshot_,
                            backup::EtcdSnapshot::Open(*files_, path, backup::HashCheck::kIfPresent,
                                                       TerminalProgress()));
    const backup::BoltReader& database = snapshot_->database();
    PINTLE_ASSIGN_OR_RETURN(const backup::SnapshotStatus status,
                            backup::StatusOf(*snapshot_, TerminalProgress()));
    PINTLE_ASSIGN_OR_RETURN(const std::optional<backup::BackupOrigin> origin,
                            backup::ReadOrigin(database));
    state_.time = origin ? origin->time : absl::InfiniteFuture();
    if (origin) {
      state_.origin = {.cluster_id = origin->cluster_id,
                       .timeline = origin->timeline,
                       .data_dirs = origin->data_dirs,
                       .epochs = origin->epochs};
    }
    PINTLE_ASSIGN_OR_RETURN(state_.origin.level, backup::LevelToRestore(database));
    PINTLE_RETURN_IF_ERROR(database.ForEach(backup::kMetaBucket, [&](auto key, auto value) {
      const std::optional<kv::RecordId> id = backup::ParseEtcdRecordKey(value);
      if (id && (key == backup::kScheduledCompactionName || key == backup::kFinishedCompactionName))
        state_.first_readable = std::max(state_.first_readable, id->revision.main);
      return absl::OkStatus();
    }));
    revision_ = std::max(status.revision, state_.first_readable);
    return absl::OkStatus();
  }

  std::string name() const override { return path_.empty() ? "store's history" : "backup"; }

  absl::StatusOr<archive::Moment> Find(const archive::When& when) const override {
    const int64_t revision = when.revision.value_or(revision_);
    if (!when.time && revision >= state_.first_readable && revision <= revision_)
      return archive::Moment{.revision = revision};
    return absl::OutOfRangeError(absl::StrCat(
        is_backup() ? path_ + " is a backup of" : "the member has no archive, and its store has",
        " the revisions ", state_.first_readable, " to ", revision_, ", without their times"));
  }

  const archive::ChangeSource& changes() const override { return changes_; }

  absl::StatusOr<archive::Values> ValuesAt(const archive::Moment& moment,
                                           const archive::KeyFilter& keys) const override {
    return changes_.ValuesAt(moment.revision, keys);
  }

  std::vector<undo::DroppedWrites> Dropped() const override { return {}; }

  absl::StatusOr<int64_t> RevisionAt(const archive::When& when) const override {
    if (when.time && !is_backup()) return Find(when).status();
    if (when.time) return *when.time < state_.time ? 0 : revision_;
    return std::min(when.revision.value_or(revision_), revision_);
  }

  absl::StatusOr<int64_t> LatestRevisionAt(const archive::When& when,
                                           int64_t earliest) const override {
    return archive::LatestRevisionInCopy(when, earliest, revision_);
  }

  std::vector<archive::Moment> Generations() const override { return {{.revision = revision_}}; }

  absl::StatusOr<archive::Replayed> Replay(const archive::Moment& moment, bool /*skips_base*/,
                                           const archive::VisitChange& visit) const override {
    PINTLE_RETURN_IF_ERROR(
        snapshot_->database().ForEach(backup::kKeyBucket, [&](auto key, auto value) {
          if (Interrupted()) return absl::CancelledError("interrupted");
          const std::optional<kv::RecordId> id = backup::ParseEtcdRecordKey(key);
          // An empty record only sets the revision.
          if (id && (id->revision.main > moment.revision || value.empty())) return absl::OkStatus();
          archive::Change change{.encoded = value, .time = state_.time};
          if (!id || !kv::ParseKeyValue(value, change.pair))
            return absl::DataLossError(path_ + " has a corrupt record");
          change.id = *id;
          return visit(change);
        }));
    return state_;
  }

  absl::StatusOr<archive::Replayed> Fill(const archive::Moment& moment,
                                         kv::Backend& backend) const override {
    if (moment.revision != revision_) {
      return absl::InvalidArgumentError(
          "a backup is used whole, without --at; `etcdctl get --rev` reads its earlier revisions");
    }
    const backup::StoreBeginning beginning{.position = {raft::Term(1), raft::Index(1)},
                                           .level = state_.origin.level};
    const auto go_on = [](const char*, uint64_t, uint64_t) {
      return Interrupted() ? absl::CancelledError("interrupted") : absl::OkStatus();
    };
    PINTLE_RETURN_IF_ERROR(backup::FillStore(backend, *snapshot_, beginning, go_on).status());
    return state_;
  }

  absl::StatusOr<uint64_t> ClusterId() const override { return state_.origin.cluster_id; }
  absl::StatusOr<bool> AwaitRevision(int64_t /*revision*/) override { return true; }

 private:
  std::unique_ptr<Scratch> download_;
  const std::unique_ptr<storage::FileSystem> files_ = storage::MakePosixFileSystem();
  std::string path_;  // of a backup, or its URL
  std::unique_ptr<backup::EtcdSnapshot> snapshot_;
  archive::Replayed state_;
  int64_t revision_ = 1;
  const archive::ReplayedChanges changes_{[this](int64_t through, const archive::VisitChange& visit)
                                              -> absl::StatusOr<archive::Extent> {
    PINTLE_RETURN_IF_ERROR(Replay({.revision = through}, false, visit).status());
    return archive::Extent{.last_revision = std::min(through, revision_), .last_time = state_.time};
  }};
};

}  // namespace

absl::StatusOr<std::unique_ptr<Past>> OpenBackupPast(const PastSource& source) {
  PINTLE_ASSIGN_OR_RETURN(const BackupPlace place, BackupPlace::At(source));
  if (place.is_stamped) return absl::NotFoundError(source.from + " names no backup");
  auto past = std::make_unique<BackupPast>();
  PINTLE_RETURN_IF_ERROR(past->Fetch(place));
  return past;
}

absl::StatusOr<std::unique_ptr<Past>> OpenStorePast(Client& store) {
  auto past = std::make_unique<BackupPast>();
  PINTLE_RETURN_IF_ERROR(past->Download(store));
  return past;
}

}  // namespace pintle::server::cli

// The Past of an archive.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "server/archive/reader/archived_changes.h"
#include "server/archive/reader/fold.h"
#include "server/cli/core/plan.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/past_source.h"

namespace pintle::server::cli {
namespace {

class ArchivePast final : public Past {
 public:
  ArchivePast(std::unique_ptr<archive::ArchiveFiles> files, archive::Catalog catalog,
              bool accepts_loss)
      : files_(std::move(files)), catalog_(std::move(catalog)), accepts_loss_(accepts_loss) {}

  std::string name() const override { return "archive"; }

  absl::StatusOr<archive::Moment> Find(const archive::When& when) const override {
    archive::When wanted = when;
    wanted.accepts_loss = accepts_loss_;
    absl::StatusOr<archive::Moment> moment = catalog_.Find(wanted);
    if (moment.ok() && !moment->warning.empty()) files_->Warn(moment->warning);
    return moment;
  }

  const archive::ChangeSource& changes() const override { return changes_; }

  absl::StatusOr<archive::Values> ValuesAt(const archive::Moment& moment,
                                           const archive::KeyFilter& keys) const override {
    return changes_.ValuesIn(moment, keys);
  }

  std::vector<undo::DroppedWrites> Dropped() const override {
    std::vector<undo::DroppedWrites> dropped;
    for (const archive::Stretch& each : catalog_.Dropped())
      dropped.push_back({each.series->name, each.after, each.last, each.series->last_file().time});
    return dropped;
  }

  absl::StatusOr<int64_t> RevisionAt(const archive::When& when) const override {
    PINTLE_RETURN_IF_ERROR(catalog_.rest());
    if (!when.time)
      return std::min(when.revision.value_or(INT64_MAX), catalog_.series().last_file().last);
    PINTLE_ASSIGN_OR_RETURN(const archive::Moment moment, catalog_.FindSince(when));
    if (!moment.warning.empty()) files_->Warn(moment.warning);
    const archive::FileName& first = catalog_.lineage().front().series.bases.front();
    if (moment.revision <= first.last && *when.time < first.time) return 0;
    // Among dropped writes, it is the revision that the next timeline continues.
    int64_t continued = 0;
    for (const archive::ClusterSeries::Part& part : catalog_.lineage()) {
      if (&part.series == moment.series) return std::min(moment.revision, part.last_revision);
      if (part.series.bases.front().time <= *when.time && part.last_revision != INT64_MAX)
        continued = part.last_revision;
    }
    return continued;
  }

  absl::StatusOr<int64_t> LatestRevisionAt(const archive::When& when,
                                           int64_t earliest) const override {
    return catalog_.LatestRevisionAt(when, earliest);
  }

  std::vector<archive::Moment> Generations() const override { return catalog_.Generations(); }

  absl::StatusOr<archive::Replayed> Replay(const archive::Moment& moment, bool skips_base,
                                           const archive::VisitChange& visit) const override {
    return archive::Replay(
        *files_, moment, {.skips_base = skips_base}, [&visit](const archive::Change& change) {
          return Interrupted() ? absl::CancelledError("interrupted") : visit(change);
        });
  }

  absl::StatusOr<archive::Replayed> Fill(const archive::Moment& moment,
                                         kv::Backend& backend) const override {
    archive::Fold fold(backend);
    PINTLE_ASSIGN_OR_RETURN(archive::Replayed replayed,
                            Replay(moment, /*skips_base=*/false,
                                   [&fold](const auto& change) { return fold.Add(change); }));
    if (replayed.auth_may_be_outdated && !accepts_loss_) {
      return RefuseLosses(
          {{"an unreadable file of the archive may have changed etcd's users or roles",
            "Put back the file that `pintle archive verify` names."}});
    }
    if (replayed.may_lack_revocation) {
      const std::string loss =
          "the archive has not recorded every change of etcd's users and roles around that moment, "
          "so the state may have a permission that had been revoked";
      if (!accepts_loss_)
        return RefuseLosses(
            {{loss, "Choose a later state, or check the roles after the restore."}});
      Warn(loss);
    }
    PINTLE_RETURN_IF_ERROR(fold.Finish(moment.revision, replayed));
    return replayed;
  }

  absl::StatusOr<uint64_t> ClusterId() const override {
    return catalog_.series().origin.value_or(archive::SourceCluster()).cluster_id;
  }

  absl::StatusOr<bool> AwaitRevision(int64_t revision) override {
    PINTLE_RETURN_IF_ERROR(catalog_.rest());
    const absl::Time end = base::MonotonicNow() + absl::Seconds(15);
    while (catalog_.series().last_file().last < revision && base::MonotonicNow() < end &&
           !Interrupted()) {
      absl::SleepFor(absl::Milliseconds(700));
      PINTLE_RETURN_IF_ERROR(catalog_.Refresh());
    }
    return catalog_.series().last_file().last >= revision;
  }

 private:
  const std::unique_ptr<archive::ArchiveFiles> files_;
  archive::Catalog catalog_;
  const bool accepts_loss_;
  const archive::ArchivedChanges changes_{*files_, catalog_};
};

}  // namespace

std::unique_ptr<Past> PastOfArchive(std::unique_ptr<archive::ArchiveFiles> files,
                                    archive::Catalog catalog, bool accepts_loss) {
  return std::make_unique<ArchivePast>(std::move(files), std::move(catalog), accepts_loss);
}

}  // namespace pintle::server::cli

// The Past of an archive.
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
#include "server/archive/reader/fold.h"
#include "server/archive/reader/replayed_changes.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/past.h"

namespace pintle::server::cli {
namespace {

class ArchivePast final : public Past {
 public:
  ArchivePast(std::unique_ptr<archive::ArchiveFiles> files, archive::Catalog catalog)
      : files_(std::move(files)), catalog_(std::move(catalog)) {}

  bool is_backup() const override { return false; }

  absl::StatusOr<archive::Moment> Find(const archive::When& when) const override {
    absl::StatusOr<archive::Moment> moment = catalog_.Find(when);
    if (moment.ok() && !moment->warning.empty()) Warn(moment->warning);
    return moment;
  }

  const archive::ChangeSource& changes() const override { return changes_; }

  absl::StatusOr<archive::Values> ValuesAt(const archive::Moment& moment,
                                           const archive::KeyFilter& keys) const override {
    return changes_.ValuesAt(moment.revision, keys);
  }

  std::vector<DroppedWrites> Dropped() const override { return {}; }

  absl::StatusOr<int64_t> RevisionAt(const archive::When& when) const override {
    const std::vector<archive::Moment> all = Generations();
    if (!when.time) return std::min(when.revision.value_or(INT64_MAX), all.back().revision);
    if (*when.time < all.front().base.time) return 0;
    return catalog_.Find(when).value_or(all.back()).revision;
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
    PINTLE_RETURN_IF_ERROR(fold.Finish(moment.revision, replayed));
    return replayed;
  }

  absl::Status CheckNothingFollows(const archive::Moment& end) const override {
    for (const archive::Interval& interval : end.series->intervals) {
      if (interval.end.last == end.revision)
        return catalog_.CheckNothingFollows(*end.series, interval.end);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<bool> AwaitRevision(int64_t revision) override {
    const absl::Time end = base::MonotonicNow() + absl::Seconds(15);
    while (catalog_.series().last_file().last < revision && base::MonotonicNow() < end &&
           !Interrupted()) {
      absl::SleepFor(absl::Milliseconds(700));
      PINTLE_RETURN_IF_ERROR(catalog_.Refresh());
    }
    return catalog_.series().newest().last >= revision;
  }

 private:
  const std::unique_ptr<archive::ArchiveFiles> files_;
  archive::Catalog catalog_;
  const archive::ReplayedChanges changes_{[this](int64_t through, const archive::VisitChange& visit)
                                              -> absl::StatusOr<archive::Extent> {
    archive::Extent extent;
    for (archive::Moment each : Generations()) {
      each.revision = std::min(each.revision, through);
      const auto if_new = [&](const archive::Change& change) {
        return change.id.revision.main > extent.last_revision ? visit(change) : absl::OkStatus();
      };
      PINTLE_ASSIGN_OR_RETURN(const archive::Replayed state, Replay(each, false, if_new));
      extent = {.last_revision = each.revision, .last_time = state.time};
    }
    return extent;
  }};
};

}  // namespace

std::unique_ptr<Past> PastOfArchive(std::unique_ptr<archive::ArchiveFiles> files,
                                    archive::Catalog catalog) {
  return std::make_unique<ArchivePast>(std::move(files), std::move(catalog));
}

}  // namespace pintle::server::cli

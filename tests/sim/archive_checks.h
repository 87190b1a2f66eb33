// ArchiveChecks: compares what the readers make of a location with one history of the model.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/archive/reader/catalog.h"
#include "tests/sim/archive_clocks.h"
#include "tests/sim/archive_location.h"
#include "tests/sim/archive_model.h"
#include "tests/sim/simulation.h"

namespace pintle::sim {

class ArchiveChecks {
 public:
  struct Dependencies {
    ArchiveLocation& location;  // it must not change meanwhile
    const WrongClocks& clocks;
    absl::Time now;
    SimRandom& random;
    Outcome& outcome;  // counts the comparisons
  };
  ArchiveChecks(const Dependencies& dependencies, const History& history)
      : deps_(dependencies), history_(history) {}

  // `--series` with this name must restore the history's present state, with users and leases.
  absl::Status CheckCurrent(const std::string& series);
  // A sample of revisions, times and changes. `owns_series`: a clone may have written to its
  // series, and the plain name must still mean this history.
  absl::Status CheckSample(bool owns_series);
  // Without `--series`, a reader must restore this history, or else ask for one.
  absl::Status CheckUnnamed(bool may_ask);

 private:
  using Catalog = server::archive::Catalog;
  using Moment = server::archive::Moment;
  using Run = ArchiveLocation::Run;
  // The states that a history may have had at one time, as indexes of its log.
  struct Bounds {
    size_t first = 0;
    size_t last = 0;
  };

  absl::Status CheckLatest(const Catalog& catalog);
  absl::Status CheckCatalog(const Catalog& catalog);
  absl::Status CheckRevision(const Catalog& catalog, int64_t revision);
  absl::Status CheckInOwnSeries(const Run& run, int64_t revision);
  absl::Status CheckChanges(const Catalog& catalog, const Run& run);
  absl::Status CheckMoment(const Moment& moment, const History& history,
                           Bounds bounds = {0, SIZE_MAX});
  bool MustReach(const Run& run) const;
  bool IsRecovered() const { return history_.kind == History::Kind::kRecovered; }

  // In archive_time_checks.cc.
  absl::Time DrawTime();
  absl::Status CheckTime(const Catalog& catalog, absl::Time time);
  absl::Status CheckRefusal(const absl::Status& refusal, absl::Time time);
  std::vector<const History*> HistoriesAt(absl::Time time) const;
  bool MayMislead(absl::Time time) const;
  bool MayRefuse(absl::Time time) const;
  const Run* RunAt(absl::Time time) const;
  static Bounds BoundsAt(const History& history, absl::Time time);

  const Dependencies deps_;
  const History& history_;
  const server::archive::ArchiveFiles files_ = deps_.location.Open();
  const ArchiveLocation::Runs runs_ = deps_.location.RunsOf(history_);
  const bool is_damaged_ = deps_.location.is_damaged();
};

// A removal by a member of `remover` may take nothing that was a history's state after
// `kept_since`, and no file of another history, unless a recovery has ended that before.
class RemovalCheck {
 public:
  // Before the removal.
  RemovalCheck(const ArchiveModel& model, const ArchiveLocation& location);
  absl::Status Check(const History& remover, const std::vector<std::string>& paths,
                     absl::Time kept_since) const;

 private:
  const ArchiveModel& model_;
  const ArchiveLocation& location_;
  std::vector<ArchiveLocation::Runs> before_;  // for each history
};

}  // namespace pintle::sim

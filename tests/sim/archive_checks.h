// ArchiveChecks: compares what the readers make of a location with the model.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/archive/reader/catalog.h"
#include "tests/sim/archive_location.h"
#include "tests/sim/archive_model.h"
#include "tests/sim/simulation.h"

namespace pintle::sim {

class ArchiveChecks {
 public:
  // The location must not change meanwhile. `outcome` counts the comparisons.
  ArchiveChecks(const ArchiveModel& model, ArchiveLocation& location, absl::Time now,
                SimRandom& random, Outcome& outcome)
      : model_(model), location_(location), now_(now), random_(random), outcome_(outcome) {}

  // A sample of revisions, times and changes. `live`: the timelines that have gone on. Of two, a
  // reader has to name one.
  absl::Status CheckSample(const std::vector<uint64_t>& live);

 private:
  using Catalog = server::archive::Catalog;

  absl::Status CheckRefusal(const absl::Status& refusal);
  absl::Status CheckTimeline(const Catalog& catalog, uint64_t timeline);
  absl::Status CheckLatest(const Catalog& catalog);
  absl::Status CheckRevision(const Catalog& catalog, uint64_t timeline, int64_t revision);
  absl::Status CheckTime(const Catalog& catalog, uint64_t timeline, absl::Time time);
  bool MayFail(uint64_t timeline, absl::Time time, const absl::Status& failure) const;
  bool IsSuperseded(uint64_t timeline, absl::Time time) const;
  bool LooksLikeShutdown(const server::archive::Moment& moment, absl::Time time) const;
  absl::Status CheckChanges(const Catalog& catalog, const ArchiveLocation::Run& run);
  absl::Status CheckMoment(const server::archive::Moment& moment);
  absl::Status CheckInSeries(const std::string& series, int64_t revision);

  const ArchiveModel& model_;
  ArchiveLocation& location_;
  const absl::Time now_;
  SimRandom& random_;
  Outcome& outcome_;
  const server::archive::ArchiveFiles files_ = location_.Open();
  const std::vector<ArchiveLocation::Run> runs_ = location_.RunsWithoutOvertaken();
  const std::vector<ArchiveLocation::Run> overtaken_ = location_.OvertakenRuns();
  uint64_t chosen_ = 0;  // the timeline that the catalog under test must follow
};

// The newest state must be the member's, with its users and leases.
absl::Status CheckNewestArchived(const server::archive::ArchiveFiles& files,
                                 const std::string& series, const kv::ReadView& view);

// Whatever was the current state after `kept_since` must still be there.
absl::Status CheckRemovals(const ArchiveModel& model,
                           const std::vector<ArchiveLocation::Run>& before,
                           const std::vector<ArchiveLocation::Run>& after, absl::Time kept_since);

}  // namespace pintle::sim

// How far a salvage trusts a backup or an archive to have the damaged member's history. Pure. An
// error says why the source is not used.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/format/contents.h"
#include "server/replica/lineage/epoch_chain.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::cli {

// How far a source reaches. It may reveal lost writes that left no trace in the WAL.
struct SourceEnd {
  std::string name;
  int64_t revision = 0;
  archive::SourceCluster origin;
};
using SourceEnds = std::vector<SourceEnd>;

// Up to which revision a source can have the member's history.
struct SharedPast {
  int64_t revision = INT64_MAX;
  bool is_certain = false;  // otherwise it also needs a record in common with the store
};

// `by_timelines`: the result of SharedByTimelines, which counts only if the epochs cannot tell.
absl::StatusOr<SharedPast> DecideSharedPast(const replica::EpochChain& own,
                                            const replica::EpochChain& source,
                                            const absl::StatusOr<SharedPast>& by_timelines,
                                            bool accepts_loss);

// Before any record is taken from the source.
absl::Status CheckSourceIsProven(const SharedPast& shared, bool has_common_record,
                                 bool accepts_loss);

// The source that continues the salvaged store the furthest; null: none has later writes. The store
// is at `revision`, which is too low by at most `doubtful_entries`.
const SourceEnd* FindLaterWrites(const SourceEnds& ends, const replica::EpochChain& epochs,
                                 const replica::Timeline& timeline, int64_t revision,
                                 int64_t doubtful_entries);

}  // namespace pintle::server::cli

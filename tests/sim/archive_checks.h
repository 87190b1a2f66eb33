// ArchiveChecks: compares what an archive restores with what the members' stores held.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/archive/reader/catalog.h"
#include "tests/sim/random.h"
#include "tests/sim/sim_member.h"

namespace pintle::sim {

class ArchiveChecks {
 public:
  // Notes every revision of the member that is new, and can be read.
  absl::Status Observe(const SimMember& machine);

  // Of a sample of revisions and times, each must give the noted state, or lie outside the
  // series' intervals.
  absl::Status CheckSeries(const server::archive::ArchiveFiles& files, const std::string& series,
                           SimRandom& random);
  // The newest state must be the member's, with its users.
  static absl::Status CheckNewest(const server::archive::ArchiveFiles& files,
                                  const std::string& series, const kv::ReadView& view);

  uint64_t compared() const { return compared_; }

 private:
  struct State {
    std::string pairs;
    absl::Time earliest;  // it did not exist before this
  };

  absl::Status CheckMoment(const server::archive::ArchiveFiles& files,
                           const server::archive::Moment& moment);

  std::map<std::pair<uint64_t, int64_t>, State> states_;  // by timeline and revision
  std::map<std::pair<uint64_t, SimMember::Place>, int64_t> observed_;
  uint64_t compared_ = 0;
};

}  // namespace pintle::sim

// ArchiveModel: the states that the members' stores have had, and when, in true time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "tests/sim/sim_member.h"

namespace pintle::sim {

// By key: the PairText.
using ModelPairs = std::map<std::string, std::string>;
template <typename Pair>
std::string PairText(const Pair& pair) {
  return absl::StrCat(std::string(pair.value), "/", pair.create_revision, "/", pair.mod_revision,
                      "/", pair.version, "/", pair.lease.value());
}
absl::StatusOr<ModelPairs> PairsAt(const kv::ReadView& view, int64_t revision);

class ArchiveModel {
 public:
  struct State {
    std::optional<ModelPairs> pairs;  // nullopt: compacted in the batch that wrote it
    // Every member that was in step has applied it between these.
    absl::Time earliest;
    absl::Time latest;
  };
  using States = std::map<int64_t, State>;  // by revision

  struct WrongClock {
    absl::Duration error;
    absl::Time from;
    std::vector<SimMember::Place> places;
    absl::Time to = absl::InfiniteFuture();
    absl::Time last_upload = absl::InfinitePast();  // by one of these members, since `from`
  };

  // Notes every revision of the member that is new.
  absl::Status Observe(const SimMember& machine, absl::Time now);

  const States& StatesOf(uint64_t timeline) const { return timelines_.at(timeline); }
  // Null: they are unknown.
  const ModelPairs* PairsOf(uint64_t timeline, int64_t revision) const;
  // The last revision of this timeline that a recovery has certainly kept.
  int64_t LastContinued(uint64_t timeline) const { return continued_.at(timeline); }
  // The timeline that this one was recovered from, or 0.
  uint64_t ParentOf(uint64_t timeline) const { return parents_.at(timeline); }
  // The first and the last revision that a member may have had between these times.
  std::pair<int64_t, int64_t> RevisionsDuring(uint64_t timeline, absl::Time from,
                                              absl::Time to) const;

  std::vector<WrongClock> wrong_clocks;

 private:
  struct Observed {
    int64_t revision = 0;
    absl::Time time;
  };

  std::map<uint64_t, States> timelines_;
  std::map<uint64_t, int64_t> continued_;
  std::map<uint64_t, uint64_t> parents_;
  std::map<std::pair<uint64_t, SimMember::Place>, Observed> observed_;
};

}  // namespace pintle::sim

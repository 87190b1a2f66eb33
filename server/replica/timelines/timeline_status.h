// TimelineStatus: what a member says about its timeline, its history and its quorum. Peers exchange
// it in every handshake and once a second, and decide by it which side of a fork stops
// (fork_rules.h). A plain value; encodings: timeline_status_codec.h.
//
// A timeline is the life of a cluster from its founding, a recovery or a restore. A history is the
// sequence of committed entries; a disk that is rolled back can give one timeline two of them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "server/replica/lineage/log_epochs.h"
#include "server/replica/membership/timeline.h"

namespace pintle::server::replica {

// For how long a timeline has had a quorum. A pause above kMaxPause ends the run, and so does a
// restart of all members at once, because only running members remember it.
struct ServingRun {
  static constexpr absl::Duration kMaxPause = absl::Seconds(30);

  absl::Duration length;  // from its beginning until now
  absl::Duration pause;   // since the timeline last had a quorum
};

struct TimelineStatus {
  static constexpr size_t kMaxApart = 16;

  // One entry of the member list.
  struct Listed {
    uint64_t id = 0;
    uint32_t address = 0;     // a checksum of its peer URL
    uint64_t data_dir = 0;    // the low half of that ID; 0: the member has never joined
    bool is_founder = false;  // its ID follows from the sender's --initial-cluster
  };

  uint64_t cluster_id = 0;
  ClusterMember member{};    // the sender's ID, name, peer URLs and data directory
  Timeline timeline{};       // without `dropped`; its ID is 0 if the member does not know it yet
  bool is_complete = false;  // the store is on that timeline, so what follows is valid
  int64_t revision = 0;
  std::vector<uint64_t> voters{};
  bool is_alone = false;    // its cluster has no other member
  bool in_step = false;     // it is part of a quorum now
  bool is_settled = false;  // it has run for long enough to learn `run` from its peers
  // nullopt: as far as the member knows, its timeline has had no quorum within kMaxPause.
  std::optional<ServingRun> run{};
  // `pintle member resume` has chosen this timeline over `rival`. The latest choice has the highest
  // round.
  uint64_t rival = 0;
  uint64_t round = 0;
  absl::Duration age{};           // of the timeline: a lower bound, by monotonic clocks
  std::vector<uint64_t> apart{};  // the timelines that serve beside this one, oldest first
  LogEpochs epochs{};
  raft::Term last_term{};        // of the log's last entry
  raft::Term refuted_term{};     // its leader lacked entries that this member has committed
  std::vector<Listed> listed{};  // empty in the files of release 1.2.0
  // Since the member started without data. Unlike `age`, it includes the time around reboots.
  // nullopt: an earlier release or another program has created the data, or a clock has gone back.
  std::optional<absl::Duration> data_age{};
  uint64_t token = 0;            // with which this data first ran (membership/member_ids.h)
  bool restored_latest = false;  // its restore was meant to give the archive's newest state

  // The round in which the operator has last chosen this timeline over the other; 0: never.
  uint64_t RoundAgainst(const TimelineStatus& other) const {
    return rival == other.timeline.id ? round : 0;
  }
  // The operator's latest choice between the two is this side.
  bool IsChosenOver(const TimelineStatus& other) const {
    return RoundAgainst(other) > other.RoundAgainst(*this);
  }
  // This side remembers that both keep serving, and the operator has chosen neither since.
  bool IsApartFrom(const TimelineStatus& other) const {
    return std::ranges::count(apart, other.timeline.id) > 0 &&
           RoundAgainst(other) == other.RoundAgainst(*this);
  }
};

}  // namespace pintle::server::replica

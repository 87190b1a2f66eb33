// TimelineStatus: what a member says about its timeline in every handshake, and the rule by which
// one of two timelines or histories yields. Pure; schema: proto/pintle/peer.proto.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "server/replica/lineage/log_epochs.h"
#include "server/replica/membership/timeline.h"
#include "server/replica/previous_release/history.h"

namespace pintlepb {
class TimelineStatus;
}

namespace pintle::server::replica {

// How long the member's timeline has served, without a pause longer than kMaxPause.
struct ServingRun {
  static constexpr absl::Duration kMaxPause = absl::Seconds(30);

  absl::Duration length;  // until now
  absl::Duration pause;   // at its end
};

struct TimelineStatus {
  static constexpr size_t kMaxApart = 16;

  // One entry of the member list.
  struct Listed {
    uint64_t id = 0;
    uint32_t address = 0;   // a checksum of its peer URL
    uint64_t data_dir = 0;  // the low half of that ID; 0: the member has never joined
    bool is_founder = false;
  };

  uint64_t cluster_id = 0;
  ClusterMember member{};    // its ID, name, peer URLs and data directory
  Timeline timeline{};       // without `dropped`; its ID is 0 if the member does not know it yet
  bool is_complete = false;  // the store is on that timeline, so what follows is valid
  int64_t revision = 0;
  std::vector<uint64_t> voters{};
  bool is_alone = false;
  bool in_step = false;     // with a quorum
  bool is_settled = false;  // it has had time to learn `run` from its peers
  std::optional<ServingRun> run{};
  // `pintle member resume` has chosen this timeline over `rival`. The latest choice has the highest
  // round.
  uint64_t rival = 0;
  uint64_t round = 0;
  absl::Duration age{};           // of the timeline: a lower bound, by monotonic clocks
  std::vector<uint64_t> apart{};  // the timelines that serve beside this one, oldest first
  LogEpochs epochs{};
  previous_release::History history{};
  raft::Term last_term{};        // of the log's last entry
  raft::Term refuted_term{};     // its leader lacked entries that this member has committed
  std::vector<Listed> listed{};  // release 1.2.0 sends none
  // Since the member started without data. Unlike `age`, it includes the time around reboots.
  // nullopt: an earlier release or another program has created the data, or a clock has gone back.
  std::optional<absl::Duration> data_age{};
  uint64_t token = 0;            // with which this data first ran (membership/member_ids.h)
  bool restored_latest = false;  // its restore was meant to give the archive's newest state

  // The newest entry that is known to be committed.
  raft::EntryId committed() const { return std::max(epochs.last(), history.last()); }
  bool IsApartFrom(const TimelineStatus& other) const;
  uint64_t RoundAgainst(const TimelineStatus& other) const {
    return rival == other.timeline.id ? round : 0;
  }
  std::vector<Timeline::Ancestor> lineage() const { return timeline.LineageAt(revision); }
};

pintlepb::TimelineStatus ToProto(const TimelineStatus& timeline_status);
// Lists that exceed their limits are cut.
bool FromProto(const pintlepb::TimelineStatus& in, TimelineStatus& timeline_status);
// That message, serialized.
std::string EncodeTimelineStatus(const TimelineStatus& timeline_status);
bool DecodeTimelineStatus(std::string_view bytes, TimelineStatus& timeline_status);
// The same in hex, for files.
std::string TimelineStatusLine(const TimelineStatus& timeline_status);
bool ParseTimelineStatusLine(const std::string& line, TimelineStatus& timeline_status);

// They have committed different entries, or one's log has another use of a term of the other's.
bool HaveForked(const TimelineStatus& a, const TimelineStatus& b);
// One is so far behind that nothing shows whether they have. That never counts as agreement.
bool AreIncomparable(const TimelineStatus& a, const TimelineStatus& b);
WriteCount WritesOnlyIn(const TimelineStatus& side, const TimelineStatus& other);

// One cluster, or a cluster and a restore of its backup that takes its place.
bool AreRelated(const TimelineStatus& a, const TimelineStatus& b);
// Of two different timelines, exactly one is the newer.
bool IsNewer(const TimelineStatus& a, const TimelineStatus& b);

// Timelines of nearly the same age can each take itself for the older, and both would yield. So
// only one of them judges the connections that it accepts.
bool DefersTo(const TimelineStatus& own, const TimelineStatus& other);

// What the judging member knows besides the two statuses.
struct Circumstances {
  absl::Duration grace = absl::Seconds(3);  // enough to connect to the peers, or for an election
  std::set<uint64_t> stopped{};             // the other side's members that were told to yield
  bool other_has_dialed = false;
  bool other_is_elsewhere = false;  // it has dialed, and is listed here with another URL
  bool other_is_copy = false;       // it was recovered from a member that still runs on this side
};

enum class ForkDecision : uint8_t { kUndecided, kOwnYields, kOtherYields, kApart };
// For different timelines, conflicting histories of one, or a refounding (refounding.h). A member
// yields only by its own decision. Except in a refounding, the other side must have a quorum.
ForkDecision Judge(const TimelineStatus& own, const TimelineStatus& other,
                   const Circumstances& known);

}  // namespace pintle::server::replica

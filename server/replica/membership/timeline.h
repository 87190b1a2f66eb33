// Timeline: the life of a cluster since its founding, recovery or restore. Members of different
// timelines never serve together (docs/decisions/0027). What two copies share, their epochs say.
//
// Part of the replicated state; schema: proto/pintle/state.proto. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "raft/types.h"
#include "server/replica/lineage/epoch_chain.h"
#include "server/replica/local_member.h"

namespace pintlepb {
class Timeline;
}  // namespace pintlepb

namespace pintle::server::replica {

inline constexpr std::string_view kTimelineMeta = "timeline";

struct Timeline {
  static constexpr size_t kMaxAncestors = 8;
  enum class Kind : uint8_t { kFirst = 0, kRecovered = 1, kRestored = 2 };
  // The part of an earlier timeline that this one continues.
  struct Ancestor {
    uint64_t id = 0;
    int64_t first_revision = 1;
    int64_t last_revision = 1;
    int64_t unconfirmed = 0;  // so many of its last writes may never have been committed there
  };

  uint64_t id = 0;  // 0: restored, until the first leader gives it one
  Kind kind = Kind::kFirst;
  absl::Time began = absl::UnixEpoch();
  uint64_t index = 0;                 // of the log entry that began it
  int64_t first_revision = 1;         // the store's, before its first write
  std::vector<Ancestor> ancestors{};  // newest first
  uint64_t former_cluster = 0;        // the backup's
  bool raises_revision = false;
  std::vector<ClusterMember> dropped{};  // by the recovery; with IDs and peer URLs

  bool is_pending() const { return id == 0 && kind == Kind::kRestored; }
  // With this one in front, as of `revision`.
  std::vector<Ancestor> LineageAt(int64_t revision) const;
  // A new timeline may skip revisions, which changes no key.
  int64_t LastRevisionWithStateOf(int64_t revision) const;
};

// A cluster that was never recovered or restored has no record, and its own ID as its timeline's.
inline Timeline FirstTimeline(uint64_t cluster_id) { return {.id = cluster_id}; }

void ToProto(const Timeline& timeline, pintlepb::Timeline& message);
bool FromProto(const pintlepb::Timeline& message, Timeline& timeline);
std::string EncodeTimeline(const Timeline& timeline);
bool DecodeTimeline(std::string_view bytes, Timeline& timeline);

// The body of a RequestKind::kTimeline entry.
struct TimelineStart {
  uint64_t id = 0;
  absl::Time now;
  uint64_t survivor = 0;  // of a recovery; 0: the entry completes a restore
  bool raises_revision = false;
  int64_t unconfirmed = 0;
};
std::string EncodeTimelineStart(const TimelineStart& start);
bool DecodeTimelineStart(std::string_view bytes, TimelineStart& start);

// 10,000 for each second since 2026, which keeps revisions below 14 digits.
int64_t RevisionOfClock(absl::Time now);
// Above `revision`, and above those that an earlier raise has led to.
int64_t RaisedRevision(int64_t revision, absl::Time now);
// The same for a term. Clients such as Patroni avoid a member whose term is below one that they
// have seen, and no member knows which terms another timeline has reached.
raft::Term RaisedTerm(raft::Term term, absl::Time now);

// The writes in one copy that another lacks.
struct WriteCount {
  int64_t writes = 0;
  bool is_exact = true;  // otherwise, an upper bound; or unknown, if `writes` is 0

  std::string Text() const;  // "3 writes", "up to 1 write"
};
// Unknown without a common epoch. A revision is no bound, as it follows the clock after a restore.
WriteCount WritesOnlyIn(const EpochChain& own, const EpochChain& other);

// For example, "timeline 1f2e (recovered at 2026-05-01 10:00:00 UTC)".
std::string Describe(const Timeline& timeline);
std::string UtcText(absl::Time time);

}  // namespace pintle::server::replica

// Fork: the outcome when this member last met another timeline or history, and what it means for
// the operator. A plain value; fork_file.h stores it.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "server/replica/timelines/refounding.h"
#include "server/replica/timelines/timeline_status.h"

namespace pintle::server::replica {

struct Fork {
  enum class Outcome : uint8_t { kYielded = 1, kKeptServing = 2, kResumed = 3 };

  Outcome outcome = Outcome::kYielded;
  absl::Time time;
  TimelineStatus own;
  TimelineStatus other;
  std::set<uint32_t> joined{};  // addresses that have left the stopped side since; not stored

  const TimelineStatus& stopped() const { return outcome == Outcome::kKeptServing ? other : own; }
  const TimelineStatus& serving() const { return outcome == Outcome::kKeptServing ? own : other; }
  // Both sides keep serving.
  bool is_apart() const { return outcome == Outcome::kKeptServing && own.IsApartFrom(other); }
  // One side was founded on empty data directories, without the other's member.
  bool is_refounding() const { return IsRefounding(own, other); }
  // The two sides have used the same revisions for different writes.
  bool reuses_revisions() const { return own.timeline.id == other.timeline.id || is_refounding(); }

  // For the operator: what happened, and the two ways out.
  std::string Text() const;
  std::string Advice() const;
  // The stopped side has enough members left for a quorum.
  bool CanResume() const;
  // Takes the present timeline status of any member, for CanResume and Advice.
  void NoteRunning(const TimelineStatus& member);
};

// After `pintle member resume`: the member starts again, and outranks the other timeline.
Fork Resumed(Fork fork);

}  // namespace pintle::server::replica

// The rules that decide which side of a fork, or split brain, stops. Pure; they are the rows of
// docs/decisions/0027-epochs.md.
//
// Two members meet, and each decides for itself from both statuses. A member stops only by its own
// decision: the other may be a copy, or run another release. There are three kinds of fork:
//
//   two timelines  A recovery or a restore has begun a new one, and the old one is still there.
//   two histories  Members of one timeline have committed different entries after a disk rollback.
//   a refounding   Members with empty disks have founded their cluster again (refounding.h).
//
// Except in a refounding, a side stops only for one that has a quorum, so that one always serves.
#pragma once

#include <cstdint>
#include <set>

#include "absl/time/time.h"
#include "server/replica/timelines/timeline_status.h"

namespace pintle::server::replica {

// What the deciding member knows besides the two statuses.
struct Circumstances {
  absl::Duration grace = absl::Seconds(3);  // enough to connect to the peers, or for an election
  std::set<uint64_t> stopped{};             // the other side's members that were told to yield
  bool other_has_dialed = false;
  bool other_is_elsewhere = false;  // it has dialed, and is listed here with another peer URL
  bool other_is_copy = false;       // it was recovered from a member that still runs on this side
};

enum class ForkDecision : uint8_t {
  kUndecided,    // neither stops yet; they refuse each other, and decide again at the next contact
  kOwnYields,    // the deciding member stops, and keeps its data
  kOtherYields,  // the other member is told to stop, and does so if its own decision is the same
  kApart,        // both keep serving, as separate clusters
};

// For two members that are on different timelines, or have forked (comparison.h).
ForkDecision DecideFork(const TimelineStatus& own, const TimelineStatus& other,
                        const Circumstances& known);

// Ages are measured with a delay, so siblings of nearly the same age could each take itself for the
// older, and both would yield. The one with the lower timeline ID therefore decides nothing about
// connections that it accepts. It dials back, and so lets the other decide first.
bool DefersTo(const TimelineStatus& own, const TimelineStatus& other);

}  // namespace pintle::server::replica

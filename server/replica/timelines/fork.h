// Fork: the outcome when this member last met another timeline or history. It is kept in the
// data directory, so that a member that has yielded stays stopped (docs/formats/data-dir.md).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "server/replica/timelines/refounding.h"
#include "server/replica/timelines/timeline_status.h"
#include "server/storage/file_system.h"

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

std::string ForkPath(const std::string& data_dir);
// nullopt: there was none. DATA_LOSS: the file is corrupt.
absl::StatusOr<std::optional<Fork>> ReadFork(storage::FileSystem& files,
                                             const std::string& data_dir);
absl::Status WriteFork(storage::FileSystem& files, const std::string& data_dir, const Fork& fork);

}  // namespace pintle::server::replica

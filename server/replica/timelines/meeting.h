// Meeting: the outcome when this member last met another timeline or history. It is kept in the
// data directory, so that a member that has yielded stays stopped (docs/formats/data-dir.md).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "server/replica/timelines/refounding.h"
#include "server/replica/timelines/standing.h"
#include "server/storage/file_system.h"

namespace pintle::server::replica {

struct Meeting {
  enum class Outcome : uint8_t { kYielded = 1, kKeptServing = 2, kResumed = 3 };

  Outcome outcome = Outcome::kYielded;
  absl::Time time;
  Standing own;
  Standing other;
  std::set<uint32_t> joined{};  // addresses that have left the stopped side since; not stored

  const Standing& stopped() const { return outcome == Outcome::kKeptServing ? other : own; }
  const Standing& serving() const { return outcome == Outcome::kKeptServing ? own : other; }
  // Both sides keep serving.
  bool is_apart() const { return outcome == Outcome::kKeptServing && own.IsApartFrom(other); }
  // One side was founded on empty data directories, without the other's member.
  bool is_refounding() const { return IsRefounding(own, other); }
  // The two sides have used the same revisions for different writes.
  bool is_fork() const { return own.timeline.id == other.timeline.id || is_refounding(); }

  // For the operator: what happened, and the two ways out.
  std::string Text() const;
  std::string Advice() const;
  // The stopped side has enough members left for a quorum.
  bool CanResume() const;
  // Takes the present standing of any member, for CanResume and Advice.
  void NoteRunning(const Standing& member);
};

// After `pintle member resume`: the member starts again, and outranks the other timeline.
Meeting Resumed(Meeting meeting);

std::string MeetingPath(const std::string& data_dir);
// nullopt: there was none. DATA_LOSS: the file is corrupt.
absl::StatusOr<std::optional<Meeting>> ReadMeeting(storage::FileSystem& files,
                                                   const std::string& data_dir);
absl::Status WriteMeeting(storage::FileSystem& files, const std::string& data_dir,
                          const Meeting& meeting);

}  // namespace pintle::server::replica

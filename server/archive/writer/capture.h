// Capture: the member's store and role at one moment, for one step of the archiver.
#pragma once

#include <functional>
#include <optional>

#include "absl/time/time.h"
#include "server/archive/format/contents.h"
#include "server/replica/member/member.h"

namespace pintle::server::archive {

struct Capture {
  replica::HeldStore store;
  Origin origin;
  replica::MemberStatus status;
  absl::Time time;  // the cluster's, if there are epochs and the member knows it; else its own
  bool is_current = false;  // a quorum has confirmed that `store` was not behind at `time`
  // The stamp of `time`. With epochs, a current capture has one.
  std::optional<replica::Stamp> clock{};
  bool has_all_data_dirs = true;  // `origin` names that of every member
};

// nullopt: the store is under repair, or has yet to reach its timeline or first epoch. `done` runs
// on a thread of the member; never, if that stops first. `clock` outlives `done`.
using Captured = std::function<void(std::optional<Capture>)>;
void TakeCapture(replica::Member& member, const replica::Clock& clock, bool asks_quorum,
                 Captured done);

}  // namespace pintle::server::archive

// Capture: the member's store and role at one moment, for one step of the archiver.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "absl/time/time.h"
#include "server/archive/format/contents.h"
#include "server/replica/member/member.h"

namespace pintle::server::archive {

struct Capture {
  replica::HeldStore store;
  SourceCluster origin;  // its chain is never empty
  replica::MemberStatus status;
  absl::Time time;          // the cluster's, if the member knows it; else its own
  bool is_current = false;  // a quorum has confirmed that `store` was not behind at `time`
  // The stamp of `time`. A current capture has one.
  std::optional<replica::Stamp> clock{};
};

// Makes `capture` that of an earlier revision, for a base. It stays as it is if the store can no
// longer give that state, or if the revision precedes its epochs.
void Rewind(Capture& capture, int64_t revision);

// nullopt: the store is under repair, or has yet to reach its timeline or first epoch. `done` runs
// on a thread of the member; never, if that stops first. `clock` outlives `done`.
using Captured = std::function<void(std::optional<Capture>)>;
void TakeCapture(replica::Member& member, const replica::Clock& clock, bool asks_quorum,
                 Captured done);

}  // namespace pintle::server::archive

// Succession: who should lead instead of this member. A member with a full disk never does, and one
// with --avoid-leadership only while no other voter is in sync.
//
// Thread: the main loop. Owner: the Driver.
#pragma once

#include <optional>

#include "absl/time/time.h"
#include "raft/raw_node.h"
#include "server/replica/core/member_options.h"
#include "server/replica/space/peer_space.h"

namespace pintle::server::replica {

class Succession {
 public:
  Succession(const MemberOptions& options, const PeerSpace& peers)
      : options_(options), peers_(peers) {}

  // Whether Raft's own choice might be a voter that should not lead.
  bool MustChoose(const raft::ConfState& conf) const;
  // The best voter with disk space that is in sync; kNoMember: there is none.
  raft::MemberId Successor(const raft::Status& status) const;
  // Once per tick: to whom a leader with --avoid-leadership hands over now, or kNoMember.
  raft::MemberId Tick(absl::Time now, const raft::RawNode& node);

 private:
  static constexpr int kShortestPause = 5, kLongestPause = 640;  // in election timeouts

  const MemberOptions& options_;
  const PeerSpace& peers_;
  int pause_ = kShortestPause;  // after the next attempt
  absl::Time follows_since_ = absl::InfiniteFuture();
  absl::Time next_look_ = absl::InfinitePast();
  std::optional<raft::Index> committed_at_last_look_;  // of this leadership
};

}  // namespace pintle::server::replica

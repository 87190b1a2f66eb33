// RaftControl: what periodic work on the main loop needs from the Driver within the same tick, and
// so cannot post. The Driver passes it as an argument; no part keeps it.
//
// Thread: the main loop.
#pragma once

#include "raft/types.h"
#include "server/replica/core/replica.h"

namespace pintle::server::replica {

class RaftControl {
 public:
  // Messages to drop while this member cannot store more. To raft that is a lossy network.
  struct Throttle {
    bool entries = false;    // incoming, which would pile up in memory
    bool proposals = false;  // forwarded by followers, likewise
    // Incoming, all but a few per election timeout: each response makes the leader resend entries.
    bool heartbeats = false;
    bool campaigns = false;  // outgoing pre-votes
  };

  virtual ~RaftControl() = default;

  virtual const Replica& replica() const = 0;
  // False: its connection was lost, and nothing has been received from it since.
  virtual bool reachable(raft::MemberId peer) const = 0;

  virtual void SetThrottle(Throttle throttle) = 0;
  // False: no follower with disk space is in sync.
  virtual bool TransferToMemberWithSpace() = 0;
  // Drops all entries that neither the store nor a reachable follower needs. False: there are none.
  virtual bool TrimLog() = 0;
};

}  // namespace pintle::server::replica

// ProposalScreen: the owner's last look at each proposal that a leader appends, also at those that
// followers have forwarded. Only there are all proposals in the order of the log.
#pragma once

#include "raft/entry.h"

namespace pintle::raft {

class ProposalScreen {
 public:
  virtual ~ProposalScreen() = default;
  // Returns the payload of the entry `id`, which is appended next: `payload`, or another one in
  // its place. It may read the node's log.
  virtual Payload Screen(EntryId id, Payload payload) = 0;
};

}  // namespace pintle::raft

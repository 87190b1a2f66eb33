// PeerHistory: what the hash chains have shown of one peer's history. A plain value.
#pragma once

#include <cstdint>

#include "server/replica/damage/record_messages.h"
#include "server/replica/store/chain_history.h"

namespace pintle::server::replica {

class PeerHistory {
 public:
  enum class Verdict {
    kEqual,
    kDifferent,
    kUndecided,
    // There is no common hash, and waiting brings none. Both are on one timeline, and the last
    // comparison, if any, found no difference.
    kUnverifiable,
  };

  // `own`: the position that the request named. `round`: that of the repair, from 1.
  Verdict Compare(const StorePosition& own, const ChainHistory& chain,
                  const RecordResponse& response, uint64_t round);

 private:
  bool differed_ = false;
  // The position of the member that is behind, and the first round that found it there.
  uint64_t older_index_ = 0;
  uint64_t since_round_ = 0;
  // The last round that found it still there. That round's own copies may let it advance.
  uint64_t stalled_round_ = 0;
};

}  // namespace pintle::server::replica

#include "server/replica/damage/peer_history.h"

#include <algorithm>
#include <utility>

namespace pintle::server::replica {

// At the older of the two positions, through which both stores have the records in question.
PeerHistory::Verdict PeerHistory::Compare(const StorePosition& own, const ChainHistory& chain,
                                          const RecordResponse& response, uint64_t round) {
  const StorePosition& peer = response.position;
  if (peer.index == 0) return Verdict::kUndecided;
  std::pair hashes(chain.At(peer.index), peer.hash);
  if (hashes.first == 0) hashes = {own.hash, response.hash_at_requested_index};
  if (hashes.first != 0 && hashes.second != 0) {
    differed_ = hashes.first != hashes.second;
    return differed_ ? Verdict::kDifferent : Verdict::kEqual;
  }
  const uint64_t older = std::min(own.index, peer.index);
  if (std::exchange(older_index_, older) != older) since_round_ = round;
  if (since_round_ != round) stalled_round_ = round;
  const bool catches_up = stalled_round_ != round && own.hash != 0 && peer.hash != 0;
  return catches_up || differed_ || own.timeline != peer.timeline ? Verdict::kUndecided
                                                                  : Verdict::kUnverifiable;
}

}  // namespace pintle::server::replica

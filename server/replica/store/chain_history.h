// ChainHistory: the store's hash chain at its most recent entries. Two members that have the same
// hash at one entry have the same history up to it (kv/hash/hash_chain.h).
//
// Thread: apply. Bound: kMaxEntries.
#pragma once

#include <cstdint>
#include <vector>

namespace pintle::server::replica {

class ChainHistory {
 public:
  static constexpr uint64_t kMaxEntries = 1 << 15;

  void Reset(uint64_t index, uint64_t hash) {
    first_ = last_ = index;
    hashes_.assign(1, hash);
  }
  // Of the next entry.
  void Add(uint64_t hash) {
    if (++last_ - first_ < kMaxEntries) return hashes_.push_back(hash);
    hashes_[(last_ - first_) % kMaxEntries] = hash;
  }
  // 0: not known.
  uint64_t At(uint64_t index) const {
    if (index > last_ || last_ - index >= hashes_.size()) return 0;
    return hashes_[(index - first_) % kMaxEntries];
  }

 private:
  uint64_t first_ = 0;
  uint64_t last_ = 0;
  std::vector<uint64_t> hashes_;
};

}  // namespace pintle::server::replica

// ValueCache: recently used encoded pairs, by revision, within a budget of bytes.
//
// Any thread; hits on different threads share no lock. Sixteen shards, so that a table grows in
// small steps, each a CLOCK (second chance) ring: a hit costs one hash lookup and
// sets a bit. What is put in is never changed, so a pair handed out stays valid when its slot is
// evicted. Pairs whose key has a newer one are hardly read again, but by watchers who want to know
// what was there before: of those only the last few stay.
//
// Reading a set that is larger than the cache must not evict each value just before its next use.
// A full cache therefore admits only a sample of what is offered, and whatever is used again soon.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/read_mostly.h"
#include "base/ring.h"
#include "kv/backend.h"
#include "kv/types.h"

namespace pintle::kv {

class ValueCache {
 public:
  explicit ValueCache(size_t budget_bytes);

  static constexpr size_t kMostOutdatedBytes = size_t{8} << 20;

  struct Written {
    Revision revision;
    EncodedKeyValue pair;
    Revision outdated;  // the previous record of its key; {0, 0}: there is none
    size_t outdated_bytes = 0;
  };
  // Takes the pairs. Small ones that it evicts are added to `evicted`, up to kMaxEvicted in all.
  static constexpr size_t kMaxEvicted = 512;
  static constexpr size_t kMaxEvictedPairBytes = size_t{8} << 10;
  void Put(std::span<Written> batch, std::vector<EncodedKeyValue>* evicted = nullptr);
  void Offer(std::span<const RecordSlot> loaded);  // after misses
  EncodedKeyValue Get(Revision revision);          // null: not here
  // As Get for each, with their misses of the processor's cache overlapping.
  void GetAll(std::span<const Revision> revisions, std::span<EncodedKeyValue> pairs);
  void Erase(std::span<const DeadRecord> records);
  size_t bytes() const;

 private:
  struct Slot {
    Revision revision;
    EncodedKeyValue pair;  // null: free
    uint32_t cost = 0;
    mutable bool used = false;  // since the hand last passed; readers set it atomically
  };
  struct Outdated {
    Revision revision;
    size_t cost = 0;
  };
  struct Shard {
    void Insert(Revision revision, EncodedKeyValue pair, size_t budget);
    void Offer(Revision revision, const EncodedKeyValue& pair, size_t budget);
    const Slot* Find(Revision revision) const;
    void Outdate(Revision revision, size_t pair_bytes);
    EncodedKeyValue TakeOffered(Revision revision);
    void Evict(size_t slot);
    void MakeRoom(size_t budget);
    void Erase(Revision revision);

    absl::flat_hash_map<uint64_t, uint32_t> slot_of;
    std::vector<Slot> slots;
    std::vector<uint32_t> free;
    size_t hand = 0;
    size_t bytes = 0;
    base::Ring<Outdated> outdated;  // as they became it; some may have gone by themselves
    size_t outdated_bytes = 0;
    std::array<Slot, 3> offered;  // the last that were not admitted; small, and outside the budget
    size_t offers = 0;
    std::vector<EncodedKeyValue>* evicted = nullptr;  // during a Put
  };
  static constexpr size_t kShards = 16;

  using Shards = std::array<Shard, kShards>;
  static size_t ShardOf(Revision revision);
  // Sets each of `found` to its revision's slot or to null, and starts to load the pairs.
  static void FindAll(const Shards& shards, std::span<const Revision> revisions,
                      std::span<const Slot*> found);

  const size_t shard_budget_;
  base::ReadMostly<Shards> shards_;
};

}  // namespace pintle::kv

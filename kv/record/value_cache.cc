#include "kv/record/value_cache.h"

#include <utility>

namespace pintle::kv {
namespace {

// Slot, hash entry, string and control block of one pair, with malloc's share.
constexpr size_t kOverheadBytes = 160;

constexpr size_t kOffersPerAdmission = 8;
constexpr size_t kMaxOfferedBytes = size_t{32} << 10;  // larger values are always admitted

// Both halves in one word. Two revisions that collide (more than 2^20 changes in one request) evict
// each other: Get compares the whole revision.
uint64_t KeyOf(Revision revision) {
  return (static_cast<uint64_t>(revision.main) << 20) ^ static_cast<uint64_t>(revision.sub);
}

}  // namespace

ValueCache::ValueCache(size_t budget_bytes) : shard_budget_(budget_bytes / kShards) {}

Guarded<ValueCache::Shard>& ValueCache::ShardOf(Revision revision) {
  return shards_[static_cast<size_t>(revision.main + revision.sub) % kShards];
}

void ValueCache::Shard::Evict(size_t slot) {
  Slot& victim = slots[slot];
  bytes -= victim.cost;
  slot_of.erase(KeyOf(victim.revision));
  victim = {};
  free.push_back(static_cast<uint32_t>(slot));
}

EncodedKeyValue ValueCache::Shard::TakeOffered(Revision revision) {
  for (Slot& slot : offered) {
    if (slot.revision == revision) return std::exchange(slot, {}).pair;
  }
  return nullptr;
}

void ValueCache::Shard::Erase(Revision revision) {
  TakeOffered(revision);
  const auto it = slot_of.find(KeyOf(revision));
  if (it != slot_of.end() && slots[it->second].revision == revision) Evict(it->second);
}

void ValueCache::Shard::MakeRoom(size_t budget) {
  while (bytes > budget && !slots.empty()) {
    hand = (hand + 1) % slots.size();
    Slot& slot = slots[hand];
    if (slot.pair == nullptr) continue;
    if (std::exchange(slot.used, false)) continue;
    Evict(hand);
  }
}

void ValueCache::Shard::Insert(Revision revision, EncodedKeyValue pair, size_t budget) {
  const size_t cost = pair->size() + kOverheadBytes;
  if (cost > budget) return;
  if (auto it = slot_of.find(KeyOf(revision)); it != slot_of.end()) Evict(it->second);
  MakeRoom(budget - cost);
  uint32_t slot = 0;
  if (free.empty()) {
    slot = static_cast<uint32_t>(slots.size());
    slots.emplace_back();
  } else {
    slot = free.back();
    free.pop_back();
  }
  slots[slot] = {revision, std::move(pair), static_cast<uint32_t>(cost), false};
  slot_of[KeyOf(revision)] = slot;
  bytes += cost;
}

void ValueCache::Put(Revision revision, EncodedKeyValue pair) {
  ShardOf(revision).With([&](Shard& shard) {
    shard.TakeOffered(revision);
    shard.Insert(revision, std::move(pair), shard_budget_);
  });
}

void ValueCache::Offer(Revision revision, EncodedKeyValue pair) {
  ShardOf(revision).With([&](Shard& shard) {
    shard.TakeOffered(revision);
    const bool has_room = shard.bytes + pair->size() + kOverheadBytes <= shard_budget_;
    if (has_room || pair->size() > kMaxOfferedBytes || ++shard.offers % kOffersPerAdmission == 0)
      return shard.Insert(revision, std::move(pair), shard_budget_);
    shard.offered[shard.offers % shard.offered.size()] = {revision, std::move(pair)};
  });
}

EncodedKeyValue ValueCache::Get(Revision revision) {
  return ShardOf(revision).With([&](Shard& shard) -> EncodedKeyValue {
    const auto it = shard.slot_of.find(KeyOf(revision));
    if (it != shard.slot_of.end() && shard.slots[it->second].revision == revision) {
      shard.slots[it->second].used = true;
      return shard.slots[it->second].pair;
    }
    EncodedKeyValue pair = shard.TakeOffered(revision);
    if (pair != nullptr) shard.Insert(revision, pair, shard_budget_);
    return pair;
  });
}

void ValueCache::Outdate(Revision revision, size_t pair_bytes) {
  ShardOf(revision).With([&](Shard& shard) {
    shard.outdated.push_back({revision, pair_bytes + kOverheadBytes});
    shard.outdated_bytes += shard.outdated.back().cost;
    while (shard.outdated_bytes > kMostOutdatedBytes / kShards) {
      shard.outdated_bytes -= shard.outdated.front().cost;
      shard.Erase(shard.outdated.front().revision);
      shard.outdated.pop_front();
    }
  });
}

void ValueCache::Erase(Revision revision) {
  ShardOf(revision).With([&](Shard& shard) { shard.Erase(revision); });
}

size_t ValueCache::bytes() const {
  size_t sum = 0;
  for (const auto& shard : shards_) {
    sum += shard.With([](const Shard& s) { return s.bytes; });
  }
  return sum;
}

}  // namespace pintle::kv

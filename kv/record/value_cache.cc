#include "kv/record/value_cache.h"

#include <algorithm>
#include <atomic>
#include <utility>

namespace pintle::kv {
namespace {

// Slot, hash entry and reference count of one pair, with malloc's share.
constexpr size_t kOverheadBytes = 160;
constexpr size_t kMaxChangesAtOnce = 64;  // readers wait for them

constexpr size_t kOffersPerAdmission = 8;
constexpr size_t kMaxOfferedBytes = size_t{32} << 10;  // larger values are always admitted

// Both halves in one word. Two revisions that collide (more than 2^20 changes in one request) evict
// each other: Get compares the whole revision.
uint64_t KeyOf(Revision revision) {
  return (static_cast<uint64_t>(revision.main) << 20) ^ static_cast<uint64_t>(revision.sub);
}

}  // namespace

ValueCache::ValueCache(size_t budget_bytes) : shard_budget_(budget_bytes / kShards) {}

size_t ValueCache::ShardOf(Revision revision) {
  return static_cast<size_t>(revision.main + revision.sub) % kShards;
}

const ValueCache::Slot* ValueCache::Shard::Find(Revision revision) const {
  const auto it = slot_of.find(KeyOf(revision));
  return it != slot_of.end() && slots[it->second].revision == revision ? &slots[it->second]
                                                                       : nullptr;
}

void ValueCache::Shard::Evict(size_t slot) {
  Slot& victim = slots[slot];
  bytes -= victim.cost;
  slot_of.erase(KeyOf(victim.revision));
  if (evicted != nullptr && evicted->size() < kMaxEvicted &&
      victim.pair->size() <= kMaxEvictedPairBytes)
    evicted->push_back(std::move(victim.pair));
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
  if (const Slot* slot = Find(revision)) Evict(static_cast<size_t>(slot - slots.data()));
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
  MakeRoom(budget - cost);
  auto [place, is_new] = slot_of.try_emplace(KeyOf(revision));
  if (!is_new) {
    Evict(place->second);
    place = slot_of.try_emplace(KeyOf(revision)).first;
  }
  uint32_t slot = 0;
  if (free.empty()) {
    slot = static_cast<uint32_t>(slots.size());
    slots.emplace_back();
  } else {
    slot = free.back();
    free.pop_back();
  }
  slots[slot] = {revision, std::move(pair), static_cast<uint32_t>(cost), false};
  place->second = slot;
  bytes += cost;
}

void ValueCache::Shard::Outdate(Revision revision, size_t pair_bytes) {
  outdated.push_back({revision, pair_bytes + kOverheadBytes});
  outdated_bytes += outdated.back().cost;
  while (outdated_bytes > kMostOutdatedBytes / kShards) {
    outdated_bytes -= outdated.front().cost;
    Erase(outdated.front().revision);
    outdated.pop_front();
  }
  // The next two evictions: one step for the hash table, and one for the slot.
  if (outdated.size() < 2) return;
  slot_of.prefetch(KeyOf(outdated[1].revision));
  const auto next = slot_of.find(KeyOf(outdated.front().revision));
  if (next != slot_of.end()) __builtin_prefetch(&slots[next->second]);
}

void ValueCache::Put(std::span<Written> batch, std::vector<EncodedKeyValue>* evicted) {
  for (size_t first = 0; first < batch.size(); first += kMaxChangesAtOnce) {
    const std::span<Written> part =
        batch.subspan(first, std::min(kMaxChangesAtOnce, batch.size() - first));
    shards_.Write([&](Shards& shards) {
      for (Shard& shard : shards) shard.evicted = evicted;
      for (const Written& each : part)
        shards[ShardOf(each.revision)].slot_of.prefetch(KeyOf(each.revision));
      for (Written& each : part) {
        if (each.outdated.main != 0)
          shards[ShardOf(each.outdated)].Outdate(each.outdated, each.outdated_bytes);
        shards[ShardOf(each.revision)].Insert(each.revision, std::move(each.pair), shard_budget_);
      }
      for (Shard& shard : shards) shard.evicted = nullptr;
    });
  }
}

void ValueCache::Shard::Offer(Revision revision, const EncodedKeyValue& pair, size_t budget) {
  TakeOffered(revision);
  const bool has_room = bytes + pair->size() + kOverheadBytes <= budget;
  if (has_room || pair->size() > kMaxOfferedBytes || ++offers % kOffersPerAdmission == 0)
    return Insert(revision, pair, budget);
  offered[offers % offered.size()] = {revision, pair};
}

void ValueCache::Offer(std::span<const RecordSlot> loaded) {
  for (size_t first = 0; first < loaded.size(); first += kMaxChangesAtOnce) {
    shards_.Write([&](Shards& shards) {
      for (size_t i = first; i < std::min(first + kMaxChangesAtOnce, loaded.size()); ++i)
        shards[ShardOf(loaded[i].revision)].Offer(loaded[i].revision, loaded[i].value,
                                                  shard_budget_);
    });
  }
}

EncodedKeyValue ValueCache::Get(Revision revision) {
  bool offered = false;
  EncodedKeyValue pair = shards_.Read([&](const Shards& shards) -> EncodedKeyValue {
    const Shard& shard = shards[ShardOf(revision)];
    if (const Slot* slot = shard.Find(revision)) {
      std::atomic_ref(slot->used).store(true, std::memory_order_relaxed);
      return slot->pair;
    }
    const auto slot = std::ranges::find(shard.offered, revision, &Slot::revision);
    offered = slot != shard.offered.end();
    return offered ? slot->pair : nullptr;
  });
  if (!offered) return pair;
  shards_.Write([&](Shards& shards) {
    Shard& shard = shards[ShardOf(revision)];
    if (shard.TakeOffered(revision) != nullptr) shard.Insert(revision, pair, shard_budget_);
  });
  return pair;
}

// The table, the slot and the pair's reference count are a miss each, so there are three passes.
void ValueCache::FindAll(const Shards& shards, std::span<const Revision> revisions,
                         std::span<const Slot*> found) {
  for (const Revision each : revisions) shards[ShardOf(each)].slot_of.prefetch(KeyOf(each));
  for (size_t i = 0; i < revisions.size(); ++i) {
    const Shard& shard = shards[ShardOf(revisions[i])];
    const auto place = shard.slot_of.find(KeyOf(revisions[i]));
    found[i] = place == shard.slot_of.end() ? nullptr : &shard.slots[place->second];
    __builtin_prefetch(found[i]);
  }
  for (size_t i = 0; i < revisions.size(); ++i) {
    if (found[i] != nullptr && found[i]->revision != revisions[i]) found[i] = nullptr;
    if (found[i] != nullptr) __builtin_prefetch(found[i]->pair->data() - 1);
  }
}

void ValueCache::GetAll(std::span<const Revision> revisions, std::span<EncodedKeyValue> pairs) {
  std::array<const Slot*, kMaxChangesAtOnce> found;  // NOLINT(*-member-init): FindAll sets them
  for (size_t first = 0; first < revisions.size(); first += found.size()) {
    const auto part = revisions.subspan(first, std::min(found.size(), revisions.size() - first));
    shards_.Read([&](const Shards& shards) {
      FindAll(shards, part, found);
      for (size_t i = 0; i < part.size(); ++i) {
        if (found[i] == nullptr) continue;
        std::atomic_ref(found[i]->used).store(true, std::memory_order_relaxed);
        pairs[first + i] = found[i]->pair;
      }
    });
    for (size_t i = 0; i < part.size(); ++i) {
      if (found[i] == nullptr) pairs[first + i] = Get(part[i]);  // it may have been offered
    }
  }
}

void ValueCache::Erase(std::span<const DeadRecord> records) {
  std::array<Revision, kMaxChangesAtOnce> revisions;
  std::array<const Slot*, kMaxChangesAtOnce> found{};
  for (size_t first = 0; first < records.size(); first += kMaxChangesAtOnce) {
    const auto part = std::span(revisions).first(std::min(found.size(), records.size() - first));
    for (size_t i = 0; i < part.size(); ++i) part[i] = records[first + i].revision();
    shards_.Write([&](Shards& shards) {
      FindAll(shards, part, found);
      for (const Revision each : part) shards[ShardOf(each)].Erase(each);
    });
  }
}

size_t ValueCache::bytes() const {
  return shards_.Read([](const Shards& shards) {
    size_t sum = 0;
    for (const Shard& shard : shards) sum += shard.bytes;
    return sum;
  });
}

}  // namespace pintle::kv

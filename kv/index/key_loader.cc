#include "kv/index/key_loader.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "base/hash64.h"
#include "kv/index/key_head.h"

namespace pintle::kv {
namespace {

struct Item {
  uint64_t head = 0;
  KeyEntry* entry = nullptr;
};

// Keys that are the same in their first `from` bytes: by the next eight, and where those are the
// same, by the eight behind them. Most comparisons are of numbers that lie together.
void Sort(std::span<Item> items, size_t from) {
  constexpr size_t kFew = 16;
  constexpr size_t kFar = 4096;  // and no deeper
  const auto by_head = [](const Item& a, const Item& b) { return a.head < b.head; };
  const auto by_key = [](const Item& a, const Item& b) { return a.entry->key() < b.entry->key(); };
  if (items.size() < kFew || from > kFar) return std::sort(items.begin(), items.end(), by_key);
  constexpr size_t kAhead = 16;  // keys lie all over the memory: asked for before they are needed
  for (size_t i = 0; i < items.size(); ++i) {
    const KeyEntry* const later = items[std::min(i + kAhead, items.size() - 1)].entry;
    __builtin_prefetch(later);
    __builtin_prefetch(reinterpret_cast<const char*>(later) + sizeof(KeyEntry) + from);
    items[i].head = KeyHead(items[i].entry->key(), from);
  }
  std::sort(items.begin(), items.end(), by_head);
  from += sizeof(Item::head);
  for (size_t first = 0; first < items.size();) {
    size_t end = first + 1;
    while (end < items.size() && items[end].head == items[first].head) ++end;
    const std::span<Item> same = items.subspan(first, end - first);
    first = end;
    if (same.size() == 1) continue;
    // Zeros at the end of a head may be no part of the keys.
    const bool may_end = (same.front().head & 0xff) == 0;
    if (!may_end) {
      Sort(same, from);
    } else {
      std::sort(same.begin(), same.end(), by_key);
    }
  }
}

// The entry that follows `entry`, which is gone then.
KeyEntry* Successor(KeyEntry* entry, const NewVersion& version) {
  KeyEntry* const next = entry->Successor(version);
  if (next->past().versions != entry->past().versions) OldVersions::Free(entry->past().versions);
  KeyEntry::Free(entry);
  return next;
}

void Free(KeyEntry* entry) {
  OldVersions::Free(entry->past().versions);
  KeyEntry::Free(entry);
}

}  // namespace

KeyLoader::~KeyLoader() {
  for (const auto& [hash, entry] : by_hash_) Free(entry);
  for (const auto& [key, entry] : others_) Free(entry);
}

KeyEntry*& KeyLoader::PlaceOf(std::string_view key) {
  KeyEntry*& place = by_hash_[base::Hash64(key, 0)];
  return place == nullptr || place->key() == key ? place : others_[std::string(key)];
}

bool KeyLoader::Add(std::string_view key, const NewVersion& version) {
  KeyEntry*& place = PlaceOf(key);
  if (place != nullptr && version.revision <= place->revision()) return false;
  place = place == nullptr ? KeyEntry::New(key, version) : Successor(place, version);
  has_leases_ = has_leases_ || version.lease;
  return true;
}

void KeyLoader::Finish(KeyIndex& index) {
  std::vector<KeyEntry*> sorted;
  {
    std::vector<Item> items;
    items.reserve(by_hash_.size() + others_.size());
    for (const auto& [hash, entry] : std::exchange(by_hash_, {})) items.push_back({0, entry});
    for (const auto& [key, entry] : std::exchange(others_, {})) items.push_back({0, entry});
    Sort(items, 0);
    sorted.reserve(items.size());
    for (const Item& item : items) sorted.push_back(item.entry);
  }
  index.Fill(sorted);
}

}  // namespace pintle::kv

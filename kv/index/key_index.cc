#include "kv/index/key_index.h"

#include <algorithm>
#include <vector>

#include "base/check.h"

namespace pintle::kv {
namespace {

int64_t FootprintOf(const KeyEntry& entry) {
  constexpr size_t kLeafAndAllocatorBytes = 24;
  const Past past = entry.past();
  const size_t array_bytes = past.only != nullptr ? 0 : past.count * sizeof(OldVersion);
  return static_cast<int64_t>(entry.bytes() + array_bytes + kLeafAndAllocatorBytes);
}

}  // namespace

KeyBounds BoundsOf(const KeyRange& range) {
  return {.first = range.key, .last = range.end, .unbounded = range.to_the_end()};
}

int64_t CountLive(KeyTree::Root root, const KeyRange& range) {
  if (!range.single()) return KeyTree::CountLive(root, BoundsOf(range));
  const KeyEntry* entry = KeyTree::Find(root, range.key);
  return entry != nullptr && entry->live() ? 1 : 0;
}

Revision PreviousOf(const KeyEntry* entry, int64_t main, int64_t compact_revision) {
  if (entry == nullptr || main - 1 < compact_revision) return {};
  return entry->LiveAt(main - 1).value_or(Revision{});
}

KeyIndex::~KeyIndex() {
  KeyTree::Walk<Visiting::kAll>(tree_.root(), {}, [this](const KeyEntry& entry) {
    Retire(entry.past().versions);
    return true;
  });
}

void KeyIndex::Retire(OldVersions* versions) {
  if (versions != nullptr) reclaimer_.Retire(versions, &OldVersions::Free);
}

void KeyIndex::Fill(std::span<KeyEntry* const> entries) {
  for (const KeyEntry* entry : entries) bytes_ += FootprintOf(*entry);
  tree_.Fill(entries);
}

void KeyIndex::Add(std::string_view key, const KeyEntry* current, const NewVersion& version) {
  PINTLE_CHECK(has_found_ && found_.entry() == current, "Find comes before Add");
  if (current == nullptr) {
    KeyEntry* const first = KeyEntry::New(key, version);
    bytes_ += FootprintOf(*first);
    return tree_.Put(first);
  }
  PINTLE_CHECK(current->revision() < version.revision, "a key's revisions only grow");
  // Slots behind an entry's past are seen by no reader of any root, because only the newest entry
  // of a key is ever followed.
  KeyEntry* const next = current->Successor(version);
  bytes_ += FootprintOf(*next) - FootprintOf(*current);
  if (next->past().versions != current->past().versions) Retire(current->past().versions);
  if (current->live() && next->live()) return tree_.Replace(found_, next);
  has_found_ = false;
  tree_.Put(next);
}

KeyIndex::Progress KeyIndex::Compact(int64_t compact_revision, std::string_view from, int limit,
                                     const Removed& removed) {
  has_found_ = false;
  // Entries may go while the tree changes: first choose, then change.
  std::vector<const KeyEntry*> dirty;
  int64_t versions = 0;
  Progress progress;
  KeyTree::Walk<Visiting::kDirty>(tree_.root(), {.first = from}, [&](const KeyEntry& entry) {
    if (versions >= limit) {
      progress = {.next = std::string(entry.key()), .more = true};
      return false;
    }
    dirty.push_back(&entry);
    versions += entry.past().count + 1;
    return true;
  });
  for (const KeyEntry* entry : dirty) {
    if (Trim(*entry, compact_revision, static_cast<uint32_t>(limit), removed)) continue;
    return {.next = std::string(entry->key()), .more = true};
  }
  return progress;
}

bool KeyIndex::Trim(const KeyEntry& entry, int64_t compact_revision, uint32_t limit,
                    const Removed& removed) {
  const auto drop = [&](const OldVersion& old) {
    removed(entry.key(), {old.main, old.sub, old.tombstone,
                          static_cast<uint32_t>(old.bytes_with_key()) & 0x7fffffffu});
  };
  const std::span<const OldVersion> old = entry.past().items();
  const bool newest_too = entry.mod_revision() <= compact_revision;
  uint32_t gone = newest_too ? entry.past().count : entry.OldUpTo(compact_revision);
  // Readable; or a deletion at the compact revision itself, which may be watched from there.
  if (!newest_too && gone > 0 &&
      (old[gone - 1].tombstone == 0 || old[gone - 1].main >= compact_revision)) {
    --gone;
  }
  // What stays is copied, so a long history goes in a few large steps.
  limit = std::max(limit, entry.past().count / 8);
  const bool all = gone <= limit;
  gone = std::min(gone, limit);
  for (const OldVersion& version : old.first(gone)) drop(version);
  if (all && entry.tombstone() && entry.mod_revision() < compact_revision) {
    drop(entry.AsOld());
    Retire(entry.past().versions);
    bytes_ -= FootprintOf(entry);
    tree_.Erase(entry.key());
    return true;
  }
  if (gone == 0) return true;
  Past kept{nullptr, entry.past().count - gone};
  if (kept.count > 0) {
    kept.versions = OldVersions::New(kept.count + 1);
    std::ranges::copy(old.subspan(gone), kept.versions->items);
  }
  Retire(entry.past().versions);
  KeyEntry* const trimmed = KeyEntry::New(entry.key(), entry.newest(), kept);
  bytes_ += FootprintOf(*trimmed) - FootprintOf(entry);
  tree_.Put(trimmed);
  return all;
}

}  // namespace pintle::kv

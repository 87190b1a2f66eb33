// KeyIndex: which revisions every key has, in key order. Apply thread; its roots are read anywhere
// (KeyTree's statics).
//
// Holds no values. A key stays as long as a version of it may be asked for: a deleted one until the
// compaction after.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "kv/backend.h"
#include "kv/index/cow_tree.h"
#include "kv/index/key_entry.h"
#include "kv/types.h"

namespace pintle::kv {

using KeyTree = CowTree<KeyEntry>;

// Valid as long as `range` is; for a range that is not single().
KeyBounds BoundsOf(const KeyRange& range);

// Calls visit(const KeyEntry&) for keys of `range`, in order, until it returns false.
template <Visiting kWhich, typename Visit>
void WalkRange(KeyTree::Root root, const KeyRange& range, Visit&& visit) {
  if (!range.single()) {
    KeyTree::Walk<kWhich>(root, BoundsOf(range), visit);
    return;
  }
  const KeyEntry* entry = KeyTree::Find(root, range.key);
  if (entry == nullptr || (kWhich == Visiting::kLive && !entry->live())) return;
  visit(*entry);
}

int64_t CountLive(KeyTree::Root root, const KeyRange& range);

// The version of `key` that a reader just before revision `main` saw: Event::previous. {0,0} when
// there was none, or when compaction took that revision.
Revision PreviousOf(const KeyEntry* entry, int64_t main, int64_t compact_revision);

class KeyIndex {
 public:
  explicit KeyIndex(Reclaimer& reclaimer) : reclaimer_(reclaimer), tree_(reclaimer) {}
  ~KeyIndex();

  // CowTree::root.
  KeyTree::Root root(int64_t revision = INT64_MAX) const { return tree_.root(revision); }
  // A request looks its key up several times, and searches the tree once.
  const KeyEntry* Find(std::string_view key) const {
    if (!has_found_ || found_.entry() == nullptr || found_.entry()->key() != key)
      tree_.Locate(key, found_);
    has_found_ = true;
    return found_.entry();
  }

  // An estimate of the memory that the index takes.
  int64_t bytes() const { return bytes_; }

  // Of an empty index; in the order of the keys, each once (KeyLoader).
  void Fill(std::span<KeyEntry* const> entries);
  // The newest version of `key` from now on. Revisions only grow.
  // `current` is what Find(key) has just returned.
  void Add(std::string_view key, const KeyEntry* current, const NewVersion& version);

  // Forgets what nobody can ask for once `compact_revision` is compacted: for every key all
  // versions but the newest one up to there, and that one as well when it is a tombstone older than
  // compact_revision itself. Walks dirty keys from `from` on, stopping once `limit` versions were
  // removed; `removed` is told of each. Returns the key to go on from, or false in `more`.
  struct Progress {
    std::string next;
    bool more = false;
  };
  using Removed = std::function<void(std::string_view key, const DeadRecord&)>;
  Progress Compact(int64_t compact_revision, std::string_view from, int limit,
                   const Removed& removed);

 private:
  // At most `limit` versions of one key, or an eighth of them; false when that was not all.
  bool Trim(const KeyEntry& entry, int64_t compact_revision, uint32_t limit,
            const Removed& removed);
  void Retire(OldVersions* versions);

  Reclaimer& reclaimer_;
  KeyTree tree_;
  int64_t bytes_ = 0;
  mutable KeyTree::Place found_;
  mutable bool has_found_ = false;  // found_ is valid
};

}  // namespace pintle::kv

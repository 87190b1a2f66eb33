// CowTree: an ordered map by bytes, as a copy-on-write B+tree with counts.
//
// One writer; any number of readers of older roots, without locks. Entries are immutable and owned
// by the tree; changing one means putting another in its place. Nodes made since the last
// publication are changed in place, older ones are copied (Reclaimer frees them when their last
// reader is gone).
//
// Replace is the exception: it puts a newer version of an entry into a leaf that readers may see. A
// reader's Root has a revision, and it follows `previous()` back to the version of that revision.
//
// Every subtree knows how many of its entries are live (readable now) and how many are dirty (carry
// something that a compaction could remove), so that counting an interval is O(log n) and walks
// skip what they need not see. For the same reason it has an upper bound of its entries' revisions.
//
// Entry: `std::string_view key() const`, `bool live() const`, `bool dirty() const`,
// `static void Free(void*)`, optionally `int64_t mod_revision() const`, and for Replace
// `const Entry* previous() const`.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/prefetch.h"
#include "kv/index/key_head.h"
#include "kv/index/reclaimer.h"

namespace pintle::kv {

// [first, last), or [first, end of the keys) when `unbounded`.
struct KeyBounds {
  std::string_view first;
  std::string_view last;
  bool unbounded = true;
  int64_t changed_since = 0;  // for Visiting::kChanged

  bool empty() const { return !unbounded && last <= first; }
};

// kChanged: the entries with a mod_revision() >= changed_since, and others of the same leaves.
enum class Visiting { kAll, kLive, kDirty, kChanged };

template <typename Entry>
class CowTree {
 public:
  static constexpr int kLeafSize = 64;
  static constexpr int kInnerSize = 32;

  struct Node {
    uint64_t epoch = 0;
    int64_t newest = 0;  // no entry below has a higher mod_revision()
    int32_t size = 0;
    bool leaf = false;
  };

  struct Root {
    const Node* node = nullptr;
    int64_t revision = INT64_MAX;  // what Replace has put in after it is not seen
  };

  // Where a key is in the writer's tree. Valid until the next Put or Erase.
  class Place {
   public:
    const Entry* entry() const { return entry_; }  // null: there is no such key

   private:
    friend class CowTree;
    static constexpr size_t kMaxDepth = 12;

    const Entry* entry_ = nullptr;
    size_t depth_ = 0;  // the leaf is nodes_[depth_]
    std::array<Node*, kMaxDepth> nodes_{};
    std::array<uint8_t, kMaxDepth> indexes_{};
  };

  explicit CowTree(Reclaimer& reclaimer) : reclaimer_(reclaimer), root_(NewLeaf()) {}
  CowTree(const CowTree&) = delete;
  CowTree& operator=(const CowTree&) = delete;
  // What readers still hold stays with them; the rest goes with the reclaimer.
  ~CowTree() { RetireAll(root_); }

  // Valid until the next change; for as long as a Pin taken after the last change is held.
  // `revision` is that of the last change, for a root that is to outlast the next one.
  Root root(int64_t revision = INT64_MAX) const { return {root_, revision}; }

  void Locate(std::string_view key, Place& place) const {
    Node* node = root_;
    for (place.depth_ = 0; !node->leaf; ++place.depth_) {
      PINTLE_CHECK(place.depth_ + 1 < Place::kMaxDepth, "the tree is too deep");
      const int at = ChildFor(AsInner(node), key);
      place.nodes_[place.depth_] = node;
      place.indexes_[place.depth_] = static_cast<uint8_t>(at);
      node = AsInner(node)->children[at].node;
    }
    base::Prefetch(node, sizeof(Leaf));
    const int at = FindInLeaf(AsLeaf(node), key);
    place.nodes_[place.depth_] = node;
    place.indexes_[place.depth_] = static_cast<uint8_t>(at);
    place.entry_ = at < 0 ? nullptr : AsLeaf(node)->entries[at];
  }

  // Puts `next` in the place of its previous(), without copying a node. Both are live, `next` is
  // dirty, and its revision is above that of every Root. Older roots then count more dirty entries
  // and a higher newest revision than they have, which only makes a walk visit more.
  void Replace(Place& place, Entry* next) {
    PINTLE_CHECK(next->previous() == place.entry_ && place.entry_->live() && next->live(),
                 "only a live entry's live successor takes its place");
    Leaf* const leaf = AsLeaf(place.nodes_[place.depth_]);
    const int at = place.indexes_[place.depth_];
    const bool was_dirty = (leaf->dirty >> at & 1) != 0;
    for (size_t i = 0; i < place.depth_; ++i) {
      Inner* const inner = AsInner(place.nodes_[i]);
      Store(inner->newest, next->mod_revision());
      uint32_t& dirty = inner->children[place.indexes_[i]].counts.dirty;
      if (!was_dirty) Store(dirty, dirty + 1);
    }
    Store(leaf->newest, next->mod_revision());
    Store(leaf->dirty, leaf->dirty | uint64_t{1} << at);
    RetireEntry(leaf->entries[at]);
    Store(leaf->entries[at], next);
    place.entry_ = next;
  }

  // Puts `entry` (owned from now on) in the place of its key.
  void Put(Entry* entry) {
    Split split;
    root_ = PutIn(root_, entry, split);
    if (split.right == nullptr) return;
    Inner* top = NewInner();
    top->size = 2;
    top->newest = root_->newest;
    top->children[0] = Describe(root_, nullptr);
    top->children[1] = Describe(split.right, split.bound);
    NoteBounds(top);
    root_ = top;
  }

  // All that an empty tree is to hold, each key once and in order: many times faster than one by
  // one. Leaves room for what comes later.
  void Fill(std::span<Entry* const> entries) {
    constexpr size_t kLeafFill = kLeafSize * 3 / 4;
    PINTLE_CHECK(root_->leaf && root_->size == 0, "only an empty tree is filled");
    if (entries.empty()) return;
    std::vector<Child> level;
    for (size_t first = 0; first < entries.size(); first += kLeafFill) {
      Leaf* leaf = NewLeaf();
      for (Entry* entry : entries.subspan(first, std::min(kLeafFill, entries.size() - first))) {
        leaf->entries[leaf->size] = entry;
        RaiseNewest(leaf, RevisionOf(*entry));
        leaf->prints[leaf->size] = PrintOf(entry->key());
        SetMasks(leaf, leaf->size++);
      }
      Separator* const bound =
          first == 0 ? nullptr : NewBound(entries[first - 1]->key(), entries[first]->key());
      level.push_back({leaf, bound, Sum(leaf)});
    }
    RetireNode(root_);
    while (level.size() > 1) level = LevelAbove(level);
    root_ = level.front().node;
  }

  // False when there is no such key.
  bool Erase(std::string_view key) {
    if (Find(root(), key) == nullptr) return false;
    root_ = EraseIn(root_, key);
    while (!root_->leaf && root_->size <= 1) {
      Node* only = root_->size == 1 ? AsInner(root_)->children[0].node : NewLeaf();
      RetireNode(root_);
      root_ = only;
    }
    return true;
  }

  static const Entry* Find(Root root, std::string_view key) {
    const Node* node = root.node;
    while (!node->leaf) node = AsInner(node)->children[ChildFor(AsInner(node), key)].node;
    const Leaf* leaf = AsLeaf(node);
    const int at = FindInLeaf(leaf, key);
    return at < 0 ? nullptr : VersionAt(leaf, at, root.revision);
  }

  static int64_t CountLive(Root root, const KeyBounds& bounds) {
    return Count<Visiting::kLive>(root, bounds);
  }
  // Only an estimate in an older root, whose counts Replace may be raising.
  static int64_t CountDirty(Root root, const KeyBounds& bounds) {
    return std::max<int64_t>(0, Count<Visiting::kDirty>(root, bounds));
  }

  // Calls `visit(const Entry&)` in key order until it returns false; false when it did.
  template <Visiting kWhich, typename Visit>
  static bool Walk(Root root, const KeyBounds& bounds, Visit&& visit) {
    if (bounds.empty()) return true;
    return WalkIn<kWhich>(root, bounds, /*check_first=*/true, visit);
  }

  // The same from the last key to the first.
  template <Visiting kWhich, typename Visit>
  static bool WalkBackward(Root root, const KeyBounds& bounds, Visit&& visit) {
    static_assert(kWhich == Visiting::kAll || kWhich == Visiting::kLive);
    if (bounds.empty()) return true;
    if (root.node->leaf) {
      const Leaf* const leaf = AsLeaf(root.node);
      for (uint64_t mask = MaskOf<kWhich>(leaf, bounds, /*check_first=*/true); mask != 0;) {
        const int at = kLeafSize - 1 - std::countl_zero(mask);
        if (!visit(*VersionAt(leaf, at, root.revision))) return false;
        mask &= Below(at);
      }
      return true;
    }
    const Inner* const inner = AsInner(root.node);
    const int first = ChildFor(inner, bounds.first);
    const int last = bounds.unbounded ? inner->size - 1 : ChildFor(inner, bounds.last);
    for (int i = last; i >= first; --i) {
      const Child& child = inner->children[i];
      if (kWhich == Visiting::kLive && child.counts.live == 0) continue;
      if (!WalkBackward<kWhich>({child.node, root.revision}, bounds, visit)) return false;
    }
    return true;
  }

  // Ends the process when the tree is not one: for tests.
  static void CheckInvariants(Root root) { CheckNode(root.node, {}, {}, false); }

 private:
  struct Separator {
    uint32_t size;
    char bytes[1];
    std::string_view key() const { return {bytes, size}; }
  };
  struct Counts {
    uint32_t live = 0;
    uint32_t dirty = 0;
  };
  // `bound` is <= every key of the subtree and > every key before it; null (below everything) for
  // the first child.
  struct Child {
    Node* node = nullptr;
    Separator* bound = nullptr;
    Counts counts;
  };
  struct Leaf : Node {
    uint64_t live = 0;   // bit i: entries[i] is live
    uint64_t dirty = 0;  // bit i: entries[i] is dirty
    // A byte of each key's hash: looking for one key touches one entry, where a binary search would
    // touch six, each of them out of the processor's cache.
    alignas(8) uint8_t prints[kLeafSize] = {};
    Entry* entries[kLeafSize];
  };
  // Bounds lie all over the memory: with what is here most of them need not be looked at.
  struct Inner : Node {
    uint32_t shared = 0;         // the bytes that all bounds begin with
    uint64_t heads[kInnerSize];  // of each bound what comes then (KeyHead)
    Child children[kInnerSize];
  };
  struct Split {
    Node* right = nullptr;
    Separator* bound = nullptr;
  };
  static_assert(kLeafSize == 64, "the masks are one word");

  static const Leaf* AsLeaf(const Node* node) { return static_cast<const Leaf*>(node); }
  static Leaf* AsLeaf(Node* node) { return static_cast<Leaf*>(node); }
  static const Inner* AsInner(const Node* node) { return static_cast<const Inner*>(node); }
  static Inner* AsInner(Node* node) { return static_cast<Inner*>(node); }

  static int64_t RevisionOf([[maybe_unused]] const Entry& entry) {
    if constexpr (requires { entry.mod_revision(); }) return entry.mod_revision();
    return 0;
  }
  static void RaiseNewest(Node* node, int64_t revision) {
    node->newest = std::max(node->newest, revision);
  }

  // For the fields that Replace changes under readers.
  template <typename T>
  static T Load(const T& field) {
    return __atomic_load_n(&field, __ATOMIC_ACQUIRE);
  }
  template <typename T>
  static void Store(T& field, T value) {
    __atomic_store_n(&field, value, __ATOMIC_RELEASE);
  }

  // ---- reading

  // A reader's pin covers the older versions: they were retired after its root was published.
  static const Entry* VersionAt(const Leaf* leaf, int at, [[maybe_unused]] int64_t revision) {
    const Entry* entry = Load(leaf->entries[at]);
    if constexpr (requires { entry->previous(); }) {
      while (entry->mod_revision() > revision) entry = entry->previous();
    }
    return entry;
  }

  static int LowerBound(const Leaf* leaf, std::string_view key) {
    int low = 0;
    int high = leaf->size;
    for (int step = 0; low < high; ++step) {
      // Each entry is a cache miss. Those that the next three steps may need are loaded together.
      for (int eighth = 1; step % 3 == 0 && eighth < 8; ++eighth) {
        const auto* entry =
            reinterpret_cast<const char*>(Load(leaf->entries[low + (high - low) * eighth / 8]));
        __builtin_prefetch(entry);
        __builtin_prefetch(entry + 64);
      }
      const int middle = (low + high) / 2;
      if (Load(leaf->entries[middle])->key() < key) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  static uint8_t PrintOf(std::string_view key) {
    uint64_t hash = key.size();
    while (key.size() >= sizeof(uint64_t)) {
      uint64_t word;
      std::memcpy(&word, key.data(), sizeof(word));
      hash = (hash ^ word) * 0x9e3779b97f4a7c15;
      key.remove_prefix(sizeof(word));
    }
    uint64_t rest = 0;
    for (const char byte : key) rest = rest << 8 | static_cast<uint8_t>(byte);
    hash = (hash ^ rest) * 0x9e3779b97f4a7c15;
    return static_cast<uint8_t>(hash >> 56);
  }

  // Where exactly this key is; -1: it is not here.
  static int FindInLeaf(const Leaf* leaf, std::string_view key) {
    constexpr uint64_t kOnes = 0x0101010101010101;
    const uint64_t wanted = PrintOf(key) * kOnes;
    for (int first = 0; first < leaf->size; first += 8) {
      uint64_t word;
      std::memcpy(&word, leaf->prints + first, sizeof(word));
      word ^= wanted;
      // The high bit of every byte that is zero; now and then of one more, which the comparison
      // sorts out.
      for (uint64_t hits = (word - kOnes) & ~word & (kOnes << 7); hits != 0; hits &= hits - 1) {
        const int at = first + std::countr_zero(hits) / 8;
        if (at >= leaf->size) continue;
        const Entry* const entry = Load(leaf->entries[at]);
        base::Prefetch(entry, 2 * base::kCacheLineBytes);
        if (entry->key() == key) return at;
      }
    }
    return -1;
  }

  // The child whose subtree is the place of `key`.
  static int ChildFor(const Inner* inner, std::string_view key) {
    if (inner->size < 2) return 0;
    const std::string_view any = inner->children[1].bound->key();
    const int side = key.substr(0, inner->shared).compare(any.substr(0, inner->shared));
    if (side != 0) return side < 0 ? 0 : inner->size - 1;
    const uint64_t head = KeyHead(key, inner->shared);
    int low = 1;
    int high = inner->size;
    while (low < high) {
      const int middle = (low + high) / 2;
      const uint64_t there = inner->heads[middle];
      if (there < head || (there == head && inner->children[middle].bound->key() <= key)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low - 1;
  }

  // After each change of the children or their bounds.
  static void NoteBounds(Inner* inner) {
    if (inner->size < 2) return;
    const std::string_view first = inner->children[1].bound->key();
    const std::string_view last = inner->children[inner->size - 1].bound->key();
    const auto end = std::mismatch(first.begin(), first.end(), last.begin(), last.end()).first;
    inner->shared = static_cast<uint32_t>(end - first.begin());
    for (int i = 1; i < inner->size; ++i) {
      inner->heads[i] = KeyHead(inner->children[i].bound->key(), inner->shared);
    }
  }

  // The nodes over these, which become theirs.
  std::vector<Child> LevelAbove(std::span<const Child> below) {
    constexpr size_t kInnerFill = kInnerSize * 3 / 4;
    std::vector<Child> level;
    for (size_t first = 0; first < below.size(); first += kInnerFill) {
      Inner* inner = NewInner();
      for (const Child& child : below.subspan(first, std::min(kInnerFill, below.size() - first))) {
        inner->children[inner->size++] = child;
        RaiseNewest(inner, child.node->newest);
      }
      Separator* bound = std::exchange(inner->children[0].bound, nullptr);
      NoteBounds(inner);
      level.push_back(Describe(inner, bound));
    }
    return level;
  }

  static Counts Sum(const Leaf* leaf) {
    return {static_cast<uint32_t>(std::popcount(leaf->live)),
            static_cast<uint32_t>(std::popcount(Load(leaf->dirty)))};
  }
  static Counts Sum(const Node* node) {
    if (node->leaf) return Sum(AsLeaf(node));
    Counts sum;
    for (int i = 0; i < node->size; ++i) {
      sum.live += AsInner(node)->children[i].counts.live;
      sum.dirty += Load(AsInner(node)->children[i].counts.dirty);
    }
    return sum;
  }

  static uint64_t Below(int bit) { return bit >= 64 ? ~uint64_t{0} : (uint64_t{1} << bit) - 1; }

  template <Visiting kWhich>
  static uint32_t Pick(const Counts& counts) {
    return kWhich == Visiting::kLive ? counts.live : Load(counts.dirty);
  }

  template <Visiting kWhich>
  static int64_t Count(Root root, const KeyBounds& bounds) {
    if (bounds.empty()) return 0;
    const int64_t end =
        bounds.unbounded ? Pick<kWhich>(Sum(root.node)) : Rank<kWhich>(root.node, bounds.last);
    return end - Rank<kWhich>(root.node, bounds.first);
  }

  // Live or dirty entries with a key < `key`.
  template <Visiting kWhich>
  static int64_t Rank(const Node* node, std::string_view key) {
    int64_t rank = 0;
    while (!node->leaf) {
      const Inner* inner = AsInner(node);
      const int at = ChildFor(inner, key);
      for (int i = 0; i < at; ++i) rank += Pick<kWhich>(inner->children[i].counts);
      node = inner->children[at].node;
    }
    const KeyBounds before{.first = {}, .last = key, .unbounded = false};
    return rank + std::popcount(MaskOf<kWhich>(AsLeaf(node), before, /*check_first=*/false));
  }

  template <Visiting kWhich, typename Visit>
  static bool WalkIn(Root subtree, const KeyBounds& bounds, bool check_first, Visit&& visit) {
    const Node* const node = subtree.node;
    if (kWhich == Visiting::kChanged && Load(node->newest) < bounds.changed_since) return true;
    if (node->leaf) return WalkLeaf<kWhich>(subtree, bounds, check_first, visit);
    const Inner* inner = AsInner(node);
    const int start = check_first ? ChildFor(inner, bounds.first) : 0;
    for (int i = start; i < inner->size; ++i) {
      const Child& child = inner->children[i];
      if (!bounds.unbounded && child.bound != nullptr && child.bound->key() >= bounds.last) break;
      if (kWhich == Visiting::kLive && child.counts.live == 0) continue;
      if (kWhich == Visiting::kDirty && Load(child.counts.dirty) == 0) continue;
      if (!WalkIn<kWhich>({child.node, subtree.revision}, bounds, check_first && i == start, visit))
        return false;
    }
    return true;
  }

  template <Visiting kWhich>
  static uint64_t MaskOf(const Leaf* leaf, const KeyBounds& bounds, bool check_first) {
    uint64_t mask = Below(leaf->size);
    if (kWhich == Visiting::kLive) mask = leaf->live;
    if (kWhich == Visiting::kDirty) mask = Load(leaf->dirty);
    if (check_first) mask &= ~Below(LowerBound(leaf, bounds.first));
    if (!bounds.unbounded) mask &= Below(LowerBound(leaf, bounds.last));
    return mask;
  }

  template <Visiting kWhich, typename Visit>
  static bool WalkLeaf(Root subtree, const KeyBounds& bounds, bool check_first, Visit&& visit) {
    const Leaf* const leaf = AsLeaf(subtree.node);
    for (uint64_t mask = MaskOf<kWhich>(leaf, bounds, check_first); mask != 0; mask &= mask - 1) {
      if (!visit(*VersionAt(leaf, std::countr_zero(mask), subtree.revision))) return false;
    }
    return true;
  }

  // ---- writing

  Leaf* NewLeaf() {
    auto* leaf = new Leaf;
    leaf->epoch = reclaimer_.epoch();
    leaf->leaf = true;
    return leaf;
  }
  Inner* NewInner() {
    auto* inner = new Inner;
    inner->epoch = reclaimer_.epoch();
    return inner;
  }
  static void FreeLeaf(void* leaf) { delete static_cast<Leaf*>(leaf); }
  static void FreeInner(void* inner) { delete static_cast<Inner*>(inner); }

  void RetireNode(Node* node) {
    if (node->leaf) {
      reclaimer_.Retire(AsLeaf(node), &FreeLeaf);
    } else {
      reclaimer_.Retire(AsInner(node), &FreeInner);
    }
  }
  void RetireEntry(Entry* entry) { reclaimer_.Retire(entry, &Entry::Free); }
  void RetireBound(Separator* bound) {
    if (bound != nullptr) reclaimer_.Retire(bound, &std::free);
  }

  // The node itself when no reader can see it, else a copy in its place.
  template <typename Kind>
  Kind* Own(Kind* node) {
    if (node->epoch == reclaimer_.epoch()) return node;
    auto* copy = new Kind(*node);
    copy->epoch = reclaimer_.epoch();
    RetireNode(node);
    return copy;
  }

  static Child Describe(Node* node, Separator* bound) { return {node, bound, Sum(node)}; }

  // The shortest bytes that are > `left` and <= `right`.
  static Separator* NewBound(std::string_view left, std::string_view right) {
    size_t size = 0;
    while (size < left.size() && left[size] == right[size]) ++size;
    ++size;
    auto* bound = static_cast<Separator*>(std::malloc(sizeof(Separator) + size));
    PINTLE_CHECK(bound != nullptr, "out of memory");
    bound->size = static_cast<uint32_t>(size);
    std::memcpy(bound->bytes, right.data(), size);
    return bound;
  }

  static void SetMasks(Leaf* leaf, int at) {
    const uint64_t bit = uint64_t{1} << at;
    const Entry* entry = leaf->entries[at];
    leaf->live = entry->live() ? leaf->live | bit : leaf->live & ~bit;
    leaf->dirty = entry->dirty() ? leaf->dirty | bit : leaf->dirty & ~bit;
  }

  static uint64_t OpenBit(uint64_t mask, int at) {
    return (mask & Below(at)) | ((mask & ~Below(at)) << 1);
  }
  static uint64_t CloseBit(uint64_t mask, int at) {
    return (mask & Below(at)) | ((mask >> 1) & ~Below(at));
  }

  static void InsertAt(Leaf* leaf, int at, Entry* entry) {
    std::memmove(leaf->entries + at + 1, leaf->entries + at,
                 sizeof(Entry*) * static_cast<size_t>(leaf->size - at));
    std::memmove(leaf->prints + at + 1, leaf->prints + at, static_cast<size_t>(leaf->size - at));
    leaf->entries[at] = entry;
    leaf->prints[at] = PrintOf(entry->key());
    ++leaf->size;
    leaf->live = OpenBit(leaf->live, at);
    leaf->dirty = OpenBit(leaf->dirty, at);
    SetMasks(leaf, at);
  }

  static void InsertAt(Inner* inner, int at, const Child& child) {
    for (int i = inner->size; i > at; --i) inner->children[i] = inner->children[i - 1];
    inner->children[at] = child;
    ++inner->size;
  }

  Node* PutIn(Node* node, Entry* entry, Split& split) {
    if (node->leaf) return PutInLeaf(Own(AsLeaf(node)), entry, split);
    Inner* inner = Own(AsInner(node));
    RaiseNewest(inner, RevisionOf(*entry));
    const int at = ChildFor(inner, entry->key());
    Child& child = inner->children[at];
    Split below;
    child.node = PutIn(child.node, entry, below);
    if (below.right == nullptr) {
      child.counts.live += put_change_.live;
      child.counts.dirty += put_change_.dirty;
      return inner;
    }
    child = Describe(child.node, child.bound);
    const Child added = Describe(below.right, below.bound);
    if (inner->size < kInnerSize) {
      InsertAt(inner, at + 1, added);
      NoteBounds(inner);
      return inner;
    }
    SplitInner(inner, at + 1, added, split);
    return inner;
  }

  Node* PutInLeaf(Leaf* leaf, Entry* entry, Split& split) {
    put_change_ = {entry->live(), entry->dirty()};
    RaiseNewest(leaf, RevisionOf(*entry));
    if (const int same = FindInLeaf(leaf, entry->key()); same >= 0) {
      put_change_.live -= (leaf->live >> same) & 1;
      put_change_.dirty -= (leaf->dirty >> same) & 1;
      RetireEntry(leaf->entries[same]);
      leaf->entries[same] = entry;
      SetMasks(leaf, same);
      return leaf;
    }
    const int at = LowerBound(leaf, entry->key());
    if (leaf->size < kLeafSize) {
      InsertAt(leaf, at, entry);
      return leaf;
    }
    // Keys that arrive in order leave full leaves behind.
    const int keep = at == kLeafSize ? kLeafSize : kLeafSize / 2;
    Leaf* right = NewLeaf();
    right->newest = leaf->newest;
    right->size = kLeafSize - keep;
    std::memcpy(right->entries, leaf->entries + keep,
                sizeof(Entry*) * static_cast<size_t>(right->size));
    std::memcpy(right->prints, leaf->prints + keep, static_cast<size_t>(right->size));
    right->live = keep == 64 ? 0 : leaf->live >> keep;
    right->dirty = keep == 64 ? 0 : leaf->dirty >> keep;
    leaf->size = keep;
    leaf->live &= Below(keep);
    leaf->dirty &= Below(keep);
    if (at > keep || right->size == 0) {
      InsertAt(right, at - keep, entry);
    } else {
      InsertAt(leaf, at, entry);
    }
    split.right = right;
    split.bound = NewBound(leaf->entries[leaf->size - 1]->key(), right->entries[0]->key());
    return leaf;
  }

  void SplitInner(Inner* inner, int at, const Child& added, Split& split) {
    const int keep = at == kInnerSize ? kInnerSize - 1 : kInnerSize / 2;
    Inner* right = NewInner();
    right->newest = inner->newest;
    for (int i = keep; i < kInnerSize; ++i) right->children[right->size++] = inner->children[i];
    inner->size = keep;
    if (at > keep) {
      InsertAt(right, at - keep, added);
    } else {
      InsertAt(inner, at, added);
    }
    split.right = right;
    split.bound = std::exchange(right->children[0].bound, nullptr);
    NoteBounds(inner);
    NoteBounds(right);
  }

  Node* EraseIn(Node* node, std::string_view key) {
    if (node->leaf) {
      Leaf* leaf = Own(AsLeaf(node));
      const int at = FindInLeaf(leaf, key);
      RetireEntry(leaf->entries[at]);
      std::memmove(leaf->entries + at, leaf->entries + at + 1,
                   sizeof(Entry*) * static_cast<size_t>(leaf->size - at - 1));
      std::memmove(leaf->prints + at, leaf->prints + at + 1,
                   static_cast<size_t>(leaf->size - at - 1));
      --leaf->size;
      leaf->live = CloseBit(leaf->live, at);
      leaf->dirty = CloseBit(leaf->dirty, at);
      return leaf;
    }
    Inner* inner = Own(AsInner(node));
    const int at = ChildFor(inner, key);
    Child& child = inner->children[at];
    child = Describe(EraseIn(child.node, key), child.bound);
    if (child.node->size == 0) {
      RetireNode(child.node);
      RetireBound(child.bound);
      RemoveChild(inner, at);
      if (inner->size > 0) RetireBound(std::exchange(inner->children[0].bound, nullptr));
    } else {
      MergeIfSmall(inner, at);
    }
    return inner;
  }

  static void RemoveChild(Inner* inner, int at) {
    for (int i = at; i + 1 < inner->size; ++i) inner->children[i] = inner->children[i + 1];
    --inner->size;
    NoteBounds(inner);
  }

  // A quarter full is small; the merged node is at most three quarters full, so that the next put
  // does not split it.
  void MergeIfSmall(Inner* inner, int at) {
    const int capacity = inner->children[at].node->leaf ? kLeafSize : kInnerSize;
    if (inner->children[at].node->size >= capacity / 4 || inner->size < 2) return;
    const int left_at = at > 0 ? at - 1 : 0;
    Child& left = inner->children[left_at];
    Child& right = inner->children[left_at + 1];
    if (left.node->size + right.node->size > capacity * 3 / 4) return;
    if (left.node->leaf) {
      Leaf* into = Own(AsLeaf(left.node));
      Leaf* from = AsLeaf(right.node);
      std::memcpy(into->entries + into->size, from->entries,
                  sizeof(Entry*) * static_cast<size_t>(from->size));
      std::memcpy(into->prints + into->size, from->prints, static_cast<size_t>(from->size));
      into->live |= from->live << into->size;
      into->dirty |= from->dirty << into->size;
      into->size += from->size;
      RetireBound(right.bound);
      left.node = into;
    } else {
      Inner* into = Own(AsInner(left.node));
      Inner* from = AsInner(right.node);
      for (int i = 0; i < from->size; ++i) {
        into->children[into->size] = from->children[i];
        if (i == 0) into->children[into->size].bound = right.bound;
        ++into->size;
      }
      NoteBounds(into);
      left.node = into;
    }
    RaiseNewest(left.node, right.node->newest);
    RetireNode(right.node);
    left = Describe(left.node, left.bound);
    RemoveChild(inner, left_at + 1);
  }

  void RetireAll(Node* node) {
    if (node->leaf) {
      for (int i = 0; i < node->size; ++i) RetireEntry(AsLeaf(node)->entries[i]);
    } else {
      for (int i = 0; i < node->size; ++i) {
        RetireBound(AsInner(node)->children[i].bound);
        RetireAll(AsInner(node)->children[i].node);
      }
    }
    RetireNode(node);
  }

  static void CheckNode(const Node* node, std::string_view first, std::string_view last,
                        bool bounded) {
    if (node->leaf) {
      const Leaf* leaf = AsLeaf(node);
      PINTLE_CHECK((leaf->live | leaf->dirty) <= Below(leaf->size), "mask beyond the leaf");
      for (int i = 0; i < leaf->size; ++i) {
        const Entry& entry = *leaf->entries[i];
        PINTLE_CHECK(entry.key() >= first && (!bounded || entry.key() < last), "key out of bounds");
        PINTLE_CHECK(i == 0 || leaf->entries[i - 1]->key() < entry.key(), "keys out of order");
        PINTLE_CHECK(leaf->prints[i] == PrintOf(entry.key()), "hash byte");
        PINTLE_CHECK(RevisionOf(entry) <= leaf->newest, "newest revision of a leaf");
        PINTLE_CHECK(((leaf->live >> i) & 1) == (entry.live() ? 1u : 0u), "live bit");
        PINTLE_CHECK(((leaf->dirty >> i) & 1) == (entry.dirty() ? 1u : 0u), "dirty bit");
      }
      return;
    }
    const Inner* inner = AsInner(node);
    PINTLE_CHECK(inner->size > 0 && inner->children[0].bound == nullptr, "first child's bound");
    for (int i = 0; i < inner->size; ++i) {
      const Child& child = inner->children[i];
      const Counts sum = Sum(child.node);
      PINTLE_CHECK(sum.live == child.counts.live && sum.dirty == child.counts.dirty, "counts");
      PINTLE_CHECK(child.node->size > 0, "empty child");
      PINTLE_CHECK(child.node->newest <= inner->newest, "newest revision of a subtree");
      PINTLE_CHECK(i == 0 || (child.bound->key().size() >= inner->shared &&
                              inner->heads[i] == KeyHead(child.bound->key(), inner->shared)),
                   "head of a bound");
      const bool has_next = i + 1 < inner->size;
      CheckNode(child.node, i == 0 ? first : child.bound->key(),
                has_next ? inner->children[i + 1].bound->key() : last, has_next || bounded);
    }
  }

  Reclaimer& reclaimer_;
  Node* root_;
  Counts put_change_;  // what the Put under way adds to the counts above its leaf; may wrap around
};

}  // namespace pintle::kv

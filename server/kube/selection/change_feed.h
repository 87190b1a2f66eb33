// ChangeFeed: the recent changes of one resource, as selector values before and after, and the
// watchers that they are routed to. A change visits only the watchers that are registered under one
// of its values. It holds no objects: those are read from the store. Not synchronized.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "kv/types.h"
#include "server/kube/selection/object_table.h"

namespace pintle::server::kube {

// One bit for each label or field with its value. Different ones may share a bit.
using ValueBits = std::bitset<256>;

struct ObjectChange {
  std::string key;
  kv::Revision revision, previous;
  ObjectState before, after;
  ValueBits bits{};  // of both states, set by Append; a search skips most changes by these alone
};
using ChangePtr = std::shared_ptr<const ObjectChange>;

// One watch, as the feed knows it. While it is attached only the feed touches it.
struct FeedWatcher {
  kv::KeyRange range;  // the collection, a namespace or one key
  Requirements requirements;
  std::function<void()> wake;  // must only post; once until Take has returned everything

  int64_t next_revision = 0;  // the first that it has not taken
  bool live = false;          // changes are queued for it; otherwise Take searches the log
  bool awake = false;
  std::vector<ChangePtr> queue{};
  std::vector<size_t> routes{};
};

class ChangeFeed {
 public:
  static constexpr size_t kMaxQueued = 1024;      // for one watcher; then it searches the log
  static constexpr size_t kMaxExamined = 20'000;  // changes, in one Take

  // `prefix`: of the resource's keys. The first change comes after `revision`.
  ChangeFeed(std::string prefix, int64_t revision)
      : prefix_(std::move(prefix)), base_revision_(revision), revision_(revision) {}

  // The log has every change in (base_revision(), revision()].
  int64_t base_revision() const { return base_revision_; }
  int64_t revision() const { return revision_; }
  size_t bytes() const { return bytes_; }
  bool has_watchers() const { return !watchers_.empty(); }

  // In order, and followed by AdvanceTo once a revision is complete.
  void Append(ObjectChange change);
  void AdvanceTo(int64_t revision);
  // Forgets the changes up to `compacted`, and the oldest ones beyond `max_bytes`.
  void Trim(int64_t compacted, size_t max_bytes);

  // Turns candidates for revision() into candidates for the earlier `revision`.
  void AddPastCandidates(Requirements requirements, const kv::KeyRange& range, int64_t revision,
                         size_t limit, Candidates& candidates) const;

  void Attach(FeedWatcher& watcher);
  void Detach(FeedWatcher& watcher);
  void WakeAll();
  // Appends whole revisions of the changes that may concern it. Unless it is live afterwards, there
  // is more. False: the log no longer reaches back to its next_revision.
  bool Take(FeedWatcher& watcher, std::vector<ChangePtr>& changes) const;

 private:
  using Log = std::deque<ChangePtr>;

  Log::const_iterator FirstFrom(int64_t revision) const;
  std::vector<size_t> LeastSharedRoutes(const FeedWatcher& watcher) const;
  void Route(const ChangePtr& change, std::string_view scope);
  void OfferAt(size_t route, const ChangePtr& change);
  static void Offer(FeedWatcher& watcher, const ChangePtr& change);

  const std::string prefix_;
  Log log_;
  int64_t base_revision_;
  int64_t revision_;
  size_t bytes_ = 0;
  absl::flat_hash_set<FeedWatcher*> watchers_;
  // By a hash of range, key and value. A collision costs a comparison.
  absl::flat_hash_map<size_t, absl::flat_hash_set<FeedWatcher*>> routes_;
};

}  // namespace pintle::server::kube

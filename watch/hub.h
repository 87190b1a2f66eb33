// Hub: turns what apply returns into what watchers receive.
//
// One window of recent events by revision, bounded in bytes and kept while somebody watches; a
// subscription is a cursor into it, found by key or range. Events share the store's records. A
// slow subscription lags alone: it holds no lock that Publish needs, is served from the store's
// history when it falls out of the window, and ends as compacted only when its history is gone.
//
// Guarantees, per subscription: only matching keys; ascending (main, sub); each event once; a
// revision never split over two batches unless it asks for that (LargeRevisions); no gap; and a
// batch's or progress revision R means that nothing <= R is still to come. They hold across
// Reset().
//
// Threads: Publish() and Reset() from the apply thread. Subscribe(), Next(), … from any thread, one
// at a time per subscription (its stream's I/O thread). `wake` is called from the apply thread (or
// inside Subscribe/Next) and must only post: it says "Next() may have something", once until the
// next Next() that returned more == false. It is never called after the subscription's destructor
// has returned.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "kv/read_view.h"
#include "kv/types.h"

namespace pintle::watch {

struct HubOptions {
  size_t window_bytes = size_t{64} << 20;
  // A revision is large for a subscription that gets more of it, with previous values.
  size_t large_revision_bytes = size_t{1} << 20;
};

// One request can delete the whole store, so a client's watch must not hold a revision whole.
enum class LargeRevisions : uint8_t {
  kWhole,
  kInParts,   // over several batches (Batch::partial)
  kAsReader,  // Batch::large
};

struct SubscribeOptions {
  kv::KeyRange range;
  int64_t start_revision =
      0;  // 0: after the current revision. May lie in the future, or in the past; when that
          // past is compacted (or the number negative), Next() says so
  bool want_puts = true;  // etcd's filters NOPUT, NODELETE
  bool want_deletes = true;
  bool prev_kv = false;
  bool prev_kv_of_deletes = false;  // the same, for deletions only
  LargeRevisions large_revisions = LargeRevisions::kWhole;
  bool reads_previous = true;  // false: the subscriber itself never looks at Event::previous
};

struct Delivered {
  std::shared_ptr<const kv::Event> event;  // shared with the window; never null
  kv::EncodedKeyValue prev_kv;  // only with SubscribeOptions::prev_kv; null when none or compacted
};

class LargeRevision;  // large_revision.h

struct Batch {
  std::vector<Delivered> events;
  // With events: all that are wanted up to this revision have been returned, unless `partial`.
  int64_t revision = 0;
  bool more = false;             // call Next() again
  bool compacted = false;        // the subscription has ended: its history is gone
  bool partial = false;          // further events of the same revision follow
  int64_t compact_revision = 0;  // set when compacted
  absl::Status error;  // the next events are unreadable: no wake-up follows, and Next() tries again
  std::shared_ptr<const LargeRevision> large{};  // instead of events; it counts as returned
};

class Subscription {
 public:
  virtual ~Subscription() = default;  // unsubscribes

  // What has come since the last call, up to about `max_bytes` (always at least one
  // revision or part). Never waits for other threads' work; may read the disk when catching up.
  virtual Batch Next(size_t max_bytes) = 0;

  // Next() has to fetch what was missed, and may read the disk for it: a thread that others wait
  // for leaves that to another one. Only Next() changes this, and the call that finds the
  // subscription behind returns without reading.
  virtual bool behind() const = 0;

  // The revision R for which every matching event <= R has been returned by Next(); -1 while behind
  // or while waiting for a start revision in the future.
  virtual int64_t synced_revision() const = 0;

  // How many watches get what it returns, for Stats: 1 at first. With 0, it never counts as behind.
  virtual void StandFor(int64_t watches) = 0;
};

class Hub {
 public:
  using ViewSource = std::function<std::shared_ptr<const kv::ReadView>()>;

  static std::unique_ptr<Hub> Create(HubOptions options, ViewSource views);
  virtual ~Hub() = default;

  // Events of whole revisions, in order; before the store publishes them as readable. `revision` is
  // the store's revision after them.
  virtual void Publish(std::vector<kv::Event> events, int64_t revision) = 0;

  // The store has got another content (kv::Store::Reload, before the next Publish): an installed
  // snapshot, or an older position from which the log is applied again. `revision` is its revision.
  // Every subscription goes on where it was: what it has not been given comes from the new
  // history, and it ends as compacted when that does not reach back so far; what it has been given
  // does not come again when it is published again. Apply thread. Wakes everybody.
  virtual void Reset(int64_t revision) = 0;
  virtual uint64_t resets() const = 0;  // how often that has happened; any thread

  // The store has reached `term` at `revision`, and any later term no longer counts. Apply thread,
  // before that revision's events are published.
  virtual void NoteTerm(uint64_t term, int64_t revision) = 0;
  // The term of the newest known state at or before `revision`, so that a watch that lags does not
  // show old events under a new term. Without one, that of the oldest. Any thread.
  virtual uint64_t TermAt(int64_t revision) const = 0;

  // `revision` (out): the store's revision at the moment of subscribing, for the "created" answer;
  // every later event is delivered.
  virtual std::unique_ptr<Subscription> Subscribe(SubscribeOptions options,
                                                  std::function<void()> wake,
                                                  int64_t& revision) = 0;

  struct Stats {
    int64_t watches = 0;
    int64_t behind = 0;  // subscriptions that are not synced ("slow watchers")
    int64_t events_delivered = 0;
    int64_t window_bytes = 0;
  };
  virtual Stats stats() const = 0;
};

}  // namespace pintle::watch

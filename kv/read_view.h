// ReadView: the whole store as it was after one apply batch. Immutable; any thread; held by
// shared_ptr for as long as a reader needs it. (Never called a snapshot: that word is raft's.
// STYLE.md, "Names".)
//
// A view answers for every revision in [compact_revision(), revision()]. It pins key-index roots,
// not values: values come from the cache or from the backend (which blocks for a disk read on a
// miss). A compaction that overtakes a view makes its reads below the new compact revision fail
// with ErrCompacted, as in etcd; a Range or ReadOnlyTxn of the newest state (revision 0) is then
// answered from a newer view, and its `revision` and `term` say so.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "kv/auth_state.h"
#include "kv/command.h"
#include "kv/read_plan.h"
#include "kv/types.h"

namespace pintle::kv {

class ContentHash;     // hash/content_hash.h
class KvHash;          // hash/kv_hash.h
struct RecordOutline;  // record/gap.h
struct RevisionSpan;   // record/gap.h

struct KvHashSpan {
  int64_t compact_revision = -1;
  int64_t revision = 0;  // > 0; the newest that counts
};

struct LeaseInfo {
  LeaseId id;
  int64_t granted_ttl_seconds = 0;
  int64_t remaining_ttl_seconds =
      0;  // last checkpoint; equal to the granted one when there was none
};

// The changes that a watch wants.
struct ChangeFilter {
  KeyRange range;
  bool puts = true;
  bool deletes = true;
  bool previous = true;  // false: Event::previous may be left out, which saves a look-up per event

  bool Wants(EventType type) const { return type == EventType::kPut ? puts : deletes; }
  bool Matches(const Event& event) const { return Wants(event.type) && range.Contains(event.key); }
};

// What it costs to keep, with its place in a window and the copy that watches share.
inline constexpr size_t kEventOverheadBytes = 256;
inline size_t MemoryOf(const Event& event) { return event.kv->size() + kEventOverheadBytes; }

// Where a scan of the history begins and stops.
struct EventScan {
  Revision from;
  // It stops after the first revision that takes the records of all keys past this.
  size_t max_bytes = 0;
  // It stops inside a revision whose matching events exceed this (MemoryOf), if another follows.
  size_t max_revision_bytes = SIZE_MAX;
};

// The versions of one key that can be read. The bytes of all keys are what the quota counts.
struct KeySize {
  std::string_view key;
  bool live = false;  // it is not deleted
  int64_t live_bytes = 0, history_bytes = 0;
  int64_t versions = 0;
  int64_t writes = 0, written_bytes = 0;  // after the revision `since`; a deletion is a write
};

class ReadView {
 public:
  virtual ~ReadView() = default;

  virtual int64_t revision() const = 0;
  virtual int64_t compact_revision() const = 0;  // -1 before the first compaction
  virtual Sequence sequence() const = 0;         // what had been applied
  virtual uint64_t term() const = 0;             // of the entry at sequence(); 0 when none

  // All of etcd's Range. Errors: ErrCompacted, ErrFutureRevision, ErrResponseTooLarge.
  absl::StatusOr<RangeResult> Range(const RangeRequest& request) const {
    ReadPlanPtr none;
    return Plan(request, {}, none);
  }

  // A transaction without writes and without nesting: compares and ranges on this one view.
  absl::StatusOr<TxnResult> ReadOnlyTxn(const TxnRequest& request) const {
    ReadPlanPtr none;
    return Plan(request, {}, none);
  }

  // The same two within `limits`. They set `unread` if the result is incomplete; it holds the view.
  virtual absl::StatusOr<RangeResult> Plan(const RangeRequest& request, ReadLimits limits,
                                           ReadPlanPtr& unread) const = 0;
  virtual absl::StatusOr<TxnResult> Plan(const TxnRequest& request, ReadLimits limits,
                                         ReadPlanPtr& unread) const = 0;

  // The pair of each key at `revision` (0: this view's); null where there is none. The result ends
  // with the pair that takes it to `max_bytes`. Reads in the order of the disk. Errors:
  // ErrCompacted, ErrFutureRevision.
  virtual absl::StatusOr<std::vector<EncodedKeyValue>> Find(std::span<const std::string_view> keys,
                                                            int64_t revision,
                                                            size_t max_bytes) const = 0;

  // The matching changes up to revision(), in order. It scans the records of all keys, and passes
  // unreadable ones that are known not to match. `next` is the first revision that is not complete.
  // Errors: ErrCompacted; DATA_LOSS, once the revisions before the damage have been returned.
  struct History {
    std::vector<Event> events;
    int64_t next = 0;
    size_t skipped_bytes = 0;  // of the records that do not match
    bool cut = false;          // `events` ends with a part of revision `next`
  };
  virtual absl::StatusOr<History> ScanEvents(const ChangeFilter& filter,
                                             const EventScan& scan) const = 0;
  absl::StatusOr<History> Events(const KeyRange& range, int64_t from, size_t max_bytes) const {
    return ScanEvents({.range = range}, {.from = {from, 0}, .max_bytes = max_bytes});
  }

  // The revisions of all matching changes in [from, next), in order, from the key index. `next` is
  // revision() + 1, or the first revision that would take their number past `limit`, which may be
  // `from`. Reads no disk; the time grows with the keys of the range that changed since `from`.
  // Requires from > compact_revision().
  struct ChangeList {
    std::vector<Revision> revisions;
    int64_t next = 0;
    size_t max_record_bytes = 0;  // none of their records is larger
  };
  virtual ChangeList Changes(const ChangeFilter& filter, int64_t from, size_t limit) const = 0;
  // Changes that Changes has listed for `filter`, ascending. Errors: ErrCompacted, also at the
  // compact revision itself.
  virtual absl::StatusOr<std::vector<Event>> EventsAt(
      const ChangeFilter& filter, std::span<const Revision> revisions) const = 0;

  // The pair written at exactly this revision; for prev_kv, Event::previous. Null if it is
  // compacted or unreadable: unless a newer view shows the compaction, the caller has to fail.
  virtual EncodedKeyValue Record(Revision revision) const = 0;
  // Starts the disk read that Record would wait for, so that several overlap. A hint.
  virtual void PrefetchRecord(Revision /*revision*/) const {}

  // etcd's HashKV of `span`, to be stepped; reads what is stored now and is in this view. Errors:
  // ErrCompacted when a compaction has overtaken the view (ask a newer one).
  virtual absl::StatusOr<std::unique_ptr<KvHash>> StartKvHash(KvHashSpan span) const = 0;
  // Of everything that is stored now, whatever this view shows.
  virtual std::unique_ptr<ContentHash> StartContentHash() const = 0;

  // Every key from `from` on that takes room, in order, until `visit` returns false. Reads no disk.
  using VisitSize = std::function<bool(const KeySize&)>;
  virtual void VisitSizes(std::string_view from, int64_t since, const VisitSize& visit) const = 0;

  // Leases, by id; what is attached, in key order.
  virtual std::vector<LeaseInfo> Leases() const = 0;
  virtual std::optional<LeaseInfo> Lease(LeaseId id) const = 0;
  virtual std::vector<std::string> LeaseKeys(LeaseId id) const = 0;

  virtual std::vector<Alarm> Alarms() const = 0;  // those that are active, by member and type

  // Users, roles and whether they count. Lives as long as the view.
  virtual const auth::AuthState& auth() const = 0;

  // Whether a command may be proposed: RESOURCE_EXHAUSTED if applying it to this state would take
  // too much memory or time (mvcc/request_cost.h). Otherwise the bytes that its ReadPlan would
  // hold. Reads no disk.
  virtual absl::StatusOr<int64_t> CheckCost(const Command& command) const = 0;

  // Above 0: the key index was loaded around unreadable records of unknown keys, up to this
  // revision. Reads that they could affect fail (mvcc/unknown_keys.h), and LeaseKeys may be
  // incomplete.
  virtual int64_t unknown_through() const = 0;
  // Reads the values that could decide the command's outcome. RESOURCE_EXHAUSTED: that takes more
  // than about `max_bytes`.
  virtual absl::Status CheckNeededValues(const Command& command, uint64_t max_bytes) const = 0;
  // From the key index, ascending. The time grows with the keys that have changed since.
  virtual std::vector<RecordOutline> RecordsIn(const RevisionSpan& span) const = 0;
  // Null: it is not in memory.
  virtual EncodedKeyValue CachedRecord(Revision revision) const = 0;
};

}  // namespace pintle::kv

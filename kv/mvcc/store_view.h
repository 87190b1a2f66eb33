// StoreView: the one ReadView there is; and SharedState, what views and the store have in common.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "kv/backend.h"
#include "kv/guarded.h"
#include "kv/hash/content_hash.h"
#include "kv/hash/kv_hash.h"
#include "kv/index/index_file.h"
#include "kv/index/key_index.h"
#include "kv/index/reclaimer.h"
#include "kv/mvcc/lease_table.h"
#include "kv/mvcc/past_counts.h"
#include "kv/mvcc/range.h"
#include "kv/mvcc/read_planner.h"
#include "kv/mvcc/request_cost.h"
#include "kv/mvcc/unknown_keys.h"
#include "kv/read_view.h"
#include "kv/record/gap.h"
#include "kv/record/record.h"
#include "kv/record/record_reader.h"
#include "kv/record/value_cache.h"

namespace pintle::kv {

class StoreView;
struct FrozenRevisions;  // kept_revisions.cc

// Reached by every view, from any thread. Outlives the store for as long as somebody holds a view,
// and the backend with it.
struct SharedState {
  SharedState(std::shared_ptr<Backend> store_backend, size_t cache_bytes,
              std::function<void(const absl::Status&)> damage_listener)
      : backend(std::move(store_backend)),
        cache(cache_bytes),
        records(*backend, cache),
        on_damage(std::move(damage_listener)) {}

  // What a read ended with.
  void Note(const absl::Status& status) const {
    if (absl::IsDataLoss(status) && !replaced) on_damage(status);
  }

  const std::shared_ptr<Backend> backend;
  ValueCache cache;
  StoredRecords records;
  const std::function<void(const absl::Status&)> on_damage;
  std::atomic<bool> replaced = false;  // the store has another content
  std::atomic<int64_t> compact_revision =
      -1;                    // of the newest view: older ones must not answer below it
  Sequence opened_sequence;  // what was found when the backend was opened: durable by itself

  PastCounts past_counts;
  // Of the writes' plans since the last compaction slice (write_responses.h). Apply thread.
  using Frozen = Guarded<std::unique_ptr<const BackendReader>>;  // null before a compaction
  std::weak_ptr<Frozen> frozen_for_responses;

  struct Kept {
    bool is_held() const { return holders.use_count() > 1; }

    std::shared_ptr<void> holders = std::make_shared<char>();
    std::shared_ptr<const FrozenRevisions> frozen;  // null until a compaction reaches it
    int64_t deadline_seconds = INT64_MAX;
  };
  Guarded<std::map<int64_t, Kept>> kept;  // by revision (kv/kept_revisions.h)

  struct Views {
    std::shared_ptr<const StoreView> newest;
  };
  Guarded<Views> views;
};

class StoreView : public ReadView,
                  public PlanSource,
                  public std::enable_shared_from_this<StoreView> {
 public:
  struct Content {
    KeyTree::Root keys;
    LeaseRoots leases;
    int64_t revision = 1;
    int64_t compact_revision = -1;
    Sequence sequence;
    uint64_t term = 0;
    std::vector<Alarm> alarms;
    std::shared_ptr<const auth::AuthState> auth;
    int64_t unknown_through = 0;
    StoreSize size;
  };
  StoreView(std::shared_ptr<SharedState> shared, Content content, Pin pin)
      : shared_(std::move(shared)), content_(std::move(content)), pin_(std::move(pin)) {}

  int64_t revision() const override { return content_.revision; }
  int64_t compact_revision() const override { return content_.compact_revision; }
  Sequence sequence() const override { return content_.sequence; }
  uint64_t term() const override { return content_.term; }

  absl::StatusOr<RangeResult> Plan(const RangeRequest& request, ReadLimits limits,
                                   ReadPlanPtr& unread) const override;
  absl::StatusOr<TxnResult> Plan(const TxnRequest& request, ReadLimits limits,
                                 ReadPlanPtr& unread) const override;
  absl::StatusOr<std::vector<EncodedKeyValue>> Find(std::span<const std::string_view> keys,
                                                    int64_t revision,
                                                    size_t max_bytes) const override;
  absl::StatusOr<History> ScanEvents(const ChangeFilter& filter,
                                     const EventScan& scan) const override;
  ChangeList Changes(const ChangeFilter& filter, int64_t from, size_t limit) const override;
  absl::StatusOr<std::vector<Event>> EventsAt(const ChangeFilter& filter,
                                              std::span<const Revision> revisions) const override;
  EncodedKeyValue Record(Revision revision) const override;
  void PrefetchRecord(Revision revision) const override;
  absl::StatusOr<std::unique_ptr<KvHash>> StartKvHash(KvHash::Span span) const override;
  std::unique_ptr<ContentHash> StartContentHash() const override;
  // kv/index/index_file.h
  ByteSource IndexFile(int64_t since) const {
    return IndexFileOf(shared_from_this(), content_.keys, content_.revision, since);
  }
  void VisitSizes(std::string_view from, int64_t since, const VisitSize& visit) const override;
  std::vector<LeaseInfo> Leases() const override { return ListLeases(content_.leases); }
  std::optional<LeaseInfo> Lease(LeaseId id) const override;
  std::vector<std::string> LeaseKeys(LeaseId id) const override {
    return KeysOf(content_.leases, id);
  }
  std::vector<Alarm> Alarms() const override { return content_.alarms; }
  const auth::AuthState& auth() const override { return *content_.auth; }
  absl::StatusOr<int64_t> CheckCost(const Command& command) const override {
    return CheckCostOf(command, content_.keys, content_.leases, content_.size);
  }
  const Content& content() const { return content_; }
  int64_t unknown_through() const override { return content_.unknown_through; }
  absl::Status CheckNeededValues(const Command& command, uint64_t max_bytes) const override;
  std::vector<RecordOutline> RecordsIn(const RevisionSpan& span) const override;
  EncodedKeyValue CachedRecord(Revision revision) const override {
    return shared_->cache.Get(revision);
  }

 private:
  friend class KeptRevisions;

  template <typename Request>
  absl::Status CheckKnown(const Request& request) const {
    if (content_.unknown_through == 0) return absl::OkStatus();
    return UnknownKeys{content_.keys, unknown_through(), auth().enabled()}.Check(request);
  }
  std::shared_ptr<const BackendReader> Freeze() const;
  int64_t ReadableFrom() const;
  RangeSource Source() const;
  absl::StatusOr<RangeResult> RangeHere(const RangeRequest& request, ReadLimits limits,
                                        ReadPlanPtr& unread) const;
  const RecordReader& records() const override { return shared_->records; }
  absl::Status ReadFailed(const absl::Status& status, int64_t revision) const override;
  // A record that the index knows is not in the backend: compaction has overtaken this view, or it
  // is damage.
  absl::Status Explain(const absl::Status& status, int64_t at) const;
  // Events up to revision `compacted` get no Event::previous.
  absl::StatusOr<History> ScanRecords(const BackendReader& backend, const ChangeFilter& filter,
                                      const EventScan& scan, int64_t compacted) const;
  // The first revision at which the gap may hold a matching change.
  std::optional<int64_t> FirstMatchIn(const ChangeFilter& filter, const Gap& gap) const;
  // `pair` points into `encoded`.
  Event EventOf(const RecordId& id, const KeyValueView& pair, EncodedKeyValue encoded,
                int64_t compacted) const;

  const std::shared_ptr<SharedState> shared_;
  const Content content_;
  const Pin pin_;
};

}  // namespace pintle::kv

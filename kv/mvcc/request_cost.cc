#include "kv/mvcc/request_cost.h"

#include <memory>
#include <string_view>
#include <variant>

#include "absl/container/inlined_vector.h"
#include "kv/apply_cost.h"
#include "kv/errors.h"
#include "kv/mvcc/range_selection.h"
#include "kv/mvcc/read_planner.h"
#include "kv/mvcc/store_view.h"

namespace pintle::kv {
namespace {

// A deleted key has a tombstone, an index entry, an event and a place in the store's queue. The
// tombstones and events of the deletion before it may still be there as well.
constexpr int64_t kDeletionBytesPerKey = 500;
constexpr int64_t kDeletionCopiesOfKey = 3;
// What RangeSelection::Detach keeps of a row, and of a pair without its value.
constexpr int64_t kPlanBytesPerRow = 12;
constexpr int64_t kPlanBytesPerBareKey = 80;
constexpr int64_t kPeakBytesPerRow = RangeSelection::kPeakBytesPerRow;
constexpr int64_t kRecordOverheadBytes = 50;
// Nesting lets a transaction have 300,000 operations of a few bytes. Each is parsed up to three
// times and has a result, and a read also has a RangeSelection in the plan.
constexpr int64_t kBytesPerOp = 1000;
constexpr int64_t kBytesPerTxn = 2000;
constexpr int64_t kPlanBytesPerRead = 600;
// In a peer's frame, the log, the record and the segment that is written. The member that receives
// the request has its own limits for that.
constexpr int64_t kFollowerCopiesOfValue = 4;

constexpr int64_t kSampledEntries = 256;

// Only the member that has received a request reads its ranges and previous values.
enum class MemberRole { kResponds, kOnlyApplies };

int64_t DeletionBytes(int64_t keys, int64_t key_bytes) {
  return keys * kDeletionBytesPerKey + key_bytes * kDeletionCopiesOfKey;
}

struct CommandCost {
  int64_t peak_bytes = 0;
  int64_t deletion_bytes = 0;  // the part of peak_bytes that deletions take
  int64_t deleted_keys = 0;
  int64_t plan_bytes = 0;
  int64_t steps = 0;

  void Add(const CommandCost& other) {
    peak_bytes += other.peak_bytes;
    deletion_bytes += other.deletion_bytes;
    deleted_keys += other.deleted_keys;
    plan_bytes += other.plan_bytes;
    steps += other.steps;
  }
};

CommandCost CostOfEither(const CommandCost& a, const CommandCost& b) {
  CommandCost cost = a.peak_bytes >= b.peak_bytes ? a : b;
  cost.plan_bytes = std::max(a.plan_bytes, b.plan_bytes);
  cost.steps = std::max(a.steps, b.steps);
  return cost;
}

// The sizes of some entries of the index.
struct EntrySizes {
  int64_t count = 0;
  int64_t key_bytes = 0;
  int64_t record_bytes = 0;
  int64_t longest_key = 0;
  int64_t largest_record = 0;
  bool is_exact = true;  // otherwise only the count is, and the rest are upper bounds

  void Add(const EntrySizes& other) {
    count += other.count;
    key_bytes += other.key_bytes;
    record_bytes += other.record_bytes;
    longest_key = std::max(longest_key, other.longest_key);
    largest_record = std::max(largest_record, other.largest_record);
  }
  void Add(std::string_view key, int64_t record) {
    Add({1, std::ssize(key), record, std::ssize(key), record});
  }
  // An upper bound for any `limit` of them.
  EntrySizes AtMost(int64_t limit) const {
    if (limit <= 0 || limit >= count) return *this;
    const auto bound = [limit](int64_t sum, int64_t largest) {
      return largest > sum / limit ? sum : largest * limit;
    };
    return {limit, bound(key_bytes, longest_key), bound(record_bytes, largest_record), longest_key,
            largest_record};
  }
};

// The puts in all branches of a transaction. Its ranges can return them, each range again, although
// the index does not have them yet.
class TxnPuts {
 public:
  explicit TxnPuts(const Command& command) {
    if (const auto* txn = std::get_if<TxnRequest>(&command)) Collect(*txn);
    std::ranges::sort(puts_, {}, &Put::key);
    for (Put& put : puts_) {
      put.key_bytes_before = all_.key_bytes;
      put.record_bytes_before = all_.record_bytes;
      all_.Add(put.key, put.record_bytes);
    }
  }

  EntrySizes In(const KeyRange& range) const {
    const auto first = std::ranges::lower_bound(puts_, range.key.view(), {}, &Put::key);
    const auto end = std::partition_point(first, puts_.end(),
                                          [&](const Put& put) { return range.Contains(put.key); });
    if (first == end) return {};
    const Put& last = *(end - 1);
    const int64_t key_bytes =
        last.key_bytes_before + std::ssize(last.key) - first->key_bytes_before;
    const int64_t record_bytes =
        last.record_bytes_before + last.record_bytes - first->record_bytes_before;
    return {end - first, key_bytes, record_bytes, std::min(key_bytes, all_.longest_key),
            std::min(record_bytes, all_.largest_record)};
  }

 private:
  struct Put {
    std::string_view key;
    int64_t record_bytes = 0;
    int64_t key_bytes_before = 0;
    int64_t record_bytes_before = 0;
  };

  void Collect(const TxnRequest& txn) {
    for (const TxnOps* branch : {&txn.success, &txn.failure}) {
      for (const TxnOp& op : *branch) {
        const auto* nested = std::get_if<std::shared_ptr<TxnRequest>>(&op);
        if (nested != nullptr && *nested != nullptr) Collect(**nested);
        if (const auto* put = std::get_if<PutRequest>(&op)) {
          const auto bytes = static_cast<int64_t>(put->key.size() + put->value.size());
          puts_.push_back({put->key.view(), bytes + kRecordOverheadBytes});
        }
      }
    }
  }

  absl::InlinedVector<Put, 4> puts_;  // in key order
  EntrySizes all_;
};

class CostEstimator {
 public:
  // The index counts the keys of a range, but only a walk finds their sizes. A range that does not
  // fit into `max_walked_entries` is taken for as large as the store.
  CostEstimator(KeyTree::Root keys, const LeaseRoots& leases, const StoreSize& size,
                MemberRole role, const TxnPuts& puts, int64_t max_walked_entries)
      : keys_(keys),
        leases_(leases),
        size_(size),
        responds_(role == MemberRole::kResponds),
        puts_(puts),
        walk_left_(max_walked_entries) {}

  // Of the operations in all branches, whichever are executed.
  int64_t op_bytes() const { return op_bytes_; }
  bool overfills_lease() const { return overfills_lease_; }
  bool overstates_plan() const { return overstates_plan_; }

  CommandCost operator()(const PutRequest& put) {
    if (put.lease && IsFullFor(put)) overfills_lease_ = true;
    CommandCost cost{.peak_bytes = responds_ ? 0 : kFollowerCopiesOfValue * std::ssize(put.value)};
    if (!put.prev_kv && !put.ignore_value) return cost;
    const EntrySizes old = Measure({base::BytesOrView::View(put.key), {}}, 0, 1);
    if (put.prev_kv && responds_) cost.Add(CostOfResponse(old, /*keys_only=*/false));
    if (put.ignore_value) cost.peak_bytes += 2 * old.record_bytes;
    return cost;
  }

  CommandCost operator()(const DeleteRangeRequest& request) {
    const EntrySizes deleted = MeasureDeleted(CountLive(keys_, request.range), [&](int64_t count) {
      return Measure(request.range, 0, count);
    });
    CommandCost cost = CostOfDeletion(deleted);
    if (request.prev_kv && responds_) cost.Add(CostOfResponse(deleted, /*keys_only=*/false));
    cost.deletion_bytes = cost.peak_bytes;
    return cost;
  }

  CommandCost operator()(const LeaseRevokeRequest& request) {
    const auto walk = [&](const auto& add) {
      VisitKeysOf(leases_, request.id, [&](std::string_view key) { return add(key, 0); });
    };
    return CostOfDeletion(MeasureDeleted(CountKeysOf(leases_, request.id),
                                         [&](int64_t count) { return Measure(count, walk); }));
  }

  CommandCost operator()(const RangeRequest& request) {
    if (!responds_) return {};
    const bool is_past = request.revision > 0;
    int64_t count = CountLive(keys_, request.range);
    // Tombstones are among the dirty entries.
    if (is_past)
      count += request.range.single() ? 1 : KeyTree::CountDirty(keys_, BoundsOf(request.range));
    const EntrySizes own = puts_.In(request.range);
    if (request.count_only) return {.steps = is_past ? count + own.count : 1};
    const bool ends_at_limit = request.limit > 0 && request.sort_target == SortTarget::kKey &&
                               !request.filtered() && !is_past;
    const int64_t max_visited = ends_at_limit ? request.limit : INT64_MAX;
    const bool backward = ends_at_limit && !request.in_key_order() && !request.range.single();
    EntrySizes candidates =
        Measure(request.range, request.revision, std::min(count, max_visited), backward);
    if (request.keys_only && !candidates.is_exact) overstates_plan_ = true;
    candidates.Add(own);
    count += own.count;
    CommandCost cost = CostOfResponse(candidates.AtMost(request.limit), request.keys_only);
    cost.steps = std::min(count, max_visited);
    // RangeSelection reads these candidates' records to decide among them, and keeps a row for
    // each.
    const bool needs_numbers = request.sort_target == SortTarget::kVersion ||
                               request.sort_target == SortTarget::kCreate ||
                               request.min_create_revision != 0 || request.max_create_revision != 0;
    if (request.sort_target == SortTarget::kValue || (is_past && needs_numbers)) {
      cost.steps += ReadPlanner::StepsToRead(count, candidates.record_bytes);
      cost.plan_bytes += count * kPlanBytesPerRow;
    }
    return cost;
  }

  CommandCost operator()(const TxnRequest& txn) {
    op_bytes_ += kBytesPerTxn + kBytesPerOp * (std::ssize(txn.compares) + std::ssize(txn.success) +
                                               std::ssize(txn.failure));
    CommandCost cost = CostOfEither(CostOfBranch(txn.success), CostOfBranch(txn.failure));
    for (const Compare& compare : txn.compares) {
      const int64_t count = compare.range.single() ? 1 : CountLive(keys_, compare.range);
      cost.steps +=
          compare.target == Compare::Target::kValue
              ? ReadPlanner::StepsToRead(count, Measure(compare.range, 0, count).record_bytes)
              : count;
    }
    return cost;
  }

  CommandCost operator()(const std::shared_ptr<TxnRequest>& nested) {
    return nested == nullptr ? CommandCost() : (*this)(*nested);
  }

  template <typename Other>
  CommandCost operator()(const Other& /*request*/) {
    return {};
  }

 private:
  static CommandCost CostOfDeletion(const EntrySizes& deleted) {
    const int64_t bytes = DeletionBytes(deleted.count, deleted.key_bytes);
    return {.peak_bytes = bytes, .deletion_bytes = bytes, .deleted_keys = deleted.count};
  }

  static CommandCost CostOfResponse(const EntrySizes& pairs, bool keys_only) {
    const int64_t bare_bytes = pairs.count * kPlanBytesPerBareKey + pairs.key_bytes;
    const int64_t pair_bytes = keys_only ? bare_bytes : pairs.record_bytes;
    return {.peak_bytes = kPlanBytesPerRead + pairs.count * kPeakBytesPerRow + 2 * pair_bytes,
            .plan_bytes =
                kPlanBytesPerRead + pairs.count * kPlanBytesPerRow + (keys_only ? bare_bytes : 0)};
  }

  CommandCost CostOfBranch(const TxnOps& ops) {
    CommandCost cost;
    for (const TxnOp& op : ops) cost.Add(std::visit(*this, op));
    return cost;
  }

  // An expiry cannot be rejected, so the put has to be. It gets half of the memory, because the
  // index may grow until then, and the lease's other keys may be longer than this one.
  bool IsFullFor(const PutRequest& put) const {
    const int64_t max_keys = size_.max_write_bytes() / 2 / DeletionBytes(1, std::ssize(put.key));
    if (CountKeysOf(leases_, put.lease) < max_keys) return false;
    const KeyEntry* const entry = KeyTree::Find(keys_, put.key);
    return entry == nullptr || entry->lease() != put.lease;
  }

  // If their number alone is too large, the sizes only go into the error message, and a sample will
  // do.
  template <typename MeasureFirst>
  EntrySizes MeasureDeleted(int64_t count, const MeasureFirst& measure_first) const {
    if (DeletionBytes(count, 0) <= size_.max_write_bytes()) return measure_first(count);
    EntrySizes sizes = measure_first(kSampledEntries);
    if (sizes.is_exact) {
      sizes.key_bytes = sizes.key_bytes / kSampledEntries * count;
      sizes.record_bytes = sizes.record_bytes / kSampledEntries * count;
    }
    sizes.count = count;
    return sizes;
  }

  // The first or last `count` entries of the range, at `revision` if that is above 0.
  EntrySizes Measure(const KeyRange& range, int64_t revision, int64_t count,
                     bool backward = false) {
    return Measure(count, [&](const auto& add) {
      const auto visit = [&](const KeyEntry& entry) {
        const auto version = entry.VersionAt(revision > 0 ? revision : INT64_MAX);
        return add(entry.key(), version ? int64_t{version->record_bytes} : 0);
      };
      if (revision > 0) {
        WalkRange<Visiting::kAll>(keys_, range, visit);
      } else if (backward) {
        KeyTree::WalkBackward<Visiting::kLive>(keys_, BoundsOf(range), visit);
      } else {
        WalkRange<Visiting::kLive>(keys_, range, visit);
      }
    });
  }

  template <typename Walk>
  EntrySizes Measure(int64_t count, const Walk& walk) {
    if (count == 0) return {};
    if (count > walk_left_) {
      return {count,
              size_.index_bytes,
              size_.record_bytes,
              size_.index_bytes,
              size_.record_bytes,
              /*is_exact=*/false};
    }
    EntrySizes sizes;
    walk([&](std::string_view key, int64_t record_bytes) {
      sizes.Add(key, record_bytes);
      return sizes.count < count;
    });
    walk_left_ -= sizes.count;
    return sizes;
  }

  const KeyTree::Root keys_;
  const LeaseRoots& leases_;
  const StoreSize& size_;
  const bool responds_;
  const TxnPuts& puts_;
  int64_t walk_left_;
  int64_t op_bytes_ = 0;
  bool overfills_lease_ = false;
  bool overstates_plan_ = false;
};

absl::StatusOr<int64_t> CheckCostFor(MemberRole role, const Command& command, KeyTree::Root keys,
                                     const LeaseRoots& leases, const StoreSize& size) {
  const int64_t max_bytes = size.max_write_bytes();
  const int64_t max_steps = MaxStepsOfTxn(keys);
  const TxnPuts puts(command);
  CommandCost cost;
  for (const int64_t max_walked : {kSampledEntries, max_steps}) {
    CostEstimator estimator(keys, leases, size, role, puts, max_walked);
    cost = std::visit(estimator, command);
    cost.peak_bytes += estimator.op_bytes();
    if (estimator.overfills_lease()) return ErrLeaseFull();
    // Plans share a budget, so one that counts as the whole index would keep other writes out.
    if (estimator.overstates_plan() && max_walked < max_steps) continue;
    if (cost.peak_bytes <= max_bytes && cost.steps <= max_steps) return cost.plan_bytes;
  }
  if (cost.steps > max_steps) return ErrTxnReadsTooMuch();
  if (cost.deletion_bytes <= max_bytes || cost.deleted_keys == 0) return ErrTxnTooLarge();
  // The advice has to hold for the later parts too, when tombstones have made the index larger.
  const int64_t fitting =
      std::max<int64_t>(1, max_bytes / 2 / (cost.deletion_bytes / cost.deleted_keys));
  return std::holds_alternative<LeaseRevokeRequest>(command) ? ErrRevocationTooLarge(fitting)
                                                             : ErrDeletionTooLarge(fitting);
}

const StoreView::Content& ContentOfView(const ReadView& view) {
  return dynamic_cast<const StoreView&>(view).content();
}

}  // namespace

int64_t MaxStepsOfTxn(KeyTree::Root keys) {
  // These delay all other writes by about a quarter of a second.
  constexpr int64_t kMinSteps = 8'000'000;
  return std::max(kMinSteps, 2 * (KeyTree::CountLive(keys, {}) + KeyTree::CountDirty(keys, {})));
}

absl::StatusOr<int64_t> CheckCostOf(const Command& command, KeyTree::Root keys,
                                    const LeaseRoots& leases, const StoreSize& size) {
  return CheckCostFor(MemberRole::kResponds, command, keys, leases, size);
}

absl::Status CheckApplyCost(const ReadView& view, const Command& command,
                            int64_t memory_limit_bytes) {
  const StoreView::Content& content = ContentOfView(view);
  StoreSize size = content.size;
  size.memory_limit_bytes = memory_limit_bytes;
  return CheckCostFor(MemberRole::kOnlyApplies, command, content.keys, content.leases, size)
      .status();
}

std::vector<std::string> FirstKeysOfLease(const ReadView& view, LeaseId lease, size_t max_keys,
                                          size_t max_bytes) {
  std::vector<std::string> keys;
  size_t bytes = 0;
  VisitKeysOf(ContentOfView(view).leases, lease, [&](std::string_view key) {
    bytes += keys.emplace_back(key).size();
    return keys.size() < max_keys && bytes < max_bytes;
  });
  return keys;
}

}  // namespace pintle::kv

#include "kv/mvcc/request_cost.h"

#include <memory>
#include <string_view>
#include <variant>

#include "kv/errors.h"
#include "kv/mvcc/read_planner.h"
#include "kv/mvcc/selection.h"

namespace pintle::kv {
namespace {

// A deleted key has a tombstone, an index entry, an event and a place in the store's queue. The
// tombstones and events of the deletion before it may still be there as well.
constexpr int64_t kDeletionBytesPerKey = 500;
constexpr int64_t kDeletionCopiesOfKey = 3;
// What Selection::Detach keeps of a row, and of a pair without its value.
constexpr int64_t kPlanBytesPerRow = 12;
constexpr int64_t kPlanBytesPerBareKey = 80;
constexpr int64_t kPeakBytesPerRow = Selection::kPeakBytesPerRow;

constexpr int64_t kSampledEntries = 256;
constexpr int64_t kMaxWalkedEntries = 1'000'000;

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

  void Add(std::string_view key, int64_t record) {
    ++count;
    key_bytes += std::ssize(key);
    record_bytes += record;
    longest_key = std::max<int64_t>(longest_key, std::ssize(key));
    largest_record = std::max(largest_record, record);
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

class CostEstimator {
 public:
  // The index counts the keys of a range, but only a walk finds their sizes. Without `walks`, a
  // large range is taken for as large as the store.
  CostEstimator(KeyTree::Root keys, const LeaseRoots& leases, const StoreSize& size, bool walks)
      : keys_(keys), leases_(leases), size_(size), walks_(walks) {}

  bool overfills_lease() const { return overfills_lease_; }

  CommandCost operator()(const PutRequest& put) {
    if (put.lease && IsFullFor(put)) overfills_lease_ = true;
    if (!put.prev_kv && !put.ignore_value) return {};
    const EntrySizes old = Measure({base::BytesOrView::View(put.key), {}}, 0, 1);
    CommandCost cost = put.prev_kv ? CostOfResponse(old, /*keys_only=*/false) : CommandCost();
    if (put.ignore_value) cost.peak_bytes += 2 * old.record_bytes;
    return cost;
  }

  CommandCost operator()(const DeleteRangeRequest& request) {
    const EntrySizes deleted = Measure(request.range, 0, CountLive(keys_, request.range));
    CommandCost cost = CostOfDeletion(deleted);
    if (request.prev_kv) cost.Add(CostOfResponse(deleted, /*keys_only=*/false));
    cost.deletion_bytes = cost.peak_bytes;
    return cost;
  }

  CommandCost operator()(const LeaseRevokeRequest& request) {
    return CostOfDeletion(Measure(CountKeysOf(leases_, request.id), [&](const auto& add) {
      VisitKeysOf(leases_, request.id, [&](std::string_view key) { return add(key, 0); });
    }));
  }

  CommandCost operator()(const RangeRequest& request) {
    const bool is_past = request.revision > 0;
    int64_t count = CountLive(keys_, request.range);
    // Tombstones are among the dirty entries.
    if (is_past)
      count += request.range.single() ? 1 : KeyTree::CountDirty(keys_, BoundsOf(request.range));
    if (request.count_only) return {.steps = is_past ? count : 1};
    const bool ends_at_limit = request.limit > 0 && request.sort_target == SortTarget::kKey &&
                               !request.filtered() && !is_past;
    const int64_t visited = ends_at_limit ? std::min(count, request.limit) : count;
    const bool takes_first = ends_at_limit && request.in_key_order();
    const EntrySizes candidates =
        Measure(request.range, request.revision, takes_first ? visited : count);
    CommandCost cost = CostOfResponse(candidates.AtMost(request.limit), request.keys_only);
    cost.steps = visited;
    // Selection reads these candidates' records to decide among them, and keeps a row for each.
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
    return {.peak_bytes =
                pairs.count * kPeakBytesPerRow + 2 * (keys_only ? bare_bytes : pairs.record_bytes),
            .plan_bytes = pairs.count * kPlanBytesPerRow + (keys_only ? bare_bytes : 0)};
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

  // The first `count` entries of the range, at `revision` if that is above 0.
  EntrySizes Measure(const KeyRange& range, int64_t revision, int64_t count) {
    return Measure(count, [&](const auto& add) {
      const auto visit = [&](const KeyEntry& entry) {
        const auto version = entry.VersionAt(revision > 0 ? revision : INT64_MAX);
        return add(entry.key(), version ? int64_t{version->record_bytes} : 0);
      };
      if (revision > 0) return WalkRange<Visiting::kAll>(keys_, range, visit);
      WalkRange<Visiting::kLive>(keys_, range, visit);
    });
  }

  template <typename Walk>
  EntrySizes Measure(int64_t count, const Walk& walk) {
    if (count == 0) return {};
    if (!walks_ && count > kSampledEntries)
      return {count, size_.index_bytes, size_.record_bytes, size_.index_bytes, size_.record_bytes};
    // If their number alone is too large, the sizes only go into the error message.
    const bool may_fit = count * kPeakBytesPerRow <= size_.max_write_bytes();
    const int64_t limit = std::min(count, may_fit ? walk_left_ : kSampledEntries);
    EntrySizes sizes;
    walk([&](std::string_view key, int64_t record_bytes) {
      sizes.Add(key, record_bytes);
      return sizes.count < limit;
    });
    walk_left_ -= sizes.count;
    if (sizes.count < limit || sizes.count == 0) return sizes;
    // The entries that the walk has not reached count with the average.
    const int64_t rest = count - sizes.count;
    sizes.key_bytes += sizes.key_bytes / sizes.count * rest;
    sizes.record_bytes += sizes.record_bytes / sizes.count * rest;
    sizes.count = count;
    return sizes;
  }

  const KeyTree::Root keys_;
  const LeaseRoots& leases_;
  const StoreSize& size_;
  const bool walks_;
  int64_t walk_left_ = kMaxWalkedEntries;
  bool overfills_lease_ = false;
};

}  // namespace

int64_t MaxStepsOfTxn(KeyTree::Root keys) {
  // These delay all other writes by about a quarter of a second.
  constexpr int64_t kMinSteps = 8'000'000;
  return std::max(kMinSteps, 2 * (KeyTree::CountLive(keys, {}) + KeyTree::CountDirty(keys, {})));
}

absl::StatusOr<int64_t> CheckCostOf(const Command& command, KeyTree::Root keys,
                                    const LeaseRoots& leases, const StoreSize& size) {
  const int64_t max_bytes = size.max_write_bytes();
  CommandCost cost;
  for (const bool walks : {false, true}) {
    CostEstimator estimator(keys, leases, size, walks);
    cost = std::visit(estimator, command);
    if (estimator.overfills_lease()) return ErrLeaseFull();
    if (cost.peak_bytes <= max_bytes && (cost.steps <= 1 || cost.steps <= MaxStepsOfTxn(keys)))
      return cost.plan_bytes;
  }
  if (cost.peak_bytes <= max_bytes) return ErrTxnReadsTooMuch();
  if (cost.deletion_bytes <= max_bytes) return ErrTxnTooLarge();
  // The advice has to hold for the later parts too, when tombstones have made the index larger.
  const int64_t fitting = max_bytes / 2 / (cost.deletion_bytes / cost.deleted_keys);
  return std::holds_alternative<LeaseRevokeRequest>(command) ? ErrRevocationTooLarge(fitting)
                                                             : ErrDeletionTooLarge(fitting);
}

}  // namespace pintle::kv

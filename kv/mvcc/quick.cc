#include "kv/mvcc/quick.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <variant>

#include "kv/index/key_index.h"

namespace pintle::kv {
namespace {

constexpr int64_t kMostKeys = 100;

// Looks through one command, and counts the keys that it touches.
class Look {
 public:
  explicit Look(const WorkingState& state) : state_(state) {}

  bool operator()(const PutRequest& put) {
    return ++keys_ <= kMostKeys &&
           (!put.ignore_value || Holds({base::BytesOrView::View(put.key), {}}));
  }
  bool operator()(const DeleteRangeRequest& request) { return IsSmall(request.range); }
  bool operator()(const RangeRequest& range) {
    if (range.count_only && range.revision == 0) return true;
    return range.revision == 0 && IsSmall(range.range);
  }
  bool operator()(const std::shared_ptr<TxnRequest>& txn) {
    return txn != nullptr && (*this)(*txn);
  }
  bool operator()(const TxnRequest& txn) {
    for (const Compare& compare : txn.compares) {
      if (!IsSmall(compare.range)) return false;
      if (compare.target == Compare::Target::kValue && !Holds(compare.range)) return false;
    }
    return AreQuick(txn.success) && AreQuick(txn.failure);
  }
  bool operator()(const LeaseGrantRequest&) { return true; }
  bool operator()(const LeaseCheckpointRequest&) { return true; }
  // Compactions, revocations, alarms, users: seldom, or long.
  template <typename Other>
  bool operator()(const Other&) {
    return false;
  }

 private:
  bool AreQuick(const TxnOps& ops) {
    return std::ranges::all_of(ops, [this](const TxnOp& op) { return std::visit(*this, op); });
  }
  bool IsSmall(const KeyRange& range) {
    keys_ += range.single() ? 1 : CountLive(state_.keys.root(), range);
    return keys_ <= kMostKeys;
  }
  bool Holds(const KeyRange& range) const {
    bool all = true;
    WalkRange<Visiting::kLive>(state_.keys.root(), range, [&](const KeyEntry& entry) {
      all = state_.records.Holds(entry.revision());
      return all;
    });
    return all;
  }

  const WorkingState& state_;
  int64_t keys_ = 0;
};

}  // namespace

bool IsQuick(const WorkingState& state, const Command& command) {
  return std::visit(Look(state), command);
}

}  // namespace pintle::kv

#include "kv/mvcc/unknown_keys.h"

#include <algorithm>
#include <memory>
#include <variant>

#include "kv/record/gap.h"

namespace pintle::kv {
namespace {

// Both branches of a transaction count: they are authorized, whichever is taken.
struct IsCertain {
  const UnknownKeys& unknown;

  bool Knows(const KeyRange& range, int64_t revision = 0) const {
    // Empty, as in the write of `pintle status`, which must not make apply wait for a repair.
    if (!range.single() && !range.Contains(range.key.view())) return true;
    const KeyEntry* const entry = range.single() ? KeyTree::Find(unknown.keys, range.key) : nullptr;
    if (entry == nullptr) return false;
    if (revision <= 0 || revision >= entry->mod_revision())
      return entry->mod_revision() > unknown.through;
    const uint32_t older = entry->OldUpTo(revision);
    return older > 0 && entry->past().items()[older - 1].main > unknown.through;
  }

  bool operator()(const RangeRequest& range) const { return Knows(range.range, range.revision); }
  bool operator()(const DeleteRangeRequest& request) const { return Knows(request.range); }
  // The permission to use a lease depends on all of its keys.
  bool operator()(const PutRequest& put) const {
    return !(put.lease && unknown.auth_enabled) && Knows({put.key, {}});
  }
  bool operator()(const std::shared_ptr<TxnRequest>& txn) const { return !txn || (*this)(*txn); }
  bool operator()(const TxnRequest& txn) const {
    const auto is_certain = [this](const TxnOp& op) { return std::visit(*this, op); };
    return std::ranges::all_of(txn.compares,
                               [this](const auto& one) { return Knows(one.range); }) &&
           std::ranges::all_of(txn.success, is_certain) &&
           std::ranges::all_of(txn.failure, is_certain);
  }
  bool operator()(const LeaseRevokeRequest&) const { return false; }
  // A compaction removes nothing until the index is complete.
  bool operator()(const CompactRequest&) const { return true; }
  bool operator()(const LeaseGrantRequest&) const { return true; }
  bool operator()(const LeaseCheckpointRequest&) const { return true; }
  bool operator()(const AlarmRequest&) const { return true; }
  bool operator()(const auth::Request&) const { return true; }
};

}  // namespace

absl::Status UnknownKeys::Check(const RangeRequest& request) const {
  return IsCertain{*this}(request) ? absl::OkStatus() : UnknownKeysError(through);
}

absl::Status UnknownKeys::Check(const TxnRequest& request) const {
  return IsCertain{*this}(request) ? absl::OkStatus() : UnknownKeysError(through);
}

absl::Status UnknownKeys::Check(const Command& command) const {
  return std::visit(IsCertain{*this}, command) ? absl::OkStatus() : UnknownKeysError(through);
}

}  // namespace pintle::kv

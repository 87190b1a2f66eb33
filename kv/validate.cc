#include "kv/validate.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/status_macros.h"
#include "kv/errors.h"

namespace pintle::kv {
namespace {

using Keys = std::set<std::string_view>;
using Nested = std::shared_ptr<TxnRequest>;

absl::Status ValidateTxnOps(const TxnRequest& request, int budget);

absl::Status ValidateOp(const TxnOp& op, int budget) {
  if (const auto* range = std::get_if<RangeRequest>(&op)) return ValidateRange(*range);
  if (const auto* put = std::get_if<PutRequest>(&op)) return ValidatePut(*put);
  if (const auto* removal = std::get_if<DeleteRangeRequest>(&op)) {
    return ValidateDeleteRange(*removal);
  }
  const auto& nested = std::get<Nested>(op);
  return nested == nullptr ? ErrKeyNotFound() : ValidateTxnOps(*nested, budget);
}

// A nested transaction gets what its parent's longest list leaves, so that depth is bounded as
// well.
absl::Status ValidateTxnOps(const TxnRequest& request, int budget) {
  const size_t ops =
      std::max({request.compares.size(), request.success.size(), request.failure.size()});
  if (budget < 0 || ops > static_cast<size_t>(budget)) return ErrTooManyOps();
  for (const Compare& compare : request.compares) {
    if (compare.range.key.empty()) return ErrEmptyKey();
    // etcd takes such a comparison for true, and so must apply, which also replays etcd's entries.
    if (compare.result > Compare::Result::kNotEqual || compare.target > Compare::Target::kLease)
      return ErrInvalidCompare();
  }
  const int left = budget - static_cast<int>(ops);
  for (const auto* branch : {&request.success, &request.failure}) {
    for (const TxnOp& op : *branch) PINTLE_RETURN_IF_ERROR(ValidateOp(op, left));
  }
  return absl::OkStatus();
}

// Keys put and intervals deleted by a list of operations.
struct Touched {
  Keys puts;
  std::vector<const KeyRange*> deletes;

  // etcd's interval tree takes the range end literally here: a delete "from key on" (end "\0") is
  // an interval that ends before it begins, and covers nothing.
  bool Deletes(std::string_view key) const {
    return std::any_of(deletes.begin(), deletes.end(), [&](const KeyRange* range) {
      return !range->to_the_end() && range->Contains(key);
    });
  }
};

absl::Status CheckDuplicates(const TxnOps& ops, Touched& touched);

// The puts of one branch of a nested transaction. `sibling` are those of its other branch: only one
// of the two runs.
absl::Status MergeBranch(const Keys& puts, const Keys& sibling, Touched& touched) {
  for (const std::string_view key : puts) {
    if (touched.puts.contains(key) && !sibling.contains(key)) return ErrDuplicateKey();
    if (touched.Deletes(key)) return ErrDuplicateKey();
    touched.puts.insert(key);
  }
  return absl::OkStatus();
}

absl::Status CheckNested(const TxnRequest& nested, Touched& touched) {
  Touched success;
  Touched failure;
  PINTLE_RETURN_IF_ERROR(CheckDuplicates(nested.success, success));
  PINTLE_RETURN_IF_ERROR(CheckDuplicates(nested.failure, failure));
  PINTLE_RETURN_IF_ERROR(MergeBranch(success.puts, {}, touched));
  PINTLE_RETURN_IF_ERROR(MergeBranch(failure.puts, success.puts, touched));
  for (const auto* branch : {&success, &failure}) {
    std::copy(branch->deletes.begin(), branch->deletes.end(), std::back_inserter(touched.deletes));
  }
  return absl::OkStatus();
}

// Deletes of this list first, then the nested transactions, then the puts of this list. The order
// is what makes etcd's verdicts, its blind spot included: a nested put before a later sibling's
// delete of the same key passes.
absl::Status CheckDuplicates(const TxnOps& ops, Touched& touched) {
  for (const TxnOp& op : ops) {
    if (const auto* removal = std::get_if<DeleteRangeRequest>(&op)) {
      touched.deletes.push_back(&removal->range);
    }
  }
  for (const TxnOp& op : ops) {
    if (const auto* nested = std::get_if<Nested>(&op)) {
      PINTLE_RETURN_IF_ERROR(CheckNested(**nested, touched));
    }
  }
  for (const TxnOp& op : ops) {
    const auto* put = std::get_if<PutRequest>(&op);
    if (put == nullptr) continue;
    if (touched.Deletes(put->key)) return ErrDuplicateKey();
    if (!touched.puts.insert(put->key).second) return ErrDuplicateKey();
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ValidateRange(const RangeRequest& request) {
  if (request.range.key.empty()) return ErrEmptyKey();
  if (request.sort_order > SortOrder::kDescend || request.sort_target > SortTarget::kValue) {
    return ErrInvalidSortOption();
  }
  return absl::OkStatus();
}

absl::Status ValidatePut(const PutRequest& request) {
  if (request.key.empty()) return ErrEmptyKey();
  if (request.ignore_value && !request.value.empty()) return ErrValueProvided();
  if (request.ignore_lease && request.lease) return ErrLeaseProvided();
  return absl::OkStatus();
}

absl::Status ValidateDeleteRange(const DeleteRangeRequest& request) {
  return request.range.key.empty() ? ErrEmptyKey() : absl::OkStatus();
}

absl::Status ValidateTxn(const TxnRequest& request, int max_ops) {
  PINTLE_RETURN_IF_ERROR(ValidateTxnOps(request, max_ops));
  for (const auto* branch : {&request.success, &request.failure}) {
    if (branch->size() == 1 && !std::holds_alternative<Nested>(branch->front())) continue;
    Touched touched;
    PINTLE_RETURN_IF_ERROR(CheckDuplicates(*branch, touched));
  }
  return absl::OkStatus();
}

}  // namespace pintle::kv

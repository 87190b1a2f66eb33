#include "kv/mvcc/txn.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "base/status_macros.h"
#include "kv/errors.h"

namespace pintle::kv {
namespace {

template <typename T>
bool Holds(Compare::Result result, const T& actual, const T& wanted) {
  switch (result) {
    case Compare::Result::kEqual:
      return actual == wanted;
    case Compare::Result::kGreater:
      return actual > wanted;
    case Compare::Result::kLess:
      return actual < wanted;
    case Compare::Result::kNotEqual:
      return actual != wanted;
  }
  return true;  // etcd ignores an unknown result
}

// A key that does not exist is compared as all zeros.
bool NumberHolds(const Compare& compare, const KeyEntry* entry) {
  int64_t actual = 0;
  if (entry != nullptr) {
    switch (compare.target) {
      case Compare::Target::kVersion:
        actual = entry->version();
        break;
      case Compare::Target::kCreate:
        actual = entry->create_revision();
        break;
      case Compare::Target::kMod:
        actual = entry->mod_revision();
        break;
      case Compare::Target::kLease:
        actual = entry->lease().value();
        break;
      case Compare::Target::kValue:
        break;
    }
  }
  return Holds(compare.result, actual, compare.number);
}

absl::StatusOr<bool> ValueHolds(const RangeSource& source, const Compare& compare,
                                const KeyEntry& entry) {
  PINTLE_ASSIGN_OR_RETURN(const EncodedKeyValue pair, source.records.Get(entry.revision()));
  KeyValueView view;
  if (!ParseKeyValue(*pair, view))
    return absl::DataLossError("stored record is not a valid key-value pair");
  return Holds(compare.result, view.value, std::string_view(compare.value));
}

absl::StatusOr<bool> CompareHolds(const RangeSource& source, const Compare& compare) {
  if (source.writer != nullptr && compare.range.single() &&
      compare.target != Compare::Target::kValue) {
    const KeyEntry* const entry = source.writer->Find(compare.range.key);
    return NumberHolds(compare, entry != nullptr && entry->live() ? entry : nullptr);
  }
  const bool of_values = compare.target == Compare::Target::kValue;
  bool any = false;
  absl::StatusOr<bool> holds = true;
  WalkRange<Visiting::kLive>(source.root, compare.range, [&](const KeyEntry& entry) {
    any = true;
    holds = of_values ? ValueHolds(source, compare, entry) : NumberHolds(compare, &entry);
    return holds.value_or(false);
  });
  if (any) return holds;
  // A missing value equals nothing and differs from nothing.
  return !of_values && NumberHolds(compare, nullptr);
}

absl::Status Choose(const RangeSource& source, const TxnRequest& request, TxnPath& path) {
  bool holds = true;
  for (const Compare& compare : request.compares) {
    ++path.comparisons;
    PINTLE_ASSIGN_OR_RETURN(holds, CompareHolds(source, compare));
    if (!holds) break;
  }
  path.branches.push_back(holds);
  for (const TxnOp& op : holds ? request.success : request.failure) {
    const auto* nested = std::get_if<std::shared_ptr<TxnRequest>>(&op);
    if (nested != nullptr) PINTLE_RETURN_IF_ERROR(Choose(source, **nested, path));
  }
  return absl::OkStatus();
}

const TxnOps& TakeBranch(const TxnRequest& request, const TxnPath& path, size_t& at) {
  return path.branches[at++] ? request.success : request.failure;
}

// Calls `check` with each operation of the chosen branches, nested ones too, until one fails.
template <typename Check>
absl::Status CheckOps(const TxnRequest& request, const TxnPath& path, size_t& at,
                      const Check& check) {
  for (const TxnOp& op : TakeBranch(request, path, at)) {
    if (const auto* nested = std::get_if<std::shared_ptr<TxnRequest>>(&op)) {
      PINTLE_RETURN_IF_ERROR(CheckOps(**nested, path, at, check));
    } else {
      PINTLE_RETURN_IF_ERROR(check(op));
    }
  }
  return absl::OkStatus();
}

// Everything that can still fail, on the state at the start. As in etcd what is wrong with a put
// is told before what is wrong with a range, wherever they stand.
absl::Status CheckOps(const WorkingState& state, WriteTxn& txn, const TxnRequest& request,
                      const TxnPath& path) {
  bool keeps_values = false;
  int64_t deletions = 0;
  const auto check_put = [&](const TxnOp& op) {
    const auto* removal = std::get_if<DeleteRangeRequest>(&op);
    if (removal != nullptr && !removal->range.single())
      deletions += CountLive(state.keys.root(), removal->range);
    const auto* put = std::get_if<PutRequest>(&op);
    if (put == nullptr) return absl::OkStatus();
    keeps_values |= put->ignore_value;
    absl::Status status = txn.CheckPrevious(*put);
    if (status.ok()) status = txn.CheckLease(*put);
    return status;
  };
  const auto check_range = [&](const TxnOp& op) {
    const auto* range = std::get_if<RangeRequest>(&op);
    return range == nullptr ? absl::OkStatus()
                            : CheckRangeInTxn(*range, state.revision, state.compact_revision);
  };
  size_t at = 0;
  PINTLE_RETURN_IF_ERROR(CheckOps(request, path, at, check_put));
  at = 0;
  PINTLE_RETURN_IF_ERROR(CheckOps(request, path, at, check_range));
  // The ranges may overlap.
  if (deletions > 0)
    txn.ExpectDeletions(std::min(deletions, KeyTree::CountLive(state.keys.root(), {})));
  if (!keeps_values) return absl::OkStatus();
  // Last, so that a transaction that fails anyway waits for no value.
  at = 0;
  return CheckOps(request, path, at, [&](const TxnOp& op) {
    const auto* put = std::get_if<PutRequest>(&op);
    return put != nullptr && put->ignore_value ? txn.HoldValue(*put) : absl::OkStatus();
  });
}

void Execute(WorkingState& state, WriteTxn& txn, const TxnRequest& request, const TxnPath& path,
             size_t& at, TxnResult& result) {
  result.succeeded = path.branches[at];
  for (const TxnOp& op : TakeBranch(request, path, at)) {
    if (const auto* range = std::get_if<RangeRequest>(&op)) {
      auto answer = txn.Range(*range);
      if (!answer.ok()) state.Fail(answer.status());  // CheckOps has ruled it out
      result.responses.emplace_back(answer.ok() ? *std::move(answer) : RangeResult());
    } else if (const auto* put = std::get_if<PutRequest>(&op)) {
      result.responses.emplace_back(txn.Put(*put));
    } else if (const auto* removal = std::get_if<DeleteRangeRequest>(&op)) {
      result.responses.emplace_back(txn.DeleteRange(*removal));
    } else {
      const auto& nested = *std::get<std::shared_ptr<TxnRequest>>(op);
      const auto response = std::make_shared<TxnResult>();
      Execute(state, txn, nested, path, at, *response);
      result.responses.emplace_back(response);
    }
  }
}

}  // namespace

absl::StatusOr<TxnPath> ChooseBranches(const RangeSource& source, const TxnRequest& request) {
  TxnPath path;
  PINTLE_RETURN_IF_ERROR(Choose(source, request, path));
  return path;
}

absl::Status CheckRangeInTxn(const RangeRequest& request, int64_t revision,
                             int64_t compact_revision) {
  if (request.revision == 0) return absl::OkStatus();
  if (request.revision > revision) return ErrFutureRevision();
  if (request.revision < compact_revision) return ErrCompacted();
  return absl::OkStatus();
}

absl::Status ApplyTxn(WorkingState& state, WriteTxn& txn, const TxnRequest& request,
                      TxnResult& result) {
  TxnPath path;
  if (absl::Status chosen = Choose(state.Source(state.revision), request, path); !chosen.ok()) {
    return ErrApplyMustWait(chosen);
  }
  PINTLE_RETURN_IF_ERROR(CheckOps(state, txn, request, path));
  size_t executed = 0;
  Execute(state, txn, request, path, executed, result);
  result.revision = txn.revision();
  result.comparisons = path.comparisons;
  return absl::OkStatus();
}

absl::StatusOr<TxnResult> ReadTxn(const RangeSource& source, const TxnRequest& request,
                                  ReadPlanner& planner) {
  for (const Compare& compare : request.compares)
    PINTLE_RETURN_IF_ERROR(planner.Admit(source, compare));
  PINTLE_ASSIGN_OR_RETURN(const TxnPath path, ChooseBranches(source, request));
  const TxnOps& ops = path.branches[0] ? request.success : request.failure;
  for (const TxnOp& op : ops) {
    const auto* range = std::get_if<RangeRequest>(&op);
    if (range == nullptr)
      return absl::InternalError("a read-only transaction may contain only range requests");
    PINTLE_RETURN_IF_ERROR(CheckRangeInTxn(*range, source.revision, source.compact_revision));
  }
  TxnResult result;
  result.succeeded = path.branches[0];
  result.revision = source.revision;
  result.comparisons = path.comparisons;
  for (const TxnOp& op : ops) {
    const auto& range = std::get<RangeRequest>(op);
    PINTLE_ASSIGN_OR_RETURN(const int64_t at, ReadRevision(source, range));
    RangeResult answer;
    PINTLE_RETURN_IF_ERROR(planner.Range(source, range, at, result.responses.size(), answer));
    result.responses.emplace_back(std::move(answer));
  }
  return result;
}

}  // namespace pintle::kv

#include "kv/mvcc/read_planner.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "base/status_macros.h"

namespace pintle::kv {
namespace {

// The results of a request's ranges, puts and deletes, in the order of execution.
struct OpResults {
  template <typename Result>
  void operator()(Result& result) {
    all.emplace_back(&result);
  }
  void operator()(std::shared_ptr<TxnResult>& nested) { (*this)(*nested); }
  void operator()(TxnResult& txn) {
    for (TxnOpResult& response : txn.responses) std::visit(*this, response);
  }

  std::vector<ReadPlan::Result> all;
};

void FillResult(ReadPlan::Result result, RangeResult read) {
  if (auto* const* put = std::get_if<PutResult*>(&result)) {
    (*put)->prev_kv = std::move(read.kvs.front());
  } else if (auto* const* deletion = std::get_if<DeleteRangeResult*>(&result)) {
    (*deletion)->prev_kvs = std::move(read.kvs);
  } else {
    std::get<RangeResult*>(result)->kvs = std::move(read.kvs);
    std::get<RangeResult*>(result)->more = read.more;
  }
}

class DeferredReads final : public ReadPlan {
 public:
  DeferredReads(std::vector<ReadPlanner::Deferred> reads, std::shared_ptr<const PlanSource> source)
      : source_(std::move(source)), reads_(std::move(reads)) {
    size_t scratch_bytes = 0;
    for (const ReadPlanner::Deferred& read : reads_) {
      memory_bytes_ += read.selection.response_bytes();
      work_bytes_ += read.selection.work_bytes();
      scratch_bytes = std::max(scratch_bytes, read.selection.scratch_bytes());
    }
    memory_bytes_ += scratch_bytes;
  }

  size_t memory_bytes() const override { return memory_bytes_; }
  size_t work_bytes() const override { return work_bytes_; }

  absl::Status Read(Result result) override {
    OpResults ops;
    std::visit([&](auto* whole) { ops(*whole); }, result);
    for (ReadPlanner::Deferred& deferred : reads_) {
      RangeSelection selection = std::move(deferred.selection);  // freed before the next is read
      RangeResult read;
      if (const absl::Status status = selection.Read(source_->records(), read); !status.ok())
        return source_->ReadFailed(status, deferred.revision);
      FillResult(ops.all.at(deferred.op), std::move(read));
    }
    return absl::OkStatus();
  }

 private:
  const std::shared_ptr<const PlanSource> source_;
  std::vector<ReadPlanner::Deferred> reads_;
  size_t memory_bytes_ = 0;
  size_t work_bytes_ = 0;
};

}  // namespace

bool ReadPlanner::TakeWork(size_t bytes) {
  if (bytes > left_.work_bytes) return false;
  left_.work_bytes -= bytes;
  return true;
}

absl::Status ReadPlanner::CheckSteps() const {
  return left_.steps >= 0 ? absl::OkStatus() : absl::CancelledError();
}

absl::Status ReadPlanner::Range(const RangeSource& source, const RangeRequest& request,
                                int64_t revision, size_t op, RangeResult& result) {
  result.revision = source.revision;
  if (request.count_only) {
    result.count = Count(source, request.range, revision);
    return CheckSteps();
  }
  if (!request.range.single() || request.keys_only || request.filtered())
    return Select(source, request, revision, op, result);
  // Most reads are of one small value, and need no selection.
  const KeyEntry* const entry = KeyTree::Find(source.root, request.range.key);
  const auto version = entry == nullptr ? std::nullopt : entry->VersionAt(revision);
  if (!version) return absl::OkStatus();
  if (!TakeWork(version->record_bytes + RangeSelection::kWorkBytesPerRecord))
    return Select(source, request, revision, op, result);
  result.count = 1;
  const Revision record{version->main, version->sub};
  if (applying_ == nullptr) {
    PINTLE_ASSIGN_OR_RETURN(result.kvs.emplace_back(), source.records.Get(record));
    return absl::OkStatus();
  }
  EncodedKeyValue pair = applying_->InMemory(record);
  if (pair == nullptr) return Select(source, request, revision, op, result);
  result.kvs.push_back(std::move(pair));
  return absl::OkStatus();
}

EncodedKeyValue ReadPlanner::Previous(const RangeSource& source, const KeyEntry& entry, size_t op) {
  if (TakeWork(entry.AsOld().record_bytes + RangeSelection::kWorkBytesPerRecord)) {
    if (EncodedKeyValue pair = applying_->InMemory(entry.revision())) return pair;
  }
  const RangeRequest request{.range = {base::BytesOrView::View(entry.key()), {}}};
  deferred_.push_back({op, source.revision, {source, request, source.revision, left_.steps}});
  deferred_.back().selection.Detach();
  return nullptr;
}

int64_t ReadPlanner::Count(const RangeSource& source, const KeyRange& range, int64_t revision) {
  if (revision >= source.revision) return CountLive(source.root, range);
  if (!range.single()) return counts_.Count(source.root, range, revision, left_.steps);
  const KeyEntry* const entry = KeyTree::Find(source.root, range.key);
  return entry != nullptr && entry->LiveAt(revision) ? 1 : 0;
}

absl::Status ReadPlanner::Select(const RangeSource& source, const RangeRequest& request,
                                 int64_t revision, size_t op, RangeResult& result) {
  RangeSelection selection(source, request, revision, left_.steps);
  if (!request.skip_count && left_.steps >= 0) {
    const std::optional<int64_t> walked = selection.count();
    result.count = walked ? *walked : Count(source, request.range, revision);
  }
  PINTLE_RETURN_IF_ERROR(CheckSteps());
  if (selection.peak_bytes() > left_.peak_bytes) return ErrResponseTooLarge();
  left_.peak_bytes -= selection.peak_bytes();
  if (TakeWork(selection.work_bytes())) {
    if (applying_ == nullptr) return selection.Read(source.records, result);
    if (IsInMemory(selection) && selection.Read(source.records, result).ok())
      return absl::OkStatus();
  }
  if (candidates_ > kMaxCandidates && selection.candidates() > 0)
    selection.DropCandidates(source.records);
  candidates_ += selection.candidates();
  if (applying_ != nullptr) selection.Detach();
  deferred_.push_back({op, revision, std::move(selection)});
  return absl::OkStatus();
}

bool ReadPlanner::IsInMemory(const RangeSelection& selection) const {
  bool all = selection.decided();
  selection.ForEachRecord([&](Revision record) { all = all && applying_->Holds(record); });
  return all;
}

absl::Status ReadPlanner::Admit(const RangeSource& source, const Compare& compare) {
  if (compare.target != Compare::Target::kValue) {
    left_.steps -= compare.range.single() ? 1 : CountLive(source.root, compare.range);
    return CheckSteps();
  }
  WalkRange<Visiting::kLive>(source.root, compare.range, [&](const KeyEntry& entry) {
    left_.steps -= StepsToRead(1, entry.AsOld().record_bytes);
    return left_.steps >= 0;
  });
  return CheckSteps();
}

void ReadPlanner::ForEachDeferredRecord(absl::FunctionRef<void(Revision)> visit) const {
  for (const Deferred& deferred : deferred_) deferred.selection.ForEachRecord(visit);
}

ReadPlanPtr ReadPlanner::TakePlan(std::shared_ptr<const PlanSource> source) {
  return std::make_shared<DeferredReads>(std::exchange(deferred_, {}), std::move(source));
}

}  // namespace pintle::kv

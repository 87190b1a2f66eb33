#include "kv/mvcc/range_selection.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "kv/mvcc/value_sort.h"

namespace pintle::kv {
namespace {

bool WithinFilter(int64_t revision, int64_t min, int64_t max) {
  return (min == 0 || revision >= min) && (max == 0 || revision <= max);
}

EncodedKeyValue WithoutValue(const EncodedKeyValue& record) {
  KeyValueView pair = ViewOfRecord(record);
  pair.value = {};
  return ShareKeyValue(pair);
}

EncodedKeyValue WithoutValue(const KeyEntry& entry) {
  return ShareKeyValue({.key = entry.key(),
                        .value = {},
                        .create_revision = entry.create_revision(),
                        .mod_revision = entry.mod_revision(),
                        .version = entry.version(),
                        .lease = entry.lease()});
}

}  // namespace

RangeSelection::RangeSelection(const RangeSource& source, const RangeRequest& request,
                               int64_t revision, int64_t& steps)
    : request_{.sort_order = request.sort_order,
               .sort_target = request.sort_target,
               .keys_only = request.keys_only,
               .min_mod_revision = request.min_mod_revision,
               .max_mod_revision = request.max_mod_revision,
               .min_create_revision = request.min_create_revision,
               .max_create_revision = request.max_create_revision,
               .max_bytes = request.max_bytes > 0 ? request.max_bytes : SIZE_MAX},
      limit_(request.limit > 0 ? static_cast<size_t>(request.limit) : SIZE_MAX),
      is_plain_(request.in_key_order() && !request.filtered()),
      walks_backward_(request.sort_target == SortTarget::kKey && !request.in_key_order() &&
                      !request.range.single()),
      lacks_values_(request.sort_target == SortTarget::kValue) {
  bool goes_on = true;
  const auto visit = [&](const KeyEntry& entry) {
    goes_on = --steps >= 0 && AddKey(entry, revision);
    return goes_on;
  };
  // A key that is deleted now may have existed at an earlier revision. So only a read of the newest
  // revision can skip the deleted keys.
  const bool is_newest = revision >= source.revision;
  if (walks_backward_ && is_newest) {
    KeyTree::WalkBackward<Visiting::kLive>(source.root, BoundsOf(request.range), visit);
  } else if (walks_backward_) {
    KeyTree::WalkBackward<Visiting::kAll>(source.root, BoundsOf(request.range), visit);
  } else if (is_newest) {
    WalkRange<Visiting::kLive>(source.root, request.range, visit);
  } else {
    WalkRange<Visiting::kAll>(source.root, request.range, visit);
  }
  if (steps < 0) {
    walk_end_ = WalkEnd::kOutOfSteps;
    return;
  }
  if (!goes_on) walk_end_ = WalkEnd::kEnoughRows;
  if (decided()) SortByNumberAndLimit();
  Measure();
}

bool RangeSelection::AddKey(const KeyEntry& entry, int64_t revision) {
  const std::optional<OldVersion> version = entry.VersionAt(revision);
  if (!version) return true;
  ++visited_keys_;
  const RangeRow row{.revision = {version->main, version->sub},
                     .entry = entry.mod_revision() <= revision ? &entry : nullptr,
                     .record_bytes = version->record_bytes};
  longest_key_ = std::max(longest_key_, entry.key().size());
  return is_plain_ ? AddInKeyOrder(row) : AddCandidate(row);
}

// The walk goes one key beyond a full response, since only that key shows that there are more.
inline bool RangeSelection::AddInKeyOrder(const RangeRow& row) {
  more_ = rows_.size() == limit_ || visited_bytes_ >= request_.max_bytes;
  if (!more_) rows_.push_back(row);
  visited_bytes_ += row.record_bytes;
  return !more_;
}

inline bool RangeSelection::AddCandidate(RangeRow row) {
  if (!FilterByIndex(row)) return true;
  rows_.push_back(row);
  if (rows_.size() <= limit_) return true;
  // If a request has a sort target but neither an order nor a filter, etcd applies the limit before
  // it sorts. It takes one key more than the limit, which is what the rows are now.
  if (request_.sort_order == SortOrder::kNone && !request_.filtered()) return false;
  // No candidate can be dropped while records may still reject or reorder the others.
  if (!decided()) return true;
  // The walk is in the response's order, so every further key is beyond the limit.
  if (request_.sort_target == SortTarget::kKey) return false;
  // Any further key may sort first, so the walk goes on. Dropping the surplus whenever it is as
  // large as the limit keeps the memory proportional to the limit, and the sorts rare.
  constexpr size_t kMinSurplusRows = 64;
  if (rows_.size() - limit_ >= std::max(limit_, kMinSurplusRows)) SortByNumberAndLimit();
  return true;
}

inline bool RangeSelection::FilterByIndex(RangeRow& row) {
  if (!WithinFilter(row.revision.main, request_.min_mod_revision, request_.max_mod_revision))
    return false;
  const SortTarget target = request_.sort_target;
  // A number that rises with the key lets a sort by key work like the others, without the keys.
  const int64_t rank_of_key = walks_backward_ ? -visited_keys_ : visited_keys_;
  row.sort_number = target == SortTarget::kMod ? row.revision.main : rank_of_key;
  if (row.entry != nullptr)
    return FilterByNumbers(row, row.entry->create_revision(), row.entry->version());
  row.lacks_numbers = target == SortTarget::kVersion || target == SortTarget::kCreate ||
                      request_.min_create_revision != 0 || request_.max_create_revision != 0;
  lacks_numbers_ = lacks_numbers_ || row.lacks_numbers;
  return true;
}

inline bool RangeSelection::FilterByNumbers(RangeRow& row, int64_t create_revision,
                                            int64_t version) const {
  if (request_.sort_target == SortTarget::kCreate) row.sort_number = create_revision;
  if (request_.sort_target == SortTarget::kVersion) row.sort_number = version;
  return WithinFilter(create_revision, request_.min_create_revision, request_.max_create_revision);
}

// The sort is stable, so rows with equal numbers stay in key order.
void RangeSelection::SortByNumberAndLimit() {
  if (!request_.in_key_order()) {
    const bool descends = request_.sort_order == SortOrder::kDescend;
    std::stable_sort(rows_.begin(), rows_.end(), [descends](const RangeRow& a, const RangeRow& b) {
      return descends ? b.sort_number < a.sort_number : a.sort_number < b.sort_number;
    });
  }
  if (rows_.size() <= limit_) return;
  rows_.resize(limit_);
  more_ = true;
}

void RangeSelection::Measure() {
  constexpr size_t kPairFramingBytes = 6;
  constexpr size_t kMaxPairNumbersBytes = 50;  // all of a pair but its key and value
  const size_t largest = request_.keys_only ? longest_key_ + kMaxPairNumbersBytes : SIZE_MAX;
  const auto bytes_of = [largest](const RangeRow& row) {
    return std::min<size_t>(row.record_bytes, largest) + kPairFramingBytes;
  };
  size_t response_bytes = 0;
  size_t work_bytes = 0;
  for (const RangeRow& row : rows_) {
    response_bytes += bytes_of(row);
    work_bytes += NeedsRecord(row) ? row.record_bytes + kWorkBytesPerRecord : bytes_of(row);
  }
  response_bytes_ = response_bytes;
  work_bytes_ = work_bytes;
  if (rows_.size() <= limit_) return;
  // It is not known yet which candidates the limit leaves, so the bound assumes the largest.
  PINTLE_CHECK(!decided(), "a decided selection is within its limit");
  std::vector<size_t> sizes(rows_.size());
  std::ranges::transform(rows_, sizes.begin(), bytes_of);
  const auto end = sizes.begin() + static_cast<ptrdiff_t>(limit_);
  std::nth_element(sizes.begin(), end, sizes.end(), std::greater<>());
  response_bytes_ = std::accumulate(sizes.begin(), end, size_t{0});
}

// A pair without its value can be made from the index entry, or may be held already.
bool RangeSelection::NeedsRecord(const RangeRow& row) const {
  return !request_.keys_only || lacks_values_ || (row.entry == nullptr && row.held == 0);
}

size_t RangeSelection::scratch_bytes() const {
  return decided() ? 0 : std::min(work_bytes_, sort_bytes());
}

void RangeSelection::ForEachRecord(absl::FunctionRef<void(Revision)> visit) const {
  const auto visit_row = [&](const RangeRow& row) {
    if (NeedsRecord(row)) visit(row.revision);
  };
  for (const RangeRow& row : rows_) visit_row(row);
  if (!packed_rows_.empty()) packed_rows_.ForEach(visit_row);
}

void RangeSelection::DropCandidates(const RecordReader& records) {
  PINTLE_CHECK(!decided() && !is_detached_, "only an undecided selection has candidates to drop");
  failure_ = Decide(records, Records::kDropped);
  if (!failure_.ok()) rows_.clear();
  rows_.shrink_to_fit();
  lacks_numbers_ = lacks_values_ = false;
  Measure();
}

void RangeSelection::Detach() {
  PINTLE_CHECK(!is_detached_, "a selection is detached once");
  is_detached_ = true;
  for (RangeRow& row : rows_) {
    if (!NeedsRecord(row)) {
      held_.push_back(WithoutValue(*row.entry));
      row.held = static_cast<uint32_t>(held_.size());
    }
    row.entry = nullptr;
  }
  // The response to a write can wait a minute for its client, and many can wait at once. So the
  // rows give up all memory that they can, also what a sort with a limit has left unused.
  constexpr size_t kMinPackedRows = 64;
  if (rows_.size() >= kMinPackedRows) packed_rows_ = PackedRows(std::exchange(rows_, {}));
  rows_.shrink_to_fit();
}

absl::Status RangeSelection::Read(const RecordReader& records, RangeResult& result) {
  PINTLE_CHECK(walk_end_ != WalkEnd::kOutOfSteps, "a walk that was cut short lacks rows");
  PINTLE_CHECK(!is_used_up_, "an undecided selection is read once");
  if (!failure_.ok()) return failure_;
  if (!packed_rows_.empty())
    std::exchange(packed_rows_, {}).ForEach([this](const RangeRow& row) { rows_.push_back(row); });
  if (!decided()) {
    is_used_up_ = true;
    PINTLE_RETURN_IF_ERROR(Decide(records, Records::kHeld));
  }
  PINTLE_CHECK(rows_.size() <= limit_, "a response is within its limit");
  result.more = more_;
  if (!request_.keys_only && held_.empty()) {  // the usual case: the pairs are the stored records
    PINTLE_ASSIGN_OR_RETURN(result.kvs, ReadRecordsOf(records, rows_));
    return absl::OkStatus();
  }
  result.kvs.clear();
  result.kvs.reserve(rows_.size());
  for (const RangeRow& row : rows_) {
    if (row.held != 0) {
      result.kvs.push_back(held_[row.held - 1]);
    } else if (!NeedsRecord(row)) {
      result.kvs.push_back(WithoutValue(*row.entry));
    } else {
      PINTLE_ASSIGN_OR_RETURN(EncodedKeyValue pair, records.Get(row.revision));
      result.kvs.push_back(request_.keys_only ? WithoutValue(pair) : std::move(pair));
    }
  }
  return absl::OkStatus();
}

absl::Status RangeSelection::Decide(const RecordReader& records, Records kept) {
  // A sort by value reads every record again and needs the memory, so nothing is held before it.
  if (lacks_numbers_)
    PINTLE_RETURN_IF_ERROR(ReadMissingNumbers(records, lacks_values_ ? Records::kDropped : kept));
  if (lacks_values_) return SortByValueAndLimit(records, kept);
  SortByNumberAndLimit();
  return absl::OkStatus();
}

// Removes the rows that a filter rejects once their numbers are known.
absl::Status RangeSelection::ReadMissingNumbers(const RecordReader& records, Records kept) {
  size_t passed = 0;
  size_t held_bytes = 0;
  for (RangeRow row : rows_) {
    // In key order the rows are sorted already, so one beyond the limit is the last that matters.
    if (request_.sort_target == SortTarget::kKey && passed > limit_) break;
    if (row.lacks_numbers) {
      PINTLE_ASSIGN_OR_RETURN(EncodedKeyValue record, records.Get(row.revision));
      const KeyValueView pair = ViewOfRecord(record);
      if (!FilterByNumbers(row, pair.create_revision, pair.version)) continue;
      // Holding the record saves a second read, but only as many are held as scratch_bytes allows.
      if (kept == Records::kHeld && held_bytes < sort_bytes()) {
        Hold(row, std::move(record));
        held_bytes += held_.back()->size();
      }
    }
    rows_[passed++] = row;
  }
  rows_.resize(passed);
  return absl::OkStatus();
}

absl::Status RangeSelection::SortByValueAndLimit(const RecordReader& records, Records kept) {
  more_ = rows_.size() > limit_;
  const ValueSort sort(records, {.descends = request_.sort_order == SortOrder::kDescend,
                                 .limit = limit_,
                                 .max_bytes = sort_bytes()});
  std::vector<RangeRow> sorted;
  const auto take = [&](const RangeRow& row, EncodedKeyValue record) {
    sorted.push_back(row);
    if (kept == Records::kHeld) Hold(sorted.back(), std::move(record));
  };
  PINTLE_RETURN_IF_ERROR(sort.Sort(rows_, take));
  rows_ = std::move(sorted);
  return absl::OkStatus();
}

void RangeSelection::Hold(RangeRow& row, EncodedKeyValue record) {
  held_.push_back(request_.keys_only ? WithoutValue(record) : std::move(record));
  row.held = static_cast<uint32_t>(held_.size());
}

}  // namespace pintle::kv

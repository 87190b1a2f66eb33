#include "kv/mvcc/range_selection.h"

#include <algorithm>
#include <functional>
#include <numeric>
#include <string_view>
#include <utility>

#include "base/byte_codec.h"
#include "base/check.h"
#include "base/status_macros.h"

namespace pintle::kv {
namespace {

constexpr size_t kMinPackedRows = 64;
constexpr size_t kPairFramingBytes = 6;
constexpr size_t kMaxPairNumbersBytes = 50;  // all of a pair but its key and value

bool WithinFilter(int64_t revision, int64_t min, int64_t max) {
  return (min == 0 || revision >= min) && (max == 0 || revision <= max);
}

KeyValueView ViewOfRecord(const EncodedKeyValue& record) {
  KeyValueView pair;
  PINTLE_CHECK(ParseKeyValue(*record, pair), "a RecordReader returns only valid pairs");
  return pair;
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

template <typename Rows>
absl::StatusOr<std::vector<EncodedKeyValue>> ReadRows(const RecordReader& records,
                                                      const Rows& rows) {
  std::vector<Revision> revisions;
  revisions.reserve(rows.size());
  for (const auto& row : rows) revisions.push_back(row.revision);
  return records.GetAll(revisions);
}

}  // namespace

struct RangeSelection::Loaded {
  Loaded(size_t its_place, EncodedKeyValue its_pair)
      : place(its_place), pair(std::move(its_pair)), value(ViewOfRecord(pair).value) {}

  size_t place;  // of its row or run; equal values stay in key order
  EncodedKeyValue pair;
  std::string_view value;
};

RangeSelection::RangeSelection(const RangeSource& source, const RangeRequest& request, int64_t revision,
                     int64_t& steps)
    : request_{.sort_order = request.sort_order,
               .sort_target = request.sort_target,
               .keys_only = request.keys_only,
               .min_mod_revision = request.min_mod_revision,
               .max_mod_revision = request.max_mod_revision,
               .min_create_revision = request.min_create_revision,
               .max_create_revision = request.max_create_revision,
               .max_bytes = request.max_bytes > 0 ? request.max_bytes : SIZE_MAX},
      limit_(request.limit > 0 ? static_cast<size_t>(request.limit) : SIZE_MAX),
      plain_(request.in_key_order() && !request.filtered()),
      backward_(request.sort_target == SortTarget::kKey && !request.in_key_order() &&
                !request.range.single()) {
  bool reached_end = true;
  const auto visit = [&](const KeyEntry& entry) {
    reached_end = --steps >= 0 && Add(entry, revision);
    return reached_end;
  };
  const bool newest = revision >= source.revision;
  if (backward_ && newest) {
    KeyTree::WalkBackward<Visiting::kLive>(source.root, BoundsOf(request.range), visit);
  } else if (backward_) {
    KeyTree::WalkBackward<Visiting::kAll>(source.root, BoundsOf(request.range), visit);
  } else if (newest) {
    WalkRange<Visiting::kLive>(source.root, request.range, visit);
  } else {
    WalkRange<Visiting::kAll>(source.root, request.range, visit);
  }
  if (!reached_end) count_ = -1;
  if (steps < 0) return;
  if (decided()) SortAndLimit();
  Measure();
}

// False: no further key is needed.
bool RangeSelection::Add(const KeyEntry& entry, int64_t revision) {
  const std::optional<OldVersion> version = entry.VersionAt(revision);
  if (!version) return true;
  ++count_;
  Row row{.revision = {version->main, version->sub},
          .entry = entry.mod_revision() <= revision ? &entry : nullptr,
          .record_bytes = version->record_bytes};
  longest_key_ = std::max(longest_key_, entry.key().size());
  if (plain_) {
    more_ = rows_.size() == limit_ || added_bytes_ >= request_.max_bytes;
    if (!more_) rows_.push_back(row);
    added_bytes_ += row.record_bytes;
    return !more_;
  }
  if (!Classify(row)) return true;
  rows_.push_back(row);
  if (rows_.size() <= limit_) return true;
  // With a target and no order, etcd takes the first by key, and sorts those.
  if (request_.sort_order == SortOrder::kNone && !request_.filtered()) return false;
  if (!decided()) return true;
  if (request_.sort_target == SortTarget::kKey) return false;
  constexpr size_t kMinSurplusRows = 64;
  if (rows_.size() - limit_ >= std::max(limit_, kMinSurplusRows)) SortAndLimit();
  return true;
}

// Sets the row's number. False: a filter rejects it.
bool RangeSelection::Classify(Row& row) {
  if (!WithinFilter(row.revision.main, request_.min_mod_revision, request_.max_mod_revision))
    return false;
  const SortTarget target = request_.sort_target;
  const int64_t place = backward_ ? -count_ : count_;
  row.number = target == SortTarget::kMod ? row.revision.main : place;
  if (row.entry != nullptr)
    return Classify(row, row.entry->create_revision(), row.entry->version());
  row.unchecked = target == SortTarget::kVersion || target == SortTarget::kCreate ||
                  request_.min_create_revision != 0 || request_.max_create_revision != 0;
  lacks_numbers_ = lacks_numbers_ || row.unchecked;
  return true;
}

bool RangeSelection::Classify(Row& row, int64_t create_revision, int64_t version) const {
  if (request_.sort_target == SortTarget::kCreate) row.number = create_revision;
  if (request_.sort_target == SortTarget::kVersion) row.number = version;
  return WithinFilter(create_revision, request_.min_create_revision, request_.max_create_revision);
}

void RangeSelection::SortAndLimit() {
  if (!request_.in_key_order()) {
    const bool descend = request_.sort_order == SortOrder::kDescend;
    std::stable_sort(rows_.begin(), rows_.end(), [descend](const Row& a, const Row& b) {
      return descend ? b.number < a.number : a.number < b.number;
    });
  }
  if (rows_.size() <= limit_) return;
  rows_.resize(limit_);
  more_ = true;
}

void RangeSelection::Measure() {
  const size_t largest = request_.keys_only ? longest_key_ + kMaxPairNumbersBytes : SIZE_MAX;
  const auto bytes_of = [largest](const Row& row) {
    return std::min<size_t>(row.record_bytes, largest) + kPairFramingBytes;
  };
  for (const Row& row : rows_) {
    response_bytes_ += bytes_of(row);
    work_bytes_ += NeedsRecord(row) ? row.record_bytes + kWorkBytesPerRecord : bytes_of(row);
  }
  if (rows_.size() <= limit_) return;
  // Undecided: the largest may be the ones.
  std::vector<size_t> sizes(rows_.size());
  std::ranges::transform(rows_, sizes.begin(), bytes_of);
  const auto end = sizes.begin() + static_cast<ptrdiff_t>(limit_);
  std::nth_element(sizes.begin(), end, sizes.end(), std::greater<>());
  response_bytes_ = std::accumulate(sizes.begin(), end, size_t{0});
}

bool RangeSelection::NeedsRecord(const Row& row) const {
  return !request_.keys_only || sorts_by_value() || (row.entry == nullptr && row.held == 0);
}

size_t RangeSelection::sort_bytes() const { return std::max(kSortBytes, response_bytes_); }

size_t RangeSelection::scratch_bytes() const {
  return decided() ? 0 : std::min(work_bytes_, sort_bytes());
}

void RangeSelection::ForEachRecord(absl::FunctionRef<void(Revision)> visit) const {
  const auto visit_row = [&](const Row& row) {
    if (NeedsRecord(row)) visit(row.revision);
  };
  for (const Row& row : rows_) visit_row(row);
  if (!packed_rows_.empty()) ForEachPackedRow(visit_row);
}

void RangeSelection::Detach() {
  for (Row& row : rows_) {
    if (!NeedsRecord(row)) {
      held_.push_back(WithoutValue(*row.entry));
      row.held = static_cast<uint32_t>(held_.size());
    }
    row.entry = nullptr;
  }
  if (rows_.size() >= kMinPackedRows) Pack();
  rows_.shrink_to_fit();  // a sort with a limit has had room for many more
}

// A write's selection may wait long for its client. Varints take a fifth.
void RangeSelection::Pack() {
  for (const Row& row : std::exchange(rows_, {})) {
    for (const int64_t field :
         {row.revision.main, row.revision.sub, row.number,
          int64_t{row.record_bytes} * 2 + (row.unchecked ? 1 : 0), int64_t{row.held}})
      base::AppendVarint(packed_rows_, static_cast<uint64_t>(field));
  }
  packed_rows_.shrink_to_fit();
}

void RangeSelection::ForEachPackedRow(absl::FunctionRef<void(const Row&)> visit) const {
  base::ByteReader reader(packed_rows_);
  const auto take = [&reader] {
    uint64_t field = 0;
    PINTLE_CHECK(reader.TakeVarint(field), "packed rows are complete");
    return static_cast<int64_t>(field);
  };
  while (!reader.empty()) {
    Row row{.revision = {take(), take()}, .number = take()};
    const auto bytes_and_flag = static_cast<uint32_t>(take());
    row.record_bytes = bytes_and_flag >> 1;
    row.unchecked = (bytes_and_flag & 1) != 0;
    row.held = static_cast<uint32_t>(take());
    visit(row);
  }
}

void RangeSelection::Hold(Row& row, EncodedKeyValue pair) {
  held_.push_back(request_.keys_only ? WithoutValue(pair) : std::move(pair));
  row.held = static_cast<uint32_t>(held_.size());
}

absl::Status RangeSelection::Decide(const RecordReader& records, bool hold) {
  if (lacks_numbers_) PINTLE_RETURN_IF_ERROR(ReadNumbers(records, hold && !sorts_by_value()));
  if (sorts_by_value()) {
    more_ = rows_.size() > limit_;
    PINTLE_ASSIGN_OR_RETURN(rows_, SortByValue(records, rows_, hold));
  } else {
    SortAndLimit();
  }
  return absl::OkStatus();
}

void RangeSelection::DropCandidates(const RecordReader& records) {
  failure_ = Decide(records, /*hold=*/false);
  if (!failure_.ok()) rows_.clear();
  rows_.shrink_to_fit();
  request_.sort_target = SortTarget::kKey;
  lacks_numbers_ = false;
  response_bytes_ = work_bytes_ = 0;
  Measure();
}

absl::Status RangeSelection::Read(const RecordReader& records, RangeResult& result) {
  if (!failure_.ok()) return failure_;
  if (!packed_rows_.empty()) {
    ForEachPackedRow([this](const Row& row) { rows_.push_back(row); });
    packed_rows_.clear();
  }
  if (!decided()) PINTLE_RETURN_IF_ERROR(Decide(records, /*hold=*/true));
  result.more = more_;
  if (!request_.keys_only && held_.empty()) {
    PINTLE_ASSIGN_OR_RETURN(result.kvs, ReadRows(records, rows_));
    return absl::OkStatus();
  }
  result.kvs.clear();
  result.kvs.reserve(rows_.size());
  for (const Row& row : rows_) {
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

absl::Status RangeSelection::ReadNumbers(const RecordReader& records, bool hold) {
  size_t kept = 0;
  size_t held_bytes = 0;
  for (Row row : rows_) {
    if (request_.sort_target == SortTarget::kKey && kept > limit_) break;
    if (row.unchecked) {
      PINTLE_ASSIGN_OR_RETURN(EncodedKeyValue record, records.Get(row.revision));
      const KeyValueView pair = ViewOfRecord(record);
      if (!Classify(row, pair.create_revision, pair.version)) continue;
      if (hold && held_bytes < sort_bytes()) {
        Hold(row, std::move(record));
        held_bytes += held_.back()->size();
      }
    }
    rows_[kept++] = row;
  }
  rows_.resize(kept);
  return absl::OkStatus();
}

bool RangeSelection::Precedes(const Loaded& a, const Loaded& b) const {
  const int order = a.value.compare(b.value);
  if (order == 0) return a.place < b.place;
  return request_.sort_order == SortOrder::kDescend ? order > 0 : order < 0;
}

// The first limit_ of `rows`. An external merge sort whose runs are only lists of rows, since the
// store has the values. `hold`: the result is final, so its pairs are kept for the response.
absl::StatusOr<RangeSelection::Rows> RangeSelection::SortByValue(const RecordReader& records,
                                                       std::span<const Row> rows, bool hold) {
  size_t bytes = 0;
  size_t largest = 1;
  for (const Row& row : rows) {
    bytes += row.record_bytes;
    largest = std::max<size_t>(largest, row.record_bytes);
  }
  if (bytes > sort_bytes() && rows.size() > 2) {
    // A merge holds one value of each run.
    const size_t ways =
        std::max<size_t>(2, std::min(2 * bytes / sort_bytes(), sort_bytes() / largest));
    const size_t length = (rows.size() + ways - 1) / ways;
    std::vector<Rows> runs;
    for (size_t first = 0; first < rows.size(); first += length) {
      const auto run = rows.subspan(first, std::min(length, rows.size() - first));
      PINTLE_ASSIGN_OR_RETURN(runs.emplace_back(), SortByValue(records, run, /*hold=*/false));
    }
    return Merge(records, runs, hold);
  }
  PINTLE_ASSIGN_OR_RETURN(std::vector<EncodedKeyValue> pairs, ReadRows(records, rows));
  std::vector<Loaded> loaded;
  loaded.reserve(pairs.size());
  for (EncodedKeyValue& pair : pairs) loaded.emplace_back(loaded.size(), std::move(pair));
  std::sort(loaded.begin(), loaded.end(),
            [this](const Loaded& a, const Loaded& b) { return Precedes(a, b); });
  Rows sorted;
  for (Loaded& each : std::span(loaded).first(std::min(limit_, loaded.size()))) {
    sorted.push_back(rows[each.place]);
    if (hold) Hold(sorted.back(), std::move(each.pair));
  }
  return sorted;
}

absl::StatusOr<RangeSelection::Rows> RangeSelection::Merge(const RecordReader& records,
                                                 const std::vector<Rows>& runs, bool hold) {
  const auto follows = [this](const Loaded& a, const Loaded& b) { return Precedes(b, a); };
  std::vector<Loaded> heap;
  std::vector<size_t> taken(runs.size());
  const auto load_next = [&](size_t run) -> absl::Status {
    if (taken[run] == runs[run].size()) return absl::OkStatus();
    PINTLE_ASSIGN_OR_RETURN(EncodedKeyValue pair, records.Get(runs[run][taken[run]].revision));
    heap.emplace_back(run, std::move(pair));
    std::push_heap(heap.begin(), heap.end(), follows);
    return absl::OkStatus();
  };
  for (size_t run = 0; run < runs.size(); ++run) PINTLE_RETURN_IF_ERROR(load_next(run));
  Rows merged;
  while (!heap.empty() && merged.size() < limit_) {
    std::pop_heap(heap.begin(), heap.end(), follows);
    const size_t run = heap.back().place;
    merged.push_back(runs[run][taken[run]++]);
    if (hold) Hold(merged.back(), std::move(heap.back().pair));
    heap.pop_back();
    PINTLE_RETURN_IF_ERROR(load_next(run));
  }
  return merged;
}

}  // namespace pintle::kv

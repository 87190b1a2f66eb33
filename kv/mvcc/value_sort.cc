#include "kv/mvcc/value_sort.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/status_macros.h"

namespace pintle::kv {

struct ValueSort::Loaded {
  Loaded(size_t its_place, EncodedKeyValue its_record)
      : place(its_place), record(std::move(its_record)), value(ViewOfRecord(record).value) {}

  size_t place;  // of its row or its run, which decides between equal values
  EncodedKeyValue record;
  std::string_view value;
};

// It is inline because a call would cost as much as comparing two short values.
inline bool ValueSort::Precedes(const Loaded& a, const Loaded& b) const {
  const int order = a.value.compare(b.value);
  if (order == 0) return a.place < b.place;
  return options_.descends ? order > 0 : order < 0;
}

absl::Status ValueSort::Sort(std::span<const RangeRow> rows, Take take) const {
  size_t bytes = 0;
  size_t largest = 1;
  for (const RangeRow& row : rows) {
    bytes += row.record_bytes;
    largest = std::max<size_t>(largest, row.record_bytes);
  }
  if (bytes <= options_.max_bytes || rows.size() <= 2) return SortInMemory(rows, take);

  // Runs of half the allowed size mostly fit, although their values differ in size. But a merge
  // holds one value of each run, which limits their number. A run that is too large is split again.
  const size_t wanted_runs = 2 * bytes / options_.max_bytes;
  const size_t mergeable_runs = options_.max_bytes / largest;
  const size_t count = std::max<size_t>(2, std::min(wanted_runs, mergeable_runs));
  const size_t length = (rows.size() + count - 1) / count;
  PINTLE_CHECK(length < rows.size(), "runs are shorter than the whole, so the recursion ends");
  std::vector<Run> runs;
  for (size_t first = 0; first < rows.size(); first += length) {
    Run& run = runs.emplace_back();
    const auto append = [&run](const RangeRow& row, const EncodedKeyValue& /*record*/) {
      run.push_back(row);
    };
    PINTLE_RETURN_IF_ERROR(
        Sort(rows.subspan(first, std::min(length, rows.size() - first)), append));
  }
  return Merge(runs, take);
}

absl::Status ValueSort::SortInMemory(std::span<const RangeRow> rows, Take take) const {
  PINTLE_ASSIGN_OR_RETURN(std::vector<EncodedKeyValue> records, ReadRecordsOf(records_, rows));
  std::vector<Loaded> loaded;
  loaded.reserve(records.size());
  for (EncodedKeyValue& record : records) loaded.emplace_back(loaded.size(), std::move(record));
  std::sort(loaded.begin(), loaded.end(),
            [this](const Loaded& a, const Loaded& b) { return Precedes(a, b); });
  for (Loaded& each : std::span(loaded).first(std::min(options_.limit, loaded.size())))
    take(rows[each.place], std::move(each.record));
  return absl::OkStatus();
}

absl::Status ValueSort::Merge(const std::vector<Run>& runs, Take take) const {
  // The heap has the next value of each run, with the first of them on top.
  const auto follows = [this](const Loaded& a, const Loaded& b) { return Precedes(b, a); };
  std::vector<Loaded> heap;
  std::vector<size_t> next(runs.size());  // by run
  const auto load_next = [&](size_t run) -> absl::Status {
    if (next[run] == runs[run].size()) return absl::OkStatus();
    PINTLE_ASSIGN_OR_RETURN(EncodedKeyValue record, records_.Get(runs[run][next[run]].revision));
    heap.emplace_back(run, std::move(record));
    std::push_heap(heap.begin(), heap.end(), follows);
    return absl::OkStatus();
  };
  for (size_t run = 0; run < runs.size(); ++run) PINTLE_RETURN_IF_ERROR(load_next(run));
  for (size_t taken = 0; !heap.empty() && taken < options_.limit; ++taken) {
    std::pop_heap(heap.begin(), heap.end(), follows);
    const size_t run = heap.back().place;
    take(runs[run][next[run]++], std::move(heap.back().record));
    heap.pop_back();
    PINTLE_RETURN_IF_ERROR(load_next(run));
  }
  return absl::OkStatus();
}

}  // namespace pintle::kv

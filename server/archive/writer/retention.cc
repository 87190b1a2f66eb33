#include "server/archive/writer/retention.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "server/archive/format/key_index.h"

namespace pintle::server::archive {

const FileName* OldestKeptBase(const SeriesIndex& index, absl::Duration retention, absl::Time now,
                               absl::Duration stalled) {
  if (retention <= absl::ZeroDuration() || !index.is_complete()) return nullptr;
  // The margin lets a restore of the oldest kept time finish.
  const absl::Duration age = retention + std::min(retention, absl::Hours(1));
  const std::vector<FileName>& bases = index.bases();
  for (int64_t i = std::ssize(bases) - 2; i >= 0; --i) {  // two bases always stay
    if (now - bases[i].time >= age && index.ProvenAge(bases[i]) + stalled >= age) return &bases[i];
  }
  return nullptr;
}

void Retention::PlanBefore(const FileName& kept, const SeriesIndex& index,
                           const std::vector<SeriesFinder::Other>& others) {
  const std::string& series = index.series();
  std::vector<std::string> ended;
  for (const SeriesFinder::Other& other : others) {
    if (other.is_removable && other.written < kept.time && other.revision <= kept.last)
      ended.push_back(other.series);
  }
  const std::string plan = absl::StrCat(PathOf(series, kept), " ", absl::StrJoin(ended, " "));
  if (has_work() || done_for_ == plan) return;
  std::set<FileName, decltype(&EndsBefore)> bases(EndsBefore);
  bases.insert(index.bases().begin(), index.bases().end());
  bases.insert(index.bases_with_pieces().begin(), index.bases_with_pieces().end());
  for (const FileName& base : bases) {
    if (EndsBefore(base, kept))
      tasks_.emplace_back([this, series, base] { return RemoveBase(series, base); });
  }
  for (const std::string& hour : index.HoursBefore(kept))
    tasks_.emplace_back(
        [this, series, hour, kept] { return RemoveSegmentsBefore(series, hour, kept); });
  for (const std::string& name : ended)
    tasks_.emplace_back([this, name] { return RemoveSeries(name); });
  if (!has_work()) return;
  tasks_.emplace_front([this, series, kept] { return RemoveIndexesBefore(series, kept.last); });
  tasks_.emplace_front([this, series, kept] { return ReadBack(series, kept); });
  tasks_.emplace_back([this, plan] {
    done_for_ = plan;
    return absl::OkStatus();
  });
}

void Retention::PlanUnfinishedBases(uint64_t writer, const FileName* under_way,
                                    const SeriesIndex& index) {
  if (has_work()) return;
  for (const FileName& base : index.bases_with_pieces()) {
    if ((under_way != nullptr && under_way->time == base.time) || index.IsIgnored(base)) continue;
    if (base.writer == writer && !std::ranges::binary_search(index.bases(), base, EndsBefore))
      tasks_.emplace_back(
          [this, series = index.series(), base] { return RemoveBase(series, base); });
  }
}

absl::Status Retention::Step() {
  const Task task = std::move(tasks_.front());
  tasks_.pop_front();
  absl::Status done = task();
  if (!done.ok()) tasks_.clear();
  return done;
}

absl::Status Retention::ReadBack(const std::string& series, const FileName& base) {
  PINTLE_ASSIGN_OR_RETURN(const Contents contents, files_.Read(PathOf(series, base)));
  for (uint64_t piece = 0; piece < std::min<uint64_t>(contents.pieces, kMaxListedEntries); ++piece)
    tasks_.emplace_front(
        [this, path = PiecePath(series, base, piece)] { return files_.Read(path).status(); });
  return absl::OkStatus();
}

absl::Status Retention::RemoveSegmentsBefore(const std::string& series, const std::string& hour,
                                             const FileName& kept) {
  PINTLE_ASSIGN_OR_RETURN(const ListedFiles listed, ListSegments(files_.bucket(), series, hour));
  std::vector<std::string> paths;
  for (const FileName& segment : listed.files) {
    if (EndsBefore(segment, kept)) paths.push_back(PathOf(series, segment));
  }
  return Remove(std::move(paths));
}

// Its own file first, so that it is never listed without its pieces.
absl::Status Retention::RemoveBase(const std::string& series, const FileName& base) {
  PINTLE_RETURN_IF_ERROR(files_.bucket().Remove(PathOf(series, base)));
  const std::string directory = PiecesDirectory(series, base);
  PINTLE_ASSIGN_OR_RETURN(const Listing pieces, files_.bucket().List(directory));
  std::vector<std::string> paths;
  for (const Listing::File& piece : pieces.files)
    paths.push_back(absl::StrCat(directory, "/", piece.name));
  return Remove(std::move(paths));
}

// The last hour goes last: without segments, a later attempt would not find the series.
absl::Status Retention::RemoveSeries(const std::string& series) {
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> hours, ListHours(files_.bucket(), series));
  PINTLE_ASSIGN_OR_RETURN(const ListedFiles bases, ListBases(files_.bucket(), series));
  for (; !hours.empty(); hours.pop_back()) {
    tasks_.emplace_front([this, series, hour = hours.back()] {
      return RemoveSegmentsBefore(series, hour, {.last = INT64_MAX});
    });
  }
  for (const FileName& base : bases.with_pieces)
    tasks_.emplace_front([this, series, base] { return RemoveBase(series, base); });
  return RemoveIndexesBefore(series, INT64_MAX);
}

absl::Status Retention::RemoveIndexesBefore(const std::string& series, int64_t revision) {
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> paths,
                          ListIndexFilesBefore(files_.bucket(), series, revision));
  return Remove(std::move(paths));
}

absl::Status Retention::Remove(std::vector<std::string> paths) {
  constexpr int kRemovalsPerStep = 32;  // segments are written in between
  for (int i = 0; i < kRemovalsPerStep && !paths.empty(); ++i, paths.pop_back())
    PINTLE_RETURN_IF_ERROR(files_.bucket().Remove(paths.back()));
  if (!paths.empty())
    tasks_.emplace_front([this, rest = std::move(paths)] { return Remove(rest); });
  return absl::OkStatus();
}

}  // namespace pintle::server::archive

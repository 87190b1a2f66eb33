#include "server/archive/reader/same_history.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status_macros.h"
#include "kv/record/record.h"

namespace pintle::server::archive {
namespace {

absl::StatusOr<Contents> ContentsOrNone(const ArchiveFiles& files, const std::string& path) {
  absl::StatusOr<Contents> contents = files.Read(path);
  if (IsUnusableFile(contents.status())) return Contents();
  return contents;
}

struct WitnessSearch {
  uint64_t witness = 0;
  bool has_earlier = false;
};

WitnessSearch SearchWitness(const Contents& contents, int64_t revision) {
  WitnessSearch found;
  const kv::Revision wanted{revision, 0};
  ForEachEntry(contents.entries, [&](std::string_view key, std::string_view value) {
    const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
    if (!id) return false;
    found.has_earlier |= id->revision < wanted;
    if (id->revision == wanted) found.witness = WitnessOf(key, value);
    return id->revision < wanted;
  });
  return found;
}

absl::StatusOr<uint64_t> WitnessInBase(const ArchiveFiles& files, const Series& series,
                                       const FileName& name, int64_t revision) {
  PINTLE_ASSIGN_OR_RETURN(const Contents base, ContentsOrNone(files, series.Path(name)));
  if (name.last == revision && base.witness != 0) return base.witness;
  uint64_t low = 0;
  for (uint64_t high = base.pieces; low < high;) {
    const uint64_t middle = low + (high - low) / 2;
    PINTLE_ASSIGN_OR_RETURN(const Contents piece,
                            ContentsOrNone(files, PiecePath(series.HomeOf(name), name, middle)));
    const WitnessSearch found = SearchWitness(piece, revision);
    if (found.witness != 0) return found.witness;
    if (found.has_earlier) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return 0;
}

// 0: no readable file has it.
absl::StatusOr<uint64_t> WitnessInSeries(const ArchiveFiles& files, const Series& series,
                                         int64_t revision) {
  std::vector<FileName> segments = series.SegmentsOf(revision - 1, revision + 1);
  const auto idle = std::ranges::equal_range(series.segments, revision, {}, &FileName::last);
  if (!idle.empty() && !idle.back().has_records()) segments.push_back(idle.back());
  for (const FileName& name : segments) {
    PINTLE_ASSIGN_OR_RETURN(const Contents segment, ContentsOrNone(files, series.Path(name)));
    const uint64_t witness =
        name.first > revision ? segment.previous_witness : SearchWitness(segment, revision).witness;
    if (witness != 0) return witness;
  }
  const auto base = std::ranges::lower_bound(series.bases, revision, {}, &FileName::last);
  if (base == series.bases.end()) return 0;
  return WitnessInBase(files, series, *base, revision);
}

// The revision before its first write, and its earliest file's time.
Point BeginningOf(const Series& series) {
  Point first = PointOf(series.bases.empty() ? series.segments.front() : series.bases.front());
  if (series.segments.empty()) return first;
  const FileName& segment = series.segments.front();
  return {std::min(first.revision, segment.first - 1), std::min(first.time, segment.time)};
}

}  // namespace

absl::StatusOr<Kinship> CompareHistories(const ArchiveFiles& files, const Series& shorter,
                                         const Series& longer, int64_t first_revision) {
  const FileName& end = shorter.last_file();
  const FileName& longer_end = longer.last_file();
  const bool is_behind = end.last < longer_end.last;
  // It was rolled back, and has not written since. Without a base, it offers nothing to choose.
  if (is_behind && !shorter.bases.empty() && BeginningOf(shorter).time > longer_end.time)
    return Kinship::kOther;
  bool agrees = end.last == first_revision;
  if (!agrees) {
    PINTLE_ASSIGN_OR_RETURN(const uint64_t one, WitnessInSeries(files, shorter, end.last));
    PINTLE_ASSIGN_OR_RETURN(const uint64_t other, WitnessInSeries(files, longer, end.last));
    agrees = one != 0 && other != 0;
    if (agrees ? one != other : end.time > longer_end.time) return Kinship::kOther;
  }
  const int64_t beginning = BeginningOf(longer).revision;
  if (agrees && end.last >= beginning) return Kinship::kSame;
  return end.last <= beginning ? Kinship::kEarlier : Kinship::kOvertaken;
}

}  // namespace pintle::server::archive

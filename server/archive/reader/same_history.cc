#include "server/archive/reader/same_history.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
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
  const auto later = std::ranges::upper_bound(series.segments, revision, {}, &FileName::last);
  if (later != series.segments.begin()) {
    const FileName& idle = *std::prev(later);
    if (idle.last == revision && !idle.has_records()) segments.push_back(idle);
  }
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

// Of two members that each begin a series, one soon gives up. Its clock may have been ahead.
bool MayBeFalseStart(const Series& shorter, const Series& longer) {
  const FileName& end = shorter.last_file();
  const auto is_of_other = [&](const FileName& file) { return file.writer != end.writer; };
  return shorter.bases.empty() || (end.time - BeginningOf(shorter).time < absl::Minutes(1) &&
                                   std::ranges::any_of(longer.segments, is_of_other));
}

// The files with the writes around two revisions.
absl::StatusOr<std::set<std::string>> FilesAround(const ArchiveFiles& files, const Series& series,
                                                  int64_t first, int64_t last) {
  constexpr ptrdiff_t kSegmentsOnEachSide = 4;
  std::vector<FileName> segments = series.segments;
  std::erase_if(segments, [](const FileName& each) { return !each.has_records(); });
  std::set<std::string> paths;
  for (const int64_t revision : {first, last}) {
    const ptrdiff_t next =
        std::ranges::upper_bound(segments, revision, {}, &FileName::last) - segments.begin();
    const ptrdiff_t end = std::min(next + kSegmentsOnEachSide, std::ssize(segments));
    for (ptrdiff_t i = next - std::min(next, kSegmentsOnEachSide); i < end; ++i) {
      if (segments[i].first <= last) paths.insert(series.Path(segments[i]));
    }
  }
  if (series.bases.empty()) return paths;
  const FileName& name = series.bases.front();
  PINTLE_ASSIGN_OR_RETURN(const Contents base, ContentsOrNone(files, series.Path(name)));
  // The last piece may be nearly empty.
  for (uint64_t back = 1; back <= std::min<uint64_t>(base.pieces, 2); ++back)
    paths.insert(PiecePath(series.HomeOf(name), name, base.pieces - back));
  return paths;
}

// One witness proves little: after a rollback, a client may repeat a write at the same revision.
// Histories part about where the later series begins, so this looks there too.
absl::StatusOr<bool> HaveDifferentRecords(const ArchiveFiles& files, const Series& shorter,
                                          const Series& longer) {
  const int64_t first = std::max(BeginningOf(shorter).revision, BeginningOf(longer).revision);
  std::map<kv::Revision, uint64_t> hashes;
  bool differs = false;
  const auto compare = [&](std::string_view key, std::string_view value) {
    const std::optional<kv::RecordId> id = kv::ParseRecordKey(key);
    if (!id) return false;
    const uint64_t hash = WitnessOf(key, value);
    differs = hashes.emplace(id->revision, hash).first->second != hash;
    return !differs;
  };
  for (const Series* series : {&shorter, &longer}) {
    PINTLE_ASSIGN_OR_RETURN(const std::set<std::string> paths,
                            FilesAround(files, *series, first, shorter.last_file().last));
    for (const std::string& path : paths) {
      PINTLE_ASSIGN_OR_RETURN(const Contents contents, ContentsOrNone(files, path));
      ForEachEntry(contents.entries, compare);
      if (differs) return true;
    }
  }
  return false;
}

}  // namespace

absl::StatusOr<Kinship> CompareHistories(const ArchiveFiles& files, const Series& shorter,
                                         const Series& longer, int64_t first_revision) {
  const FileName& end = shorter.last_file();
  const FileName& longer_end = longer.last_file();
  const bool is_behind = end.last < longer_end.last;
  // It was rolled back, and has not written since.
  if (is_behind && BeginningOf(shorter).time > longer_end.time && !MayBeFalseStart(shorter, longer))
    return Kinship::kOther;
  bool agrees = end.last == first_revision;
  if (!agrees) {
    PINTLE_ASSIGN_OR_RETURN(const uint64_t one, WitnessInSeries(files, shorter, end.last));
    PINTLE_ASSIGN_OR_RETURN(const uint64_t other, WitnessInSeries(files, longer, end.last));
    agrees = one != 0 && other != 0;
    if (agrees ? one != other : end.time > longer_end.time) return Kinship::kOther;
    PINTLE_ASSIGN_OR_RETURN(const bool differs, HaveDifferentRecords(files, shorter, longer));
    if (differs) return Kinship::kOther;
  }
  const int64_t beginning = BeginningOf(longer).revision;
  if (agrees && end.last >= beginning) return Kinship::kSame;
  return end.last <= beginning ? Kinship::kEarlier : Kinship::kOvertaken;
}

}  // namespace pintle::server::archive

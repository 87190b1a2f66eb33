#include "server/archive/writer/retention.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "server/archive/format/key_index.h"

namespace pintle::server::archive {

const FileName* OldestKeptBase(const SeriesIndex& index, absl::Duration retention,
                               absl::Duration stalled) {
  if (retention <= absl::ZeroDuration() || !index.is_complete()) return nullptr;
  // The margin lets a restore of the oldest kept time finish.
  const absl::Duration age = retention + std::min(retention, absl::Hours(1));
  const std::vector<FileName>& bases = index.bases();
  for (int64_t i = std::ssize(bases) - 2; i >= 0; --i) {  // two bases always stay
    if (index.ProvenAge(bases[i]) + stalled >= age) return &bases[i];
  }
  return nullptr;
}

void Retention::PlanBefore(const FileName& kept, const SeriesIndex& index,
                           const replica::EpochChain& chain,
                           const std::vector<replica::EpochChain>& clones,
                           const std::vector<SeriesFinder::Other>& others) {
  PINTLE_CHECK(kept.is_base(), "what is kept begins with a base");
  PINTLE_CHECK(index.is_complete(), "retention knows every directory of its series");
  const std::string& series = index.series();
  std::vector<std::string> ended;
  for (const SeriesFinder::Other& other : others) {
    if (other.is_removable && EndsBefore(other.head, kept)) ended.push_back(other.series);
  }
  const std::string plan =
      absl::StrCat(PathOf(series, kept), " ", clones.size(), " ", absl::StrJoin(ended, " "));
  if (has_work() || done_for_ == plan) return;
  // A clone needs the last base that it shares, and the shared segments after it.
  std::vector<std::pair<FileName, replica::EpochChain>> needed;
  for (const replica::EpochChain& clone : clones) {
    const auto base = std::find_if(index.bases().rbegin(), index.bases().rend(),
                                   [&](const FileName& each) { return IsOwnFile(each, clone); });
    if (base != index.bases().rend()) needed.emplace_back(*base, clone);
  }
  const Filter is_expired = [kept, chain, needed](const FileName& file) {
    return EndsBefore(file, kept) && IsOwnFile(file, chain) &&
           std::ranges::none_of(needed, [&](const auto& each) {
             return !EndsBefore(file, each.first) && IsOwnFile(file, each.second);
           });
  };
  std::set<FileName, decltype(&EndsBefore)> bases(EndsBefore);
  bases.insert(index.bases().begin(), index.bases().end());
  bases.insert(index.bases_with_pieces().begin(), index.bases_with_pieces().end());
  for (const FileName& base : bases) {
    if (is_expired(base))
      tasks_.emplace_back([this, series, base] { return RemoveBase(series, base); });
  }
  for (const std::string& name : index.DirectoriesBefore(kept))
    tasks_.emplace_back([=, this] { return RemoveSegments(series, name, is_expired); });
  for (const std::string& name : ended) {
    // A clone may join an ended series of this timeline before its turn has come.
    const bool is_earlier = TimelineOfSeries(name) != TimelineOfSeries(series);
    const Filter is_past = [=](const auto& file) { return is_earlier || IsOwnFile(file, chain); };
    tasks_.emplace_back([=, this] { return RemoveSeries(name, is_past); });
  }
  if (!has_work()) return;
  tasks_.emplace_front([=, this] { return RemoveIndexes(series, is_expired); });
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
  PINTLE_CHECK(has_work(), "a step has a task");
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

absl::Status Retention::RemoveSegments(const std::string& series, const std::string& directory,
                                       const Filter& filter) {
  PINTLE_ASSIGN_OR_RETURN(const ListedFiles listed,
                          ListSegments(files_.bucket(), series, directory));
  std::vector<std::string> paths;
  for (const FileName& segment : listed.files) {
    if (filter(segment)) paths.push_back(PathOf(series, segment));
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

// The last directory goes last: without segments, a later attempt would not find the series.
absl::Status Retention::RemoveSeries(const std::string& series, const Filter& filter) {
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> log,
                          ListLogDirectories(files_.bucket(), series));
  PINTLE_ASSIGN_OR_RETURN(const ListedFiles bases, ListBases(files_.bucket(), series));
  PINTLE_ASSIGN_OR_RETURN(const std::optional<FileName> newest,
                          FindNewestSegment(files_.bucket(), series));
  if ((newest && !filter(*newest)) || !std::ranges::all_of(bases.with_pieces, filter))
    return absl::OkStatus();
  for (; !log.empty(); log.pop_back())
    tasks_.emplace_front(
        [=, this, name = log.back()] { return RemoveSegments(series, name, filter); });
  if (bases.has_guard) tasks_.emplace_front([=, this] { return Remove({GuardPath(series)}); });
  for (const FileName& base : bases.with_pieces)
    tasks_.emplace_front([this, series, base] { return RemoveBase(series, base); });
  return RemoveIndexes(series, filter);
}

absl::Status Retention::RemoveIndexes(const std::string& series, const Filter& filter) {
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> paths,
                          ListIndexFiles(files_.bucket(), series, filter));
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

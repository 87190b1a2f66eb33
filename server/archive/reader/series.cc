#include "server/archive/reader/series.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "server/archive/format/listing.h"
#include "server/archive/reader/in_parallel.h"

namespace pintle::server::archive {
namespace {

void AddInOrder(std::vector<FileName> added, std::vector<FileName>& files) {
  std::erase_if(added, [&](const FileName& file) {
    return std::ranges::binary_search(files, file, EndsBefore);
  });
  std::ranges::sort(added, EndsBefore);
  const auto middle = files.insert(files.end(), added.begin(), added.end());
  std::inplace_merge(files.begin(), middle, files.end(), EndsBefore);
}

}  // namespace

const replica::EpochChain& Series::epochs() const {
  static const replica::EpochChain none;
  return origin.ok() ? origin->epochs : none;
}

const FileName& Series::last_file() const {
  PINTLE_CHECK(!empty(), "a series has a file");
  if (bases.empty() || segments.empty()) return bases.empty() ? segments.back() : bases.back();
  return std::max(bases.back(), segments.back(), EndsBefore);
}

std::vector<FileName> Series::AllFiles() const {
  std::vector<FileName> all;
  std::ranges::merge(bases, segments, std::back_inserter(all), EndsBefore);
  return all;
}

std::vector<std::string> Series::Paths(const std::vector<FileName>& files) const {
  std::vector<std::string> paths;
  paths.reserve(files.size());
  for (const FileName& file : files) paths.push_back(Path(file));
  return paths;
}

std::vector<FileName> Series::SegmentsOf(int64_t after, int64_t last) const {
  std::vector<FileName> found;
  if (after >= last) return found;
  std::copy_if(std::ranges::upper_bound(segments, after, {}, &FileName::last), segments.end(),
               std::back_inserter(found),
               [&](const FileName& file) { return file.has_records() && file.first <= last; });
  std::ranges::stable_sort(found, {}, &FileName::first);
  return found;
}

absl::Status Series::List(Bucket& bucket) {
  constexpr size_t kDirectoriesPerThread = 8;
  PINTLE_ASSIGN_OR_RETURN(const ListedFiles listed_bases, ListBases(bucket, name));
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> log, ListLogDirectories(bucket, name));
  if (!segments.empty()) {
    // The log goes on where its last segment is, or in the directory after that.
    const std::string last = DirectoryOf(segments.back());
    const auto next = std::ranges::find(log, last);
    if (log.end() - next > 1) listed_directories.erase(*std::next(next));
    listed_directories.erase(last);
    std::erase_if(log, [&](const std::string& each) { return listed_directories.contains(each); });
  }
  std::vector<ListedFiles> listed(log.size());
  const auto list = [&](size_t i) -> absl::Status {
    PINTLE_ASSIGN_OR_RETURN(listed[i], ListSegments(bucket, name, log[i]));
    return absl::OkStatus();
  };
  PINTLE_RETURN_IF_ERROR(InParallel(
      log.size(), std::min(kParallelRequests, log.size() / kDirectoriesPerThread), list));
  listed_directories.insert(log.begin(), log.end());
  std::vector<FileName> found;
  for (const ListedFiles& each : listed) {
    found.insert(found.end(), each.files.begin(), each.files.end());
    strays.insert(each.strays.begin(), each.strays.end());
  }
  strays.insert(listed_bases.strays.begin(), listed_bases.strays.end());
  AddInOrder(listed_bases.files, bases);
  AddInOrder(std::move(found), segments);
  intervals = IntervalsOf(bases, SpansOf(segments));
  return absl::OkStatus();
}

void Series::RemoveIf(absl::FunctionRef<bool(const FileName&)> is_removed) {
  if (std::erase_if(bases, is_removed) + std::erase_if(segments, is_removed) > 0)
    intervals = IntervalsOf(bases, SpansOf(segments));
}

}  // namespace pintle::server::archive

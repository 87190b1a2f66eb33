#include "server/archive/reader/series.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/status_macros.h"
#include "server/archive/format/listing.h"
#include "server/archive/reader/in_parallel.h"

namespace pintle::server::archive {
namespace {

// Returns those that are new.
std::vector<FileName> AddInOrder(std::vector<FileName> added, std::vector<FileName>& files) {
  std::erase_if(added, [&](const FileName& file) {
    return std::ranges::binary_search(files, file, EndsBefore);
  });
  std::ranges::sort(added, EndsBefore);
  const auto middle = files.insert(files.end(), added.begin(), added.end());
  std::inplace_merge(files.begin(), middle, files.end(), EndsBefore);
  return added;
}

}  // namespace

const FileName& Series::last_file() const {
  if (bases.empty() || segments.empty()) return bases.empty() ? segments.back() : bases.back();
  return std::max(bases.back(), segments.back(), EndsBefore);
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
  constexpr size_t kHoursPerThread = 8;
  PINTLE_ASSIGN_OR_RETURN(const ListedFiles listed_bases, ListBases(bucket, name));
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> hours, ListHours(bucket, name));
  if (!segments.empty()) {
    // Where the log may go on: after its last write, or after the idle segments that follow that.
    const auto written = std::find_if(segments.rbegin(), std::prev(segments.rend()),
                                      [](const FileName& file) { return file.has_records(); });
    listed_hours.erase(HourOf(written->time));
    const auto later = listed_hours.upper_bound(HourOf(segments.back().time));
    if (later != listed_hours.end()) listed_hours.erase(later);
    listed_hours.erase(HourOf(segments.back().time));
    std::erase_if(hours, [&](const std::string& hour) { return listed_hours.contains(hour); });
  }
  std::vector<ListedFiles> listed(hours.size());
  const auto list = [&](size_t i) -> absl::Status {
    PINTLE_ASSIGN_OR_RETURN(listed[i], ListSegments(bucket, name, hours[i]));
    return absl::OkStatus();
  };
  PINTLE_RETURN_IF_ERROR(
      InParallel(hours.size(), std::min(kParallelRequests, hours.size() / kHoursPerThread), list));
  listed_hours.insert(hours.begin(), hours.end());
  std::vector<FileName> found;
  for (const ListedFiles& hour : listed) {
    found.insert(found.end(), hour.files.begin(), hour.files.end());
    strays.insert(hour.strays.begin(), hour.strays.end());
  }
  strays.insert(listed_bases.strays.begin(), listed_bases.strays.end());
  AddInOrder(listed_bases.files, bases);
  AddInOrder(std::move(found), segments);
  intervals = IntervalsOf(bases, SpansOf(segments));
  return absl::OkStatus();
}

void Series::Merge(const Series& other) {
  for (const FileName& file : AddInOrder(other.bases, bases)) homes[file] = other.HomeOf(file);
  for (const FileName& file : AddInOrder(other.segments, segments))
    homes[file] = other.HomeOf(file);
  strays.insert(other.strays.begin(), other.strays.end());
  intervals = IntervalsOf(bases, SpansOf(segments));
}

void Series::Disown(FileName file) {
  strays.insert(Path(file));
  std::vector<FileName>& files = file.is_base() ? bases : segments;
  files.erase(std::ranges::lower_bound(files, file, EndsBefore));
  intervals = IntervalsOf(bases, SpansOf(segments));
}

absl::StatusOr<std::vector<Series>> ListArchive(Bucket& bucket) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListSeries(bucket));
  std::vector<Series> all;
  for (const std::string& name : names) {
    Series series{.name = name};
    PINTLE_RETURN_IF_ERROR(series.List(bucket));
    if (!series.empty()) all.push_back(std::move(series));
  }
  std::ranges::sort(all, {}, [](const Series& each) { return each.newest().time; });
  if (!all.empty()) return all;
  return NoArchive();
}

}  // namespace pintle::server::archive

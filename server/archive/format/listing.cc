#include "server/archive/format/listing.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"

namespace pintle::server::archive {
namespace {

absl::StatusOr<ListedFiles> ListFiles(Bucket& bucket, const std::string& series,
                                      const std::string& directory) {
  PINTLE_ASSIGN_OR_RETURN(const Listing listing, bucket.List(directory));
  ListedFiles listed;
  for (const Listing::File& entry : listing.files) {
    const std::string path = absl::StrCat(directory, "/", entry.name);
    std::optional<FileName> file = ParseFileName(entry.name);
    if (file && PathOf(series, *file) == path) {
      file->bytes = entry.bytes;
      listed.files.push_back(*file);
    } else if (!entry.name.starts_with('.')) {
      listed.strays.push_back(path);
    }
  }
  for (const std::string& name : listing.directories) {
    if (const std::optional<FileName> base = ParsePiecesDirectory(name); base && base->is_base())
      listed.with_pieces.push_back(*base);
  }
  std::ranges::sort(listed.files, EndsBefore);
  return listed;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ListSeries(Bucket& bucket) {
  PINTLE_ASSIGN_OR_RETURN(Listing root, bucket.List(""));
  std::erase_if(root.directories, [](const std::string& name) { return !TimelineOfSeries(name); });
  std::ranges::sort(root.directories);
  return std::move(root.directories);
}

absl::StatusOr<std::vector<std::string>> ListHours(Bucket& bucket, const std::string& series) {
  PINTLE_ASSIGN_OR_RETURN(Listing log, bucket.List(LogDirectory(series)));
  std::erase_if(log.directories, [](const std::string& name) { return name.starts_with('.'); });
  std::ranges::sort(log.directories);
  return std::move(log.directories);
}

absl::StatusOr<ListedFiles> ListSegments(Bucket& bucket, const std::string& series,
                                         const std::string& hour) {
  return ListFiles(bucket, series, absl::StrCat(LogDirectory(series), "/", hour));
}

absl::StatusOr<ListedFiles> ListBases(Bucket& bucket, const std::string& series) {
  return ListFiles(bucket, series, BaseDirectory(series));
}

absl::StatusOr<std::optional<FileName>> FindNewestSegment(Bucket& bucket,
                                                          const std::string& series) {
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> hours, ListHours(bucket, series));
  std::erase_if(hours, [](const std::string& name) { return !IsHour(name); });
  for (; !hours.empty(); hours.pop_back()) {
    PINTLE_ASSIGN_OR_RETURN(const ListedFiles listed, ListSegments(bucket, series, hours.back()));
    if (!listed.files.empty()) return listed.files.back();
  }
  return std::nullopt;
}

absl::Status VisitNewestHours(std::vector<std::string> hours, const std::vector<FileName>& bases,
                              absl::Time now, ListHour list_hour) {
  std::erase_if(hours, [](const std::string& name) { return !IsHour(name); });
  std::map<std::string, bool> has_segments;
  FileName newest;
  const auto visit_first_with_segments = [&](auto hour, auto end) -> absl::Status {
    for (; hour != end; ++hour) {
      if (!has_segments.contains(*hour)) {
        PINTLE_ASSIGN_OR_RETURN(const std::optional<FileName> last, list_hour(*hour));
        has_segments[*hour] = last.has_value();
        newest = std::max(newest, last.value_or(newest), EndsBefore);
      }
      if (has_segments[*hour]) break;
    }
    return absl::OkStatus();
  };
  const auto after = [&](absl::Time time) { return std::ranges::upper_bound(hours, HourOf(time)); };
  PINTLE_RETURN_IF_ERROR(visit_first_with_segments(hours.rbegin(), hours.rend()));
  PINTLE_RETURN_IF_ERROR(
      visit_first_with_segments(std::make_reverse_iterator(after(now)), hours.rend()));
  // Of two bases with one revision, either may be the later one.
  for (size_t i = bases.size() - std::min<size_t>(bases.size(), 2); i < bases.size(); ++i) {
    if (bases[i].last < bases.back().last) continue;
    PINTLE_RETURN_IF_ERROR(
        visit_first_with_segments(after(bases[i].time - absl::Hours(1)), hours.end()));
  }
  for (FileName followed; EndsBefore(followed, newest);) {
    followed = newest;
    PINTLE_RETURN_IF_ERROR(visit_first_with_segments(after(followed.time), hours.end()));
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::archive

#include "server/archive/format/listing.h"

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"

namespace pintle::server::archive {
namespace {

absl::StatusOr<ListedFiles> ListFiles(Bucket& bucket, const std::string& series,
                                      const std::string& directory, uint32_t counter) {
  PINTLE_ASSIGN_OR_RETURN(const Listing listing, bucket.List(directory));
  ListedFiles listed;
  for (const Listing::File& entry : listing.files) {
    const std::string path = absl::StrCat(directory, "/", entry.name);
    std::optional<FileName> file = ParseFileName(entry.name);
    if (file) file->directory = counter;
    if (path == GuardPath(series)) {
      listed.has_guard = true;
    } else if (file && PathOf(series, *file) == path) {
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

absl::StatusOr<std::vector<std::string>> ListLogDirectories(Bucket& bucket,
                                                            const std::string& series) {
  PINTLE_ASSIGN_OR_RETURN(Listing log, bucket.List(LogDirectory(series)));
  std::erase_if(log.directories, [](const std::string& name) { return name.starts_with('.'); });
  std::ranges::sort(log.directories, {}, [](const std::string& name) {
    return std::tuple(ParseCounter(name), IsHour(name), name);
  });
  return std::move(log.directories);
}

absl::StatusOr<ListedFiles> ListSegments(Bucket& bucket, const std::string& series,
                                         const std::string& directory) {
  return ListFiles(bucket, series, absl::StrCat(LogDirectory(series), "/", directory),
                   ParseCounter(directory).value_or(0));
}

absl::StatusOr<ListedFiles> ListBases(Bucket& bucket, const std::string& series) {
  return ListFiles(bucket, series, BaseDirectory(series), 0);
}

absl::StatusOr<std::optional<FileName>> FindNewestSegment(Bucket& bucket,
                                                          const std::string& series) {
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> log, ListLogDirectories(bucket, series));
  for (; !log.empty(); log.pop_back()) {
    PINTLE_ASSIGN_OR_RETURN(const ListedFiles listed, ListSegments(bucket, series, log.back()));
    if (!listed.files.empty()) return listed.files.back();
  }
  return std::nullopt;
}

absl::StatusOr<std::optional<FileName>> FindNewestFile(Bucket& bucket, const std::string& series) {
  PINTLE_ASSIGN_OR_RETURN(std::optional<FileName> segment, FindNewestSegment(bucket, series));
  if (segment) return segment;
  PINTLE_ASSIGN_OR_RETURN(const ListedFiles bases, ListBases(bucket, series));
  if (bases.files.empty()) return std::nullopt;
  return bases.files.back();
}

}  // namespace pintle::server::archive

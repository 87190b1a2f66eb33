#include "server/archive/bucket/location.h"

#include <string_view>

#include "server/archive/bucket/directory_bucket.h"
#include "server/archive/bucket/s3_address.h"
#include "server/archive/bucket/s3_bucket.h"

namespace pintle::server::archive {

std::optional<std::string> DirectoryOf(const std::string& url) {
  constexpr std::string_view kFileScheme = "file://";
  if (url.starts_with(kFileScheme)) return url.substr(kFileScheme.size());
  // "s3:/bucket" and "host:/export" are mistakes, not relative paths.
  const size_t colon = url.find(':');
  if (colon != std::string::npos && colon < url.find('/')) return std::nullopt;
  return url;
}

absl::StatusOr<std::unique_ptr<Bucket>> OpenBucket(const Location& location) {
  if (const std::optional<std::string> directory = DirectoryOf(location.url)) {
    if (directory->empty()) return BadArchiveUrl("it names no directory");
    return MakeDirectoryBucket(*directory, location.data_dir);
  }
  if (!location.url.starts_with(kS3Scheme)) return BadArchiveUrl("its scheme is not s3 or file");
  return OpenS3Bucket(location);
}

}  // namespace pintle::server::archive

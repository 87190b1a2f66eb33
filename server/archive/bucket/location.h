// From an archive's URL to its Bucket. Opening one neither connects nor creates anything.
//
//   /path, or file:///path
//   s3://BUCKET/PREFIX?endpoint=https://HOST:PORT&region=REGION&ca-file=PATH
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"

namespace pintle::server::archive {

struct Location {
  std::string url;
  std::string credentials_file{};
  std::vector<std::string> environment{};  // for the AWS_* variables
  std::string data_dir{};                  // of the member that writes (directory_bucket.h)
};

// nullopt: the URL has another scheme.
std::optional<std::string> DirectoryOf(const std::string& url);

// INVALID_ARGUMENT: the URL is malformed. FAILED_PRECONDITION: no credentials, or no libcurl.
absl::StatusOr<std::unique_ptr<Bucket>> OpenBucket(const Location& location);

}  // namespace pintle::server::archive

// A Bucket in S3 or a compatible server. It uses only PUT, GET, DELETE and ListObjectsV2.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"
#include "server/archive/bucket/s3_credentials.h"

namespace pintle::server::archive {

struct S3Options {
  std::string bucket_url;  // without a final slash
  std::string prefix;      // empty, or with a final slash; it needs no escapes
  std::string region;
  std::string ca_file;
  bool is_loopback = false;
  // Called for each request, so that a file may be replaced.
  std::function<absl::StatusOr<S3Credentials>()> credentials;
};

absl::StatusOr<std::unique_ptr<Bucket>> MakeS3Bucket(S3Options options);

}  // namespace pintle::server::archive

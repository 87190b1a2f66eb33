// A Bucket in S3 or a compatible server. It uses only PUT, GET, DELETE and ListObjectsV2.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"
#include "server/archive/bucket/location.h"

namespace pintle::server::archive {

// OpenBucket for an s3:// URL.
absl::StatusOr<std::unique_ptr<Bucket>> OpenS3Bucket(const Location& location);

}  // namespace pintle::server::archive

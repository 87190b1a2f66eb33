// A Bucket in S3 or a compatible server. An archive uses only PUT, GET, DELETE and ListObjectsV2.
#pragma once

#include <memory>

#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"
#include "server/archive/bucket/byte_source.h"
#include "server/archive/bucket/location.h"

namespace pintle::server::archive {

// For backups, which may not fit in memory. One part of 32 MiB is held at a time.
class ObjectBucket : public Bucket {
 public:
  // The object appears only if `produce` succeeds. More than one part takes a multipart upload.
  virtual absl::Status PutInParts(const std::string& path, ProduceBytes produce) = 0;
  // The result must not outlive this. NOT_FOUND: there is no such object.
  virtual absl::StatusOr<ByteSource> Open(const std::string& path) = 0;
};

// OpenBucket for an s3:// URL.
absl::StatusOr<std::unique_ptr<ObjectBucket>> OpenS3Bucket(const Location& location);

}  // namespace pintle::server::archive

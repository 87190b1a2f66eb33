// A Bucket in S3 or a compatible server. An archive uses only PUT, GET, DELETE and ListObjectsV2.
#pragma once

#include <memory>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"
#include "server/archive/bucket/location.h"

namespace pintle::server::archive {

// For backups, which may not fit in memory. One part of 32 MiB is held at a time.
class ObjectBucket : public Bucket {
 public:
  // Takes the object's bytes, in order.
  using Write = absl::FunctionRef<absl::Status(uint64_t offset, std::string_view bytes)>;

  // The object appears only if `produce` succeeds. More than one part takes a multipart upload.
  virtual absl::Status PutInParts(const std::string& path,
                                  absl::FunctionRef<absl::Status(Write)> produce) = 0;
  virtual absl::Status GetInParts(const std::string& path, Write write) = 0;
};

// OpenBucket for an s3:// URL.
absl::StatusOr<std::unique_ptr<ObjectBucket>> OpenS3Bucket(const Location& location);

}  // namespace pintle::server::archive

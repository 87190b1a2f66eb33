// ArchiveFiles: the files of a Bucket as Contents. Any thread. Errors: those of the bucket and of
// Unwrap; a missing file is DATA_LOSS.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"
#include "server/archive/format/contents.h"
#include "server/archive/format/keys.h"

namespace pintle::server::archive {

class ArchiveFiles {
 public:
  ArchiveFiles(std::shared_ptr<Bucket> bucket, Keys keys)
      : bucket_(std::move(bucket)), keys_(std::move(keys)) {}

  // Returns the file's size.
  absl::StatusOr<uint64_t> Write(const std::string& path, const Contents& contents);
  absl::StatusOr<Contents> Read(const std::string& path) const;

  Bucket& bucket() const { return *bucket_; }
  const Keys& keys() const { return keys_; }
  uint64_t written_bytes() const { return written_bytes_; }

 private:
  const std::shared_ptr<Bucket> bucket_;
  const Keys keys_;
  std::atomic<uint64_t> written_bytes_ = 0;
};

}  // namespace pintle::server::archive

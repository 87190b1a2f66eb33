// ArchiveFiles: the files of a Bucket as Contents. Any thread. Errors: those of the bucket and of
// Unwrap; a missing file is DATA_LOSS.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "server/archive/bucket/bucket.h"
#include "server/archive/format/contents.h"
#include "server/archive/format/keys.h"

namespace pintle::server::archive {

// Whether a read has failed because of this one file, so that others are worth trying.
inline bool IsUnusableFile(const absl::Status& read) {
  return !read.ok() && !absl::IsUnavailable(read) && !absl::IsCancelled(read) &&
         !absl::IsResourceExhausted(read);
}
inline absl::Status FailureOfLocation(const absl::Status& read) {
  return IsUnusableFile(read) ? absl::OkStatus() : read;
}

class ArchiveFiles {
 public:
  using Warnings = std::function<void(const std::string&)>;

  // Without `warnings`, they are logged.
  ArchiveFiles(std::shared_ptr<Bucket> bucket, Keys keys, Warnings warnings = nullptr)
      : bucket_(std::move(bucket)), keys_(std::move(keys)), warnings_(std::move(warnings)) {}

  // Returns the file's size.
  absl::StatusOr<uint64_t> Write(const std::string& path, const Contents& contents);
  absl::StatusOr<Contents> Read(const std::string& path) const;
  // Whether the file is whole, in its place, and has a known key.
  absl::Status Check(const std::string& path) const;
  // For what a reader has stepped over.
  void Warn(const std::string& text) const;

  Bucket& bucket() const { return *bucket_; }
  const Keys& keys() const { return keys_; }
  uint64_t written_bytes() const { return written_bytes_; }

 private:
  absl::StatusOr<std::string> Get(const std::string& path) const;

  const std::shared_ptr<Bucket> bucket_;
  const Keys keys_;
  const Warnings warnings_;
  std::atomic<uint64_t> written_bytes_ = 0;
};

}  // namespace pintle::server::archive

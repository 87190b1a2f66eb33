// ReadAhead: reads a list of files in order, several at a time. One thread uses it.
#pragma once

#include <deque>
#include <future>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"

namespace pintle::server::archive {

class ReadAhead {
 public:
  // With a `depth` of 0, it starts no thread.
  ReadAhead(const ArchiveFiles& files, std::vector<std::string> paths, size_t depth)
      : files_(files), paths_(std::move(paths)), depth_(depth) {}

  // Once for each path.
  absl::StatusOr<Contents> Next();

 private:
  const ArchiveFiles& files_;
  const std::vector<std::string> paths_;
  const size_t depth_;
  size_t started_ = 0;
  std::deque<std::future<absl::StatusOr<Contents>>> reads_;  // their destructors wait
};

}  // namespace pintle::server::archive

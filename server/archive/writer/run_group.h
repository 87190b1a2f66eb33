// RunGroup: merges the indexes and values of consecutive runs, reading one in each step. One
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/writer/index_builder.h"

namespace pintle::server::archive {

class RunGroup {
 public:
  // Of the first `size` consecutive runs that follow all groups, and end after `after`.
  static std::optional<RunGroup> Plan(const std::vector<IndexName>& indexes, int64_t after,
                                      size_t size);

  // The last step writes the group. An error ends it.
  absl::Status Step(ArchiveFiles& files, const std::string& series, uint64_t writer);
  bool is_done() const { return runs_.empty(); }
  // Of the run that the last step has read, or has failed to.
  int64_t last_revision() const { return last_revision_; }

 private:
  absl::Status AddValues(const ArchiveFiles& files, const std::string& path);

  std::deque<FileName> runs_;
  int64_t last_revision_ = 0;
  IndexBuilder index_;
};

}  // namespace pintle::server::archive

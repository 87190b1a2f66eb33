// Indexer: writes the key indexes of a series, from the segments that this member writes.
//
// After a restart, a leader change or a failure, it waits for half a run, and then reads
// back the recent segments that have no index. So a start costs no request, and a failure is never
// the archive's. One thread. Memory: kMaxIndexBytes each for a run and a group, and copies while it
// writes one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/writer/index_builder.h"
#include "server/archive/writer/run_group.h"

namespace pintle::server::archive {

struct IndexerOptions {
  size_t segments_per_run = 64;
  size_t runs_per_group = 24;
};

class Indexer {
 public:
  Indexer(ArchiveFiles& files, IndexerOptions options) : files_(files), options_(options) {}

  // This member has written the segment. Makes no request.
  void Note(const std::string& series, const FileName& name, const Contents& segment);
  // Frees the memory, when another member writes.
  void Reset();

  bool has_work() const;
  // A few requests.
  void Step();

 private:
  bool IsRunComplete() const;
  absl::Status TakeStep();
  absl::StatusOr<std::vector<IndexName>> ListOwnIndexes() const;
  absl::Status FindUnindexed();
  absl::Status ReadBack();
  void Add(const FileName& name, const Contents& segment);
  absl::Status WriteRun();
  absl::Status ContinueGroup();

  ArchiveFiles& files_;
  const IndexerOptions options_;
  std::string series_;
  FileName newest_;            // of this member
  replica::EpochChain chain_;  // of that segment
  bool is_following_ = false;  // `run_` and `unread_` reach `newest_`
  size_t segments_ = 0;        // in the run, with empty ones; or since Reset
  IndexBuilder run_;
  int64_t run_end_ = 0;
  std::deque<FileName> unread_;
  std::optional<RunGroup> group_;
  int64_t ungroupable_ = 0;  // the end of the last run that could not be read
};

}  // namespace pintle::server::archive

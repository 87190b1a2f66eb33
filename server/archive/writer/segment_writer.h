// SegmentWriter: writes the revisions that follow the end of an interval. One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/format/names.h"
#include "server/archive/writer/capture.h"
#include "server/archive/writer/indexer.h"

namespace pintle::server::archive {

class SegmentWriter {
 public:
  SegmentWriter(ArchiveFiles& files, replica::ArchiveFeed& feed, Indexer& indexer,
                size_t segment_bytes)
      : files_(files), feed_(feed), indexer_(indexer), segment_bytes_(segment_bytes) {}

  // Whether this member still has every record that follows `archived`.
  bool CanContinue(const Capture& capture, int64_t archived) const;
  // One segment, which requires CanContinue. Without new revisions it is empty, and is written only
  // for a change of leases, users, roles, the feature level or its hold, or if `is_wanted`.
  absl::StatusOr<std::optional<FileName>> WriteAfter(const std::string& series, uint32_t directory,
                                                     const FileName& end, const Capture& capture,
                                                     bool is_wanted);

 private:
  // The store that has the records after `archived`. nullopt: the feed has dropped it.
  std::optional<replica::HeldStore> StoreAfter(const Capture& capture, int64_t archived) const;
  absl::StatusOr<int64_t> ReadUntilFirstEpoch(const Capture& capture, int64_t archived,
                                              Contents& contents) const;
  absl::StatusOr<int64_t> Read(const replica::HeldStore& store, bool is_held, int64_t archived,
                               Contents& contents);

  ArchiveFiles& files_;
  replica::ArchiveFeed& feed_;
  Indexer& indexer_;
  const size_t segment_bytes_;
  std::string last_path_;
  std::string archived_auth_;  // by the unbroken run of own segments that ends with last_path_
  replica::ClusterLevel archived_level_;  // in the file at last_path_
  int64_t unreadable_after_ = -1;  // the store cannot continue this revision, or an earlier one
};

}  // namespace pintle::server::archive

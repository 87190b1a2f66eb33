// ArchivedUsers: etcd's users and roles, and the cluster's feature level, from the files of a
// replay. These change without a revision, and overlapping files may come in any order, so the Raft
// index decides. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/archive/format/archive_files.h"
#include "server/archive/reader/series.h"

namespace pintle::server::archive {

// Of Contents::auth.
uint64_t AuthRevisionOf(const std::string& auth);

class ArchivedUsers {
 public:
  void Take(const FileName& name, const Contents& contents);
  // A file that could not be read.
  void Miss(const FileName& name, const absl::Status& fault);
  // Encoded as in the store. DATA_LOSS: they were changed, and no readable file says how.
  absl::StatusOr<std::map<std::string, std::string>> Finish(const ArchiveFiles& files,
                                                            const Series& series);
  // A file after the newest one that was taken is unreadable, and may have changed them.
  bool may_be_outdated() const { return !fault_.ok() && EndsBefore(newest_.name, missed_); }
  const replica::ClusterLevel& level() const { return level_; }

 private:
  struct Source {
    FileName name;
    uint64_t index = 0;
    std::string auth;
  };

  void TakeEntries(const FileName& name, const Contents& contents);

  Source newest_;
  replica::ClusterLevel level_;  // of newest_
  Source of_entries_;
  std::map<std::string, std::string> entries_;
  FileName missed_;  // the last
  absl::Status fault_;
};

}  // namespace pintle::server::archive

// From the --archive flags to a member's archiver.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/writer/archiver_thread.h"
#include "server/process/config/config.h"

namespace pintle::server {

struct Archiving {
  // All are null without an archive.
  std::shared_ptr<replica::ArchiveFeed> feed{};
  std::shared_ptr<archive::ArchiverThread> thread{};
  // Only for a member without data, which must not found a cluster beside its archive.
  std::shared_ptr<const archive::ArchiveFiles> files{};
};

// For a member that has data, it touches no file of the archive and cannot fail: the thread reports
// what is wrong, and tries again. A new member's URL, key and credentials are checked here, but not
// its location (founding.h). `environment`: "NAME=value" strings.
absl::StatusOr<Archiving> PrepareArchiving(const Config& config,
                                           std::vector<std::string> environment);

}  // namespace pintle::server

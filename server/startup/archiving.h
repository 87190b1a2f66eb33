// From the --archive flags to a member's archiver.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/archive/writer/archiver_thread.h"
#include "server/config/config.h"

namespace pintle::server {

struct Archiving {
  // Both are null without an archive.
  std::shared_ptr<replica::ArchiveFeed> feed;
  std::shared_ptr<archive::ArchiverThread> thread;
};

// Checks the URL, the key and the credentials, but not the location: a member must start while that
// is unreachable. `environment`: "NAME=value" strings.
absl::StatusOr<Archiving> PrepareArchiving(const Config& config,
                                           std::vector<std::string> environment);

}  // namespace pintle::server

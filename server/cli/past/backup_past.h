// The Past of a backup file, Pintle's or etcd's: its revisions since its last compaction, without
// their times.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/tools/past/past.h"

namespace pintle::server::tools {

absl::StatusOr<std::unique_ptr<Past>> OpenBackupPast(const std::string& path);

}  // namespace pintle::server::tools

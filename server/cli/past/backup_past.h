// The Past of a backup file, Pintle's or etcd's: its revisions since its last compaction, without
// their times.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "server/cli/past/past_source.h"

namespace pintle::server::cli {

absl::StatusOr<std::unique_ptr<Past>> OpenBackupPast(const PastSource& source);
// A snapshot of the running store, in scratch space.
absl::StatusOr<std::unique_ptr<Past>> OpenStorePast(Client& store);

}  // namespace pintle::server::cli

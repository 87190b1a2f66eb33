// Saves a member's snapshot in a file, as `etcdctl snapshot save` does. Blocks.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/cli/client/client.h"
#include "server/convert/backup/progress.h"

namespace pintle::server::cli {

// Passes on the bytes in order, on another thread. They are a backup only if the result is OK,
// which means that their SHA-256 is right.
using SnapshotWriter = absl::FunctionRef<absl::Status(uint64_t offset, std::string_view bytes)>;
absl::Status ReceiveSnapshot(Client& client, const backup::Progress& progress,
                             SnapshotWriter write);

// Writes "<path>.part", which gets its name once its SHA-256 is right and it is synced, and is
// removed after an error. The member does not count it as a backup (etcd/cluster/backup_receipt.h).
absl::Status WriteSnapshotFile(const std::string& path,
                               absl::FunctionRef<absl::Status(SnapshotWriter)> produce);
absl::Status DownloadSnapshot(Client& client, const std::string& path,
                              const backup::Progress& progress);

}  // namespace pintle::server::cli

// Taking a backup. Blocks.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "server/archive/format/keys.h"
#include "server/cli/past/backup_place.h"

namespace pintle::server::cli {

struct SaveOptions {
  size_t keep = 0;  // 0 keeps all
  RunOptions run;
  archive::Keys keys{};  // that the operator has chosen
  // This machine's. Without `keys`, its key encrypts what goes from its cluster to a bucket.
  std::optional<Installation> member{};
};

// With several clients, it takes the first that returns a backup, and prefers those that are up to
// date. A dry run checks the member and the place, and describes the backup. A cluster that has an
// archive key is never saved to a bucket in plaintext.
absl::Status SaveBackup(std::vector<std::shared_ptr<Client>> clients, const BackupPlace& place,
                        const SaveOptions& options);

}  // namespace pintle::server::cli

#include "server/cli/past/export.h"

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "server/cli/past/scratch.h"
#include "server/convert/backup/backup_file.h"

namespace pintle::server::cli {

absl::StatusOr<std::string> ExportState(const Past& past, const archive::Moment& moment,
                                        storage::FileSystem& files, const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Scratch> scratch, Scratch::Create());
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<kv::Backend> store,
                          scratch->OpenStore(scratch->PathOf("store")));
  PINTLE_ASSIGN_OR_RETURN(const archive::Replayed state, past.Fill(moment, *store));
  const backup::BackupOrigin origin{.time = state.time,
                                    .cluster_id = state.origin.cluster_id,
                                    .member = "archive",
                                    .had_leader = true,
                                    .level = state.origin.level,
                                    .epochs = state.origin.epochs};
  PINTLE_RETURN_IF_ERROR(backup::WriteBackupFile(files, store->NewSnapshot(), origin, path));
  return DescribeState(moment.revision, state.time);
}

}  // namespace pintle::server::cli

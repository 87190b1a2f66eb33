// NewMember: builds a member's files in a staging directory, and renames them into place
// (docs/formats/backup.md). A WAL with a directory of its own is staged inside that, since it may
// be on another disk. One thread. Errors: the disk's.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "kv/backend.h"
#include "server/storage/data_dir.h"
#include "server/storage/layout.h"
#include "server/storage/log/wal.h"

namespace pintle::server::storage {

class NewMember {
 public:
  // `staging` is beside the data directory and becomes it, or is inside one that has to stay.
  NewMember(FileSystem& files, const Place& target, std::string staging);

  // `fill` syncs what it writes. After an error, call Clear.
  absl::Status Build(const WalIdentity& identity, DataDirId id,
                     absl::FunctionRef<absl::Status(Wal&, kv::Backend&)> fill);
  // Once any previous member/ and WAL have been moved away. It writes no data.
  absl::Status Activate();
  // Removes what any attempt has built and not activated. The staging directory stays, empty.
  absl::Status Clear();
  // FAILED_PRECONDITION: it has files that Clear would not remove.
  absl::Status CheckWalDir() const;

 private:
  bool HasMovedLog() const;

  FileSystem& files_;
  const Place target_;
  Place staging_;
  std::string renamed_;  // below both data directories
  bool is_log_separate_ = false;
};

}  // namespace pintle::server::storage

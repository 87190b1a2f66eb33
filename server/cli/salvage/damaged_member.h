// DamagedMember: the store and the WAL of a member, as far as they can be read. It holds the
// member's lock, and changes no file. One thread. Memory: the WAL.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "kv/record/record.h"
#include "server/archive/format/contents.h"
#include "server/process/config/config.h"
#include "server/storage/log/wal_recovery.h"
#include "server/storage/overlay_file_system.h"
#include "server/storage/store/segment.h"

namespace pintle::server::cli {

struct DamagedMember {
  // DATA_LOSS: the store's manifest is lost, and the WAL cannot replace the store.
  static absl::StatusOr<std::unique_ptr<DamagedMember>> Open(const Config& config);

  // The WAL has every entry that was ever applied.
  bool HasWholeLog() const;
  // Continues with an empty store.
  void ForgetStore();

  const std::unique_ptr<storage::FileSystem> disk = storage::MakePosixFileSystem();
  storage::OverlayFileSystem files{*disk};
  std::unique_ptr<storage::FileLock> lock;

  std::string store_folder;
  std::unique_ptr<kv::Backend> store;
  storage::Segments segments;  // none in a store of release 1.0.0
  bool has_diverged = false;
  kv::StoredState state;
  int64_t scheduled_compaction = -1;
  int64_t finished_compaction = -1;
  archive::SourceCluster origin;

  std::string log_folder;
  storage::WalContents log;
};

}  // namespace pintle::server::cli

#include "server/backup/backup_file.h"

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/backup/etcd_export.h"
#include "server/backup/sha256.h"
#include "server/backup/status_text.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::backup {
namespace {

absl::Status WriteWithHash(storage::FileSystem& files, EtcdExport& database,
                           const std::string& path) {
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::File> file, files.OpenForWrite(path));
  PINTLE_RETURN_IF_ERROR(file->Truncate(0));
  Sha256 hash;
  uint64_t offset = 0;
  for (bool is_last = false; !is_last;) {
    PINTLE_ASSIGN_OR_RETURN(std::string bytes, database.Next());
    hash.Add(bytes);
    is_last = bytes.empty();
    if (is_last) bytes = hash.Finish();
    const std::string_view piece = bytes;
    PINTLE_RETURN_IF_ERROR(file->WriteAt(offset, std::span(&piece, 1)));
    offset += piece.size();
  }
  return file->Sync();
}

}  // namespace

absl::Status WriteBackupFile(storage::FileSystem& files,
                             std::shared_ptr<const kv::BackendReader> content, BackupOrigin origin,
                             const std::string& path) {
  EtcdExport database(std::move(content), std::move(origin));
  for (bool more = true; more;) {
    PINTLE_ASSIGN_OR_RETURN(more, database.Measure());
  }
  const std::string directory = storage::ParentOf(path);
  PINTLE_ASSIGN_OR_RETURN(const uint64_t free, files.FreeBytes(directory));
  if (free < database.total_bytes()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the backup needs ", HumanBytes(database.total_bytes()), ", but only ",
                     HumanBytes(free), " are free in ", directory));
  }
  const std::string part = path + ".part";
  absl::Status saved = WriteWithHash(files, database, part);
  if (saved.ok()) saved = files.Rename(part, path);
  if (saved.ok()) return files.SyncFolder(directory);
  files.Remove(part).IgnoreError();
  return saved;
}

}  // namespace pintle::server::backup

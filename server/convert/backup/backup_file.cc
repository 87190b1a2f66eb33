#include "server/convert/backup/backup_file.h"

#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/convert/backup/etcd_export.h"
#include "server/convert/backup/sha256.h"
#include "server/convert/backup/status_text.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::backup {
namespace {

absl::Status WriteExport(EtcdExport& database, bool with_hash, storage::File& file) {
  Sha256 hash;
  uint64_t offset = 0;
  for (bool is_last = false; !is_last;) {
    PINTLE_ASSIGN_OR_RETURN(std::string bytes, database.Next());
    hash.Add(bytes);
    is_last = bytes.empty();
    if (is_last && with_hash) bytes = hash.Finish();
    const std::string_view piece = bytes;
    PINTLE_RETURN_IF_ERROR(file.WriteAt(offset, std::span(&piece, 1)));
    offset += piece.size();
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status WriteWholeFile(storage::FileSystem& files, const std::string& path,
                            absl::FunctionRef<absl::Status(storage::File&)> write) {
  const std::string part = path + ".part";
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::File> file, files.OpenForWrite(part));
  absl::Status saved = file->Truncate(0);
  if (saved.ok()) saved = write(*file);
  if (saved.ok()) saved = file->Sync();
  if (saved.ok()) saved = files.Rename(part, path);
  if (saved.ok()) return files.SyncFolder(storage::ParentOf(path));
  files.Remove(part).IgnoreError();
  return saved;
}

absl::Status WriteBackupFile(storage::FileSystem& files,
                             std::shared_ptr<const kv::BackendReader> content,
                             std::optional<BackupOrigin> origin, const std::string& path) {
  const bool is_backup = origin.has_value();
  EtcdExport database(std::move(content), std::move(origin));
  for (bool more = true; more;) {
    PINTLE_ASSIGN_OR_RETURN(more, database.Measure());
  }
  const std::string directory = storage::ParentOf(path);
  PINTLE_ASSIGN_OR_RETURN(const uint64_t free, files.FreeBytes(directory));
  if (free < database.total_bytes()) {
    return absl::FailedPreconditionError(absl::StrCat(
        is_backup ? "the backup" : "etcd's database", " needs ", HumanBytes(database.total_bytes()),
        ", but only ", HumanBytes(free), " are free in ", directory));
  }
  return WriteWholeFile(
      files, path, [&](storage::File& file) { return WriteExport(database, is_backup, file); });
}

}  // namespace pintle::server::backup

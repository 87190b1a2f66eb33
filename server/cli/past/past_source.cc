#include "server/cli/past/past_source.h"

#include <unistd.h>

#include <filesystem>
#include <set>
#include <utility>

#include "base/mutex.h"
#include "base/status_macros.h"
#include "server/archive/bucket/location.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/backup_past.h"
#include "server/cli/past/downloads.h"
#include "server/process/api/encryption_file.h"

namespace pintle::server::cli {
namespace {

// A command may pass the same file several times.
void WarnOnceOfArchive(const std::string& text) {
  constexpr size_t kMaxWarnings = 10'000;  // that are remembered
  static base::Mutex mutex;
  static std::set<std::string> given;
  const base::MutexLock lock(mutex);
  if (given.contains(text)) return;
  if (given.size() < kMaxWarnings) given.insert(text);
  Warn(text);
}

}  // namespace

archive::Location LocationOf(const PastSource& source) {
  return {.url = source.from,
          .credentials_file = source.credentials_file,
          .environment = source.environment,
          .settings_owner = source.settings_owner,
          .may_prompt = isatty(STDIN_FILENO) == 1,
          .warn = Warn};
}

bool IsArchive(const std::string& from) {
  std::error_code error;
  if (std::filesystem::exists(from, error)) return std::filesystem::is_directory(from, error);
  return from.find("://") != std::string::npos;
}

absl::StatusOr<std::unique_ptr<archive::ArchiveFiles>> OpenArchiveFiles(const PastSource& source) {
  if (!IsArchive(source.from))
    return absl::NotFoundError(source.from + " is neither a directory nor an archive's URL");
  PINTLE_ASSIGN_OR_RETURN(archive::Keys keys, archive::Keys::Read(source.key_file));
  keys.accepts_unencrypted = source.allows_unencrypted;
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<archive::Bucket> bucket,
                          archive::OpenBucket(LocationOf(source)));
  bucket = ForDownloads(std::move(bucket), /*keeps_copies=*/!archive::DirectoryOf(source.from));
  return std::make_unique<archive::ArchiveFiles>(std::move(bucket), std::move(keys),
                                                 WarnOnceOfArchive);
}

absl::StatusOr<std::unique_ptr<Past>> OpenPast(const PastSource& source) {
  if (source.store != nullptr) return OpenStorePast(*source.store);
  if (!IsArchive(source.from)) return OpenBackupPast(source);
  absl::StatusOr<std::unique_ptr<Past>> archived = OpenArchivePast(source);
  if (!absl::IsNotFound(archived.status()) || !source.from.starts_with("s3://")) return archived;
  absl::StatusOr<std::unique_ptr<Past>> saved = OpenBackupPast(source);
  return absl::IsNotFound(saved.status()) ? std::move(archived) : std::move(saved);
}

absl::StatusOr<std::unique_ptr<Past>> OpenArchivePast(const PastSource& source) {
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<archive::ArchiveFiles> files, OpenArchiveFiles(source));
  absl::StatusOr<archive::Catalog> catalog = archive::Catalog::Open(*files, source.series);
  if (absl::IsNotFound(catalog.status()))
    return absl::NotFoundError("there is no archive in " + source.from);
  PINTLE_RETURN_IF_ERROR(catalog.status());
  return PastOfArchive(std::move(files), *std::move(catalog), source.accepts_loss);
}

absl::StatusOr<undo::ObjectDecoder> OpenDecoder(const std::string& encryption_file,
                                                const undo::ObjectKeys& keys) {
  PINTLE_ASSIGN_OR_RETURN(const auto file, EncryptionFile::Open(encryption_file));
  return undo::ObjectDecoder(keys, file == nullptr ? nullptr : file->encryption());
}

}  // namespace pintle::server::cli

#include "server/convert/backup/guard_file.h"

#include <memory>
#include <span>
#include <string_view>

#include "base/status_macros.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::backup {
namespace {

constexpr std::string_view kText =
    "Pintle has written to this data directory. etcd would serve old or no data and must not\n"
    "start on it. Do not delete this file. To return to etcd, see: pintle rollback --help\n";

}  // namespace

absl::Status WriteGuardFile(storage::FileSystem& files, const std::string& path) {
  if (!files.Exists(path)) {
    PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<storage::File> file, files.OpenForWrite(path));
    file->WriteAt(0, std::span(&kText, 1)).IgnoreError();
    PINTLE_RETURN_IF_ERROR(file->Sync());
  }
  return files.SyncFolder(storage::ParentOf(path));
}

bool IsGuardFile(storage::FileSystem& files, const std::string& path) {
  if (files.FileSize(path).value_or(0) > kText.size()) return false;
  const absl::StatusOr<std::string> text = files.ReadWhole(path);
  // A crash or a full disk leaves only a part of the text.
  return text.ok() && kText.starts_with(text->substr(0, text->find('\0')));
}

}  // namespace pintle::server::backup

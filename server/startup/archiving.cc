#include "server/startup/archiving.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/archive/bucket/location.h"
#include "server/storage/log/log_place.h"

namespace pintle::server {

absl::StatusOr<Archiving> PrepareArchiving(const Config& config,
                                           std::vector<std::string> environment) {
  const ArchiveConfig& own = config.archive;
  if (!own.is_enabled()) {
    if (!own.key_file.empty() || !own.credentials_file.empty())
      base::LogWarning("--archive-key-file and --archive-credentials-file need --archive");
    return Archiving();
  }
  if (own.retention != absl::ZeroDuration() && own.retention < absl::Seconds(1))
    return absl::InvalidArgumentError("--archive-retention must be 0, or at least 1s");
  const std::string directory = storage::AbsolutePath(archive::DirectoryOf(own.url).value_or("/"));
  for (const std::string& own_files : {config.data_dir, config.wal_dir}) {
    if (!own_files.empty() &&
        (directory + "/").starts_with(storage::AbsolutePath(own_files) + "/")) {
      return absl::InvalidArgumentError(
          absl::StrCat("--archive must not be inside ", own_files, ", which a restore replaces"));
    }
  }
  PINTLE_ASSIGN_OR_RETURN(archive::Keys keys, archive::Keys::Read(own.key_file));
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<archive::Bucket> bucket,
                          archive::OpenBucket({.url = own.url,
                                               .credentials_file = own.credentials_file,
                                               .environment = std::move(environment),
                                               .data_dir = config.data_dir}));
  if (keys.all.empty()) {
    base::LogWarning(
        "the archive is not encrypted: Secrets and all other values reach {} as they are stored; "
        "set --archive-key-file",
        own.url);
  }
  const auto feed = std::make_shared<replica::ArchiveFeed>();
  return Archiving{feed,
                   std::make_shared<archive::ArchiverThread>(
                       archive::ArchiverOptions{.location = own.url, .retention = own.retention},
                       std::move(bucket), std::move(keys), feed)};
}

}  // namespace pintle::server

#include "server/process/startup/archiving.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/archive/bucket/location.h"
#include "server/archive/bucket/s3_address.h"
#include "server/process/startup/founding.h"
#include "server/storage/layout.h"
#include "server/storage/log/log_place.h"

namespace pintle::server {
namespace {

absl::Status CheckArchiveSettings(const Config& config) {
  const ArchiveConfig& own = config.archive;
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
  return absl::OkStatus();
}

// A malformed URL may hold a password by mistake.
std::string PrintableLocation(const std::string& url) {
  const bool is_valid = archive::DirectoryOf(url) || (url.starts_with(archive::kS3Scheme) &&
                                                      archive::S3Address::Parse(url, {}, {}).ok());
  return is_valid ? url : "(invalid URL)";
}

class ArchiveOpener {
 public:
  ArchiveOpener(const Config& config, std::vector<std::string> environment)
      : settings_(CheckArchiveSettings(config)),
        key_file_(config.archive.key_file),
        location_{.url = config.archive.url,
                  .credentials_file = config.archive.credentials_file,
                  .environment = std::move(environment),
                  .data_dir = config.data_dir,
                  .retry_time = kRetryTime} {}

  // Keeps what it has read, since a file may be a pipe.
  absl::StatusOr<archive::ArchiverThread::Destination> operator()() {
    PINTLE_RETURN_IF_ERROR(settings_);
    if (!keys_) {
      PINTLE_ASSIGN_OR_RETURN(archive::Keys keys, archive::Keys::Read(key_file_));
      if (!key_file_.empty() && keys.all.empty())
        return absl::FailedPreconditionError(key_file_ + ": this keyring has no archive key");
      keys_ = std::move(keys);
    }
    if (bucket_ == nullptr) {
      PINTLE_ASSIGN_OR_RETURN(bucket_, archive::OpenBucket(location_));
    }
    return archive::ArchiverThread::Destination{bucket_, *keys_};
  }

 private:
  // The archiver then reports the failure, and tries again by itself.
  static constexpr absl::Duration kRetryTime = absl::Seconds(4);

  absl::Status settings_;
  std::string key_file_;
  archive::Location location_;
  std::optional<archive::Keys> keys_;
  std::shared_ptr<archive::Bucket> bucket_;
};

}  // namespace

absl::StatusOr<Archiving> PrepareArchiving(const Config& config,
                                           std::vector<std::string> environment) {
  const ArchiveConfig& own = config.archive;
  const storage::Layout layout =
      storage::Locate(*storage::MakePosixFileSystem(), {config.data_dir, config.wal_dir});
  if (own.url.empty() && (!own.key_file.empty() || !own.credentials_file.empty())) {
    constexpr char kNothingIsArchived[] =
        "--archive-key-file and --archive-credentials-file need --archive; to archive nothing, set "
        "it to 'none'";
    if (layout.kind == storage::DataKind::kEmpty)
      return absl::FailedPreconditionError(kNothingIsArchived);
    base::LogWarning("{}", kNothingIsArchived);
  }
  if (!own.is_enabled()) return Archiving();
  ArchiveOpener open(config, std::move(environment));
  Archiving archiving{.feed = std::make_shared<replica::ArchiveFeed>()};
  if (layout.kind == storage::DataKind::kEmpty) {
    PINTLE_ASSIGN_OR_RETURN(const archive::ArchiverThread::Destination opened, open());
    archive::Keys keys = opened.keys;
    // These files only tell whose series it is, and another cluster may have no key.
    keys.accepts_unencrypted = true;
    archiving.files = std::make_shared<archive::ArchiveFiles>(opened.bucket, std::move(keys));
  }
  const std::string location = PrintableLocation(own.url);
  if (own.key_file.empty()) {
    base::LogWarning(
        "the archive is not encrypted: Secrets and all other values reach {} as they are stored; "
        "set --archive-key-file",
        location);
  }
  archiving.thread = std::make_shared<archive::ArchiverThread>(
      archive::ArchiverOptions{.location = location,
                               .retention = own.retention,
                               .settings_ids = SettingsIdsOf(config),
                               .lists_for_free = archive::DirectoryOf(own.url).has_value()},
      std::move(open), archiving.feed);
  return archiving;
}

}  // namespace pintle::server

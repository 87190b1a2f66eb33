#include "server/cli/past/past.h"

#include <filesystem>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/archive/bucket/location.h"
#include "server/cli/past/backup_past.h"
#include "server/config/flag_setters.h"

namespace pintle::server::cli {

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
  PINTLE_ASSIGN_OR_RETURN(
      std::unique_ptr<archive::Bucket> bucket,
      archive::OpenBucket({source.from, source.credentials_file, source.environment}));
  return std::make_unique<archive::ArchiveFiles>(std::move(bucket), std::move(keys));
}

absl::StatusOr<archive::When> ParseWhen(const std::string& text, absl::Time now) {
  if (text.empty() || text == "latest") return archive::When();
  if (int64_t revision = 0; absl::SimpleAtoi(text, &revision) && revision > 0)
    return archive::When{.revision = revision};
  absl::Time time;
  for (const char* format :
       {absl::RFC3339_full, "%Y-%m-%d %H:%M:%E*S%Ez", "%Y-%m-%d %H:%M:%E*S UTC"}) {
    if (absl::ParseTime(format, text, &time, nullptr)) return archive::When{.time = time};
  }
  if (const absl::StatusOr<absl::Duration> age = ParseGoDuration(text);
      age.ok() && *age > absl::ZeroDuration())
    return archive::When{.time = now - *age};
  return base::WithAdvice(
      absl::InvalidArgumentError(absl::StrCat("\"", text, "\" is not a time or a revision")),
      "Use a time with its zone (2026-05-01T10:00:00Z), an age (40m), a revision, or latest.");
}

absl::StatusOr<std::unique_ptr<Past>> Past::Open(const PastSource& source) {
  if (!IsArchive(source.from)) return OpenBackupPast(source.from);
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<archive::ArchiveFiles> files, OpenArchiveFiles(source));
  absl::StatusOr<archive::Catalog> catalog = archive::Catalog::Open(*files, source.series);
  if (absl::IsNotFound(catalog.status()))
    return absl::NotFoundError("there is no archive in " + source.from);
  PINTLE_RETURN_IF_ERROR(catalog.status());
  return PastOfArchive(std::move(files), *std::move(catalog));
}

std::string DescribeState(int64_t revision, absl::Time time) {
  if (time == absl::InfiniteFuture()) return absl::StrCat("revision ", revision);
  return absl::StrCat("revision ", revision, " (", archive::TimeText(time), ")");
}

}  // namespace pintle::server::cli

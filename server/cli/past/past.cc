#include "server/cli/past/past.h"

#include <unistd.h>

#include <filesystem>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/human_units.h"
#include "base/mutex.h"
#include "base/status_macros.h"
#include "server/archive/bucket/location.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/backup_past.h"
#include "server/cli/past/downloads.h"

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

std::optional<absl::Time> ParseZonedTime(const std::string& text) {
  constexpr char kWithOffset[] = "%Y-%m-%d %H:%M:%E*S %Ez";
  absl::Time time;
  for (const char* format : {absl::RFC3339_full, kWithOffset, "%Y-%m-%d %H:%M:%E*S UTC",
                             absl::RFC1123_full}) {  // the last is from `kubectl describe`
    if (absl::ParseTime(format, text, &time, nullptr)) return time;
  }
  // Go, and so `helm list`, adds the zone's name.
  if (absl::ParseTime(kWithOffset, text.substr(0, text.rfind(' ')), &time, nullptr)) return time;
  return std::nullopt;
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

absl::StatusOr<archive::When> ParseWhen(const std::string& text, absl::Time now) {
  if (text.empty() || text == "latest") return archive::When();
  if (int64_t revision = 0; absl::SimpleAtoi(text, &revision) && revision > 0)
    return archive::When{.revision = revision};
  if (const std::optional<absl::Time> time = ParseZonedTime(text))
    return archive::When{.time = time, .now = now};
  if (const std::optional<absl::Duration> age = base::ParseDurationWithDays(text);
      age > absl::ZeroDuration())
    return archive::When{.time = now - *age, .now = now};
  return base::WithAdvice(
      absl::InvalidArgumentError(absl::StrCat("\"", text, "\" is not a time or a revision")),
      "Use a time with its zone (2026-05-01T10:00:00Z), an age (40m, 2d), a revision, or latest.");
}

absl::StatusOr<std::unique_ptr<Past>> Past::Open(const PastSource& source) {
  if (source.store != nullptr) return OpenStorePast(*source.store);
  if (!IsArchive(source.from)) return OpenBackupPast(source);
  absl::StatusOr<std::unique_ptr<Past>> archived = OpenArchive(source);
  if (!absl::IsNotFound(archived.status()) || !source.from.starts_with("s3://")) return archived;
  absl::StatusOr<std::unique_ptr<Past>> saved = OpenBackupPast(source);
  return absl::IsNotFound(saved.status()) ? std::move(archived) : std::move(saved);
}

absl::StatusOr<std::unique_ptr<Past>> Past::OpenArchive(const PastSource& source) {
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<archive::ArchiveFiles> files, OpenArchiveFiles(source));
  absl::StatusOr<archive::Catalog> catalog = archive::Catalog::Open(*files, source.series);
  if (absl::IsNotFound(catalog.status()))
    return absl::NotFoundError("there is no archive in " + source.from);
  PINTLE_RETURN_IF_ERROR(catalog.status());
  return PastOfArchive(std::move(files), *std::move(catalog), source.accepts_loss);
}

std::string DescribeState(int64_t revision, absl::Time time) {
  if (time == absl::InfiniteFuture()) return absl::StrCat("revision ", revision);
  return absl::StrCat("revision ", revision, " (", archive::TimeText(time), ")");
}

}  // namespace pintle::server::cli

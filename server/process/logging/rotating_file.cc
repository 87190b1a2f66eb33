#include "server/process/logging/rotating_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <functional>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace pintle::server {
namespace {

constexpr char kNameTime[] = "%Y-%m-%dT%H-%M-%E3S";

absl::TimeZone ZoneOf(const LogRotation& rotation) {
  return rotation.local_time ? absl::LocalTimeZone() : absl::UTCTimeZone();
}

std::string BackupName(const std::filesystem::path& log, absl::Time time, absl::TimeZone zone) {
  return absl::StrCat(log.stem().string(), "-", absl::FormatTime(kNameTime, time, zone),
                      log.extension().string());
}

// The time in the name, as if it were UTC. Empty: BackupName gives no such name.
std::optional<absl::Time> TimeInBackupName(const std::filesystem::path& log,
                                           const std::string& name) {
  const size_t prefix = log.stem().string().size() + 1;
  const size_t suffix = log.extension().string().size();
  if (name.size() < prefix + suffix) return std::nullopt;
  absl::Time time;
  if (!absl::ParseTime(kNameTime, name.substr(prefix, name.size() - prefix - suffix), &time,
                       nullptr))
    return std::nullopt;
  // ParseTime also accepts other spellings, such as "infinite-past" or missing milliseconds.
  if (time == absl::InfinitePast() || time == absl::InfiniteFuture() ||
      BackupName(log, time, absl::UTCTimeZone()) != name)
    return std::nullopt;
  return time;
}

// As after a kill. The next line would be lost with that one.
bool EndsMidLine(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return false;
  std::ifstream file(path, std::ios::binary);
  char last = '\n';
  return file.seekg(-1, std::ios::end).get(last) && last != '\n';
}

}  // namespace

std::unique_ptr<RotatingFile> RotatingFile::Open(const std::string& path, LogRotation rotation) {
  std::error_code ignored;  // what matters is whether the file opens
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  std::unique_ptr<RotatingFile> file(new RotatingFile(path, rotation));
  file->Reopen();
  if (EndsMidLine(path)) file->Append("\n");
  return file->file_ < 0 ? nullptr : std::move(file);
}

RotatingFile::~RotatingFile() {
  if (file_ >= 0) close(file_);
}

void RotatingFile::Reopen() {
  if (file_ >= 0) close(file_);
  file_ = open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
  struct stat facts {};
  bytes_ = file_ >= 0 && fstat(file_, &facts) == 0 ? facts.st_size : 0;
}

bool RotatingFile::Append(std::string_view line) {
  const auto size = static_cast<int64_t>(line.size());
  if (bytes_ > 0 && bytes_ + size > rotation_.max_megabytes << 20) Rotate();
  if (file_ < 0) Reopen();
  if (file_ < 0) return false;
  const ssize_t written = write(file_, line.data(), line.size());
  if (written == size) {
    bytes_ += size;
    return true;
  }
  if (written > 0 && ftruncate(file_, bytes_) != 0) Reopen();
  return false;
}

void RotatingFile::Rotate() {
  std::error_code ignored;
  std::filesystem::path backup;
  // A rename would replace the file of a rotation in the same millisecond.
  for (absl::Time time = absl::Now(); backup.empty() || std::filesystem::exists(backup, ignored);
       time += absl::Milliseconds(1))
    backup = path_.parent_path() / BackupName(path_, time, ZoneOf(rotation_));
  std::filesystem::rename(path_, backup, ignored);
  DropOld();
  Reopen();
}

void RotatingFile::DropOld() const {
  namespace fs = std::filesystem;
  std::error_code ignored;
  std::vector<std::pair<absl::Time, fs::path>> backups;
  const fs::path folder = path_.has_parent_path() ? path_.parent_path() : fs::path(".");
  for (const auto& entry : fs::directory_iterator(folder, ignored)) {
    const std::optional<absl::Time> time =
        TimeInBackupName(path_, entry.path().filename().string());
    if (time && fs::is_regular_file(entry.symlink_status(ignored)))
      backups.emplace_back(*time, entry.path());
  }
  std::ranges::sort(backups, std::greater<>());  // the newest first
  const absl::Time now =
      absl::FromCivil(absl::ToCivilSecond(absl::Now(), ZoneOf(rotation_)), absl::UTCTimeZone());
  const absl::Time oldest = now - absl::Hours(24) * rotation_.max_age_days;
  for (size_t i = 0; i < backups.size(); ++i) {
    const auto& [time, path] = backups[i];
    const bool many = rotation_.max_backups > 0 && i >= static_cast<size_t>(rotation_.max_backups);
    const bool old = rotation_.max_age_days > 0 && time < oldest;
    if (many || old) fs::remove(path, ignored);
  }
}

}  // namespace pintle::server

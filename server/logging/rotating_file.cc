#include "server/logging/rotating_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace pintle::server {
namespace {

constexpr char kNameTime[] = "%Y-%m-%dT%H-%M-%E3S";

}  // namespace

std::unique_ptr<RotatingFile> RotatingFile::Open(const std::string& path, LogRotation rotation) {
  std::error_code ignored;  // what matters is whether the file opens
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  std::unique_ptr<RotatingFile> file(new RotatingFile(path, rotation));
  file->Reopen();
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
  const absl::TimeZone zone = rotation_.local_time ? absl::LocalTimeZone() : absl::UTCTimeZone();
  const std::string stem = path_.stem().string();
  const std::string name = absl::StrCat(stem, "-", absl::FormatTime(kNameTime, absl::Now(), zone),
                                        path_.extension().string());
  std::error_code ignored;
  std::filesystem::rename(path_, path_.parent_path() / name, ignored);
  DropOld(stem);
  Reopen();
}

void RotatingFile::DropOld(const std::string& stem) const {
  namespace fs = std::filesystem;
  std::error_code ignored;
  std::vector<fs::path> backups;
  const fs::path folder = path_.has_parent_path() ? path_.parent_path() : fs::path(".");
  for (const auto& entry : fs::directory_iterator(folder, ignored)) {
    const std::string name = entry.path().filename().string();
    if (name.starts_with(stem + "-") && entry.path().extension() == path_.extension()) {
      backups.push_back(entry.path());
    }
  }
  std::ranges::sort(backups, std::greater<>());  // the newest first
  const auto oldest =
      fs::file_time_type::clock::now() - std::chrono::hours(24 * rotation_.max_age_days);
  for (size_t i = 0; i < backups.size(); ++i) {
    const bool many = rotation_.max_backups > 0 && i >= static_cast<size_t>(rotation_.max_backups);
    const bool old =
        rotation_.max_age_days > 0 && fs::last_write_time(backups[i], ignored) < oldest;
    if (many || old) fs::remove(backups[i], ignored);
  }
}

}  // namespace pintle::server

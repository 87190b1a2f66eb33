#include "server/process/startup/known_data.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/process/startup/proc.h"
#include "server/storage/layout.h"

namespace pintle::server {
namespace {

constexpr char kImageMarker[] = "/etc/pintle-image";  // deploy/install/image.py writes it
constexpr char kBitnamiVolume[] = "bitnami/etcd/";
constexpr char kPackagedDirectory[] = "var/lib/pintle/";
constexpr char kImageDirectory[] = "var/lib/etcd/";

bool IsVolumeForData(const std::string& point) {
  for (const std::string_view system :
       {"/proc/", "/sys/", "/dev/", "/run/", "/tmp/", "/var/tmp/"}) {
    if (point.starts_with(system)) return false;
  }
  // The final slash also rules out a mounted file, such as /etc/hosts.
  return point != "/" && access(point.c_str(), W_OK) == 0;
}

bool HoldsMember(storage::FileSystem& files, const std::string& directory) {
  return storage::Locate(files, {directory, ""}).kind != storage::DataKind::kEmpty;
}

// `directory` or one directly below it that holds a member's data.
std::optional<std::string> FindMember(storage::FileSystem& files, const std::string& directory) {
  if (HoldsMember(files, directory)) return directory;
  for (const std::string& name : files.List(directory).value_or(std::vector<std::string>())) {
    if (HoldsMember(files, directory + name)) return directory + name;
  }
  return std::nullopt;
}

absl::Status ErrEmptyStart(const Config& config, const std::string& reason,
                           const std::string& advice) {
  return base::WithAdvice(absl::FailedPreconditionError(absl::StrCat(
                              "refusing to start empty in ", config.data_dir, ": ", reason)),
                          advice);
}

absl::Status ErrBesideData(const Config& config, const std::string& found) {
  return ErrEmptyStart(config, found + " has a member's data",
                       absl::StrCat("Set data-dir (ETCD_DATA_DIR) to ", found,
                                    ". To start without that data, move it away."));
}

absl::Status ErrNeedsDataDir(const Config& config, const std::string& reason) {
  return ErrEmptyStart(
      config, reason,
      "Set data-dir (ETCD_DATA_DIR) to the directory that has or should have the data.");
}

// Bitnami's image sets the data directory itself, so its users' settings name none, or another.
absl::Status CheckBitnamiVolume(storage::FileSystem& files, const Config& config,
                                const std::string& volume) {
  if (!files.Exists(volume)) return absl::OkStatus();
  if (const auto found = FindMember(files, volume)) return ErrBesideData(config, *found);
  // That image runs as a user of its own, and keeps others out of the data.
  if (!absl::IsPermissionDenied(files.List(volume + "data").status())) return absl::OkStatus();
  return ErrEmptyStart(config, volume + "data cannot be read, and may have a member's data",
                       "Run the member as the owner of that directory, or unmount it.");
}

// Several members may share any other working directory, each in its <name>.etcd, as in etcd.
absl::Status CheckDefaultDirectory(storage::FileSystem& files, const Config& config,
                                   const Surroundings& around) {
  const std::string& here = around.working_directory;
  if (HoldsMember(files, here)) return ErrBesideData(config, here);
  for (const char* usual : {kPackagedDirectory, kImageDirectory}) {
    const std::string directory = around.root + usual;
    // A member that starts elsewhere, with flags or with a name, is not the machine's own.
    if (directory != here && (config.file.empty() || config.name != Config().name)) continue;
    if (const auto found = FindMember(files, directory)) return ErrBesideData(config, *found);
  }
  if (here == around.root + kPackagedDirectory && config.is_file_empty)
    return ErrNeedsDataDir(config, config.file + " has no settings");
  std::vector<std::string> volumes = around.image_volumes;
  if (files.Exists(around.root + kBitnamiVolume)) volumes.push_back(around.root + kBitnamiVolume);
  const auto has_default = [&](const std::string& volume) {
    return absl::StrCat(here, config.data_dir, "/").starts_with(volume);
  };
  if (volumes.empty() || std::ranges::any_of(volumes, has_default)) return absl::OkStatus();
  return ErrNeedsDataDir(config, "that is outside the volume " + volumes.back());
}

}  // namespace

Surroundings Surroundings::OfThisProcess() {
  std::error_code ignored;
  Surroundings around{.working_directory = std::filesystem::current_path(ignored) / ""};
  if (access(kImageMarker, F_OK) != 0) return around;
  for (const Mount& mount : MountsOf(getpid())) {
    if (IsVolumeForData(mount.point)) around.image_volumes.push_back(mount.point);
  }
  return around;
}

absl::Status CheckNoDataIsMissed(const Config& config, const Surroundings& surroundings) {
  const auto files = storage::MakePosixFileSystem();
  const bool is_default = config.data_dir == config.name + ".etcd";
  const std::filesystem::path own =
      std::filesystem::path(surroundings.working_directory) / config.data_dir;
  if (HoldsMember(*files, own)) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(CheckBitnamiVolume(*files, config, surroundings.root + kBitnamiVolume));
  return is_default ? CheckDefaultDirectory(*files, config, surroundings) : absl::OkStatus();
}

}  // namespace pintle::server

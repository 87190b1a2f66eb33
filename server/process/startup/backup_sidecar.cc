#include "server/process/startup/backup_sidecar.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/process/startup/proc.h"
#include "server/storage/layout.h"

namespace pintle::server {
namespace {

enum class Sight : uint8_t { kNo, kUnknown, kYes };

// A data directory, as another process could find it.
struct SoughtDirectory {
  std::string path;  // as the member sees it
  std::optional<DevicePath> place;
  std::optional<struct stat> file;
};

// Release binaries have a suffix, such as -linux-amd64.
bool IsBackupSidecar(pid_t pid) {
  if (ProcText(pid, "comm").starts_with(kBackupSidecar)) return true;
  const std::string command = ProcText(pid, "cmdline");
  const std::filesystem::path program = command.substr(0, command.find('\0'));
  return program.filename().string().starts_with(kBackupSidecar);
}

bool HasExited(pid_t pid) {
  const std::string status = ProcText(pid, "status");
  return status.empty() ? !std::filesystem::exists(ProcPath(pid, ""))
                        : absl::StrContains(status, "\nState:\tZ");
}

Sight SightAt(const std::string& path, const SoughtDirectory& sought) {
  struct stat found {};
  if (stat(path.c_str(), &found) != 0)
    return errno == ENOENT || errno == ENOTDIR ? Sight::kNo : Sight::kUnknown;
  if (!sought.file) return Sight::kUnknown;
  const bool is_same = found.st_dev == sought.file->st_dev && found.st_ino == sought.file->st_ino;
  return is_same ? Sight::kYes : Sight::kNo;
}

// Anybody may read a process's mounts, so these rule out another user's container.
Sight SightThroughMounts(pid_t pid, const std::vector<Mount>& mounts,
                         const SoughtDirectory& sought) {
  const std::string& wanted = sought.place->path;
  Sight sight = Sight::kNo;
  for (const auto& [source, point] : mounts) {
    if (source.device != sought.place->device) continue;
    if (wanted.starts_with(source.path)) {
      // Another mount may hide it.
      const std::string path = ProcPath(pid, "root") + point + wanted.substr(source.path.size());
      sight = std::max(sight, SightAt(path, sought));
    } else if (source.path.starts_with(wanted + (storage::kMemberPath + 1) + "/")) {
      sight = Sight::kYes;
    }
  }
  return sight;
}

// A root after chroot, or a working directory, need not be within any of the listed mounts.
Sight SightFrom(const std::string& start, const SoughtDirectory& sought) {
  const std::string path = sought.place ? sought.place->path : sought.path + "/";
  Sight sight = Sight::kNo;
  for (size_t at = 0; at != std::string::npos; at = path.find('/', at + 1))
    sight = std::max(sight, SightAt(start + path.substr(at), sought));
  return sight;
}

Sight SightOf(pid_t pid, const SoughtDirectory& sought) {
  const Sight direct =
      std::max(SightFrom(ProcPath(pid, "root"), sought), SightFrom(ProcPath(pid, "cwd"), sought));
  if (direct == Sight::kYes) return direct;
  const std::vector<Mount> mounts = MountsOf(pid);
  if (!sought.place || mounts.empty()) return Sight::kUnknown;
  const bool root_is_mount = std::ranges::count(mounts, "/", &Mount::point) > 0;
  return std::max(SightThroughMounts(pid, mounts, sought), root_is_mount ? Sight::kNo : direct);
}

}  // namespace

absl::Status CheckNoBackupSidecar(pid_t member, const std::string& data_dir) {
  std::vector<int> sidecars = NumbersIn("/proc");
  std::erase_if(sidecars, [](pid_t pid) { return !IsBackupSidecar(pid); });
  if (sidecars.empty()) return absl::OkStatus();
  SoughtDirectory sought{data_dir, DevicePathOf(member, data_dir), std::nullopt};
  if (struct stat file{}; stat((ProcPath(member, "root") + data_dir).c_str(), &file) == 0)
    sought.file = file;
  for (const pid_t pid : sidecars) {
    const Sight sight = SightOf(pid, sought);
    if (sight == Sight::kNo || HasExited(pid)) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "etcd-backup-restore (", kBackupSidecar, ", process ", pid, ") ",
        sight == Sight::kYes ? "can see " : "cannot be examined, and may see ", data_dir,
        ". It takes Pintle's data for corrupt, and deletes it: remove it from this member first"));
  }
  return absl::OkStatus();
}

}  // namespace pintle::server

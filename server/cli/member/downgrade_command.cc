#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <iostream>
#include <optional>
#include <string>

#include "base/advice.h"
#include "base/status_macros.h"
#include "server/backup/status_text.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/plan.h"
#include "server/cli/core/terminal.h"
#include "server/cli/host/data_files.h"
#include "server/conversion/conversion.h"
#include "server/storage/disk_reserve.h"
#include "server/storage/foreign_files.h"
#include "server/storage/set_aside.h"

namespace pintle::server::cli {
namespace {

// A bar on a terminal; otherwise a line now and then, for a container's log.
backup::StoppableProgress DowngradeProgress() {
  using Clock = std::chrono::steady_clock;
  return [bar = TerminalProgress(), next = Clock::time_point()](const char* what, uint64_t done,
                                                                uint64_t all) mutable {
    bar(what, done, all);
    if (isatty(STDERR_FILENO) != 0 || Clock::now() < next) return absl::OkStatus();
    next = Clock::now() + std::chrono::seconds(5);
    std::cerr << what << ": " << backup::HumanBytes(done) << " of " << backup::HumanBytes(all)
              << '\n';
    return absl::OkStatus();
  };
}

// nullopt: no member has used the directory.
absl::StatusOr<std::optional<struct stat>> StatIdentity(const std::string& data_dir) {
  for (const char* name : storage::kIdentityCopies) {
    const std::string path = data_dir + storage::kMemberPath + name;
    struct stat info {};
    if (stat(path.c_str(), &info) == 0) return std::optional(info);
    if (errno != ENOENT) return absl::ErrnoToStatus(errno, path);
  }
  return std::nullopt;
}

// Changing the files' owner afterwards would leave root's files behind if the command is killed.
// Returns the path by which that user reaches `data_dir`, whose parents may be closed to it.
absl::StatusOr<std::string> BecomeOwner(const struct stat& owner, const std::string& data_dir) {
  if (geteuid() != 0 || owner.st_uid == 0) return data_dir;
  if (chdir(data_dir.c_str()) != 0) return absl::ErrnoToStatus(errno, data_dir);
  if (setgid(owner.st_gid) != 0 || setuid(owner.st_uid) != 0)
    return absl::ErrnoToStatus(errno, "cannot switch to the user that owns " + data_dir);
  return access(data_dir.c_str(), X_OK) == 0 ? data_dir : ".";
}

absl::Status ConvertBack(storage::FileSystem& files, const std::string& data_dir,
                         const backup::StoppableProgress& progress) {
  PINTLE_ASSIGN_OR_RETURN(const auto dir, storage::DataDir::ClaimStores(files, data_dir));
  absl::Status converted = conversion::Downgrade(files, *dir, progress);
  if (!absl::IsDataLoss(converted)) return converted;
  return base::WithAdvice(
      converted,
      "The member's files are corrupt. Run it with this release until it has repaired itself. "
      "If it cannot, replace the member, or restore a backup with the older release. `pintle "
      "salvage` writes one.");
}

// As a member leaves it that has never joined, also after an earlier downgrade.
bool IsUnusedDataDir(const std::string& directory) {
  const auto files = storage::MakePosixFileSystem();
  auto names = files->List(directory);
  if (!names.ok()) return false;
  // The guard shows that the path is right, even if an installer keeps files there.
  const bool has_guard = std::ranges::count(*names, storage::kFormatGuard) > 0;
  std::erase_if(*names, storage::IsIgnoredEntry);
  return names->empty() || (has_guard && storage::CheckAreForeign(*files, directory, *names).ok());
}

}  // namespace

absl::Status DowngradeCommand(CLI::App& app, Context& context) {
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const Config config, context.FindFiles());
  PINTLE_RETURN_IF_ERROR(LayoutOf(config).finished);
  const std::string& given_dir = context.member.data_dir;
  // Without permission, a migrated member's directory would look like none.
  PINTLE_RETURN_IF_ERROR(StatIdentity(config.data_dir + storage::kMigratedPath).status());
  const std::string own_dir = storage::AbsolutePath(OwnDataDir(config));
  PINTLE_ASSIGN_OR_RETURN(const std::optional<struct stat> identity, StatIdentity(own_dir));
  if (!identity) {
    // A configured member may never have started; a path on the command line may be mistyped.
    if (!given_dir.empty() && !IsUnusedDataDir(given_dir))
      return absl::NotFoundError("found no member's data in " + given_dir);
    if (!context.run.dry_run) PINTLE_RETURN_IF_ERROR(RemoveFormatGuard(config.data_dir));
    std::cout << own_dir << " holds no member's data; nothing to convert.\n";
    return absl::OkStatus();
  }
  PINTLE_RETURN_IF_ERROR(CheckStopped(config));
  if (context.run.dry_run) {
    PINTLE_ASSIGN_OR_RETURN(const auto data, OpenStopped(config));
    // The first report of progress follows the last check.
    const auto stop = [](auto&&...) { return absl::CancelledError(); };
    const absl::Status checked = ConvertBack(data->files(), own_dir, stop);
    if (!absl::IsCancelled(checked)) PINTLE_RETURN_IF_ERROR(checked);
    Say("Dry run: would convert " + config.data_dir + " for release 1.0.0");
    return absl::OkStatus();
  }
  const bool is_migrated = OwnDataDir(config) != config.data_dir;
  PINTLE_ASSIGN_OR_RETURN(const std::string path, BecomeOwner(*identity, own_dir));
  storage::DiskReserve reserve(storage::MakePosixFileSystem(), path + storage::kReservePath);
  PINTLE_RETURN_IF_ERROR(ConvertBack(reserve.files(), path, DowngradeProgress()));
  PINTLE_RETURN_IF_ERROR(RemoveFormatGuard(is_migrated ? path + "/.." : path));
  std::cout << "Release 1.0.0 can open " << config.data_dir << ".\n";
  return absl::OkStatus();
}

}  // namespace pintle::server::cli

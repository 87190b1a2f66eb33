#include "server/cli/host/data_files.h"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/monotonic_clock.h"
#include "base/status_macros.h"
#include "server/convert/takeover/layout.h"
#include "server/convert/takeover/live_files.h"
#include "server/replica/timelines/fork_file.h"
#include "server/storage/foreign_files.h"
#include "server/storage/peer_notes.h"
#include "server/storage/set_aside.h"

namespace pintle::server::cli {
namespace {

struct FileOwner {
  uid_t user = geteuid();
  gid_t group = getegid();
};

FileOwner OwnerOfMember(const Installation& installation) {
  if (const passwd* user = getpwnam(installation.launch.user.c_str()))
    return {user->pw_uid, user->pw_gid};
  for (const std::string& path : {installation.config.data_dir, installation.config.keyring,
                                  storage::ParentOf(installation.config.data_dir)}) {
    struct stat info {};
    if (geteuid() == 0 && stat(path.c_str(), &info) == 0) return {info.st_uid, info.st_gid};
  }
  return {};
}

absl::Status SetOwner(const std::string& path, FileOwner owner) {
  if (geteuid() != 0 || lchown(path.c_str(), owner.user, owner.group) == 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, "chown " + path);
}

std::vector<std::string> DirectoriesOf(const Config& config) {
  std::vector<std::string> directories = {storage::AbsolutePath(config.data_dir)};
  // A WAL inside member/ is created and moved with it.
  if (!config.wal_dir.empty() &&
      !storage::AbsolutePath(config.wal_dir)
           .starts_with(directories.front() + storage::kMemberPath + "/"))
    directories.push_back(storage::AbsolutePath(config.wal_dir));
  return directories;
}

// The member's entries of `directory`, which a new member cannot start beside. An installer's files
// stay. An error if the rest looks like other data: the directory could be mistyped.
absl::StatusOr<std::vector<std::string>> OldEntries(const Config& config,
                                                    const std::string& directory) {
  const auto files = storage::MakePosixFileSystem();
  const absl::StatusOr<std::vector<std::string>> names = files->List(directory);
  if (absl::IsNotFound(names.status())) return std::vector<std::string>();
  if (!names.ok()) return names;
  const bool is_wal_dir = directory != storage::AbsolutePath(config.data_dir);
  const bool is_fenced = takeover::IsFenced(*files, directory);
  const std::string wal = config.wal_dir.empty() ? "" : storage::AbsolutePath(config.wal_dir) + "/";
  std::vector<std::string> own, others;
  for (const std::string& name : *names) {
    const bool leads_to_wal = wal.starts_with(absl::StrCat(directory, "/", name, "/"));
    if (storage::IsIgnoredEntry(name) || "/" + name == storage::kRestoringPath ||
        (leads_to_wal && name != "member") || (is_fenced && name == "proxy"))
      continue;
    // A member/ in the WAL directory is the data of another member.
    const bool is_own = storage::IsReservedEntry(*files, directory, name)
                            ? !is_wal_dir || name != "member"
                            : is_wal_dir && storage::IsLogEntry(name);
    (is_own ? own : others).push_back(name);
  }
  constexpr char kAdvice[] = "Move it elsewhere, or correct data-dir and wal-dir.";
  if (is_wal_dir && !others.empty()) {
    return Obstacle(
        absl::StrCat(directory, " contains ", others.front(), ", which is not the member's data"),
        kAdvice);
  }
  if (const absl::Status foreign = storage::CheckAreForeign(*files, directory, others);
      !foreign.ok())
    return Obstacle(std::string(foreign.message()), kAdvice);
  return own;
}

// What a command may have created in the data directory, as opposed to an installer.
bool IsCreatedByCommands(const std::string& directory, const std::string& name) {
  return name == "fixtures" ||
         storage::IsReservedEntry(*storage::MakePosixFileSystem(), directory, name);
}

absl::Status SetAsideEntries(const Config& config, const std::string& directory,
                             const std::string& name) {
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> entries, OldEntries(config, directory));
  if (entries.empty()) return absl::OkStatus();
  // After a migration, member/ is etcd's outdated data, which must not remain without pintle/.
  std::partition(entries.begin(), entries.end(),
                 [](const std::string& entry) { return entry == "member"; });
  const auto files = storage::MakePosixFileSystem();
  const std::string target = storage::UnusedPath(*files, absl::StrCat(directory, "/", name));
  PINTLE_RETURN_IF_ERROR(files->MakeFolder(target));
  for (const std::string& entry : entries) {
    PINTLE_RETURN_IF_ERROR(takeover::MoveIfPresent(*files, absl::StrCat(directory, "/", entry),
                                                   absl::StrCat(target, "/", entry)));
  }
  return absl::OkStatus();
}

absl::Status CheckNotEtcd(const Config& config) {
  if (storage::MakePosixFileSystem()->Exists(config.data_dir + storage::kRollbackReadyPath))
    return LayoutOf(config).finished;
  if (LayoutOf(config).kind == storage::DataKind::kEtcd) {
    return Obstacle(config.data_dir + " holds etcd's data",
                    "Stop etcd and move its data away, or choose another data-dir.");
  }
  return absl::OkStatus();
}

// Commands delete `staging`, so it must hold only what a restore has built for `directory`.
absl::Status CheckIsLeftover(const Config& config, const std::string& directory,
                             const std::string& staging) {
  const auto files = storage::MakePosixFileSystem();
  const storage::LogPlace log(*files, directory + storage::kMemberPath, config.wal_dir);
  const auto is_staged = [&](const std::string& name) {
    if (directory != storage::AbsolutePath(config.data_dir)) return storage::IsLogEntry(name);
    return name == "member" || log.IsWithin(absl::StrCat(directory, "/", name));
  };
  const bool has_served = files->Exists(staging + storage::kReservePath) ||
                          files->Exists(staging + storage::kPeersPath) ||
                          files->Exists(staging + storage::kEtcdDatabasePath);
  std::error_code ignored;
  const auto type = std::filesystem::symlink_status(staging, ignored);
  if (!std::filesystem::exists(type)) return absl::OkStatus();
  if (!std::filesystem::is_directory(type) || has_served ||
      !std::ranges::all_of(files->List(staging).value_or(std::vector<std::string>()), is_staged)) {
    return Obstacle(staging + " is reserved for restores, but holds other data",
                    "Move it elsewhere.");
  }
  for (const char* lock : {storage::kLockPath, "/lock"}) {
    if (absl::IsFailedPrecondition(files->LockUnchanged(staging + lock).status()))
      return Obstacle("another command is working in " + staging, "Wait until it has ended.");
  }
  return absl::OkStatus();
}

}  // namespace

storage::Layout LayoutOf(const Config& config) {
  return storage::Locate(*storage::MakePosixFileSystem(), {config.data_dir, config.wal_dir});
}

std::string OwnDataDir(const Config& config) { return LayoutOf(config).own.data_dir; }

std::optional<storage::DataDirIdentity> IdentityOf(const Config& config) {
  const auto identity = storage::IdentityIn(*storage::MakePosixFileSystem(), OwnDataDir(config));
  return identity.ok() ? std::optional(*identity) : std::nullopt;
}

absl::StatusOr<std::unique_ptr<offline::StoppedMember>> OpenStopped(const Config& config) {
  return offline::StoppedMember::Open({config.data_dir, config.wal_dir});
}

std::optional<replica::Fork> YieldedIn(const Config& config) {
  const std::optional<replica::Fork> fork =
      replica::ReadFork(*storage::MakePosixFileSystem(), OwnDataDir(config)).value_or(std::nullopt);
  return fork && fork->outcome == replica::Fork::Outcome::kYielded ? fork : std::nullopt;
}

std::vector<std::string> NotedPeerUrls(const Config& config) {
  const auto files = storage::MakePosixFileSystem();
  const storage::PeerNotes peers(*files, OwnDataDir(config) + storage::kPeersPath);
  std::vector<std::string> urls;
  for (const auto& [id, note] : peers.notes())
    urls.insert(urls.end(), note.urls.begin(), note.urls.end());
  return urls;
}

absl::Status CheckStopped(const Config& config) {
  const auto files = storage::MakePosixFileSystem();
  const std::string lock = OwnDataDir(config) + storage::kLockPath;
  if (!files->Exists(lock)) return absl::OkStatus();
  absl::Status locked = files->LockUnchanged(lock).status();
  if (!absl::IsFailedPrecondition(locked)) return locked;
  return Obstacle("a member is running in " + config.data_dir, "Stop it first.");
}

Step StopStep(const Installation& installation) {
  return {
      "stop " + installation.supervisor->name(), [&installation] {
        PINTLE_RETURN_IF_ERROR(installation.supervisor->Stop());
        // A kubelet looks at its manifests every 20 seconds, at worst.
        const absl::Time deadline = base::MonotonicNow() + absl::Minutes(2);
        const bool is_pod = installation.supervisor->name().starts_with('/');
        while (is_pod && !CheckStopped(installation.config).ok() && base::MonotonicNow() < deadline)
          absl::SleepFor(absl::Milliseconds(200));
        return CheckStopped(installation.config);
      }};
}

Step StartStep(const Installation& installation) {
  return {"enable and start " + installation.supervisor->name(),
          [&installation] { return installation.supervisor->Start(); }};
}

absl::Status CheckWritable(std::string path) {
  while (access(path.c_str(), F_OK) != 0 && errno == ENOENT) path = storage::ParentOf(path);
  if (access(path.c_str(), R_OK | W_OK) == 0) return absl::OkStatus();
  return Obstacle("cannot write to " + path, "Run this command as root, or as the member's user.");
}

std::string SetAsideName() {
  return storage::kSetAsidePrefix +
         absl::FormatTime("%Y%m%dT%H%M%SZ", absl::Now(), absl::UTCTimeZone());
}

absl::Status CheckDirectories(const Config& config) {
  const std::vector<std::string> directories = DirectoriesOf(config);
  for (const std::string& directory : directories) PINTLE_RETURN_IF_ERROR(CheckWritable(directory));
  if (directories.size() > 1 && (directories[0] + "/").starts_with(directories[1] + "/"))
    return Obstacle("wal-dir is or contains data-dir", "Give the WAL a directory of its own.");
  for (const std::string& directory : directories)
    PINTLE_RETURN_IF_ERROR(CheckIsLeftover(config, directory, directory + storage::kRestoringPath));
  return CheckIsLeftover(config, directories[0], directories[0] + storage::kRestoringSuffix);
}

absl::Status PlanStop(const Installation& installation, Plan& plan) {
  const Config& config = installation.config;
  PINTLE_RETURN_IF_ERROR(CheckDirectories(config));
  PINTLE_RETURN_IF_ERROR(CheckNotEtcd(config));
  if (installation.supervisor == nullptr) return CheckStopped(config);
  plan.steps.push_back(StopStep(installation));
  return absl::OkStatus();
}

// The data directory comes first: without its WAL, the previous data would not start.
absl::Status PlanSettingAside(const Installation& installation, Plan& plan) {
  const Config& config = installation.config;
  const std::string name = SetAsideName();
  for (const std::string& directory : DirectoriesOf(config)) {
    PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> entries, OldEntries(config, directory));
    // A member that its supervisor keeps restarting can create files until it is stopped.
    if (entries.empty() && installation.supervisor == nullptr) continue;
    const std::string target = absl::StrCat(directory, "/", name);
    plan.steps.push_back(
        {absl::StrCat("move any files in ", directory, " to ", target), [&config, directory, name] {
           PINTLE_RETURN_IF_ERROR(CheckStopped(config));
           return SetAsideEntries(config, directory, name);
         }});
    if (!entries.empty())
      plan.notes.push_back(absl::StrCat("The previous files are in ", target,
                                        "; delete them when you no longer need them."));
  }
  return absl::OkStatus();
}

absl::Status CreateDirectories(const Installation& installation) {
  const FileOwner owner = OwnerOfMember(installation);
  for (const std::string& directory : DirectoriesOf(installation.config)) {
    std::error_code error;
    std::filesystem::create_directories(storage::ParentOf(directory), error);
    PINTLE_RETURN_IF_ERROR(storage::MakeFolders(*storage::MakePosixFileSystem(), directory));
    PINTLE_RETURN_IF_ERROR(SetOwner(std::filesystem::canonical(directory, error), owner));
  }
  // After a migration, the fence and this directory make systemd start Pintle, and not etcd.
  const auto files = storage::MakePosixFileSystem();
  const std::string& data_dir = installation.config.data_dir;
  if (!takeover::IsFenced(*files, data_dir)) return absl::OkStatus();
  const std::string own = takeover::Beside({data_dir, ""}).data_dir;
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(*files, own));
  return SetOwner(own, owner);
}

absl::Status RemoveUnfinishedRestore(const Config& config) {
  const auto files = storage::MakePosixFileSystem();
  for (const std::string& directory : DirectoriesOf(config)) {
    PINTLE_RETURN_IF_ERROR(files->RemoveFolder(directory + storage::kRestoringPath));
  }
  const std::string beside = storage::AbsolutePath(config.data_dir) + storage::kRestoringSuffix;
  return files->Exists(beside) ? files->RemoveFolder(beside) : absl::OkStatus();
}

absl::Status GiveToMember(const Installation& installation, const std::string& path) {
  return SetOwner(path, OwnerOfMember(installation));
}

absl::Status GiveToMember(const Installation& installation) {
  PINTLE_RETURN_IF_ERROR(CreateDirectories(installation));
  const FileOwner owner = OwnerOfMember(installation);
  const std::vector<std::string> directories = DirectoriesOf(installation.config);
  for (const std::string& directory : directories) {
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator entry(directory, error), end;
         !error && entry != end; entry.increment(error)) {
      const std::string name = entry->path().filename().string();
      const bool leads_to_wal =
          (directories.back() + "/").starts_with(entry->path().string() + "/");
      const bool is_foreign = entry.depth() == 0 && directory == directories.front() &&
                              !leads_to_wal && !IsCreatedByCommands(directory, name);
      if (is_foreign || storage::IsIgnoredEntry(name)) {
        entry.disable_recursion_pending();
      } else {
        PINTLE_RETURN_IF_ERROR(SetOwner(entry->path(), owner));
      }
    }
    if (error) return absl::ErrnoToStatus(error.value(), directory);
  }
  return absl::OkStatus();
}

}  // namespace pintle::server::cli

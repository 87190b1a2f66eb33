#include "server/cli/host/member_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/old_glibc.h"
#include "base/status_macros.h"
#include "server/convert/takeover/live_files.h"
#include "server/process/startup/backup_sidecar.h"
#include "server/process/startup/proc.h"
#include "server/storage/layout.h"

namespace pintle::server::cli {
namespace {

// By the files that it has open: in a container, Pintle is called etcd too.
void Identify(MemberProcess& process) {
  const std::string lock = storage::kLockPath;
  const std::string directory = ProcPath(process.pid, "fd");
  for (const int number : NumbersIn(directory)) {
    const std::string path = LinkTarget(absl::StrCat(directory, "/", number));
    for (const std::string& name : std::initializer_list<std::string>{
             takeover::kLockFile, storage::kMigratedPath + lock, storage::kMigratingPath + lock,
             lock, storage::kEtcdDatabasePath}) {
      if (!path.ends_with(name)) continue;
      process.data_dir = path.substr(0, path.size() - name.size());
      process.is_etcd = name == storage::kEtcdDatabasePath;
      if (!process.is_etcd) return;
    }
  }
}

// Replaces each value of a flag, and before that of its variable, with what `visit` returns.
void VisitValues(Launch& launch, const std::string& flag, const std::string& variable,
                 absl::FunctionRef<std::string(const std::string&)> visit) {
  const auto visit_after = [visit](const std::string& prefix, std::string& item) {
    if (item.starts_with(prefix)) item = prefix + visit(item.substr(prefix.size()));
  };
  for (std::string& item : launch.environment) visit_after(variable + "=", item);
  bool is_value = false;
  for (std::string& item : launch.arguments) {
    if (std::exchange(is_value, item == "-" + flag || item == "--" + flag)) item = visit(item);
    for (const char* dashes : {"-", "--"}) visit_after(absl::StrCat(dashes, flag, "="), item);
  }
}

int SocketOption(const storage::Descriptor& socket, int name) {
  int value = 0;
  socklen_t size = sizeof value;
  getsockopt(socket.get(), SOL_SOCKET, name, &value, &size);
  return value;
}

}  // namespace

bool IsSameFile(const std::string& a, const std::string& b) {
  std::error_code ignored;
  return std::filesystem::equivalent(a, b, ignored);
}

std::vector<std::string> FlagsOfCommand(std::vector<std::string> command) {
  const bool wrapped = command.size() >= 3 && command[1] == "member" && command[2] == "run";
  if (!command.empty()) command.erase(command.begin(), command.begin() + (wrapped ? 3 : 1));
  return command;
}

std::string ConfigFileIn(Launch launch) {
  std::string path;
  VisitValues(launch, "config-file", "ETCD_CONFIG_FILE",
              [&](const std::string& value) { return path = value; });
  return path;
}

std::vector<MemberProcess> MemberProcess::All() {
  std::vector<MemberProcess> found;
  for (const pid_t pid : NumbersIn("/proc")) {
    const std::string name = ProcText(pid, "comm");
    const bool is_tool = name.starts_with("etcdctl") || name.starts_with("etcdutl") ||
                         name.starts_with(kBackupSidecar);
    if (is_tool || (!name.starts_with("etcd") && !name.starts_with("pintle"))) continue;
    MemberProcess process;
    process.pid = pid;
    process.handle = storage::Descriptor(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
    Identify(process);
    if (process.data_dir.empty()) continue;
    process.directory = storage::Descriptor(
        open(process.Resolve(process.data_dir).c_str(), O_DIRECTORY | O_CLOEXEC));
    const auto same = std::ranges::find_if(found, [&process](const MemberProcess& other) {
      return IsSameFile(other.directory.path(), process.directory.path());
    });
    if (same == found.end()) {
      found.push_back(std::move(process));
    } else if (process.is_etcd) {
      *same = std::move(process);
    }
  }
  return found;
}

absl::StatusOr<MemberProcess> MemberProcess::Find(const std::string& data_dir) {
  std::vector<MemberProcess> found = All();
  std::erase_if(found, [&data_dir](const MemberProcess& each) {
    return !data_dir.empty() && !IsSameFile(data_dir, each.directory.path());
  });
  if (found.size() == 1) return std::move(found.front());
  if (found.empty()) {
    return absl::NotFoundError(
        "found no running etcd: run this as root on a member's machine. If a migration was "
        "interrupted, start etcd or, if it exits because of the file named proxy, Pintle");
  }
  const auto name = [](std::string* out, const MemberProcess& each) { *out += each.data_dir; };
  return absl::FailedPreconditionError("several members run here; choose one with --data-dir: " +
                                       absl::StrJoin(found, ", ", name));
}

absl::StatusOr<Launch> MemberProcess::ReadLaunch() const {
  const std::vector<std::string> command = ProcList(pid, "cmdline");
  if (command.empty()) return absl::NotFoundError("the member has exited");
  Launch launch{FlagsOfCommand(command), ProcList(pid, "environ")};
  const auto resolve = [this](const std::string& path) { return Resolve(path); };
  VisitValues(launch, "config-file", "ETCD_CONFIG_FILE", resolve);
  VisitValues(launch, "keyring", "ETCD_KEYRING", resolve);
  return launch;
}

absl::StatusOr<Config> MemberProcess::ReadConfig(const ApiServerFlags* api_server) const {
  PINTLE_ASSIGN_OR_RETURN(Launch launch, ReadLaunch());
  // The files that it names may exist only in the member's container.
  constexpr std::string_view kFlagsFromPrefix = "--api-flags-from=";
  std::string flags_from;
  std::erase_if(launch.arguments, [&](const std::string& each) {
    if (each.starts_with(kFlagsFromPrefix)) flags_from = each.substr(kFlagsFromPrefix.size());
    return each.starts_with(kFlagsFromPrefix);
  });
  PINTLE_ASSIGN_OR_RETURN(Invocation invocation,
                          ParseCommandLine(launch.arguments, launch.environment, api_server));
  if (!flags_from.empty()) invocation.config.api.flags_from = flags_from;
  return std::move(invocation.config);
}

std::string MemberProcess::DataDirGiven(const std::string& configured) const {
  return configured == data_dir + storage::kMigratedPath ? configured : data_dir;
}

std::string MemberProcess::Resolve(const std::string& path) const {
  if (path.empty()) return path;
  std::string own = std::filesystem::path(LinkTarget(ProcPath(pid, "cwd"))) / path;
  std::string through_proc = ProcPath(pid, path.starts_with('/') ? "root" : "cwd/") + path;
  const bool is_same = access(through_proc.c_str(), F_OK) == 0 ? IsSameFile(own, through_proc)
                                                               : access(own.c_str(), F_OK) != 0;
  return is_same ? own : through_proc;
}

std::string MemberProcess::ResolveOnMount(const std::string& path) const {
  const std::filesystem::path own = std::filesystem::path(LinkTarget(ProcPath(pid, "cwd"))) / path;
  const std::optional<DevicePath> place = DevicePathOf(pid, own.lexically_normal());
  const bool is_same = place && place == DevicePathOf(getpid(), own.lexically_normal());
  return is_same ? own.string() : Resolve(path);
}

std::string MemberProcess::Program() const {
  const std::string path = LinkTarget(ProcPath(pid, "exe"));
  return path.substr(0, path.rfind(" (deleted)"));
}

std::string MemberProcess::Cgroup() const { return ProcText(pid, "cgroup"); }

absl::StatusOr<std::vector<storage::Descriptor>> MemberProcess::ListeningSockets() const {
  std::vector<storage::Descriptor> sockets;
  const std::string files = ProcPath(pid, "fd");
  for (const int number : NumbersIn(files)) {
    if (!LinkTarget(absl::StrCat(files, "/", number)).starts_with("socket:")) continue;
    storage::Descriptor socket(static_cast<int>(syscall(SYS_pidfd_getfd, handle.get(), number, 0)));
    if (!socket.valid() && errno != EBADF)
      return absl::ErrnoToStatus(errno, "cannot take over etcd's listening sockets");
    if (SocketOption(socket, SO_ACCEPTCONN) != 0 && SocketOption(socket, SO_DOMAIN) != AF_UNIX)
      sockets.push_back(std::move(socket));
  }
  return sockets;
}

bool MemberProcess::IsRunning() const {
  pollfd ended{.fd = handle.get(), .events = POLLIN, .revents = 0};
  return poll(&ended, 1, 0) == 0;
}

absl::Status MemberProcess::Kill() const {
  if (syscall(SYS_pidfd_send_signal, handle.get(), SIGKILL, nullptr, 0) == 0 || errno == ESRCH)
    return absl::OkStatus();
  return absl::ErrnoToStatus(errno, absl::StrCat("cannot kill etcd, process ", pid));
}

}  // namespace pintle::server::cli

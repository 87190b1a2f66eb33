#include "server/migration/etcd_process.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "server/migration/directory.h"
#include "server/migration/proc.h"

namespace pintle::server::migration {
namespace {

// By the files that it has open: in a container, Pintle is called etcd too.
void Identify(MemberProcess& process) {
  const std::string directory = ProcPath(process.pid, "fd");
  for (const int number : NumbersIn(directory)) {
    const std::string path = LinkTarget(absl::StrCat(directory, "/", number));
    for (const std::string name : {kLockFile, "/pintle/member/lock",
                                   "/pintle.unfinished/member/lock", "/member/lock", kDatabase}) {
      if (!path.ends_with(name)) continue;
      process.data_dir = path.substr(0, path.size() - name.size());
      process.is_etcd = name == kDatabase;
      if (!process.is_etcd) return;
    }
  }
}

bool IsSameFile(const std::string& a, const std::string& b) {
  std::error_code ignored;
  return std::filesystem::equivalent(a, b, ignored);
}

int SocketOption(const Descriptor& socket, int name) {
  int value = 0;
  socklen_t size = sizeof value;
  getsockopt(socket.get(), SOL_SOCKET, name, &value, &size);
  return value;
}

}  // namespace

absl::StatusOr<MemberProcess> MemberProcess::Find(const std::string& data_dir) {
  std::vector<MemberProcess> found;
  for (const pid_t pid : NumbersIn("/proc")) {
    const std::string name = ProcText(pid, "comm");
    const bool is_tool = name.starts_with("etcdctl") || name.starts_with("etcdutl");
    if (is_tool || (!name.starts_with("etcd") && !name.starts_with("pintle"))) continue;
    MemberProcess process;
    process.pid = pid;
    process.handle = Descriptor(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
    Identify(process);
    if (process.data_dir.empty()) continue;
    process.directory =
        Descriptor(open(process.Resolve(process.data_dir).c_str(), O_DIRECTORY | O_CLOEXEC));
    if (!data_dir.empty() && !IsSameFile(data_dir, process.directory.path())) continue;
    const auto same = std::ranges::find_if(found, [&process](const MemberProcess& other) {
      return IsSameFile(other.directory.path(), process.directory.path());
    });
    if (same == found.end()) {
      found.push_back(std::move(process));
    } else if (process.is_etcd) {
      *same = std::move(process);
    }
  }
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

absl::StatusOr<Config> MemberProcess::ReadConfig(const ApiServerFlags* api_server) const {
  std::vector<std::string> arguments = ProcList(pid, "cmdline");
  std::vector<std::string> environment = ProcList(pid, "environ");
  if (arguments.empty()) return absl::NotFoundError("etcd has exited");
  const bool wrapped = arguments.size() >= 3 && arguments[1] == "member" && arguments[2] == "run";
  arguments.erase(arguments.begin(), arguments.begin() + (wrapped ? 3 : 1));
  for (size_t i = 0; i + 1 < arguments.size(); ++i) {
    if (arguments[i] == "--config-file" || arguments[i] == "-config-file")
      arguments[i + 1] = Resolve(arguments[i + 1]);
  }
  for (auto* list : {&arguments, &environment}) {
    for (std::string& item : *list) {
      for (const std::string prefix : {"--config-file=", "-config-file=", "ETCD_CONFIG_FILE="}) {
        if (item.starts_with(prefix))
          item = absl::StrCat(prefix, Resolve(item.substr(prefix.size())));
      }
    }
  }
  // The files that it names may exist only in the member's container.
  constexpr std::string_view kFlagsFrom = "--api-flags-from=";
  std::string flags_from;
  std::erase_if(arguments, [&](const std::string& each) {
    if (each.starts_with(kFlagsFrom)) flags_from = each.substr(kFlagsFrom.size());
    return each.starts_with(kFlagsFrom);
  });
  PINTLE_ASSIGN_OR_RETURN(Invocation invocation,
                          ParseCommandLine(arguments, environment, api_server));
  if (!flags_from.empty()) invocation.config.api.flags_from = flags_from;
  return std::move(invocation.config);
}

std::string MemberProcess::Resolve(const std::string& path) const {
  if (path.empty()) return path;
  return ProcPath(pid, path.starts_with('/') ? "root" : "cwd/") + path;
}

std::string MemberProcess::Program() const {
  const std::string path = LinkTarget(ProcPath(pid, "exe"));
  return path.substr(0, path.rfind(" (deleted)"));
}

std::string MemberProcess::Cgroup() const { return ProcText(pid, "cgroup"); }

absl::StatusOr<std::vector<Descriptor>> MemberProcess::ListeningSockets() const {
  std::vector<Descriptor> sockets;
  const std::string files = ProcPath(pid, "fd");
  for (const int number : NumbersIn(files)) {
    if (!LinkTarget(absl::StrCat(files, "/", number)).starts_with("socket:")) continue;
    Descriptor socket(static_cast<int>(syscall(SYS_pidfd_getfd, handle.get(), number, 0)));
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

}  // namespace pintle::server::migration

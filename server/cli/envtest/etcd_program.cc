#include "server/cli/envtest/etcd_program.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <iostream>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/cli/command/serve.h"
#include "server/cli/envtest/files.h"
#include "server/cli/envtest/handover.h"
#include "server/etcd/version.h"
#include "server/process/api/embedded_api.h"
#include "server/process/config/flag_setters.h"

namespace pintle::server::cli::envtest {
namespace {

// An exiting kube-apiserver may close the connection just before it releases the data directory
// and the ports, so the first attempts to resume can fail.
constexpr int kMaxResumeRetries = 20;
constexpr absl::Duration kResumeRetryDelay = absl::Milliseconds(50);
constexpr int kApiServerStopTimeoutMs = 5000;

class Supervisor {
 public:
  Supervisor(Config config, MemberSettings settings, Descriptor listener)
      : config_(std::move(config)),
        settings_(std::move(settings)),
        listener_(std::move(listener)) {}

  absl::StatusOr<int> Run() {
    sigset_t signals;
    sigemptyset(&signals);
    for (const int number : {SIGTERM, SIGINT, SIGCHLD}) sigaddset(&signals, number);
    sigprocmask(SIG_BLOCK, &signals, nullptr);
    signals_ = Descriptor(signalfd(-1, &signals, SFD_CLOEXEC));
    if (!signals_.valid()) return ErrnoError("signalfd");
    while (true) {
      if (member_ == 0 && !api_server_.valid()) PINTLE_RETURN_IF_ERROR(StartMember());
      pollfd events[] = {{signals_.get(), POLLIN, 0},
                         {api_server_.get(), POLLIN, 0},
                         {listener_.get(), POLLIN, 0}};
      if (poll(events, std::size(events), -1) < 0) continue;
      if (events[0].revents != 0) {
        if (const std::optional<int> exit_status = OnSignal()) return *exit_status;
      } else if (events[1].revents != 0) {
        api_server_ = Descriptor();
        retries_left_ = kMaxResumeRetries;
      } else {
        OnConnection();
      }
    }
  }

 private:
  absl::Status StartMember() {
    const pid_t parent = getpid();
    member_ = fork();
    if (member_ < 0) return ErrnoError("fork");
    if (member_ > 0) return absl::OkStatus();
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(1);
    // envtest signals the process group. Together with ours that would be a second SIGTERM, which
    // cuts a member's shutdown short.
    setpgid(0, 0);
    signal(SIGTTOU, SIG_IGN);
    listener_ = Descriptor();
    signals_ = Descriptor();
    _exit(Serve(config_, MakeEmbeddedApi(), {}));
  }

  void StopMember() {
    if (member_ == 0) return;
    kill(member_, SIGTERM);
    waitpid(std::exchange(member_, 0), nullptr, 0);
  }

  // envtest removes the data directory as soon as this process has exited.
  void StopApiServer() {
    if (!api_server_.valid()) return;
    shutdown(api_server_.get(), SHUT_WR);
    pollfd closed{api_server_.get(), POLLIN, 0};
    poll(&closed, 1, kApiServerStopTimeoutMs);
  }

  // The exit status, if it is time to exit.
  std::optional<int> OnSignal() {
    signalfd_siginfo info{};
    if (read(signals_.get(), &info, sizeof info) != sizeof info) return std::nullopt;
    if (info.ssi_signo != SIGCHLD) {
      StopMember();
      StopApiServer();
      return 0;
    }
    int status = 0;
    if (member_ == 0 || waitpid(member_, &status, WNOHANG) != member_) return std::nullopt;
    member_ = 0;
    if (retries_left_ == 0) return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
    --retries_left_;
    absl::SleepFor(kResumeRetryDelay);
    return std::nullopt;
  }

  void OnConnection() {
    Descriptor connection = AcceptApiServer(listener_);
    if (!connection.valid()) return;
    if (api_server_.valid()) {
      return SendRejection(connection, "in use by another kube-apiserver; only one is supported");
    }
    StopMember();
    SendSettings(connection, settings_);
    api_server_ = std::move(connection);
  }

  const Config config_;
  const MemberSettings settings_;
  Descriptor listener_;
  Descriptor signals_;
  Descriptor api_server_;  // valid while a kube-apiserver runs the member
  pid_t member_ = 0;       // the child that runs it otherwise
  int retries_left_ = 0;
};

std::string AbsoluteOrEmpty(const std::string& path) {
  std::error_code error;
  return path.empty() ? path : std::filesystem::absolute(path, error).string();
}

}  // namespace

absl::StatusOr<int> RunEtcd(const std::vector<std::string>& arguments) {
  MemberSettings settings;
  settings.arguments = arguments;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (std::string_view(*entry).starts_with("ETCD_")) settings.environment.emplace_back(*entry);
  }
  PINTLE_ASSIGN_OR_RETURN(Invocation invocation, ParseCommandLine(arguments, settings.environment));
  if (invocation.kind == Invocation::Kind::kHelp) {
    PrintHelp(std::cout);
    return 0;
  }
  if (invocation.kind == Invocation::Kind::kVersion) {
    std::cout << "etcd Version: " << etcd::ReportedVersion() << '\n';
    return 0;
  }
  Config& config = invocation.config;
  settings.data_dir = AbsoluteOrEmpty(config.data_dir);
  settings.wal_dir = AbsoluteOrEmpty(config.wal_dir);
  PINTLE_ASSIGN_OR_RETURN(const Url url, ParseUrl(config.advertise_client_urls.front()));
  PINTLE_ASSIGN_OR_RETURN(Descriptor listener, ListenForApiServer(url));
  return Supervisor(std::move(config), std::move(settings), std::move(listener)).Run();
}

}  // namespace pintle::server::cli::envtest

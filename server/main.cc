// pintle: a member (etcd's command line), or a verb.
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <iostream>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/architecture.h"
#include "server/cli/backup/snapshot_command.h"
#include "server/cli/certs/certs_command.h"
#include "server/cli/certs/join_command.h"
#include "server/cli/controllers/controllers_command.h"
#include "server/cli/envtest/envtest_command.h"
#include "server/cli/inspect/inspect_command.h"
#include "server/cli/member/downgrade_command.h"
#include "server/cli/member/member_command.h"
#include "server/cli/member/procedures.h"
#include "server/cli/migrate/migrate_command.h"
#include "server/cli/migrate/rollback_command.h"
#include "server/cli/past/archive_command.h"
#include "server/cli/past/history_command.h"
#include "server/cli/salvage/salvage_command.h"
#include "server/cli/status/status_command.h"
#include "server/cli/undo/undo_command.h"
#include "server/config/config.h"
#include "server/config/flags.h"
#include "server/etcd/version.h"
#include "server/kube/kube_face.h"
#include "server/kube/request/build_commit.h"
#include "server/logging/logging.h"
#include "server/server.h"
#include "server/startup/notify.h"

namespace pintle::server {
namespace {

constexpr int kExitUsage = 2;
constexpr int kExitFailure = 1;

// The signals that end a member, blocked in every thread and taken by main with sigwait.
sigset_t BlockEndSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  signal(SIGPIPE, SIG_IGN);
  return signals;
}

// What is wrong, and what to do about it.
void LogError(spdlog::level::level_enum level, std::string_view what, const absl::Status& status) {
  const std::string error(status.message());
  const std::string advice = base::AdviceOf(status);
  if (advice.empty()) return Log(level, what, {{"error", error}});
  Log(level, what, {{"error", error}, {"advice", advice}});
}

// `what`: as etcd's line says it.
int Fail(std::string_view what, const absl::Status& status) {
  LogError(spdlog::level::critical, what, status);
  return kExitFailure;
}

// What is wrong with a flag itself is said as Go says it, all else in the log.
int FailBeforeStart(const absl::Status& status) {
  if (absl::IsInvalidArgument(status)) {
    std::cerr << status.message() << '\n';
    if (const std::string advice = base::AdviceOf(status); !advice.empty())
      std::cerr << advice << "\n\n";
    PrintUsage(std::cerr);
    return kExitUsage;
  }
  LogError(spdlog::level::warn, "failed to verify flags", status);
  return kExitFailure;
}

// etcd's four lines, then ours: tools parse the first line.
void PrintVersion() {
  std::printf(
      "etcd Version: %s\nGit SHA: pintle\nGo Version: none (Pintle is C++)\nGo OS/Arch: "
      "linux/%s\nPintle Version: %s\n",
      etcd::ReportedVersion().c_str(), base::kArchitecture, kube::BuildCommit());
}

// Why the member has to end for good; then main is woken by the signal that it waits for.
struct End {
  std::mutex mutex;
  std::optional<replica::Refusal> reason;
  std::string why;

  void Note(replica::Refusal refusal, const std::string& text) {
    const std::lock_guard lock(mutex);
    if (reason) return;
    reason = refusal;
    why = text;
    kill(getpid(), SIGTERM);
  }
  // A member that was removed, or has yielded, has not failed: it must not be restarted.
  std::optional<int> ExitCode() {
    const std::lock_guard lock(mutex);
    if (!reason) return std::nullopt;
    Log(spdlog::level::critical, "fatal error; shutting down", {{"error", why}});
    return *reason == replica::Refusal::kOtherDataDir ? kExitFailure : 0;
  }
};

// So that the parent sees what ended us, as with etcd.
int EndBySignal(int number, const sigset_t& signals) {
  signal(number, SIG_DFL);
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  std::raise(number);
  return 0;
}

// Until a signal comes. Meanwhile, once, says that the member is ready.
int WaitForSignal(const sigset_t& signals, Server& server, const Config& config,
                  const cli::envtest::ServeHooks& hooks) {
  constexpr timespec kPoll = {.tv_sec = 0, .tv_nsec = 10'000'000};
  int number = -1;
  while (number < 0 && !server.Ready()) number = sigtimedwait(&signals, nullptr, &kPoll);
  if (number >= 0) return number;
  server.SayReady(config);
  NotifyServiceManager("READY=1");
  if (hooks.on_ready) hooks.on_ready();
  sigwait(&signals, &number);
  return number;
}

void SayClosing(std::string_view message, const Config& config) {
  Log(spdlog::level::info, message,
      {{"name", config.name},
       {"data-dir", config.data_dir},
       {"advertise-peer-urls", absl::StrJoin(config.initial_advertise_peer_urls, ",")},
       {"advertise-client-urls", absl::StrJoin(config.advertise_client_urls, ",")}});
}

int Serve(const Config& given, const cli::envtest::ServeHooks& hooks) {
  Config config = given;
  if (const absl::Status status = OpenLog(config); !status.ok()) {
    return Fail("failed to open the log", status);
  }
  if (!config.report_version.empty()) etcd::ReportedVersion() = config.report_version;
  for (const auto& warning : config.warnings) Log(spdlog::level::warn, warning);
  sigset_t signals = BlockEndSignals();
  if (const absl::Status taken = cli::TakeRecoveryRequest(config); !taken.ok())
    return Fail("failed to start", taken);
  End end;
  int number = 0;
  absl::StatusOr<std::unique_ptr<Server>> server = Server::Start(
      config, [&end](replica::Refusal refusal, const std::string& why) { end.Note(refusal, why); },
      [&signals, &number](absl::Duration limit) {
        const timespec time = absl::ToTimespec(limit);
        const int taken = sigtimedwait(&signals, nullptr, &time);
        if (taken > 0) number = taken;
        return taken <= 0;
      });
  if (number != 0) return EndBySignal(number, signals);
  if (!server.ok()) return Fail("failed to start", server.status());
  number = WaitForSignal(signals, **server, config, hooks);
  if (hooks.on_stopping) hooks.on_stopping();
  NotifyServiceManager("STOPPING=1");
  const std::optional<int> end_code = end.ExitCode();
  if (!end_code) {
    Log(spdlog::level::info, "received signal; shutting down",
        {{"signal", absl::AsciiStrToLower(strsignal(number))}});
  }
  SayClosing("closing etcd server", config);
  // Whoever asks a second time does not want to wait for clients.
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  if (!end_code && config.api.shutdown_delay_duration > absl::ZeroDuration()) {
    (*server)->AnnounceStop();
    absl::SleepFor(config.api.shutdown_delay_duration);
  }
  (*server)->Stop();
  server->reset();
  SayClosing("closed etcd server", config);
  if (end_code) return *end_code;
  return EndBySignal(number, signals);
}

// Test suites wait for every start, so the API's tables are built while the store opens.
int Envtest(int argc, char** argv) {
  std::jthread preload;
  if (argc > 1 && std::string_view(argv[1]) == "kube-apiserver") {
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);  // signals are for the main thread
    preload = std::jthread(kube::KubeFace::Preload);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }
  return cli::EnvtestMain(argc, argv, Serve);
}

int MemberCommand(int argc, char** argv) {
  return cli::MemberMain(argc, argv, [](const Config& config) { return Serve(config, {}); });
}

int Version(int /*argc*/, char** /*argv*/) {
  PrintVersion();
  return 0;
}

int Help(int argc, char** argv);

struct Command {
  std::string_view name;
  int (*run)(int argc, char** argv);
  LogReader reader = LogReader::kPerson;
};
constexpr Command kCommands[] = {
    {"archive", cli::ArchiveMain},
    {"certs", cli::CertsMain},
    {"controllers", cli::ControllersMain},
    {"downgrade", cli::DowngradeMain},
    {"envtest", Envtest, LogReader::kMachine},
    {"help", Help},
    {"history", cli::HistoryMain},
    {"inspect", cli::InspectMain},
    {"join-command", cli::JoinCommandMain},
    {"kubeconfig", cli::KubeconfigMain},
    {"member", MemberCommand},
    {"migrate", cli::MigrateMain},
    {"page", cli::PageMain},  // web-ui's name in 1.0.0
    {"rollback", cli::RollbackMain},
    {"salvage", cli::SalvageMain},
    {"snapshot", cli::SnapshotMain},
    {"status", cli::StatusMain},
    {"undo", cli::UndoMain},
    {"version", Version},
    {"web-ui", cli::PageMain},
};

// argv[0] is the command's name.
int RunCommand(int argc, char** argv) {
  const std::string_view name = argv[0];
  std::vector<std::string_view> names;
  for (const Command& command : kCommands) {
    names.push_back(command.name);
    if (command.name != name) continue;
    OpenEarlyLog(command.reader);
    return command.run(argc, argv);
  }
  std::cerr << "pintle: '" << name << "' is not a valid flag or command";
  if (const std::string_view meant = NearestName(name, names); !meant.empty())
    std::cerr << "; did you mean '" << meant << "'?";
  std::cerr << "\n`pintle help` lists the commands.\n";
  return kExitFailure;  // as etcd does
}

int Help(int argc, char** argv) {
  if (argc < 2 || argv[1][0] == '-') {
    PrintUsage(std::cout);
    return 0;
  }
  std::string flag = "--help";
  std::vector<char*> arguments(argv + 1, argv + argc);
  arguments.push_back(flag.data());
  return RunCommand(static_cast<int>(arguments.size()), arguments.data());
}

int Main(int argc, char** argv) {
  if (argc > 1 && argv[1][0] != '-' && argv[1][0] != '\0') return RunCommand(argc - 1, argv + 1);
  OpenEarlyLog();
  const absl::StatusOr<Invocation> invocation =
      ParseCommandLine(std::vector<std::string>(argv + 1, argv + argc), cli::ProcessEnvironment());
  if (!invocation.ok()) return FailBeforeStart(invocation.status());
  switch (invocation->kind) {
    case Invocation::Kind::kHelp:
      PrintHelp(std::cout);
      return 0;
    case Invocation::Kind::kVersion:
      PrintVersion();
      return 0;
    case Invocation::Kind::kServe:
      return Serve(invocation->config, {});
  }
  return kExitFailure;
}

}  // namespace
}  // namespace pintle::server

int main(int argc, char** argv) { return pintle::server::Main(argc, argv); }

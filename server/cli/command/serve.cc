#include "server/cli/command/serve.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <ctime>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/advice.h"
#include "server/etcd/version.h"
#include "server/process/startup/known_data.h"
#include "server/process/startup/notify.h"
#include "server/process/startup/start_progress.h"
#include "server/server.h"

namespace pintle::server::cli {
namespace {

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

// Returns the signal that came first, or -1.
int WaitUntilReady(const sigset_t& signals, const Server& server) {
  constexpr timespec kPoll = {.tv_sec = 0, .tv_nsec = 10'000'000};
  SnapshotProgress snapshot;
  int number = -1;
  while (number < 0 && !server.Ready()) {
    number = sigtimedwait(&signals, nullptr, &kPoll);
    snapshot.Observe(server.snapshot_bytes_received());
  }
  return number;
}

int ServeUntilSignal(const sigset_t& signals, const Server& server, const Config& config,
                     const ServeHooks& hooks) {
  server.SayReady(config);
  NotifyServiceManager("READY=1");
  if (hooks.on_ready) hooks.on_ready();
  int number = 0;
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

}  // namespace

int LogFailure(std::string_view what, const absl::Status& status, spdlog::level::level_enum level) {
  const std::string error(status.message());
  const std::string advice = base::AdviceOf(status);
  if (advice.empty()) {
    Log(level, what, {{"error", error}});
  } else {
    Log(level, what, {{"error", error}, {"advice", advice}});
  }
  return kExitFailure;
}

int Serve(Config config, std::unique_ptr<KubernetesApi> api, const ServeHooks& hooks) {
  if (const absl::Status status = OpenLog(config); !status.ok()) {
    return LogFailure("failed to open the log", status);
  }
  if (!config.report_version.empty()) etcd::ReportedVersion() = config.report_version;
  if (api != nullptr) config.warnings = api->WarningsOf(config);
  for (const auto& warning : config.warnings) Log(spdlog::level::warn, warning);
  if (const absl::Status status = CheckNoDataIsMissed(config, Surroundings::OfThisProcess());
      !status.ok()) {
    return LogFailure("failed to start", status);
  }
  sigset_t signals = BlockEndSignals();
  std::optional<FileProgress> progress(std::in_place);  // its thread inherits the blocked signals
  const absl::Status prepared = hooks.before_start ? hooks.before_start(config) : absl::OkStatus();
  if (!prepared.ok()) return LogFailure("failed to start", prepared);
  End end;
  int number = 0;
  absl::StatusOr<std::unique_ptr<Server>> server = Server::Start(
      config, std::move(api), hooks.is_unattended,
      [&end](replica::Refusal refusal, const std::string& why) { end.Note(refusal, why); },
      [&signals, &number](absl::Duration limit) {
        const timespec time = absl::ToTimespec(limit);
        // An earlier wait may have taken the signal, and ended only one attempt with it.
        if (number == 0) number = std::max(sigtimedwait(&signals, nullptr, &time), 0);
        return number == 0;
      });
  if (number != 0) return EndBySignal(number, signals);
  if (!server.ok()) return LogFailure("failed to start", server.status());
  number = WaitUntilReady(signals, **server);
  progress.reset();
  if (number < 0) number = ServeUntilSignal(signals, **server, config, hooks);
  if (hooks.on_stopping) hooks.on_stopping();
  NotifyServiceManager("STOPPING=1");
  const std::optional<int> end_code = end.ExitCode();
  if (!end_code) {
    Log(spdlog::level::info, "received signal; shutting down",
        {{"signal", absl::AsciiStrToLower(strsignal(number))}});
  }
  SayClosing("closing etcd server", config);
  // Whoever asks a second time does not want to wait for clients.
  if (getpid() == 1) {  // in a container, where a signal without a handler is ignored
    for (const int each : {SIGTERM, SIGINT}) signal(each, [](int taken) { _exit(128 + taken); });
  }
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  if (!end_code) (*server)->Drain(config);
  (*server)->Stop();
  server->reset();
  SayClosing("closed etcd server", config);
  if (end_code) return *end_code;
  return EndBySignal(number, signals);
}

}  // namespace pintle::server::cli

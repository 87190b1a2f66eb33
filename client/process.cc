#include "client/process.h"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstring>
#include <future>
#include <random>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/log.h"
#include "base/monotonic_clock.h"
#include "client/certificate_expiry.h"
#include "client/exec_transport.h"
#include "client/status_server.h"
#include "net/io/guarded_executor.h"
#include "net/server.h"

namespace pintle::client {
namespace {

// Each watch holds a connection, and the garbage collector watches every CRD. Requests need far
// fewer, because workers and the rate limit bound them.
constexpr int kMaxConnections = 8192;
constexpr std::chrono::seconds kStopTimeout{5};

std::unique_ptr<Transport> WithCredentials(Loop& loop, Transport& http,
                                           const Connection& connection) {
  if (!connection.with_plugin) return std::make_unique<AuthenticatingTransport>(http, connection);
  return std::make_unique<ExecTransport>(loop, *connection.with_plugin, kMaxConnections);
}

// What lives on the loop's thread, in the order of construction.
struct Running {
  Running(Loop& loop, const Connection& connection, const MakeRunnable& make)
      : http(loop.executor, connection.endpoints, kMaxConnections, connection.tls_server_name),
        transport(WithCredentials(loop, http, connection)),
        endpoints(connection.endpoints.size()),
        runnable(make(loop, *transport, endpoints)) {}

  HttpTransport http;
  std::unique_ptr<Transport> transport;
  EndpointSet endpoints;
  std::unique_ptr<Runnable> runnable;
};

// The usual soft limit of 1024 is too low for a connection per watch.
void RaiseOpenFileLimit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

// Meanwhile checks the client certificate: at once, and then every hour.
int WaitForStopSignal(const sigset_t& signals, const Connection& connection) {
  const timespec interval = absl::ToTimespec(absl::Hours(1));
  while (true) {
    const auto warning = CertificateExpiryWarning(connection.client_certificate_file, absl::Now());
    if (warning) base::LogWarning("{}", *warning);
    if (const int number = sigtimedwait(&signals, nullptr, &interval); number > 0) return number;
  }
}

}  // namespace

absl::Status RunUntilSignal(const Connection& connection, const StatusAddresses& addresses,
                            const MakeRunnable& make) {
  // Blocked in every thread, so that the wait below is the one to get them.
  sigset_t signals, blocked_before;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, &blocked_before);
  signal(SIGPIPE, SIG_IGN);
  RaiseOpenFileLimit();

  net::IoThreads threads(1);
  net::Executor& executor = threads.executor(0);
  std::random_device device;
  const auto guarded = std::make_shared<net::BackgroundExecutor>(executor, "a controller");
  Loop loop{*guarded, [] { return absl::Now(); },
            std::mt19937_64((uint64_t{device()} << 32) ^ device()), base::MonotonicNow};
  std::unique_ptr<Running> running;
  const auto is_ready = [&] { return running != nullptr && running->runnable->IsReady(); };
  auto metrics = std::make_unique<StatusServer>(threads, is_ready, &loop.metrics);
  auto probes = std::make_unique<StatusServer>(threads, is_ready, nullptr);
  absl::Status listening = metrics->Listen(addresses.metrics);
  if (addresses.health_probe != addresses.metrics)
    listening.Update(probes->Listen(addresses.health_probe));
  if (!listening.ok()) {
    pthread_sigmask(SIG_SETMASK, &blocked_before, nullptr);
    return listening;
  }
  executor.Post([&] {
    running = std::make_unique<Running>(loop, connection, make);
    running->runnable->Start();
  });

  const int number = WaitForStopSignal(signals, connection);
  base::LogInfo("{}: releasing the lease and shutting down", strsignal(number));
  std::promise<void> stopped;
  executor.Post([&] { running->runnable->Stop([&] { stopped.set_value(); }); });
  stopped.get_future().wait_for(kStopTimeout);
  std::promise<void> destroyed;
  executor.Post([&] {
    running.reset();
    destroyed.set_value();
  });
  destroyed.get_future().wait_for(kStopTimeout);
  probes.reset();
  metrics.reset();
  threads.Stop();
  return absl::OkStatus();
}

std::string UniqueIdentity(Loop& loop) {
  char host[256] = "localhost";
  gethostname(host, sizeof(host) - 1);
  return absl::StrCat(host, "_", getpid(), "_", absl::Hex(loop.random(), absl::kZeroPad16));
}

}  // namespace pintle::client

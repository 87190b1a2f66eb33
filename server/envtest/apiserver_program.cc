#include "server/envtest/apiserver_program.h"

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <thread>
#include <utility>

#include "base/status_macros.h"
#include "server/envtest/apiserver_flags.h"
#include "server/envtest/controllers_process.h"
#include "server/envtest/handover.h"

namespace pintle::server::envtest {
namespace {

absl::StatusOr<Config> MemberConfigOf(const MemberSettings& etcd, const ApiServerFlags& flags) {
  std::vector<std::string> arguments = etcd.arguments;
  arguments.insert(arguments.end(), flags.member_arguments.begin(), flags.member_arguments.end());
  PINTLE_ASSIGN_OR_RETURN(Invocation invocation, ParseCommandLine(arguments, etcd.environment));
  Config config = std::move(invocation.config);
  if (config.api_listen_urls.empty()) {
    return absl::FailedPreconditionError("an etcd with --config-file is not supported");
  }
  config.data_dir = etcd.data_dir;
  config.wal_dir = etcd.wal_dir;
  config.warnings.insert(config.warnings.end(), flags.warnings.begin(), flags.warnings.end());
  return config;
}

// The data directory is etcd's, so this process must not outlive it. The connection stays open
// until this process exits, which tells etcd that the member is free.
void StopWithEtcd(Descriptor connection) {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before);  // signals are for the main thread
  std::thread([connection = std::move(connection)] {
    pollfd closed{connection.get(), POLLIN, 0};
    while (poll(&closed, 1, -1) < 0) continue;
    kill(getpid(), SIGTERM);
    while (true) pause();
  }).detach();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace

absl::StatusOr<int> RunApiServer(const std::vector<std::string>& arguments, ServeFunction serve) {
  const char* variable = std::getenv(kControllersVariable);
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> chosen,
                          ChooseControllers(variable == nullptr ? "" : variable));
  PINTLE_ASSIGN_OR_RETURN(const ApiServerFlags flags,
                          TranslateApiServerFlags(arguments, !chosen.empty()));
  if (flags.help) {
    PrintApiServerHelp(std::cout);
    return 0;
  }
  PINTLE_ASSIGN_OR_RETURN(Handover handover, RequestHandover(flags.etcd_url));
  StopWithEtcd(std::move(handover.connection));
  PINTLE_ASSIGN_OR_RETURN(Config config, MemberConfigOf(handover.settings, flags));
  if (chosen.empty()) return serve(config, {});
  PINTLE_ASSIGN_OR_RETURN(ControllersProcess controllers,
                          ControllersProcess::Prepare(chosen, config));
  return serve(config, {.on_ready = [&controllers] { controllers.Start(); },
                        .on_stopping = [&controllers] { controllers.Stop(); }});
}

}  // namespace pintle::server::envtest

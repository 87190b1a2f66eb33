#include "server/cli/envtest/apiserver_program.h"

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <csignal>
#include <iostream>
#include <thread>
#include <utility>

#include "base/status_macros.h"
#include "server/cli/command/context.h"
#include "server/cli/command/serve.h"
#include "server/cli/envtest/controllers_process.h"
#include "server/cli/envtest/handover.h"
#include "server/process/api/api_options.h"
#include "server/process/api/embedded_api.h"
#include "server/process/config/apiserver_flag_table.h"
#include "server/process/config/apiserver_flags.h"
#include "server/process/config/flag_setters.h"

namespace pintle::server::cli::envtest {
namespace {

absl::StatusOr<Config> MemberConfigOf(const MemberSettings& etcd, const ApiServerFlags& flags) {
  PINTLE_ASSIGN_OR_RETURN(Invocation invocation,
                          ParseCommandLine(etcd.arguments, etcd.environment, &flags));
  Config config = std::move(invocation.config);
  config.data_dir = etcd.data_dir;
  config.wal_dir = etcd.wal_dir;
  return config;
}

// Before the handover, which etcd grants once.
absl::StatusOr<Url> CheckFlags(ApiServerFlags& flags) {
  Config scratch;
  PINTLE_RETURN_IF_ERROR(flags.ApplyTo(scratch));
  const std::vector<std::string> urls = flags.Stores().front();
  if (urls.size() != 1) return absl::InvalidArgumentError("--etcd-servers must name one URL");
  flags.values.erase("etcd-servers");  // the handover proves that it is the member's
  return ParseUrl(urls.front());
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

// envtest passes --insecure-port if a line here starts with it.
void PrintApiServerHelp(std::ostream& out) {
  out << "kube-apiserver for controller-runtime's envtest, backed by Pintle. It needs the etcd\n"
         "from the same directory. Flags that are not listed here are rejected.\n";
  using enum ApiServerFlag::Class;
  for (const auto& [kind, heading] : {std::pair(kWorks, "Supported"),
                                      {kNoMeaning, "Ignored with a warning"},
                                      {kStops, "Supported with this value only"}}) {
    out << '\n' << heading << ":\n";
    for (const ApiServerFlag& flag : ApiServerFlagTable()) {
      if (flag.kind != kind || flag.name == "insecure-port" ||
          (kind == kStops && flag.harmless_value.empty()))
        continue;
      out << "  --" << flag.name << (kind == kStops ? "=" : "") << flag.harmless_value << '\n';
    }
  }
}

absl::StatusOr<int> RunApiServer(const std::vector<std::string>& arguments) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> chosen,
                          ChooseControllers(VariableOrEmpty(kControllersVariable)));
  using enum ApiServerFlags::Use;
  PINTLE_ASSIGN_OR_RETURN(
      ApiServerFlags flags,
      ApiServerFlags::Parse(arguments, chosen.empty() ? kEnvtest : kEnvtestWithControllers));
  flags.check = CheckApiServerFlag;
  if (flags.wants_help()) {
    PrintApiServerHelp(std::cout);
    return 0;
  }
  PINTLE_ASSIGN_OR_RETURN(const Url etcd_url, CheckFlags(flags));
  PINTLE_ASSIGN_OR_RETURN(Handover handover, RequestHandover(etcd_url));
  StopWithEtcd(std::move(handover.connection));
  PINTLE_ASSIGN_OR_RETURN(Config config, MemberConfigOf(handover.settings, flags));
  if (chosen.empty()) return Serve(config, MakeEmbeddedApi(), {});
  PINTLE_ASSIGN_OR_RETURN(ControllersProcess controllers,
                          ControllersProcess::Prepare(chosen, config));
  return Serve(config, MakeEmbeddedApi(),
               {.on_ready = [&controllers] { controllers.Start(); },
                .on_stopping = [&controllers] { controllers.Stop(); }});
}

}  // namespace pintle::server::cli::envtest

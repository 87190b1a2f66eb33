#include "server/cli/envtest/controllers_process.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "base/check.h"
#include "base/old_glibc.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "client/controllers/controller_choice.h"
#include "net/tls/certificates.h"
#include "server/cli/envtest/files.h"
#include "server/process/config/flag_setters.h"

namespace pintle::server::cli::envtest {
namespace {

// Returns the directory with client.crt and client.key.
absl::StatusOr<std::string> WriteCredentials(Config& config) {
  const std::string directory = config.data_dir + "/envtest";
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return absl::FailedPreconditionError(directory + ": " + error.message());
  net::CertificateWish wish{.common_name = "pintle-envtest-ca",
                            .authority = true,
                            .not_before = absl::Now() - absl::Hours(1),
                            .not_after = absl::Now() + absl::Hours(24 * 365)};
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey ca, net::MakeCertificate(wish, nullptr));
  wish.common_name = "pintle-controllers";
  wish.organizations = {"system:masters"};
  wish.authority = false;
  wish.server = false;
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey client, net::MakeCertificate(wish, &ca));
  std::string bundle = ca.certificate;
  std::string& ca_file = config.api.tls.trusted_ca_file;
  if (!ca_file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const std::string suite_cas, base::ReadSmallFile(ca_file));
    bundle += suite_cas;
  }
  ca_file = directory + "/client-ca.crt";
  PINTLE_RETURN_IF_ERROR(ReplaceFile(ca_file, bundle, 0600));
  PINTLE_RETURN_IF_ERROR(ReplaceFile(directory + "/client.crt", client.certificate, 0600));
  PINTLE_RETURN_IF_ERROR(ReplaceFile(directory + "/client.key", client.key, 0600));
  return directory;
}

std::string LocalUrlOf(const Url& url) {
  if (url.host == "0.0.0.0") return absl::StrCat("https://127.0.0.1:", url.port);
  if (url.host == "::") return absl::StrCat("https://[::1]:", url.port);
  return url.text;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ChooseControllers(const std::string& value) {
  namespace controllers = client::controllers;
  controllers::ControllerChoice choice = SplitList(value);
  if (const absl::StatusOr<bool> on = ParseGoTruth(value); on.ok()) {
    choice.clear();
    // These two would change the Nodes, ServiceAccounts and ConfigMaps that suites make and count.
    if (*on) choice = {"*", "-nodelifecycle", "-namespacedefaults"};
  }
  if (const std::string error = controllers::CheckChoice(choice); !error.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(kControllersVariable, ": ", error, "; use true, false or a list of ",
                     absl::StrJoin(controllers::KnownControllers(), ", ")));
  }
  std::vector<std::string> chosen;
  for (const std::string& name : controllers::KnownControllers()) {
    if (controllers::IsChosen(name, choice)) chosen.push_back(name);
  }
  return chosen;
}

absl::StatusOr<ControllersProcess> ControllersProcess::Prepare(
    const std::vector<std::string>& controllers, Config& config) {
  PINTLE_ASSIGN_OR_RETURN(const std::string directory, WriteCredentials(config));
  const bool schedules = std::ranges::count(controllers, "scheduler") > 0;
  return ControllersProcess(
      {"pintle", "controllers", "--server=" + LocalUrlOf(config.api_listen_urls.front()),
       // envtest keeps the serving CA to itself; the server is the parent.
       "--insecure-skip-tls-verify", "--client-certificate=" + directory + "/client.crt",
       "--client-key=" + directory + "/client.key",
       "--controllers=" + absl::StrJoin(controllers, ","),
       absl::StrCat("--simulated-nodes=", schedules ? 1 : 0), "--leader-elect=false",
       "--kube-api-qps=1000", "--kube-api-burst=2000"});
}

void ControllersProcess::Start() {
  std::vector<char*> argv;
  argv.reserve(command_.size() + 1);
  for (std::string& argument : command_) argv.push_back(argument.data());
  argv.push_back(nullptr);
  const pid_t parent = getpid();
  child_ = fork();
  PINTLE_CHECK(child_ >= 0, "cannot start the controllers");
  if (child_ > 0) return;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  base::CloseFrom(STDERR_FILENO + 1);  // the member's listeners and lock
  if (getppid() == parent) execv("/proc/self/exe", argv.data());
  _exit(1);
}

// Without a leader lease there is nothing to clean up.
void ControllersProcess::Stop() {
  if (child_ == 0) return;
  kill(child_, SIGKILL);
  waitpid(std::exchange(child_, 0), nullptr, 0);
}

}  // namespace pintle::server::cli::envtest

#include "server/commands/migrate_main.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/status_macros.h"
#include "server/commands/parse_tool.h"
#include "server/commands/terminal_progress.h"
#include "server/migration/agreement.h"
#include "server/migration/coordinator.h"
#include "server/migration/directory.h"
#include "server/migration/preflight.h"

namespace pintle::server::commands {
namespace {

using migration::Finding;
using migration::MemberProcess;

struct MigrateArguments {
  std::string data_dir;
  std::string endpoint;
  net::ClientTlsFlags tls;
  std::string user;
  std::string password;
  std::string image;
  bool no_service = false;
  bool as_json = false;
};

// The first one asks for a clean end, the second ends the process.
bool Interrupted() {
  static volatile std::sig_atomic_t interrupted = 0;
  static const bool kInstalled = [] {
    struct sigaction action {};
    action.sa_handler = [](int) { interrupted = 1; };
    action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
    for (const int number : {SIGINT, SIGTERM, SIGHUP}) sigaction(number, &action, nullptr);
    return std::signal(SIGPIPE, SIG_IGN) != SIG_ERR;
  }();
  return kInstalled && interrupted != 0;
}

void Say(const std::string& text) {
  std::cout << text << (isatty(STDOUT_FILENO) != 0 ? "\033[K\n" : "\n") << std::flush;
}

// The migration of the member on this machine.
class MigrateCommand {
 public:
  MigrateCommand(MigrateArguments arguments, MemberProcess member)
      : arguments_(std::move(arguments)), member_(std::move(member)), service_(FindService()) {}

  std::vector<Finding> Check() {
    const auto obstacle = [](const char* topic, const absl::Status& status) {
      return Finding{Finding::Level::kObstacle, topic, std::string(status.message())};
    };
    if (!member_.is_etcd)
      return {{Finding::Level::kObstacle, "process", "Pintle runs here, and etcd does not"}};
    if (!config_.ok()) return {obstacle("flags", config_.status())};
    if (const absl::Status connected = Connect(); !connected.ok())
      return {obstacle("access", connected)};
    std::vector<Finding> findings = migration::Preflight(member_, *config_, *client_);
    if (const auto agreement = migration::Agreement::Open(*client_, arguments_.tls);
        !agreement.ok())
      findings.push_back(obstacle("members", agreement.status()));
    if (service_ == nullptr) {
      findings.push_back(
          {Finding::Level::kWarning, "service", "you will be asked to start Pintle yourself"});
    } else if (const absl::Status possible = service_->Check(member_); !possible.ok()) {
      findings.push_back(obstacle("service", possible));
    } else {
      findings.push_back({Finding::Level::kOk, "service", service_->Plan()});
    }
    return findings;
  }

  absl::Status Run() {
    if (member_.is_etcd) {
      PINTLE_RETURN_IF_ERROR(RefuseObstacles());
      PINTLE_RETURN_IF_ERROR(migration::Migrate(Describe(), *client_, arguments_.tls));
    } else if (migration::IsFenced(*files_, Directory()) ||
               migration::IsMigrated(*files_, Directory())) {
      PINTLE_RETURN_IF_ERROR(migration::FinishMigration(Describe()));
    } else {
      return absl::FailedPreconditionError("etcd is not running: start it, then run this again");
    }
    Say("this member runs Pintle");
    return absl::OkStatus();
  }

  absl::Status Abort() {
    PINTLE_RETURN_IF_ERROR(migration::AbortMigration(Describe()));
    Say(member_.is_etcd ? "etcd is unchanged, and Pintle's files are removed" : "start etcd again");
    return absl::OkStatus();
  }

 private:
  std::string Directory() const { return member_.directory.path(); }

  std::unique_ptr<migration::Service> FindService() const {
    std::string name = files_->ReadWhole(Directory() + migration::kServiceFile).value_or("");
    if (name.empty() && member_.is_etcd && !arguments_.no_service) {
      name = migration::StaticPodOf(member_);
      if (name.empty()) name = migration::SystemdUnitOf(member_);
    }
    if (name.ends_with(".service") && name.find('/') == std::string::npos)
      return migration::SystemdService(name);
    return name == migration::kKubeadmManifest ? migration::StaticPod(name, arguments_.image)
                                               : nullptr;
  }

  migration::Migration Describe() const {
    Interrupted();
    return {.member = member_,
            .place = {Directory(), config_.ok() ? member_.Resolve(config_->wal_dir) : ""},
            .service = service_.get(),
            .say = Say,
            .progress = TerminalProgress(),
            .interrupted = Interrupted};
  }

  // By default with the member's own certificate, as etcd's gateway does.
  absl::Status Connect() {
    std::string url = arguments_.endpoint;
    if (url.empty()) url = config_->advertise_client_urls.front();
    net::ClientTlsFlags& tls = arguments_.tls;
    const net::TlsOptions& own = config_->client_tls;
    if (url.starts_with("https:") && tls.ca_file.empty()) {
      tls.ca_file = member_.Resolve(own.trusted_ca_file);
      tls.skip_verify = tls.skip_verify || config_->client_auto_tls;
    }
    if (url.starts_with("https:") && tls.cert_file.empty() && !own.trusted_ca_file.empty()) {
      tls.cert_file = member_.Resolve(own.cert_file);
      tls.key_file = member_.Resolve(own.key_file);
    }
    PINTLE_ASSIGN_OR_RETURN(const std::vector<net::Endpoint> endpoints,
                            net::ParseEndpoints(url, tls));
    PINTLE_ASSIGN_OR_RETURN(auto credentials,
                            backup::CredentialsOf(arguments_.user, arguments_.password));
    client_ = std::make_unique<migration::EtcdClient>(
        migration::ClientSettings{endpoints.front(), std::move(credentials)});
    return absl::OkStatus();
  }

  // A migration that is resumed has used its disk space, and etcd may have lost its quorum to
  // Pintle.
  absl::Status RefuseObstacles() {
    const bool resumed = files_->Exists(Directory() + migration::kDirectory);
    for (const Finding& finding : Check()) {
      if (finding.level == Finding::Level::kWarning) Say("warning: " + finding.text);
      if (finding.level != Finding::Level::kObstacle) continue;
      if (resumed && (finding.topic == "disk" || finding.topic == "health")) continue;
      return absl::FailedPreconditionError(finding.text +
                                           ". Nothing was changed; see pintle migrate check");
    }
    return absl::OkStatus();
  }

  MigrateArguments arguments_;
  const MemberProcess member_;
  const absl::StatusOr<Config> config_ = member_.ReadConfig();
  const std::unique_ptr<storage::FileSystem> files_ = storage::MakePosixFileSystem();
  const std::unique_ptr<migration::Service> service_;
  std::unique_ptr<migration::EtcdClient> client_;
};

int PrintFindings(const std::vector<Finding>& findings, bool as_json) {
  const bool go = std::ranges::count(findings, Finding::Level::kObstacle, &Finding::level) == 0;
  nlohmann::json report{{"go", go}};
  for (const auto& [level, topic, text] : findings) {
    const char* name = std::array{"ok", "warning", "obstacle"}[static_cast<size_t>(level)];
    report["findings"].push_back({{"level", name}, {"topic", topic}, {"text", text}});
    if (!as_json) std::cout << absl::StrFormat("%-9s %-8s %s\n", name, topic, text);
  }
  if (as_json)
    std::cout << report.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) << '\n';
  if (!as_json) std::cout << (go ? "go\n" : "no go\n");
  return go ? 0 : 1;
}

void AddMigrateOptions(CLI::App& app, MigrateArguments& arguments) {
  net::ClientTlsFlags& tls = arguments.tls;
  app.add_option("--data-dir", arguments.data_dir,
                 "etcd's data directory, if several members run here");
  app.add_option("--image", arguments.image, "Pintle's image, if etcd is a static pod");
  app.add_flag("--no-service", arguments.no_service,
               "Do not create a systemd unit or a static pod");
  app.add_option("--endpoint", arguments.endpoint,
                 "This member's client URL (default: the one it advertises)");
  app.add_option("--cacert", tls.ca_file, "CA bundle (default: etcd's --trusted-ca-file)")
      ->envname("ETCDCTL_CACERT");
  app.add_option("--cert", tls.cert_file, "Client certificate (default: etcd's --cert-file)")
      ->envname("ETCDCTL_CERT");
  app.add_option("--key", tls.key_file, "Its private key")->envname("ETCDCTL_KEY");
  app.add_flag("--insecure-skip-tls-verify", tls.skip_verify,
               "Do not verify the members' certificates");
  app.add_option("--user", arguments.user, "root[:password], if authentication is enabled")
      ->envname("ETCDCTL_USER");
  app.add_option("--password", arguments.password, "That user's password")
      ->envname("ETCDCTL_PASSWORD");
}

}  // namespace

int MigrateMain(int argc, char** argv) {
  CLI::App app(
      "Moves the etcd member on this machine to Pintle. Run it as root on every member's machine; "
      "they switch together when all are ready. After an interruption, run it again. Exit status: "
      "0 success, 1 failure, 2 usage error.",
      "pintle migrate");
  MigrateArguments arguments;
  AddMigrateOptions(app, arguments);
  app.fallthrough();
  app.require_subcommand(0, 1);
  CLI::App* check =
      app.add_subcommand("check", "Report whether the migration can run; change nothing");
  check->add_flag("--json", arguments.as_json, "Print the report as JSON");
  const CLI::App* abort = app.add_subcommand("abort", "Undo a migration that has not switched yet");
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  absl::StatusOr<MemberProcess> member = MemberProcess::Find(arguments.data_dir);
  absl::Status done = member.status();
  if (member.ok()) {
    MigrateCommand command(arguments, *std::move(member));
    if (check->parsed()) return PrintFindings(command.Check(), arguments.as_json);
    done = abort->parsed() ? command.Abort() : command.Run();
  } else if (check->parsed()) {
    return PrintFindings({{Finding::Level::kObstacle, "process", std::string(done.message())}},
                         arguments.as_json);
  }
  if (!done.ok()) std::cerr << "pintle: " << done.message() << '\n';
  return done.ok() ? 0 : 1;
}

}  // namespace pintle::server::commands

#include "server/commands/migrate_main.h"

#include <fcntl.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/status_macros.h"
#include "server/api_migration/api_check.h"
#include "server/api_migration/api_switch.h"
#include "server/api_migration/kubeadm_config.h"
#include "server/commands/parse_tool.h"
#include "server/commands/running_member.h"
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
  MemberArguments member;
  std::string image;
  bool no_service = false;
  bool now = false;
  bool api_server = false;
  bool as_json = false;
};

// The migration of the member on this machine.
class MigrateCommand {
 public:
  MigrateCommand(MigrateArguments arguments, MemberProcess member)
      : arguments_(std::move(arguments)), member_(std::move(member)), service_(FindService()) {}

  std::vector<Finding> Check() {
    const auto obstacle = [](const char* topic, const absl::Status& status) {
      return Finding{Finding::Level::kObstacle, topic, std::string(status.message())};
    };
    if (!config_.ok()) return {obstacle("flags", config_.status())};
    if (const absl::Status connected = Connect(); !connected.ok())
      return {obstacle("access", connected)};
    if (!member_.is_etcd) {
      return {{arguments_.api_server ? Finding::Level::kOk : Finding::Level::kObstacle, "process",
               "Pintle runs here, and etcd does not"}};
    }
    std::vector<Finding> findings = migration::Preflight(member_, *config_, *client_);
    if (const auto agreement = migration::Agreement::Open(*client_, arguments_.member.tls);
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

  std::vector<Finding> CheckApi() {
    return Connect().ok() ? CheckApi(member_) : std::vector<Finding>();
  }

  absl::Status Run() {
    if (!arguments_.api_server) return MigrateStore();
    if (!api_migration::KubeadmManifests::Of(member_)) return NotKubeadm();
    // Before the store, so that the command does all that was asked or nothing. With --now, etcd
    // may have no quorum to read the objects with.
    if (!arguments_.now) PINTLE_RETURN_IF_ERROR(RefuseApi(member_, kUnchanged));
    PINTLE_RETURN_IF_ERROR(MigrateStore());
    PINTLE_ASSIGN_OR_RETURN(const MemberProcess pintle, MemberProcess::Find(Directory()));
    if (arguments_.now)
      PINTLE_RETURN_IF_ERROR(RefuseApi(pintle, "The store runs Pintle, and kube-apiserver stays"));
    PINTLE_RETURN_IF_ERROR(
        MoveApiServer(pintle, arguments_.member, api_migration::SwitchApiServer));
    Say("this member serves the Kubernetes API");
    return absl::OkStatus();
  }

  absl::Status Abort() {
    PINTLE_RETURN_IF_ERROR(migration::AbortMigration(Describe()));
    Say(member_.is_etcd ? "etcd is unchanged, and Pintle's files are removed" : "start etcd again");
    return absl::OkStatus();
  }

 private:
  static constexpr char kUnchanged[] = "Nothing was changed";

  std::vector<Finding> CheckApi(const MemberProcess& member) {
    std::vector<Finding> findings =
        api_migration::CheckApiSwitch(member, *client_, arguments_.member.api_flags_from);
    if (findings.empty() && arguments_.api_server)
      findings.push_back(
          {Finding::Level::kObstacle, "objects", "this is not a Kubernetes cluster"});
    return findings;
  }

  absl::Status RefuseApi(const MemberProcess& member, const char* state) {
    PINTLE_ASSIGN_OR_RETURN(client_, ConnectTo(member, arguments_.member));
    return Refuse(CheckApi(member), state);
  }

  absl::Status MigrateStore() {
    if (member_.is_etcd && arguments_.now) {
      PINTLE_RETURN_IF_ERROR(config_.status());
      PINTLE_RETURN_IF_ERROR(migration::MigrateNow(Describe()));
    } else if (member_.is_etcd) {
      PINTLE_RETURN_IF_ERROR(Refuse(Check(), kUnchanged));
      PINTLE_RETURN_IF_ERROR(migration::Migrate(Describe(), *client_, arguments_.member.tls));
    } else if (files_->Exists(Directory() + migration::kDirectory)) {
      if (!migration::IsFenced(*files_, Directory()) &&
          !migration::IsMigrated(*files_, Directory()))
        return absl::FailedPreconditionError("etcd is not running: start it, then run this again");
      PINTLE_RETURN_IF_ERROR(migration::FinishMigration(Describe()));
    }
    Say("this member runs Pintle");
    if (arguments_.image.empty()) return absl::OkStatus();
    if (const absl::Status set = api_migration::SetKubeadmEtcdImage(arguments_.image); !set.ok()) {
      Say(
          absl::StrCat("warning: kubeadm join --control-plane will fail until the ConfigMap "
                       "kubeadm-config names Pintle's image: ",
                       set.message()));
    }
    return absl::OkStatus();
  }

  absl::Status Connect() {
    if (client_ != nullptr) return absl::OkStatus();
    PINTLE_ASSIGN_OR_RETURN(client_, ConnectTo(member_, arguments_.member));
    return absl::OkStatus();
  }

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
            .place = {Directory(), wal_dir_.valid() ? wal_dir_.path() : ""},
            .service = service_.get(),
            .say = Say,
            .progress = TerminalProgress(),
            .interrupted = Interrupted};
  }

  // A migration that is resumed has used its disk space, and etcd may have lost its quorum to
  // Pintle.
  absl::Status Refuse(const std::vector<Finding>& findings, const char* state) const {
    const bool resumed = files_->Exists(Directory() + migration::kDirectory);
    for (const Finding& finding : findings) {
      if (finding.level == Finding::Level::kWarning) Say("warning: " + finding.text);
      if (finding.level != Finding::Level::kObstacle) continue;
      if (resumed && (finding.topic == "disk" || finding.topic == "health")) continue;
      return absl::FailedPreconditionError(
          absl::StrCat(finding.text, ". ", state, "; see pintle migrate check"));
    }
    return absl::OkStatus();
  }

  MigrateArguments arguments_;
  const MemberProcess member_;
  const absl::StatusOr<Config> config_ = member_.ReadConfig();
  // Opened now, since the path through /proc ends with the process.
  const migration::Descriptor wal_dir_{
      config_.ok() ? open(member_.Resolve(config_->wal_dir).c_str(), O_DIRECTORY | O_CLOEXEC) : -1};
  const std::unique_ptr<storage::FileSystem> files_ = storage::MakePosixFileSystem();
  const std::unique_ptr<migration::Service> service_;
  std::unique_ptr<migration::EtcdClient> client_;
};

bool IsGo(const std::vector<Finding>& findings) {
  return std::ranges::count(findings, Finding::Level::kObstacle, &Finding::level) == 0;
}

nlohmann::json Section(const std::vector<Finding>& findings, std::string& lines) {
  nlohmann::json section{{"go", IsGo(findings)}};
  for (const auto& [level, topic, text] : findings) {
    const char* name = std::array{"ok", "warning", "obstacle"}[static_cast<size_t>(level)];
    section["findings"].push_back({{"level", name}, {"topic", topic}, {"text", text}});
    absl::StrAppendFormat(&lines, "%-9s %-8s %s\n", name, topic, text);
  }
  return section;
}

int PrintFindings(const std::vector<Finding>& store, const std::vector<Finding>& api,
                  const MigrateArguments& arguments) {
  const bool go = IsGo(store) && (!arguments.api_server || IsGo(api));
  std::string lines;
  nlohmann::json report = Section(store, lines);
  report["go"] = go;
  if (!api.empty()) {
    lines += IsGo(api) ? "\nThe API server can be switched too:\n"
                       : "\nThe API server cannot be switched:\n";
    report["apiServer"] = Section(api, lines);
    lines += arguments.api_server ? "\n" : "\nFor the store alone:\n";
  }
  lines += go ? "go" : "no go";
  if (arguments.as_json)
    lines = report.dump(2, ' ', false, nlohmann::json::error_handler_t::replace);
  std::cout << lines << '\n';
  return go ? 0 : 1;
}

void AddMigrateOptions(CLI::App& app, MigrateArguments& arguments) {
  app.add_option("--data-dir", arguments.member.data_dir,
                 "etcd's data directory, if several members run here");
  app.add_flag("--api-server", arguments.api_server,
               "After the store, also replace kubeadm's kube-apiserver");
  app.add_option("--image", arguments.image, "Pintle's image, if etcd is a static pod");
  app.add_flag("--no-service", arguments.no_service,
               "Do not create a systemd unit or a static pod");
  app.add_flag("--now", arguments.now,
               "Switch without preparation, because the other members already have");
  AddMemberOptions(app, arguments.member);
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
  check->add_option("--api-flags-from", arguments.member.api_flags_from,
                    "kube-apiserver's manifest or command line, if it runs elsewhere");
  const CLI::App* abort = app.add_subcommand("abort", "Undo a migration that has not switched yet");
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  absl::StatusOr<MemberProcess> member = MemberProcess::Find(arguments.member.data_dir);
  absl::Status done = member.status();
  if (member.ok()) {
    MigrateCommand command(arguments, *std::move(member));
    if (check->parsed()) return PrintFindings(command.Check(), command.CheckApi(), arguments);
    done = abort->parsed() ? command.Abort() : command.Run();
  } else if (check->parsed()) {
    return PrintFindings({{Finding::Level::kObstacle, "process", std::string(done.message())}}, {},
                         arguments);
  }
  if (!done.ok()) std::cerr << "pintle: " << done.message() << '\n';
  return done.ok() ? 0 : 1;
}

}  // namespace pintle::server::commands

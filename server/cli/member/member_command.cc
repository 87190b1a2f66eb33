#include "server/cli/member/member_command.h"

#include <csignal>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "server/cli/command/exit_status.h"
#include "server/cli/command/operator_options.h"
#include "server/cli/host/data_files.h"
#include "server/cli/member/procedures.h"
#include "server/keyring/member_addresses.h"

namespace pintle::server::cli {
namespace {

constexpr char kAboutMember[] =
    "Changes the members of a cluster. Each command reads this machine's configuration and "
    "keyring,\n"
    "checks before it acts, and can be repeated after an interruption. To add a machine, copy\n"
    "/etc/pintle from any member to it, and run there:\n"
    "\n"
    "  pintle member add m4=10.0.0.4\n"
    "  pintle member replace m3 m4=10.0.0.4    if m3's machine is lost\n"
    "\n"
    "Exit status: 0 success, 1 failure, 2 usage error.";

struct MemberCommand {
  OperatorOptions options;
  std::string old_member;
  std::string new_member;
  bool skip_address_check = false;
  bool no_backup = false;
  bool keep_revisions = false;
};

CLI::App* AddProcedure(CLI::App& app, MemberCommand& command, const std::string& name,
                       const std::string& about) {
  CLI::App* verb = app.add_subcommand(name, about);
  AddPlanOptions(*verb, command.options);
  AddConfigOption(*verb, command.options);
  AddTlsOptions(*verb, command.options);
  return verb;
}

void AddJoinOptions(CLI::App& verb, MemberCommand& command) {
  verb.add_option("new", command.new_member,
                  "This machine's name and addresses (default: those in its configuration)")
      ->check(NotEmpty())
      ->type_name("NAME=HOST[,HOST]");
  verb.add_flag("--skip-address-check", command.skip_address_check,
                "Accept an address that no interface of this machine has");
  verb.add_flag("--no-backup", command.no_backup,
                "Do not save a backup of writes that the cluster lacks");
  AddLoginOptions(verb, command.options);
}

absl::Status RunJoin(const MemberCommand& command) {
  if (command.old_member.find('=') != std::string::npos)
    return absl::InvalidArgumentError(
        "name the lost member first: pintle member replace OLD NAME=ADDRESS");
  JoinRequest request{.replaced = command.old_member,
                      .check_address = !command.skip_address_check,
                      .saves_backup = !command.no_backup};
  if (!command.new_member.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const keyring::Members members,
                            keyring::ParseMembers({command.new_member}));
    request.name = members.begin()->first;
    request.hosts = members.begin()->second;
  }
  MemberHints hints = command.options.member;
  hints.may_be_stopped = true;
  return RunProcedure(FindInstallation(hints), command.options,
                      [&request](const auto& installation, const auto& connector) {
                        return PlanJoin(installation, connector, request);
                      });
}

absl::StatusOr<Config> PrepareUnattendedStart(std::vector<std::string> flags) {
  std::signal(SIGPIPE, SIG_IGN);
  PINTLE_ASSIGN_OR_RETURN(
      Installation installation,
      FindInstallation({.member_flags = std::move(flags), .is_to_be_run = true}));
  const ClientFlags client{.tls = {.ca_file = VariableOrEmpty("ETCDCTL_CACERT"),
                                   .cert_file = VariableOrEmpty("ETCDCTL_CERT"),
                                   .key_file = VariableOrEmpty("ETCDCTL_KEY")},
                           .user = VariableOrEmpty("ETCDCTL_USER"),
                           .password = VariableOrEmpty("ETCDCTL_PASSWORD")};
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(installation, client));
  return RejoinIfLost(std::move(installation), connector);
}

}  // namespace

int MemberMain(int argc, char** argv, const std::function<int(const Config&)>& serve) {
  const auto is = [&](int index, std::string_view word) {
    return index < argc && argv[index] == word;
  };
  if (is(1, "run") && !is(2, "--help") && !is(2, "-h")) {
    const absl::StatusOr<Config> config = PrepareUnattendedStart({argv + 2, argv + argc});
    if (!config.ok()) return Finish(config.status());
    const auto lock = LockFormatGuard(*config);
    return lock.ok() ? serve(*config) : Finish(lock.status());
  }
  CLI::App app(kAboutMember, "pintle member");
  app.require_subcommand(1);
  MemberCommand command;
  OperatorOptions& options = command.options;
  AddJoinOptions(*AddProcedure(app, command, "add", "Make this machine a member"), command);
  CLI::App* replace =
      AddProcedure(app, command, "replace", "Make this machine a member in place of a lost one");
  replace->add_option("old", command.old_member, "Name or ID of the lost member")
      ->check(NotEmpty())
      ->required();
  AddJoinOptions(*replace, command);
  CLI::App* remove = AddProcedure(app, command, "remove", "Remove a member from the cluster");
  remove->add_option("member", command.old_member, "Its name or ID")->check(NotEmpty())->required();
  AddKeyringOption(*remove, options);
  AddLoginOptions(*remove, options);
  CLI::App* sync = AddProcedure(app, command, "sync",
                                "Write the cluster's member list into this machine's keyring");
  AddKeyringOption(*sync, options);
  CLI::App* recover = AddProcedure(app, command, "recover",
                                   "After quorum loss, continue with this machine's member alone");
  recover->add_flag("--keep-revisions", command.keep_revisions,
                    "Continue this member's revisions, although clients may have seen later ones");
  CLI::App* resume = AddProcedure(
      app, command, "resume", "After two timelines have met, choose that of this machine's member");
  app.add_subcommand("run",
                     "Run a member with etcd's flags, and replace it first if its data is lost");
  if (const std::optional<int> ended = ParseTool(app, TakeMemberFlags(argc, argv, options), argv))
    return *ended;

  const auto run = [&options](const Planner& planner) {
    return Finish(RunProcedure(FindInstallation(options.member), options, planner));
  };
  if (sync->parsed()) return run(PlanSync);
  options.member.may_be_stopped = recover->parsed() || resume->parsed();
  if (resume->parsed()) return run(PlanResume);
  if (recover->parsed()) {
    return run([&command](const auto& installation, const auto& connector) {
      return PlanRecover(installation, connector, command.keep_revisions);
    });
  }
  if (!remove->parsed()) return Finish(RunJoin(command));
  return run([&command](const auto& installation, const auto& connector) {
    return PlanRemove(installation, connector, command.old_member);
  });
}

}  // namespace pintle::server::cli

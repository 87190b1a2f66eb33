#include "server/cli/command/context.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/human_units.h"
#include "base/status_macros.h"
#include "server/process/config/doubts.h"
#include "server/process/config/flag_setters.h"
#include "server/process/keyring/join_token.h"

namespace pintle::server::cli {
namespace {

// ID is that of `token revoke`.
constexpr const char* kOptionsForSecrets[] = {"--token", "ID", "--initial-cluster-token", "--user",
                                              "--password"};

void AddMemberFlags(CLI::App& app, MemberHints& hints, bool by_keyring) {
  std::vector<CLI::Option*> added;
  const auto add = [&](const char* usage, std::string& value, const char* help) {
    CLI::Option* option = AddOption(app, usage, value, help)->check(NotEmpty())->group("Member");
    for (CLI::Option* other : added) option->excludes(other);
    added.push_back(option);
  };
  add("--config-file FILE", hints.config_file,
      "The member's configuration. If it has flags instead, append them after `--`");
  add("--unit NAME", hints.supervisor, "The systemd unit, or the static pod's path, that runs it");
  add("--data-dir DIR", hints.data_dir, "The member's data directory");
  if (by_keyring) add("--keyring FILE", hints.keyring, "The member's keyring");
}

absl::Status PlanAndExecute(const absl::StatusOr<Installation>& member, const Context& context,
                            const Planner& planner) {
  PINTLE_RETURN_IF_ERROR(member.status());
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(*member, context.client));
  PINTLE_ASSIGN_OR_RETURN(const Plan plan, planner(*member, connector));
  return Execute(plan, context.run);
}

// As a host, a path or a name, a token would reach name servers, files and the output. Null: none.
const CLI::Option* FindMisplacedToken(const CLI::App& app) {
  for (const CLI::Option* option : app.get_options()) {
    const auto is_named = [option](const char* name) { return option->check_name(name); };
    if (std::ranges::any_of(option->results(), keyring::HoldsJoinToken) &&
        std::ranges::none_of(kOptionsForSecrets, is_named))
      return option;
  }
  return nullptr;
}

// A group or a user may be a distinguished name, which has commas of its own.
std::string CheckOneName(const std::string& name) {
  const bool is_list =
      name.find_first_of(",;\n") != std::string::npos && name.find('=') == std::string::npos;
  return is_list ? "it takes one name; repeat the option for several" : "";
}

std::string CheckNamesPath(const std::string& path) {
  return DoubtOfText(path).ok() ? "" : std::string(DoubtOfPath(path).message());
}

std::string RewriteAsBytes(std::string& text) {
  const absl::StatusOr<int64_t> bytes = ParseBytes(text);
  if (!bytes.ok()) return std::string(bytes.status().message());
  if (base::ParseByteSize(text)) text = std::to_string(*bytes);
  return "";
}

// The word that stands for a value in the help says how to read it, for every command alike.
void CheckValuesByType(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    const std::string type = option->get_type_name();
    const std::string name = option->get_name();
    // These are etcd's and etcdctl's, and keep their meaning.
    if (name == "--data-dir" || name == "--wal-dir" || option->get_group() == "Connection")
      continue;
    if (type == "FILE" || type == "DIR") option->check(CheckNamesPath);
    if (type == "BYTES") option->transform(CLI::Validator(RewriteAsBytes, ""));
    if (name == "--group" || name == "--by") option->check(CheckOneName);
  }
}

}  // namespace

void Context::AddSharedFlags(CLI::App& app, int traits) {
  const auto has = [traits](Trait trait) { return (traits & trait) != 0; };
  const auto add = [&](const char* usage, std::string& value, const char* variable,
                       const char* help) {
    AddOption(app, usage, value, help)->envname(variable)->group("Connection");
  };
  member.may_be_stopped = has(kMayBeStopped);
  member.any_of_cluster = has(kAnyMember);
  if (has(kFindsMember)) AddMemberFlags(app, member, has(kByKeyring));
  if (has(kHasEndpoint))
    add("--endpoint,--endpoints URL", endpoint, "", "Client URL to use instead of the member's");
  if (has(kUsesTls)) {
    add("--cacert FILE", client.tls.ca_file, "ETCDCTL_CACERT", "CAs for verifying the member");
    add("--cert FILE", client.tls.cert_file, "ETCDCTL_CERT", "Client certificate");
    add("--key FILE", client.tls.key_file, "ETCDCTL_KEY", "The client certificate's private key");
    app.add_flag("--insecure-skip-tls-verify", client.tls.skip_verify, "Do not verify the member")
        ->envname("ETCDCTL_INSECURE_SKIP_TLS_VERIFY")
        ->group("Connection");
    app.add_flag("--trust-only-issuer", client.trusts_only_issuer,
                 "Trust only the CA that issued --cert, and not all of --cacert")
        ->needs("--cacert", "--cert")
        ->group("Connection");
  }
  if (has(kLogsIn)) {
    add("--user NAME", client.user, "ETCDCTL_USER", "etcd user to log in as, or NAME:PASSWORD");
    add("--password TEXT", client.password, "ETCDCTL_PASSWORD", "Password; asked for if missing");
  }
  if (!has(kServes)) app.add_flag("--json", wants_json, "Print the result as one JSON object");
  if (has(kMakesChanges)) {
    app.add_flag("--dry-run", run.dry_run, "Check and print the steps, but change nothing");
    app.add_flag("-y,--yes", run.confirmed, "Do not ask for confirmation on a terminal");
  }
  if (has(kMayLoseData)) {
    app.add_flag("--accept-data-loss", run.accepts_loss,
                 "Go on although data would be lost; --yes does not imply this");
  }
}

absl::Status Context::Parse(CLI::App& app) {
  std::vector<std::string> own = arguments;
  const auto separator = std::ranges::find(own, "--");
  // Without a flag after it, "--" only ends the options.
  if (own.end() - separator > 1 && separator[1].starts_with("--") &&
      app.get_option_no_throw("--config-file") != nullptr) {
    member.member_flags.assign(separator + 1, own.end());
    own.erase(separator, own.end());
  }
  CheckValuesByType(app);
  absl::Status parsed;
  try {
    app.parse(std::vector<std::string>(own.rbegin(), own.rend()));
    if (const CLI::Option* option = FindMisplacedToken(app))
      parsed = UsageError("a join token does not belong in " + option->get_name());
  } catch (const CLI::ParseError& error) {
    wants_help = error.get_exit_code() == 0;
    parsed = UsageError(error.what());
    // The parser may have stopped before it.
    wants_json |= std::ranges::count(own, "--json") > 0 && app.get_option_no_throw("--json");
  }
  const CLI::Option* output = app.get_option_no_throw("--output");
  wants_json |= output != nullptr && std::ranges::count(output->results(), "json") > 0;
  if (wants_json && !wants_help) EnableReport();
  if (app.get_option_no_throw("--dry-run") != nullptr)
    Report().update({{"dryRun", run.dry_run}, {"steps", nlohmann::json::array()}});
  return parsed;
}

absl::Status Context::UsageError(const std::string& text) {
  exit_status = kExitUsage;
  return absl::InvalidArgumentError(absl::StrCat(text, " (see pintle ", name, " --help)"));
}

absl::StatusOr<Installation> Context::FindMemberInsteadOf(const std::string& argument) {
  absl::StatusOr<Installation> found = FindInstallation(member);
  if (found.ok() || member.names_one()) return found;
  return UsageError(absl::StrCat(argument, " is required: ", found.status().message()));
}

absl::StatusOr<Config> Context::FindFiles() const {
  Config bare;
  bare.data_dir = member.data_dir;
  if (!bare.data_dir.empty()) return bare;
  PINTLE_ASSIGN_OR_RETURN(Installation found, FindInstallation(member));
  return std::move(found.config);
}

absl::StatusOr<MemberProcess> Context::FindProcess() const {
  if (!member.names_one()) return MemberProcess::Find("");
  PINTLE_ASSIGN_OR_RETURN(const Config config, FindFiles());
  return MemberProcess::Find(config.data_dir);
}

absl::Status Context::RunProcedure(const Planner& planner) const {
  return PlanAndExecute(FindInstallation(member), *this, planner);
}

absl::Status Context::RunOnProcess(const Planner& planner) const {
  PINTLE_ASSIGN_OR_RETURN(MemberProcess process, FindProcess());
  return PlanAndExecute(InstallationOf(std::move(process)), *this, planner);
}

CLI::Validator Decimal() {
  const auto rewrite = [](std::string& text) -> std::string {
    int64_t number = 0;
    if (!absl::SimpleAtoi(text, &number)) return text + " is not a decimal number";
    text = std::to_string(number);
    return "";
  };
  return CLI::Validator(rewrite, "");
}

CLI::Validator NotEmpty() {
  return {[](const std::string& value) { return value.empty() ? "must not be empty" : ""; }, ""};
}

std::string VariableOrEmpty(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace pintle::server::cli

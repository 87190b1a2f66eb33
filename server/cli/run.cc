#include "server/cli/run.h"

#include <algorithm>
#include <csignal>
#include <cstring>
#include <iostream>

#include "absl/strings/strip.h"
#include "base/advice.h"
#include "base/architecture.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "server/activity/printable.h"
#include "server/cli/command/serve.h"
#include "server/cli/core/report.h"
#include "server/cli/core/terminal.h"
#include "server/cli/help.h"
#include "server/cli/member/procedures.h"
#include "server/etcd/version.h"
#include "server/kube/request/build_commit.h"
#include "server/process/api/embedded_api.h"
#include "server/process/config/flags.h"
#include "server/process/keyring/hidden_tokens.h"
#include "server/process/logging/logging.h"

namespace pintle::server::cli {
namespace {

int PrintText(const std::string& text) {
  std::cout << text;
  return 0;
}

// etcd's four lines, then ours: tools parse the first line.
std::string VersionText() {
  return "etcd Version: " + etcd::ReportedVersion() +
         "\nGit SHA: pintle\nGo Version: none (Pintle is C++)\nGo OS/Arch: linux/" +
         base::kArchitecture + "\nPintle Version: " + kube::BuildCommit() + "\n";
}

std::string ErrorLines(const absl::Status& status) {
  const std::string advice = base::AdviceOf(status);
  // A member's own errors begin with the name that the caller prints too.
  return keyring::WithoutJoinTokens(
      activity::PrintableLines(std::string(absl::StripPrefix(status.message(), "pintle: ")) + "\n" +
                               (advice.empty() ? "" : advice + "\n")));
}

int RunMember(const std::vector<std::string>& flags) {
  OpenEarlyLog();
  const absl::StatusOr<Invocation> invocation = ParseCommandLine(flags, base::ProcessEnvironment());
  // As with etcd, a malformed flag is reported with the usage, and all else in the log.
  if (absl::IsInvalidArgument(invocation.status())) {
    std::cerr << ErrorLines(invocation.status()) << Overview();
    return kExitUsage;
  }
  if (!invocation.ok())
    return LogFailure("failed to verify flags", invocation.status(), spdlog::level::warn);
  if (invocation->kind == Invocation::Kind::kVersion) return PrintText(VersionText());
  if (invocation->kind == Invocation::Kind::kServe)
    return Serve(invocation->config, MakeEmbeddedApi(), {.before_start = PrepareRecovery});
  PrintHelp(std::cout << Overview() << '\n');
  return 0;
}

absl::Status RequireSubcommand(const Command& command, CLI::App& app, Context& context) {
  PINTLE_RETURN_IF_ERROR(context.Parse(*app.allow_extras()));
  std::string text =
      context.arguments.empty() ? "name one of:" : "'" + context.arguments[0] + "' is not one of:";
  for (const Command& each : SubcommandsOf(command)) text += each.name.substr(command.name.size());
  return context.UsageError(text);
}

int RunCommand(const Command& command, std::span<const std::string> arguments) {
  OpenEarlyLog(LogReader::kPerson);
  // A reader of the output that goes away must not interrupt a procedure.
  if ((command.traits & (kUsesTls | kMakesChanges)) != 0) std::signal(SIGPIPE, SIG_IGN);
  Context context{.name = std::string(command.name),
                  .arguments = {arguments.begin(), arguments.end()}};
  CLI::App app;
  app.option_defaults()->group("Flags");
  app.set_help_flag("-h,--help", "Print this text");
  context.AddSharedFlags(app, command.traits);
  absl::Status done = command.function != nullptr ? command.function(app, context)
                                                  : RequireSubcommand(command, app, context);
  if (context.wants_help) return PrintText(HelpOf(command, app));
  done.Update(PrintReport(done));
  if (!done.ok()) std::cerr << "pintle: " << ErrorLines(done);
  if (done.ok() || context.exit_status != 0) return context.exit_status;
  return absl::IsInvalidArgument(done) && (command.traits & kBadInputFails) == 0 ? kExitUsage : 1;
}

int RejectCommand(const std::string& name) {
  std::vector<std::string_view> names = {"help", "version"};
  for (const Command& command : Commands()) names.push_back(command.name);
  std::cerr << "pintle: '" << keyring::WithoutJoinTokens(name)
            << "' is not a valid flag or command";
  if (const std::string_view meant = NearestName(name, names); !meant.empty())
    std::cerr << "; did you mean '" << meant << "'?";
  std::cerr << "\n`pintle help` lists the commands.\n";
  return 1;  // as etcd does
}

}  // namespace

std::vector<std::string> TakeArguments(std::span<char*> words) {
  std::vector<std::string> arguments(words.begin(), words.end());
  // Only these take a token. A member's flags must stay, because commands read them from /proc.
  if (!arguments.empty() && (arguments[0] == "cluster" || arguments[0] == "token")) {
    for (char* word : words) keyring::HideJoinTokens({word, std::strlen(word)});
  }
  return arguments;
}

int RunCommandLine(std::vector<std::string> arguments) {
  const auto has_word = [&] {
    return !arguments.empty() && !arguments[0].empty() && arguments[0][0] != '-';
  };
  if (!has_word()) return RunMember(arguments);
  while (arguments[0] == "help") {
    arguments.erase(arguments.begin());
    if (!has_word()) return PrintText(Overview());
    arguments.emplace_back("--help");
  }
  if (arguments[0] == "version") {
    if (std::ranges::count(arguments, "--json") == 0) return PrintText(VersionText());
    EnableReport();
    Report().update({{"version", kube::BuildCommit()}, {"etcdVersion", etcd::ReportedVersion()}});
    return PrintReport(absl::OkStatus()).ok() ? 0 : 1;
  }
  for (size_t words = std::min<size_t>(2, arguments.size()); words > 0; --words) {
    const std::string name = words == 2 ? arguments[0] + " " + arguments[1] : arguments[0];
    for (const Command& command : Commands()) {
      if (command.name == name) return RunCommand(command, std::span(arguments).subspan(words));
    }
  }
  return RejectCommand(arguments[0]);
}

}  // namespace pintle::server::cli

#include <pwd.h>
#include <unistd.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/random/random.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/advice.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/past_options.h"
#include "server/cli/undo/grpc_store.h"
#include "server/cli/undo/member_api.h"
#include "server/cli/undo/undo_keys.h"
#include "server/cli/undo/undo_objects.h"
#include "server/process/config/flag_setters.h"
#include "server/undo/apply/past_objects.h"

namespace pintle::server::cli {
namespace {

struct UndoArguments {
  PastOptions past;
  std::string kubeconfig;
  std::string timeout = "2m";
  bool overwrites = false;
  bool forces = false;
  bool deletes_created = false;
  std::vector<std::string> only{};
  std::vector<std::string> excluded{};
};

bool IsAgeArgument(const std::string& text) {
  const auto at = [&](absl::Time now) {
    return ParseWhen(text, now).value_or(archive::When()).time;
  };
  return at(absl::UnixEpoch()) != at(absl::UnixEpoch() + absl::Hours(1));
}

std::string ValueToRepeat(const std::string& name, const std::string& value, absl::Time now) {
  if (name == "--user") return value.substr(0, value.find(':'));
  if ((name != "--since" && name != "--until" && name != "--at") || !IsAgeArgument(value))
    return value;
  return archive::TimeText(ParseWhen(value, now).value_or(archive::When()).time.value_or(now));
}

// Without passwords, and without --yes: another plan needs another look.
std::vector<undo::UndoRequest::Argument> ArgumentsToRepeat(const CLI::App& app, absl::Time now) {
  std::vector<undo::UndoRequest::Argument> repeated;
  for (const CLI::Option* option : app.get_options()) {
    const std::string name = option->get_name();
    if (name == "--yes" || name == "--json" || name == "--output" || name == "--password") continue;
    for (const std::string& value : option->results()) {
      const std::string& variable = option->get_envname();
      if (!variable.empty() && VariableOrEmpty(variable.c_str()) == value) continue;
      std::string text = base::ShellWord(ValueToRepeat(name, value, now));
      if (option->get_expected_min() == 0) {
        text = value == "true" ? name : absl::StrCat(name, "=", text);
      } else if (option->nonpositional()) {
        text = absl::StrCat(name == "--namespace" ? "-n" : name, " ", text);
      }
      repeated.insert(option->nonpositional() ? repeated.end() : repeated.begin(), {name, text});
    }
  }
  return repeated;
}

absl::Status SplitObjectPatterns(std::vector<std::string>& patterns) {
  if (!patterns.empty()) patterns = absl::StrSplit(absl::StrJoin(patterns, ","), ',');
  for (const std::string& pattern : patterns) {
    if (!undo::Target::OfObjects(pattern, "").ok())
      return absl::InvalidArgumentError(
          "--only and --exclude take TYPE or TYPE/NAME, or with --prefix, a longer prefix");
  }
  return absl::OkStatus();
}

absl::StatusOr<undo::UndoRequest> UndoRequestOf(const UndoArguments& arguments,
                                                const CLI::App& app) {
  const absl::Time now = absl::Now();
  undo::UndoRequest request{.only = arguments.only,
                            .excluded = arguments.excluded,
                            .forces = arguments.forces,
                            .deletes_created = arguments.deletes_created,
                            .arguments = ArgumentsToRepeat(app, now),
                            .member_flags = arguments.past.context.member.member_flags};
  PINTLE_ASSIGN_OR_RETURN(request.selection, SelectionOf(arguments.past, now));
  const undo::ChangeSelection& selection = request.selection;
  request.overwrites = arguments.overwrites || !selection.command.empty();
  if (!selection.command.empty() && !arguments.past.at.empty())
    return absl::InvalidArgumentError("a command's ID takes no --at");
  if (!selection.has_window() && !arguments.past.until.empty())
    return absl::InvalidArgumentError("--until needs --since");
  if (!arguments.past.at.empty()) {
    PINTLE_ASSIGN_OR_RETURN(request.at, ParseWhen(arguments.past.at, now));
  }
  if (!selection.names_keys()) {
    PINTLE_RETURN_IF_ERROR(SplitObjectPatterns(request.only));
    PINTLE_RETURN_IF_ERROR(SplitObjectPatterns(request.excluded));
  }
  if (selection.has_window()) return request;
  if (!selection.authors.empty() && !request.at)
    return absl::InvalidArgumentError("--by needs --since, as in --since 10m");
  if (selection.targets.empty() ||
      (request.target().is_objects() && !request.target().is_single())) {
    return absl::InvalidArgumentError(
        "name a command's ID, one object (TYPE/NAME), --etcd-key or --prefix, or select changes "
        "with --since");
  }
  return request;
}

// The person behind a member's own credentials.
std::string NameOfOperator() {
  const passwd* const user = getpwuid(getuid());
  const std::string name = getuid() == 0 ? VariableOrEmpty("SUDO_USER") : "";
  return !name.empty() ? name : user != nullptr ? user->pw_name : absl::StrCat("uid-", getuid());
}

// An undo is a command like kubectl's, which `pintle history` shows and `pintle undo` takes.
net::Headers HeadersOfCommand() {
  net::Headers headers;
  headers.Add(replica::kSessionHeader,
              absl::StrCat(absl::Hex(absl::Uniform<uint64_t>(absl::BitGen()))));
  headers.Add(replica::kCommandHeader, "pintle undo");
  return headers;
}

class UndoRun {
 public:
  UndoRun(const UndoArguments& arguments, undo::UndoRequest& request,
          const std::optional<Installation>& member, Past& past, UndoReport& report)
      : arguments_(arguments),
        options_(arguments.past),
        request_(request),
        member_(member),
        past_(past),
        report_(report) {}

  absl::Status Run(absl::Duration timeout) {
    const undo::ChangeSelection& selection = request_.selection;
    // Then the cluster and the selected changes tell whether objects or plain keys are meant.
    const bool may_be_keys = selection.targets.empty() && selection.name_space.empty() &&
                             selection.keys.is_default() && arguments_.kubeconfig.empty() &&
                             request_.only.empty() && request_.excluded.empty();
    if (selection.names_keys() || (may_be_keys && !options_.context.endpoint.empty()))
      return OfKeys();
    const bool reaches_member =
        ChooseCluster(arguments_.kubeconfig, "KUBECONFIG", member_ && HasUsableApi(*member_));
    absl::StatusOr<HttpApi> api = reaches_member && member_
                                      ? ApiOfMember(*member_, NameOfOperator())
                                      : HttpApi::OfKubeconfig(arguments_.kubeconfig);
    if (absl::IsUnauthenticated(api.status())) return api.status();
    if (!api.ok())
      return may_be_keys && VariableOrEmpty("KUBECONFIG").empty() ? OfKeys() : api.status();
    // With etcd's passwords, an API without authentication serves no one.
    if (may_be_keys && reaches_member &&
        absl::IsPermissionDenied(api->Revision("default").status()))
      return OfKeys();
    PINTLE_ASSIGN_OR_RETURN(const undo::ObjectDecoder decoder,
                            OpenDecoder(options_.encryption_file, selection.keys));
    api->set_headers(HeadersOfCommand());
    const auto objects = std::make_shared<undo::ObjectPlan>(request_);
    PINTLE_ASSIGN_OR_RETURN(const bool has_objects, AddPastObjects(past_, decoder, *api, *objects));
    if (!has_objects && may_be_keys) return OfKeys();
    PINTLE_RETURN_IF_ERROR(PlanObjectUndo(objects, timeout, *api, report_));
    const absl::Status executed = ExecutePlan();
    report_.has_written = api->has_written();
    PINTLE_RETURN_IF_ERROR(executed);
    PINTLE_RETURN_IF_ERROR(objects->unreadable);
    return Conclude("The controllers now start what these objects describe.");
  }

 private:
  absl::Status ExecutePlan() {
    report_.plan.is_dangerous = !report_.plan.steps.empty();
    return Execute(report_.plan, options_.context.run);
  }

  absl::Status Conclude(const std::string& after_writes) const {
    if (options_.context.run.dry_run && !report_.plan.steps.empty()) return absl::OkStatus();
    const undo::UndoOutcome outcome = report_.Outcome();
    Say(outcome.Summary(report_.has_written, after_writes));
    return outcome.CheckReversesSomething(report_.has_written);
  }

  // True: this machine's member.
  bool ChooseCluster(const std::string& flag, const char* variable, bool member_serves) {
    const bool is_named = options_.context.member.names_one();
    request_.names_cluster = !flag.empty();
    if (!member_ || !member_serves || !flag.empty() ||
        !(is_named || VariableOrEmpty(variable).empty()))
      return false;
    request_.names_cluster = is_named || options_.source.from == member_->config.archive.url;
    return true;
  }

  absl::Status OfKeys() {
    if (request_.selection.targets.empty())
      request_.selection.targets = {undo::Target::OfKey("", /*is_prefix=*/true)};
    ChooseCluster(options_.context.endpoint, "ETCDCTL_ENDPOINTS", /*member_serves=*/true);
    PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> live,
                            ConnectToLiveStore(options_, member_));
    if (live == nullptr)
      return absl::InvalidArgumentError(
          "name the cluster with --endpoint, or for objects with --kubeconfig");
    net::Headers metadata = HeadersOfCommand();
    metadata.Add(replica::kOperatorHeader, NameOfOperator());
    live->AddMetadata(metadata);
    GrpcStore store(*live);
    PINTLE_RETURN_IF_ERROR(PlanKeyUndo(past_, request_, store, report_));
    const absl::Status executed = ExecutePlan();
    report_.has_written = store.has_written();
    PINTLE_RETURN_IF_ERROR(executed);
    return Conclude("The keys have new revisions.");
  }

  const UndoArguments& arguments_;
  const PastOptions& options_;
  undo::UndoRequest& request_;
  const std::optional<Installation>& member_;
  Past& past_;
  UndoReport& report_;
};

absl::Status RunUndo(UndoArguments& arguments, undo::UndoRequest& request, UndoReport& report) {
  PastOptions& past = arguments.past;
  PINTLE_ASSIGN_OR_RETURN(const absl::Duration timeout, ParseGoDuration(arguments.timeout));
  PINTLE_ASSIGN_OR_RETURN(const auto member, CompleteSource(past, /*may_be_store=*/true));
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Past> source, OpenPast(past.source));
  absl::Status done = UndoRun(arguments, request, member, *source, report).Run(timeout);
  const bool has_age =
      IsAgeArgument(past.since) || IsAgeArgument(past.until) || IsAgeArgument(past.at);
  if (!absl::IsAborted(done) || !has_age) return done;
  return base::WithAdvice(
      done, absl::StrCat(base::AdviceOf(done),
                         "\nAn age moves with the clock. For the same selection, run: ",
                         request.Again({}, "")));
}

}  // namespace

absl::Status UndoCommand(CLI::App& app, Context& context) {
  UndoArguments arguments{.past = {context}};
  PastOptions& past = arguments.past;
  AddSelectionOptions(app, past,
                      "A command's ID from `pintle history`, or TYPE/NAME as for kubectl");
  AddAtOption(app, past, "just before the deletion began");
  app.get_option("--at")->excludes("--since");
  AddOption(app, "--only TYPE[/NAME]", arguments.only,
            "Only these objects of the plan, with their dependents; for keys, a prefix")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  AddOption(app, "--exclude TYPE[/NAME]", arguments.excluded,
            "Not these; both flags can be repeated")
      ->allow_extra_args(false)
      ->check(NotEmpty());
  app.add_flag("--overwrite", arguments.overwrites,
               "Also reverse edits, and replace what exists and differs");
  app.add_flag("--force-conflicts", arguments.forces,
               "Also reverse the fields that others have changed since");
  app.add_flag("--delete-created", arguments.deletes_created,
               "Delete what the selected changes have created");
  AddOption(app, "--kubeconfig FILE", arguments.kubeconfig,
            "The cluster to restore objects into (default: KUBECONFIG, or this machine's member)")
      ->check(NotEmpty());
  AddOption(app, "--timeout DURATION", arguments.timeout,
            "How long to wait for webhooks, and for a deletion to end")
      ->capture_default_str();
  AddOutputOption(app, past);
  AddEncryptionOption(app, past);
  AddSourceOptions(app, past);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(undo::UndoRequest request, UndoRequestOf(arguments, app));
  UndoReport report(request);
  absl::Status done = RunUndo(arguments, request, report);
  report.AddToReport(done);
  return done;
}

}  // namespace pintle::server::cli

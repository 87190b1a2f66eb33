// pintle upgrade check: what this release would reject or read differently, on a member that still
// runs an earlier one.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/error_list.h"
#include "base/status_macros.h"
#include "server/cli/client/survey.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/terminal.h"
#include "server/cli/undo/member_api.h"
#include "server/cli/upgrade/differences.h"
#include "server/cli/upgrade/level_check.h"
#include "server/cli/upgrade/member_check.h"
#include "server/cli/upgrade/store_probe.h"
#include "server/cli/upgrade/workload_check.h"
#include "server/process/config/api_urls.h"
#include "server/process/keyring/hidden_tokens.h"

namespace pintle::server::cli {
namespace {

void PrintUpgradeFinding(const char* label, const absl::Status& finding) {
  const std::string text = keyring::WithoutJoinTokens(std::string(finding.message()));
  const std::string advice = keyring::WithoutJoinTokens(base::AdviceOf(finding));
  Report()["findings"].push_back({{"level", label}, {"text", text}, {"advice", advice}});
  Say(absl::StrCat(label, ": ", text));
  if (!advice.empty()) Say("  " + advice);
}

absl::StatusOr<Survey> SurveyRunningCluster(const Installation& member) {
  PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(member, {}));
  return SurveyOwnCluster(member, connector);
}

// A stopped member passes, because an upgrade of all members at once works from any release.
absl::Status CheckClusterLevel(const Installation& member) {
  if (!IsMemberRunning(member)) {
    Say("Feature level not checked: the member is not running.");
    return absl::OkStatus();
  }
  const absl::StatusOr<Survey> survey = SurveyRunningCluster(member);
  if (!survey.ok() || survey->Newest() == nullptr) {
    PrintUpgradeFinding("note", Obstacle("the feature level was not checked: no member responds",
                                         "make sure that `pintle status` shows level 6 or above"));
    return absl::OkStatus();
  }
  const absl::Status allowed = CheckLevelAllowsUpgrade(*survey);
  if (!allowed.ok()) PrintUpgradeFinding("rejected", allowed);
  return allowed;
}

absl::Status CheckMemberSettings(Installation& member, ReleaseNumber from) {
  // The loaders log what the running member has logged already.
  spdlog::set_level(spdlog::level::off);
  absl::Status errors = ReviewSettings(member);
  base::AddErrors(errors, ReviewFiles(member));
  size_t problems = 0;
  for (const absl::Status& error : base::ErrorsOf(errors)) {
    PrintUpgradeFinding("rejected", error);
    ++problems;
  }
  for (const ReadingChange& change : ReadingChangesOf(member, from)) {
    PrintUpgradeFinding(change.is_harmless ? "note" : "changed", change.what);
    if (!change.is_harmless) ++problems;
  }
  if (from > ReleaseNumber{} && from < ReleaseNumber{1, 3, 0}) {
    PrintUpgradeFinding("note", Obstacle("the changes of release 1.3.0 were not checked",
                                         "run `pintle upgrade check` of that release too"));
  }
  if (problems > 0) {
    return Obstacle(absl::StrCat("this release rejects or reads differently ", problems,
                                 " of the member's settings and files"),
                    "Correct them and run this check again, before you restart the member.");
  }
  Say(absl::StrCat("Settings checked: this release accepts those of member ", member.config.name,
                   ", and their files."));
  return absl::OkStatus();
}

absl::Status CheckWorkloadsOfMember(const Installation& member) {
  const auto skip = [](const std::string& reason) {
    Say("Workloads not checked: " + reason + ".");
    return absl::OkStatus();
  };
  if (member.config.api_listen_urls.empty()) return skip("no Kubernetes API is configured");
  if (!IsMemberRunning(member)) return skip("the member is not running; use --kubeconfig");
  if (HasImpliedApi(member.config)) {
    const absl::StatusOr<bool> has_objects = StoreHasObjects(member);
    if (has_objects.ok() && !*has_objects) return skip("the store has no Kubernetes objects");
  }
  if (!HasUsableApi(member)) {
    return Obstacle("the workloads were not checked: the member has no keyring for its API",
                    "Use --kubeconfig, or --skip-workloads.");
  }
  PINTLE_ASSIGN_OR_RETURN(HttpApi api, ApiOfMember(member, "pintle-upgrade"));
  return CheckAllWorkloads(api);
}

}  // namespace

absl::Status UpgradeCheckCommand(CLI::App& app, Context& context) {
  std::string kubeconfig, from = "0.0.0";
  bool skips_workloads = false;
  CLI::Option* cluster =
      AddOption(app, "--kubeconfig FILE", kubeconfig,
                "The cluster whose workloads to check (default: KUBECONFIG, or the member's)")
          ->check(NotEmpty());
  app.add_flag("--skip-workloads", skips_workloads, "Check only the member's settings and files")
      ->excludes(cluster);
  AddOption(app, "--from RELEASE", from,
            "The release that the member runs, such as 1.3.0 (default: any earlier one)");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  Report()["findings"] = nlohmann::json::array();
  const std::optional<ReleaseNumber> release = ParseReleaseNumber(from);
  if (!release) return context.UsageError("--from must be a release such as 1.3.0");
  const bool has_kubeconfig =
      !skips_workloads && (!kubeconfig.empty() ||
                           (!context.member.names_one() && !VariableOrEmpty("KUBECONFIG").empty()));
  context.member.may_be_invalid = true;
  absl::StatusOr<Installation> member = FindInstallation(context.member);
  if (!member.ok() && context.member.names_one()) return member.status();
  if (!member.ok() && !has_kubeconfig) return context.FindMemberInsteadOf("--kubeconfig").status();
  // Its path is relative to this directory, which the check of the settings leaves.
  std::optional<absl::StatusOr<HttpApi>> api;
  if (has_kubeconfig) api.emplace(HttpApi::OfKubeconfig(kubeconfig));

  absl::Status settings;
  if (member.ok()) {
    settings = CheckMemberSettings(*member, *release);
    settings.Update(CheckClusterLevel(*member));
  } else {
    Say(absl::StrCat("Settings not checked: ", member.status().message(), "."));
  }
  if (skips_workloads) return settings;
  const absl::Status workloads = !api        ? CheckWorkloadsOfMember(*member)
                                 : api->ok() ? CheckAllWorkloads(**api)
                                             : api->status();
  if (settings.ok()) return workloads;
  if (!workloads.ok()) {
    RecordLine("warnings", std::string(workloads.message()));
    Note(absl::StrCat("pintle: ", workloads.message()));
  }
  return settings;
}

}  // namespace pintle::server::cli

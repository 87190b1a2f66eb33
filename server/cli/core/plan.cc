#include "server/cli/core/plan.h"

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/cli/core/report.h"
#include "server/cli/core/terminal.h"

namespace pintle::server::cli {
namespace {

std::string QuestionAbout(const Plan& plan) {
  std::string text = "This will:\n";
  for (const Step& step : plan.steps) absl::StrAppend(&text, "  - ", step.description, "\n");
  return text + "Continue?";
}

}  // namespace

absl::Status RefuseLosses(const std::vector<Loss>& losses) {
  if (losses.empty()) return absl::OkStatus();
  std::string text;
  std::string advice;
  for (const Loss& loss : losses) {
    absl::StrAppend(&text, text.empty() ? "" : "; also, ", loss.text);
    absl::StrAppend(&advice, loss.advice, "\n");
  }
  return Obstacle(text,
                  advice + "Nothing was changed. To go on regardless, add --accept-data-loss.");
}

absl::Status Execute(const Plan& plan, RunOptions options) {
  if (!options.accepts_loss) PINTLE_RETURN_IF_ERROR(RefuseLosses(plan.losses));
  if (options.dry_run) Say("Dry run: nothing is changed.");
  for (const std::string& warning : plan.warnings) PrintWarning(warning);
  for (const Loss& loss : plan.losses) Say("accepted: " + loss.text);
  if (plan.is_dangerous && !options.dry_run && !options.confirmed && !Confirm(QuestionAbout(plan)))
    return absl::CancelledError("not confirmed; nothing was changed");
  size_t number = 0;
  for (const Step& step : plan.steps) {
    Say(absl::StrCat("[", ++number, "/", plan.steps.size(), "] ", step.description));
    if (!options.dry_run) Report()["changed"] = true;
    const absl::Status done = options.dry_run ? absl::OkStatus() : step.run();
    Report()["steps"].push_back(
        {{"description", step.description}, {"done", done.ok() && !options.dry_run}});
    if (done.ok()) continue;
    const std::string advice = base::AdviceOf(done);
    return base::WithAdvice(
        absl::AbortedError(done.message()),
        advice + (advice.empty() ? "" : "\n") + "Run the same command again to continue.");
  }
  if (options.dry_run && !plan.steps.empty()) return absl::OkStatus();
  for (const std::string& note : plan.notes) Say(note);
  return absl::OkStatus();
}

void PrintProgress(const std::string& text) { Say("      " + text); }

void PrintWarning(const std::string& text) {
  Say("warning: " + text);
  RecordLine("warnings", text);
}

}  // namespace pintle::server::cli

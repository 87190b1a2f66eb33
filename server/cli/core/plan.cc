#include "server/cli/core/plan.h"

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "server/cli/core/terminal.h"

namespace pintle::server::cli {
namespace {

std::string QuestionAbout(const Plan& plan) {
  std::string text = "This will:\n";
  for (const Step& step : plan.steps) absl::StrAppend(&text, "  - ", step.description, "\n");
  return text + "Continue?";
}

}  // namespace

absl::Status Execute(const Plan& plan, RunOptions options) {
  if (options.dry_run) Say("Dry run: nothing is changed.");
  for (const std::string& warning : plan.warnings) Say("warning: " + warning);
  if (plan.is_dangerous && !options.dry_run && !options.confirmed && !Confirm(QuestionAbout(plan)))
    return absl::CancelledError("not confirmed; nothing was changed");
  size_t number = 0;
  for (const Step& step : plan.steps) {
    Say(absl::StrCat("[", ++number, "/", plan.steps.size(), "] ", step.description));
    const absl::Status done = options.dry_run ? absl::OkStatus() : step.run();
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

}  // namespace pintle::server::cli

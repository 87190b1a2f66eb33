#include "server/operations/plan.h"

#include <iostream>

#include "base/advice.h"

namespace pintle::server::operations {

absl::Status Execute(const Plan& plan, bool dry_run) {
  if (dry_run) std::cout << "Dry run: nothing is changed.\n";
  size_t number = 0;
  for (const Step& step : plan.steps) {
    std::cout << '[' << ++number << '/' << plan.steps.size() << "] " << step.description << '\n'
              << std::flush;
    const absl::Status done = dry_run ? absl::OkStatus() : step.run();
    if (done.ok()) continue;
    const std::string advice = base::AdviceOf(done);
    return base::WithAdvice(
        absl::AbortedError(done.message()),
        advice + (advice.empty() ? "" : "\n") + "Run the same command again to continue.");
  }
  if (dry_run && !plan.steps.empty()) return absl::OkStatus();
  for (const std::string& note : plan.notes) std::cout << note << '\n';
  return absl::OkStatus();
}

void PrintProgress(const std::string& text) { std::cout << "      " << text << '\n' << std::flush; }

absl::Status Obstacle(const std::string& what, const std::string& advice) {
  return base::WithAdvice(absl::FailedPreconditionError(what), advice);
}

}  // namespace pintle::server::operations

// Plan: the steps that a procedure still has to take. Making a plan changes nothing.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/health/finding.h"

namespace pintle::server::cli {

struct Step {
  std::string description;  // in the imperative
  std::function<absl::Status()> run;
};

// Data that the steps would lose. What they only set aside is not lost.
struct Loss {
  std::string text;
  std::string advice;  // how to avoid it
};

struct Plan {
  std::vector<std::string> warnings;  // before the steps
  std::vector<Step> steps;
  std::vector<std::string> notes;  // after them
  bool is_dangerous = false;       // on a terminal, it must be confirmed
  std::vector<Loss> losses{};      // unless they are accepted, nothing runs
};

struct RunOptions {
  bool dry_run = false;
  bool confirmed = false;
  bool accepts_loss = false;
};

// FAILED_PRECONDITION, with the advice and the flag that accepts the losses. OK if there are none.
absl::Status RefuseLosses(const std::vector<Loss>& losses);

// Prints each step and, unless it is a dry run, runs it. Stops at the first error. For the report
// (report.h), a step has changed something once it has begun.
absl::Status Execute(const Plan& plan, RunOptions options);

// A line of progress within a step.
void PrintProgress(const std::string& text);
// A warning among the steps.
void PrintWarning(const std::string& text);

using health::Obstacle;

}  // namespace pintle::server::cli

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

struct Plan {
  std::vector<std::string> warnings;  // before the steps
  std::vector<Step> steps;
  std::vector<std::string> notes;  // after them
  bool is_dangerous = false;       // on a terminal, it must be confirmed
};

struct RunOptions {
  bool dry_run = false;
  bool confirmed = false;
};

// Prints each step and, unless it is a dry run, runs it. Stops at the first error.
absl::Status Execute(const Plan& plan, RunOptions options);

// A line of progress within a step.
void PrintProgress(const std::string& text);

using health::Obstacle;

}  // namespace pintle::server::cli

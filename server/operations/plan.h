// Plan: the steps that a procedure still has to take. Making a plan changes nothing.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace pintle::server::operations {

struct Step {
  std::string description;  // in the imperative
  std::function<absl::Status()> run;
};

struct Plan {
  std::vector<Step> steps;
  std::vector<std::string> notes;  // for the operator, after the steps
};

// Prints each step and, unless `dry_run`, runs it. Stops at the first error.
absl::Status Execute(const Plan& plan, bool dry_run);

// A line of progress within a step.
void PrintProgress(const std::string& text);

// FAILED_PRECONDITION, for a check that fails.
absl::Status Obstacle(const std::string& what, const std::string& advice);

}  // namespace pintle::server::operations

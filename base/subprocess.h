// Runs another program, without a shell, and waits for its output. Blocks; any thread.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace pintle::base {

struct Program {
  std::vector<std::string> arguments;  // the first is looked up in this process's PATH
  // "NAME=value"; a later one overrides an earlier one. nullopt: this process's.
  std::optional<std::vector<std::string>> environment{};
  absl::Duration timeout = absl::InfiniteDuration();
  size_t max_output_bytes = size_t{16} << 20;
  // True: it shares this process's terminal, input and standard error. False: it has no input, the
  // end of its standard error is quoted if it fails, and its children are killed with it.
  bool is_interactive = false;
  bool reads_input = true;      // false: it has no input even if it is interactive
  std::optional<uid_t> user{};  // needs root
  const std::atomic<bool>* is_cancelled = nullptr;
};

// This process's variables, as "NAME=value".
std::vector<std::string> ProcessEnvironment();

// Returns its standard output, which no error quotes. It inherits no other files, and no blocked or
// ignored signals. NOT_FOUND: there is no such program. FAILED_PRECONDITION: it has failed.
// DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, CANCELLED: it was killed.
absl::StatusOr<std::string> RunProgram(Program program);

}  // namespace pintle::base

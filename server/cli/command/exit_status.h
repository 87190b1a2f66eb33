// How the commands that use a keyring end.
#pragma once

#include <cstdio>
#include <string>

#include "absl/status/status.h"
#include "base/advice.h"
#include "server/cli/command/parse_tool.h"

namespace pintle::server::cli {

// Prints the error, if there is one, and returns the exit status.
inline int Finish(const absl::Status& done) {
  if (done.ok()) return 0;
  std::fprintf(stderr, "pintle: %s\n", std::string(done.message()).c_str());
  if (const std::string advice = base::AdviceOf(done); !advice.empty())
    std::fprintf(stderr, "%s\n", advice.c_str());
  return absl::IsInvalidArgument(done) ? kExitUsage : 1;
}

}  // namespace pintle::server::cli

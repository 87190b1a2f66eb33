// The table of commands. Dispatch and help come from it, and through help, the manual pages and
// shell completion (deploy/install/manual.py).
#pragma once

#include <span>
#include <string_view>

#include "server/cli/command/context.h"

namespace pintle::server::cli {

struct Command {
  std::string_view name{};              // one word or two
  CommandFunction* function = nullptr;  // null: it only has subcommands
  int traits = 0;
  std::string_view summary;
  std::string_view examples{};  // a line of arguments for each
  std::string_view details{};
  std::string_view exit_statuses = "0 success, 1 failure, 2 usage error";
};

// In the order of `pintle help`. A row without a name is a heading.
std::span<const Command> Commands();

}  // namespace pintle::server::cli

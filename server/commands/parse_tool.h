// How the commands read their arguments.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>

namespace pintle::server::commands {

inline constexpr int kExitUsage = 2;

// The exit status when there is nothing more to do: help was asked for, or the arguments are wrong;
// either has been said.
inline std::optional<int> ParseTool(CLI::App& app, int argc, char** argv) {
  try {
    app.parse(argc, argv);
  } catch (const CLI::CallForHelp& help) {
    return app.exit(help);
  } catch (const CLI::ParseError& error) {
    app.exit(error);
    return kExitUsage;
  }
  return std::nullopt;
}

}  // namespace pintle::server::commands

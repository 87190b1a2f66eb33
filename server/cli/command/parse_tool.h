// How the commands read their arguments.
#pragma once

#include <CLI/CLI.hpp>
#include <iostream>
#include <optional>
#include <utility>

namespace pintle::server::cli {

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
    if (argc > 1 && app.get_require_subcommand_min() > 0 && app.get_subcommands().empty()) {
      std::cerr << "'" << argv[1] << "' is not one of:";
      for (const CLI::App* verb : std::as_const(app).get_subcommands({}))
        std::cerr << ' ' << verb->get_name();
      std::cerr << '\n';
    }
    return kExitUsage;
  }
  return std::nullopt;
}

}  // namespace pintle::server::cli

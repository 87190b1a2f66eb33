#include "server/commands/rollback_main.h"

#include <CLI/CLI.hpp>
#include <iostream>
#include <optional>
#include <string>

#include "base/status_macros.h"
#include "server/commands/parse_tool.h"
#include "server/takeover/rollback.h"

namespace pintle::server::commands {
namespace {

absl::Status RunRollback(const takeover::Place& place, bool dry_run) {
  const auto files = storage::MakePosixFileSystem();
  if (dry_run) {
    PINTLE_RETURN_IF_ERROR(takeover::CheckRollBack(*files, place));
    std::cout << place.data_dir << " can be rolled back\n";
    return absl::OkStatus();
  }
  PINTLE_ASSIGN_OR_RETURN(const std::string previous, takeover::RollBack(*files, place));
  std::cout << place.data_dir << " is now an etcd data directory; the previous files are in "
            << previous
            << "\n"
               "Roll back every member, change the files' owner to etcd's user, then start etcd.\n";
  return absl::OkStatus();
}

}  // namespace

int RollbackMain(int argc, char** argv) {
  CLI::App app(
      "Converts a member's data directory to etcd's format, including all writes. Stop all members "
      "first, then run it on each. Exit status: 0 success, 1 failure, 2 usage error.",
      "pintle rollback");
  takeover::Place place;
  bool dry_run = false;
  app.add_option("--data-dir", place.data_dir, "The member's --data-dir")
      ->required()
      ->check(CLI::ExistingDirectory.description(""));
  app.add_option("--wal-dir", place.wal_dir, "The member's --wal-dir, if it has one");
  app.add_flag("--dry-run", dry_run, "Convert the data, then discard the result");
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  const absl::Status done = RunRollback(place, dry_run);
  if (!done.ok()) std::cerr << "pintle: " << done.message() << '\n';
  return done.ok() ? 0 : 1;
}

}  // namespace pintle::server::commands

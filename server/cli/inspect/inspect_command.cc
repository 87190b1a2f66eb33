#include <iostream>
#include <sstream>

#include "absl/strings/str_split.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/cli/command/functions.h"
#include "server/cli/inspect/inspect.h"
#include "server/storage/layout.h"

namespace pintle::server::cli {
namespace {

absl::Status RunInspector(CLI::App& app, Context& context, decltype(inspect::InspectWal) inspector,
                          const inspect::InspectOptions& options, const char* about_path) {
  const bool of_member = inspector != inspect::InspectSnapshot;
  std::string path;
  AddOption(app, "PATH", path, about_path)->check(NotEmpty())->required(!of_member);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  if (!path.empty() && context.member.names_one())
    return context.UsageError("give either PATH or a member");
  if (path.empty()) path = context.member.data_dir;
  if (path.empty()) {
    PINTLE_ASSIGN_OR_RETURN(const Installation member, context.FindMemberInsteadOf("PATH"));
    path = member.config.data_dir;
  }
  const auto files = storage::MakePosixFileSystem();
  const storage::Layout layout = storage::Locate(*files, {path, ""});
  if (layout.kind == storage::DataKind::kEtcd) {
    return Obstacle(path + " holds etcd's data",
                    "Run `pintle inspect snapshot " +
                        base::ShellWord(path + storage::kEtcdDatabasePath) + "`.");
  }
  std::ostringstream text;
  const absl::StatusOr<bool> intact =
      inspector(*files, path, options, context.wants_json ? text : std::cout);
  const std::vector<std::string> lines = absl::StrSplit(text.str(), '\n', absl::SkipEmpty());
  Report().update({{"path", path}, {"intact", intact.value_or(false)}, {"lines", lines}});
  context.exit_status = intact.value_or(false) ? 0 : 1;
  return context.exit_status == 0 || layout.finished.ok() ? intact.status() : layout.finished;
}

void AddLimitOption(CLI::App& app, inspect::InspectOptions& options, const char* help) {
  AddOption(app, "--limit N", options.limit, help)
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
}

}  // namespace

absl::Status InspectWalCommand(CLI::App& app, Context& context) {
  inspect::InspectOptions options;
  app.add_flag("--entries", options.entries, "Show every entry and every stamp of the clock");
  return RunInspector(app, context, inspect::InspectWal, options,
                      "Data directory, WAL directory or .wal file (default: the member's)");
}

absl::Status InspectStoreCommand(CLI::App& app, Context& context) {
  inspect::InspectOptions options;
  AddLimitOption(app, options, "Maximum number of keys to show; 0: all");
  AddOption(app, "--prefix PREFIX", options.prefix, "Show only keys with this prefix");
  return RunInspector(app, context, inspect::InspectStore, options,
                      "Data directory, or a store-<n> directory (default: the member's)");
}

absl::Status InspectSnapshotCommand(CLI::App& app, Context& context) {
  inspect::InspectOptions options;
  AddLimitOption(app, options, "Maximum number of items to show per bucket; 0: all");
  return RunInspector(app, context, inspect::InspectSnapshot, options,
                      "Pintle or etcd snapshot file, or etcd's member/snap/db");
}

}  // namespace pintle::server::cli

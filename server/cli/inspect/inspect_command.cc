#include "server/cli/inspect/inspect_command.h"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <iostream>

#include "server/cli/command/parse_tool.h"
#include "server/cli/inspect/inspect.h"

namespace pintle::server::cli {
namespace {

constexpr char kAboutInspect[] =
    "Inspects a member's files. It is read-only and takes no lock, so concurrent writes by a\n"
    "running member can look like corruption.\n"
    "Exit status: 0 intact, 1 corrupt or unreadable, 2 usage error.";

CLI::App* AddVerb(CLI::App& app, const char* name, const char* about, std::string& path,
                  const char* what) {
  CLI::App* verb = app.add_subcommand(name, about);
  verb->add_option("path", path, what)->required();
  return verb;
}

}  // namespace

int InspectMain(int argc, char** argv) {
  CLI::App app(kAboutInspect, "pintle inspect");
  app.require_subcommand(1);
  std::string path;
  inspect::InspectOptions options;
  CLI::App* wal = AddVerb(
      app, "wal",
      "Show the WAL: segments, writes, hard state, and the location and effect of any corruption",
      path, "Data directory, WAL directory, or a single .wal file");
  wal->add_flag("--entries", options.entries, "Show every entry: index, term, kind, size");
  CLI::App* store =
      AddVerb(app, "store",
              "Show the store: metadata, counts, revision, Raft index, keys, and any corrupt keys",
              path, "Data directory, or a store-<n> directory");
  store->add_option("--limit", options.limit, "Maximum number of keys to show; 0: all")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  store->add_option("--prefix", options.prefix, "Show only keys with this prefix");
  CLI::App* snapshot =
      AddVerb(app, "snapshot",
              "Show a snapshot file: buckets, records, leases, members, and any corrupt pages",
              path, "Pintle or etcd snapshot file, or etcd's member/snap/db");
  snapshot
      ->add_option("--limit", options.limit, "Maximum number of items to show per bucket; 0: all")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  if (const std::optional<int> ended = ParseTool(app, argc, argv)) return *ended;
  const auto files = storage::MakePosixFileSystem();
  const absl::StatusOr<bool> intact =
      wal->parsed()     ? inspect::InspectWal(*files, path, options, std::cout)
      : store->parsed() ? inspect::InspectStore(*files, path, options, std::cout)
                        : inspect::InspectSnapshot(*files, path, options, std::cout);
  if (!intact.ok()) {
    std::fprintf(stderr, "pintle: %s\n", std::string(intact.status().message()).c_str());
    return 1;
  }
  return *intact ? 0 : 1;
}

}  // namespace pintle::server::cli

#include "server/cli/past/archive_command.h"

#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/cli/command/exit_status.h"
#include "server/cli/core/terminal.h"
#include "server/cli/past/archive_listing.h"
#include "server/cli/past/export.h"
#include "server/cli/past/past_options.h"
#include "server/cli/past/serve.h"
#include "server/cli/past/verify.h"

namespace pintle::server::cli {
namespace {

struct ArchiveArguments {
  PastOptions past;
  std::string file;
  bool is_offline = false;
  ServeOptions serve;
};

absl::Status RunArchiveList(const PastSource& source) {
  PINTLE_ASSIGN_OR_RETURN(const auto files, OpenArchiveFiles(source));
  PINTLE_ASSIGN_OR_RETURN(const std::vector<archive::Series> all,
                          archive::ListArchive(files->bucket()));
  std::cout << ArchiveTable(all);
  return absl::OkStatus();
}

absl::Status RunArchiveVerb(const std::string& verb, ArchiveArguments& arguments) {
  PINTLE_ASSIGN_OR_RETURN(const archive::When when, ParseWhen(arguments.past.at, absl::Now()));
  PINTLE_ASSIGN_OR_RETURN(const auto member, CompleteSource(arguments.past));
  const PastSource& source = arguments.past.source;
  if (verb == "list") return RunArchiveList(source);
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Past> past, Past::Open(source));
  if (past->is_backup() && verb != "serve")
    return absl::InvalidArgumentError(source.from + " is a backup file, not an archive");
  if (verb == "verify") {
    std::shared_ptr<Client> live;
    if (!arguments.is_offline) {
      PINTLE_ASSIGN_OR_RETURN(live, ConnectToLiveStore(arguments.past, member));
    }
    return VerifyArchive(*past, live.get());
  }
  PINTLE_ASSIGN_OR_RETURN(const archive::Moment moment, past->Find(when));
  arguments.serve.encryption_file = arguments.past.encryption_file;
  if (verb == "serve") return ServePast(*past, moment, arguments.serve);
  PINTLE_ASSIGN_OR_RETURN(
      const std::string state,
      ExportState(*past, moment, *storage::MakePosixFileSystem(), arguments.file));
  Say(absl::StrCat("Exported ", state, " to ", arguments.file));
  return absl::OkStatus();
}

}  // namespace

int ArchiveMain(int argc, char** argv) {
  CLI::App app(
      "Reads the archive of all writes that --archive keeps. `pintle snapshot restore` restores "
      "it.\n"
      "Exit status: 0 success, 1 failure, 2 usage error.",
      "pintle archive");
  app.require_subcommand(1);
  ArchiveArguments arguments;
  PastOptions& past = arguments.past;
  CLI::App* list = app.add_subcommand("list", "Show the times and revisions that can be restored");
  CLI::App* verify = app.add_subcommand(
      "verify", "Read every file, restore the newest state and compare it with the cluster");
  verify->add_flag("--offline", arguments.is_offline, "Do not compare with a running cluster");
  AddLiveStoreOptions(*verify, past);
  CLI::App* save =
      app.add_subcommand("export", "Write a past state as a backup that etcd reads too");
  save->add_option("filename", arguments.file, "Backup file to write")->required();
  CLI::App* serve = app.add_subcommand(
      "serve", "Serve a past state or a backup to kubectl and etcdctl, read-only on loopback");
  serve->add_option("--api-port", arguments.serve.api_port,
                    "Port of the Kubernetes API (default: any)");
  serve->add_option("--etcd-port", arguments.serve.etcd_port, "Port of etcd's API (default: any)");
  AddEncryptionOption(*serve, past);
  for (CLI::App* verb : {save, serve}) AddAtOption(*verb, past, "latest");
  for (CLI::App* verb : {list, verify, save, serve}) AddSourceOptions(*verb, past);
  if (const std::optional<int> ended =
          ParseTool(app, TakeMemberFlags(argc, argv, past.options), argv))
    return *ended;
  return Finish(RunArchiveVerb(app.get_subcommands().front()->get_name(), arguments));
}

}  // namespace pintle::server::cli

#include "server/cli/backup/snapshot_command.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "server/backup/etcd_snapshot.h"
#include "server/backup/restore.h"
#include "server/backup/status_text.h"
#include "server/cli/command/exit_status.h"
#include "server/cli/command/operator_options.h"
#include "server/cli/core/terminal.h"
#include "server/cli/member/procedures.h"
#include "server/cli/past/export.h"
#include "server/cli/past/past_options.h"
#include "server/cli/past/scratch.h"
#include "server/config/config.h"

namespace pintle::server::cli {
namespace {

constexpr char kAboutSnapshot[] =
    "Saves, inspects and restores backups, in a format that etcdctl and etcdutl also read.\nExit "
    "status: 0 success, 1 failure, 2 usage error.";

constexpr char kDefaultEndpoint[] = "127.0.0.1:2379";

struct SnapshotArguments {
  std::string file;
  PastOptions past;
  OperatorOptions& options = past.options;
  // save
  std::vector<std::string> endpoints;
  // status
  std::string write_out = "simple";
  // restore
  std::string data_dir;
  std::string wal_dir;
  std::string name = "default";
  std::string initial_cluster = "default=http://localhost:2380";
  std::string initial_cluster_token = "etcd-cluster";
  std::string initial_advertise_peer_urls = "http://localhost:2380";
  bool skip_hash_check = false;
  int64_t bump_revision = 0;
  bool mark_compacted = false;
  bool keep_revisions = false;
  bool no_backup = false;
  bool if_new = false;
  uint64_t memory_map_size = 0;
};

std::vector<std::string> EndpointsOfEnvironment() {
  return absl::StrSplit(VariableOrEmpty("ETCDCTL_ENDPOINTS"), ',', absl::SkipEmpty());
}

absl::Status NotOneEndpoint(const std::vector<std::string>& endpoints) {
  return absl::InvalidArgumentError(
      absl::StrCat("snapshot must be requested to one selected node, not multiple [",
                   absl::StrJoin(endpoints, " "), "]"));
}

// nullopt: connect as etcdctl does, with the flags alone.
absl::StatusOr<std::optional<Installation>> InstallationForSave(
    const OperatorOptions& options, const std::vector<std::string>& endpoints) {
  if (NamesMember(options.member)) return FindInstallation(options.member);
  if (endpoints.size() == 1 || (endpoints.empty() && options.client.tls.any())) return std::nullopt;
  absl::StatusOr<Installation> local = FindInstallation(options.member);
  if (endpoints.size() > 1) {
    // A list in the environment is meant for etcdctl's other commands.
    if (!local.ok()) return NotOneEndpoint(endpoints);
    return *std::move(local);
  }
  const bool at_default_endpoint =
      local.ok() && std::ranges::count(local->config.listen_client_urls, 2379, &Url::port) > 0;
  if (!at_default_endpoint) return std::nullopt;
  return *std::move(local);
}

absl::Status RunSave(const SnapshotArguments& arguments) {
  const ClientFlags& flags = arguments.options.client;
  if (arguments.endpoints.size() > 1) return NotOneEndpoint(arguments.endpoints);
  const std::vector<std::string> endpoints =
      arguments.endpoints.empty() ? EndpointsOfEnvironment() : arguments.endpoints;
  PINTLE_ASSIGN_OR_RETURN(const std::optional<Installation> installation,
                          InstallationForSave(arguments.options, endpoints));
  PINTLE_ASSIGN_OR_RETURN(
      const Connector connector,
      installation ? Connector::ForMember(*installation, flags) : Connector::ForFlags(flags));
  std::string url = installation ? LocalClientUrl(installation->config) : kDefaultEndpoint;
  if (endpoints.size() == 1) url = endpoints.front();
  PINTLE_ASSIGN_OR_RETURN(const std::shared_ptr<Client> client, connector.Connect(url));
  return SaveBackup(*client, arguments.file, arguments.options.run.dry_run);
}

absl::Status RunStatus(const SnapshotArguments& arguments) {
  const auto files = storage::MakePosixFileSystem();
  const backup::Progress progress = TerminalProgress();
  PINTLE_ASSIGN_OR_RETURN(
      const std::unique_ptr<backup::EtcdSnapshot> snapshot,
      backup::EtcdSnapshot::Open(*files, arguments.file, backup::HashCheck::kIfPresent, progress));
  PINTLE_ASSIGN_OR_RETURN(const backup::SnapshotStatus status,
                          backup::StatusOf(*snapshot, progress));
  std::string text = backup::SimpleText(status);
  if (arguments.write_out == "json") text = backup::JsonText(status);
  if (arguments.write_out == "table") text = backup::TableText(status);
  if (arguments.write_out == "fields") text = backup::FieldsText(status);
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
  return ReportOrigin(*snapshot);
}

// The member's own checks of these flags.
absl::StatusOr<Config> ConfigOf(const SnapshotArguments& arguments) {
  PINTLE_ASSIGN_OR_RETURN(
      Invocation invocation,
      ParseCommandLine({"--name=" + arguments.name, "--data-dir=" + arguments.data_dir,
                        "--initial-cluster=" + arguments.initial_cluster,
                        "--initial-cluster-token=" + arguments.initial_cluster_token,
                        "--initial-advertise-peer-urls=" + arguments.initial_advertise_peer_urls},
                       {}));
  PINTLE_RETURN_IF_ERROR(CheckInitialCluster(invocation.config));
  return std::move(invocation.config);
}

absl::Status RestoreIntoDirectory(const SnapshotArguments& arguments,
                                  const RestoreRequest& request) {
  PINTLE_ASSIGN_OR_RETURN(Config config, ConfigOf(arguments));
  config.wal_dir = arguments.wal_dir;
  const auto files = storage::MakePosixFileSystem();
  PINTLE_ASSIGN_OR_RETURN(const auto snapshot, OpenBackup(*files, request));
  PINTLE_ASSIGN_OR_RETURN(
      const backup::Restored restored,
      backup::Restore(*files, *snapshot, RestoreOptionsFor(config, request), request.progress));
  std::printf(
      "restored %s into %s: revision %ld, %ld records, %ld leases, %ld users, %ld roles\n"
      "Restore every member %s, then start this one with --name=%s --data-dir=%s%s "
      "and the same --initial-cluster%s.\n",
      request.name.c_str(), arguments.data_dir.c_str(), restored.revision, restored.records,
      restored.leases, restored.users, restored.roles, request.for_others.c_str(),
      arguments.name.c_str(), arguments.data_dir.c_str(),
      arguments.wal_dir.empty() ? "" : (" --wal-dir=" + arguments.wal_dir).c_str(),
      arguments.initial_cluster_token == "etcd-cluster" ? "" : " and --initial-cluster-token");
  std::fflush(stdout);
  return ReportOrigin(*snapshot);
}

// A backup in a scratch directory, which the rest of the restore takes like any other.
absl::StatusOr<std::unique_ptr<Scratch>> ExportForRestore(PastOptions options, bool is_unattended,
                                                          RestoreRequest& request) {
  PINTLE_ASSIGN_OR_RETURN(const archive::When when, ParseWhen(options.at, absl::Now()));
  options.source.from = request.file;
  PINTLE_ASSIGN_OR_RETURN(const auto member, CompleteSource(options));
  // The members that start first would archive a newer state for the others.
  const bool is_fixed =
      when.revision || (when.time && when.time == ParseWhen(options.at, absl::UnixEpoch())->time);
  if (is_unattended && !is_fixed && member && member->config.initial_cluster.size() > 1)
    return absl::InvalidArgumentError(
        "with --if-new, --at must be a revision or a time, the same for all members");
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Past> past, Past::Open(options.source));
  PINTLE_ASSIGN_OR_RETURN(const archive::Moment moment, past->Find(when));
  PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<Scratch> scratch, Scratch::Create());
  request.file = scratch->PathOf("backup.db");
  PINTLE_ASSIGN_OR_RETURN(request.name, ExportState(*past, moment, scratch->files(), request.file));
  absl::StrAppend(&request.name, " of the archive");
  // Members that do not share their archive can have different revisions for one time.
  request.for_others = when.time ? absl::StrCat("to revision ", moment.revision, " with --at ",
                                                archive::TimeText(*when.time))
                                 : absl::StrCat("with --at ", moment.revision);
  return scratch;
}

absl::Status RunRestore(SnapshotArguments& arguments) {
  if (arguments.file.empty() && arguments.past.at.empty())
    return absl::InvalidArgumentError("name a backup file or an archive, or use --at latest");
  if ((arguments.bump_revision > 0) != arguments.mark_compacted) {
    return absl::InvalidArgumentError("--mark-compacted required if --bump-revision > 0");
  }
  RestoreRequest request{.file = arguments.file,
                         .name = arguments.file,
                         .skip_hash_check = arguments.skip_hash_check,
                         .bump_revision = arguments.bump_revision,
                         .saves_backup = !arguments.no_backup,
                         .dry_run = arguments.options.run.dry_run,
                         .progress = TerminalProgress()};
  MemberHints& hints = arguments.options.member;
  hints.may_be_stopped = true;
  if (arguments.if_new) {
    PINTLE_ASSIGN_OR_RETURN(const Installation member, FindInstallation(hints));
    PINTLE_ASSIGN_OR_RETURN(const Connector connector, Connector::ForMember(member, {}));
    if (!IsNewMember(member, connector)) {
      Say("The member is not new, so nothing is restored.");
      return absl::OkStatus();
    }
  }
  std::unique_ptr<Scratch> exported;
  if (arguments.file.empty() || IsArchive(arguments.file)) {
    PINTLE_ASSIGN_OR_RETURN(exported, ExportForRestore(arguments.past, arguments.if_new, request));
  } else if (!arguments.past.at.empty() || !arguments.past.source.series.empty()) {
    return absl::InvalidArgumentError("--at and --series need an archive, not a backup file");
  }
  if (!arguments.data_dir.empty()) return RestoreIntoDirectory(arguments, request);
  request.raises_revision = !arguments.keep_revisions;
  return RunProcedure(FindInstallation(hints), arguments.options,
                      [&request](const auto& installation, const auto& connector) {
                        return PlanRestore(installation, connector, request);
                      });
}

void AddFile(CLI::App& verb, SnapshotArguments& arguments) {
  verb.add_option("filename", arguments.file, "Snapshot file")->required();
}

// etcdctl's, with its variables.
void AddSaveOptions(CLI::App& verb, SnapshotArguments& arguments) {
  verb.add_option("--endpoints", arguments.endpoints,
                  "Endpoint of the member, as host:port or a URL (default: ETCDCTL_ENDPOINTS if it "
                  "names one, or this machine's member)")
      ->delimiter(',');
  verb.add_flag("--dry-run", arguments.options.run.dry_run,
                "Check the member and the directory, but save nothing");
  AddConfigOption(verb, arguments.options);
  AddKeyringOption(verb, arguments.options);
  AddTlsOptions(verb, arguments.options);
  AddLoginOptions(verb, arguments.options);
}

void AddRestoreOptions(CLI::App& verb, SnapshotArguments& arguments) {
  AddPlanOptions(verb, arguments.options);
  AddConfigOption(verb, arguments.options);
  verb.add_option(
          "--data-dir", arguments.data_dir,
          "Restore into this new directory, as etcdutl does, and ignore the member's configuration")
      ->check(NotEmpty())
      ->excludes("--dry-run", "--config-file", "--unit");
  verb.add_option("--name", arguments.name, "Human-readable name for this member")
      ->capture_default_str();
  verb.add_option("--initial-cluster", arguments.initial_cluster,
                  "Initial cluster configuration for restore bootstrap")
      ->capture_default_str();
  verb.add_option("--initial-cluster-token", arguments.initial_cluster_token,
                  "Initial cluster token for the cluster during restore bootstrap")
      ->capture_default_str();
  verb.add_option("--initial-advertise-peer-urls", arguments.initial_advertise_peer_urls,
                  "List of this member's peer URLs to advertise to the rest of the cluster")
      ->capture_default_str();
  verb.add_flag("--skip-hash-check", arguments.skip_hash_check,
                "Ignore snapshot integrity hash value (required if copied from data directory)");
  verb.add_option("--bump-revision", arguments.bump_revision,
                  "How much to increase the latest revision after restore")
      ->check(CLI::Range(int64_t{0}, int64_t{1} << 61));
  verb.add_flag("--mark-compacted", arguments.mark_compacted,
                "Mark the latest revision after restore as the point of scheduled compaction "
                "(required if --bump-revision > 0, disallowed otherwise)");
  verb.add_option("--wal-dir", arguments.wal_dir,
                  "Path to the WAL directory (use --data-dir if none given)");
  verb.add_option("--initial-memory-map-size", arguments.memory_map_size,
                  "Ignored; accepted for compatibility with etcd");
  verb.add_flag("--keep-revisions", arguments.keep_revisions,
                "Keep the backup's revisions and history, as is the default with --data-dir")
      ->excludes("--bump-revision");
  verb.add_flag("--no-backup", arguments.no_backup,
                "Do not save a backup of the data that is replaced");
  verb.add_flag("--if-new", arguments.if_new,
                "Do nothing if the member has data, or has run in a cluster that responds")
      ->excludes("--data-dir");
  for (const char* flag : {"--name", "--initial-cluster", "--initial-cluster-token",
                           "--initial-advertise-peer-urls", "--wal-dir"})
    verb.get_option(flag)->needs("--data-dir");
}

}  // namespace

int SnapshotMain(int argc, char** argv) {
  CLI::App app(kAboutSnapshot, "pintle snapshot");
  app.require_subcommand(1);
  SnapshotArguments arguments;
  CLI::App* save = app.add_subcommand("save", "Save a member's snapshot to a file");
  AddFile(*save, arguments);
  AddSaveOptions(*save, arguments);
  CLI::App* status = app.add_subcommand(
      "status", "Show the hash, revision, key count and size of a snapshot file");
  AddFile(*status, arguments);
  status->add_option("-w,--write-out", arguments.write_out, "Output format")
      ->check(CLI::IsMember({"simple", "json", "table", "fields"}))
      ->capture_default_str();
  CLI::App* restore = app.add_subcommand(
      "restore", "Replace the data of this machine's member with a backup, or from an archive");
  restore
      ->add_option("filename", arguments.file,
                   "Pintle or etcd snapshot file, or an archive (default with --at: the member's)")
      ->check(NotEmpty());
  AddAtOption(*restore, arguments.past, "latest");
  AddArchiveOptions(*restore, arguments.past);
  AddRestoreOptions(*restore, arguments);
  if (const std::optional<int> ended =
          ParseTool(app, TakeMemberFlags(argc, argv, arguments.options), argv))
    return *ended;
  const absl::Status done = save->parsed()     ? RunSave(arguments)
                            : status->parsed() ? RunStatus(arguments)
                                               : RunRestore(arguments);
  return Finish(done) == 0 ? 0 : 1;
}

}  // namespace pintle::server::cli

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/bounded_json.h"
#include "base/shell_word.h"
#include "base/status_macros.h"
#include "server/cli/backup/new_member.h"
#include "server/cli/backup/save.h"
#include "server/cli/command/functions.h"
#include "server/cli/core/terminal.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/directory_lock.h"
#include "server/cli/member/procedures.h"
#include "server/cli/past/past_options.h"
#include "server/cli/past/scratch.h"
#include "server/convert/backup/etcd_snapshot.h"
#include "server/convert/backup/restore.h"
#include "server/convert/backup/status_text.h"
#include "server/process/config/config.h"

namespace pintle::server::cli {
namespace {

constexpr char kDefaultEndpoint[] = "127.0.0.1:2379";
constexpr char kAboutBackupKeys[] = "The keys of an encrypted backup (default: the member's)";

struct RestoreArguments {
  PastOptions past;
  std::string file;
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
  bool alone = false;
  std::string address;
  bool no_backup = false;
  bool if_new = false;
  bool waits_for_members = false;
  uint64_t memory_map_size = 0;
};

absl::Status NotOneEndpoint(Context& context, const std::vector<std::string>& endpoints) {
  return context.UsageError("snapshot must be requested to one selected node, not multiple [" +
                            absl::StrJoin(endpoints, " ") + "]");
}

// nullopt: connect as etcdctl does, with the flags alone.
absl::StatusOr<std::optional<Installation>> InstallationForSave(
    Context& context, const std::vector<std::string>& endpoints) {
  if (context.member.names_one()) return FindInstallation(context.member);
  if (endpoints.size() == 1 || !context.endpoint.empty()) return std::nullopt;
  absl::StatusOr<Installation> local = FindInstallation(context.member);
  if (endpoints.size() > 1) {
    // A list in the environment is meant for etcdctl's other commands. If it names other machines,
    // the members that run here are probably a test cluster.
    const auto is_listed = [&](const auto& url) { return std::ranges::count(endpoints, url) > 0; };
    if (local.ok() && std::ranges::none_of(local->config.advertise_client_urls, is_listed))
      local = FindInstallation({.any_of_cluster = false});
    if (!local.ok()) return NotOneEndpoint(context, endpoints);
    return *std::move(local);
  }
  // After a migration, the package's configuration is unused, whatever its directory holds.
  if (local.ok() && LayoutOf(local->config).kind == storage::DataKind::kMigrated)
    return *std::move(local);
  // While the installed member is down, its backup must fail, and not hold another member's data.
  local = FindInstallation({.may_be_stopped = true, .any_of_cluster = true});
  if (absl::IsFailedPrecondition(local.status())) return local.status();  // there are several
  if (!local.ok()) return std::nullopt;
  return *std::move(local);
}

absl::StatusOr<SaveOptions> SaveOptionsFor(const PastOptions& past, const BackupPlace& place,
                                           size_t keep, std::optional<Installation> member) {
  SaveOptions options{keep, past.context.run};
  std::string key_file = past.source.key_file;
  if (place.s3 != nullptr) {
    if (key_file.empty()) key_file = VariableOrEmpty("PINTLE_ARCHIVE_KEY_FILE");
    if (key_file.empty() && past.context.member.names_one())
      key_file = member->config.archive.key_file;
    if (!member) {
      if (auto found = FindInstallation(past.context.member); found.ok())
        member = *std::move(found);
    }
    options.member = std::move(member);
  }
  PINTLE_ASSIGN_OR_RETURN(options.keys, archive::Keys::Read(key_file));
  // The chart's variable may name a keyring without such a key, but the flag asks for encryption.
  if (!past.source.key_file.empty() && options.keys.all.empty()) {
    return Obstacle(key_file + " has no key for an archive, so the backup would not be encrypted",
                    "Name a file with a key, as `openssl rand -base64 32` prints it.");
  }
  return options;
}

absl::Status PrepareOutputForBackup(Context& context, const BackupPlace& place) {
  if (!place.is_output()) return absl::OkStatus();
  if (context.wants_json || isatty(STDOUT_FILENO) != 0)
    return context.UsageError("a backup cannot go to a terminal, or share the output with --json");
  ReserveOutput();
  return absl::OkStatus();
}

// The member's own checks of these flags.
absl::StatusOr<Config> ConfigOf(const RestoreArguments& arguments) {
  PINTLE_ASSIGN_OR_RETURN(
      Invocation invocation,
      ParseCommandLine({"--name=" + arguments.name, "--data-dir=" + arguments.data_dir,
                        "--initial-cluster=" + arguments.initial_cluster,
                        "--initial-cluster-token=" + arguments.initial_cluster_token,
                        "--initial-advertise-peer-urls=" + arguments.initial_advertise_peer_urls},
                       {}));
  PINTLE_RETURN_IF_ERROR(CheckInitialCluster(invocation.config));
  if (!arguments.wal_dir.empty())
    invocation.config.wal_dir = storage::AbsolutePath(arguments.wal_dir);
  // A restore shortens "link/.." as text, but the member follows the link.
  std::string& data_dir = invocation.config.data_dir;
  const auto resolved = [](const std::string& path) {
    std::error_code error;
    const std::string found = std::filesystem::weakly_canonical(path, error);
    return storage::AbsolutePath(error ? path : found);
  };
  if (resolved(data_dir) != resolved(storage::AbsolutePath(data_dir)))
    data_dir = resolved(data_dir);
  return std::move(invocation.config);
}

absl::StatusOr<backup::Restored> RestoreAlone(storage::FileSystem& files,
                                              const backup::EtcdSnapshot& snapshot,
                                              const Config& config, const RestoreRequest& request) {
  struct stat info {};
  const bool exists = stat(config.data_dir.c_str(), &info) == 0;
  const std::string directory =
      storage::AbsolutePath(config.data_dir) + (exists ? "" : storage::kRestoringSuffix);
  const bool is_new = !files.Exists(directory);
  PINTLE_RETURN_IF_ERROR(storage::MakeFolders(files, directory));
  DirectoryLock lock;
  PINTLE_RETURN_IF_ERROR(lock.Take(directory));
  absl::StatusOr<backup::Restored> restored =
      backup::Restore(files, snapshot, RestoreOptionsFor(config, request), request.progress);
  if (is_new && absl::IsDataLoss(restored.status())) files.RemoveFolder(directory).IgnoreError();
  if (!restored.ok() || !exists || info.st_uid == 0) return restored;
  // systemd corrects the files' owner only if that of the directory itself is wrong.
  Installation member;
  member.config = config;
  if (const absl::Status given = GiveToMember(member); !given.ok())
    Warn(std::string(given.message()));
  return restored;
}

absl::Status RestoreIntoDirectory(const RestoreArguments& arguments, const Config& config,
                                  const RestoreRequest& request) {
  const auto files = storage::MakePosixFileSystem();
  PINTLE_ASSIGN_OR_RETURN(const auto snapshot, OpenBackup(*files, request));
  if (request.dry_run) {
    PINTLE_RETURN_IF_ERROR(DirectoryLock().Take(config.data_dir));
    Say("Dry run: would restore " + request.name + " into " + arguments.data_dir);
    return ReportOrigin(*snapshot);
  }
  PINTLE_ASSIGN_OR_RETURN(const backup::Restored restored,
                          RestoreAlone(*files, *snapshot, config, request));
  Report().update({{"changed", true}, {"revision", restored.revision}});
  std::printf(
      "restored %s into %s: revision %ld, %ld records, %ld leases, %ld users, %ld roles\n"
      "Restore every member %s, then start this one with --name=%s --data-dir=%s%s "
      "and the same --initial-cluster%s.\n",
      request.name.c_str(), arguments.data_dir.c_str(), restored.revision, restored.records,
      restored.leases, restored.users, restored.roles, request.for_others.c_str(),
      base::ShellWord(arguments.name).c_str(), base::ShellWord(arguments.data_dir).c_str(),
      arguments.wal_dir.empty() ? "" : (" --wal-dir=" + base::ShellWord(arguments.wal_dir)).c_str(),
      arguments.initial_cluster_token == "etcd-cluster" ? "" : " and --initial-cluster-token");
  std::fflush(stdout);
  return ReportOrigin(*snapshot);
}

absl::Status RunRestore(Context& context, RestoreArguments& arguments) {
  if (arguments.file.empty() && arguments.past.at.empty())
    return context.UsageError("name a backup file or an archive, or use --at latest");
  if ((arguments.bump_revision > 0) != arguments.mark_compacted) {
    return context.UsageError("--mark-compacted required if --bump-revision > 0");
  }
  RestoreRequest request{.file = arguments.file,
                         .name = arguments.file,
                         .skip_hash_check = arguments.skip_hash_check,
                         .bump_revision = arguments.bump_revision,
                         .saves_backup = !arguments.no_backup,
                         .alone = arguments.alone,
                         .address = arguments.address,
                         .dry_run = context.run.dry_run,
                         .progress = TerminalProgress()};
  const absl::StatusOr<Config> target = arguments.data_dir.empty() ? Config() : ConfigOf(arguments);
  absl::Status usage = ParseWhen(arguments.past.at, absl::Now()).status();
  usage.Update(target.status());
  if (!usage.ok()) return context.UsageError(std::string(usage.message()));
  if (!arguments.data_dir.empty()) {
    PINTLE_RETURN_IF_ERROR(backup::CheckRestoreTarget(*storage::MakePosixFileSystem(),
                                                      RestoreOptionsFor(*target, request)));
    PINTLE_RETURN_IF_ERROR(CheckDirectories(*target));
  }
  NewMemberCheck check;
  if (arguments.if_new) {
    PINTLE_ASSIGN_OR_RETURN(const Installation member, FindInstallation(context.member));
    PINTLE_ASSIGN_OR_RETURN(
        check, CheckIsNewMember(member, arguments.waits_for_members && !context.run.dry_run));
    if (!check.is_new) {
      Say("The member is not new, so nothing is restored.");
      return absl::OkStatus();
    }
  }
  PINTLE_ASSIGN_OR_RETURN(const std::unique_ptr<Scratch> exported,
                          ExportForRestore(arguments.past, arguments.if_new, request));
  if (!arguments.data_dir.empty()) return RestoreIntoDirectory(arguments, *target, request);
  request.raises_revision = !arguments.keep_revisions;
  return context.RunProcedure(
      [&](const auto& installation, const auto& connector) -> absl::StatusOr<Plan> {
        if (check.founds_cluster && !context.run.accepts_loss)
          PINTLE_RETURN_IF_ERROR(CheckRestoreIsFirst(installation, request));
        return PlanRestore(installation, connector, request);
      });
}

void AddRestoreOptions(CLI::App& verb, RestoreArguments& arguments) {
  verb.get_option("--data-dir")
      ->description("Restore into this new directory, as etcdutl does, and not into a member");
  AddOption(verb, "--name NAME", arguments.name, "The restored member's name")
      ->capture_default_str();
  AddOption(verb, "--initial-cluster NAME=URL,…", arguments.initial_cluster,
            "All members of the new cluster")
      ->capture_default_str();
  AddOption(verb, "--initial-cluster-token TEXT", arguments.initial_cluster_token,
            "Text from which the new cluster's ID is derived")
      ->capture_default_str();
  AddOption(verb, "--initial-advertise-peer-urls URL,…", arguments.initial_advertise_peer_urls,
            "Where the other members reach this one")
      ->capture_default_str();
  verb.add_flag("--skip-hash-check", arguments.skip_hash_check,
                "Do not verify the checksum, which a copy of etcd's member/snap/db lacks");
  AddOption(verb, "--bump-revision N", arguments.bump_revision,
            "Add this to the backup's revision; needs --mark-compacted")
      ->check(CLI::Range(int64_t{0}, int64_t{1} << 61));
  verb.add_flag("--mark-compacted", arguments.mark_compacted,
                "Compact at the new revision, so that clients relist; needs --bump-revision");
  AddOption(verb, "--wal-dir DIR", arguments.wal_dir, "A separate directory for the WAL");
  AddOption(verb, "--initial-memory-map-size BYTES", arguments.memory_map_size,
            "Ignored; accepted for compatibility with etcd");
  verb.add_flag("--keep-revisions", arguments.keep_revisions,
                "Keep the backup's revisions and history, as is the default with --data-dir")
      ->excludes("--bump-revision");
  verb.add_flag("--no-backup", arguments.no_backup,
                "Do not save a backup of the data that is replaced");
  verb.add_flag("--alone", arguments.alone,
                "Restore as the only member, even if the settings or the keyring list others")
      ->excludes("--data-dir");
  AddOption(verb, "--address [NAME=]HOST", arguments.address,
            "The name and address of a new machine that is restored alone")
      ->excludes("--data-dir");
  verb.add_flag("--if-new", arguments.if_new,
                "Do nothing if the member has data, or has run in a cluster that responds")
      ->excludes("--data-dir");
  // The chart of 1.3.0 sets the variable. Without the wait, emptied pods would return to a backup.
  verb.add_flag("--wait-for-members", arguments.waits_for_members,
                "With --if-new: first wait until every initial member says that it has no data")
      ->envname("PINTLE_WAIT_FOR_MEMBERS")
      ->needs("--if-new");
  for (const char* flag : {"--name", "--initial-cluster", "--initial-cluster-token",
                           "--initial-advertise-peer-urls", "--wal-dir"})
    verb.get_option(flag)->needs("--data-dir");
}

}  // namespace

absl::Status SnapshotSaveCommand(CLI::App& app, Context& context) {
  std::string file;
  size_t keep = 0;
  PastOptions past{context};
  AddOption(
      app, "FILE", file,
      "A file, an s3:// URL, or - for the standard output. If it ends in /, the name has the time")
      ->required()
      ->check(NotEmpty());
  AddOption(app, "--keep N", keep,
            "Then delete all but this cluster's newest N backups with such names")
      ->check(CLI::Range(1, 999'999));
  AddCredentialsOption(app, past);
  AddKeyFileOption(app, past, "Encrypt with this file's first key (default for S3: the member's)");
  app.get_option("--endpoint")
      ->check(NotEmpty())
      ->description("Client URLs to try in order, instead of the member's");
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  PINTLE_ASSIGN_OR_RETURN(const BackupPlace place, BackupPlace::Of(file, past));
  if (keep > 0 && !place.is_stamped)
    return context.UsageError("--keep needs a directory or a prefix that ends in /");
  PINTLE_RETURN_IF_ERROR(PrepareOutputForBackup(context, place));
  const ClientFlags& flags = context.client;
  const bool has_flag = !context.endpoint.empty();
  std::string listed = context.endpoint;
  if (!has_flag && !context.member.names_one()) listed = VariableOrEmpty("ETCDCTL_ENDPOINTS");
  const std::vector<std::string> endpoints = absl::StrSplit(listed, ',', absl::SkipEmpty());
  if (has_flag && endpoints.empty()) return NotOneEndpoint(context, endpoints);
  PINTLE_ASSIGN_OR_RETURN(const std::optional<Installation> installation,
                          InstallationForSave(context, endpoints));
  // A user who brings TLS files may be unable to read the member's.
  const bool as_member =
      installation && (context.member.names_one() || !endpoints.empty() || !flags.tls.any());
  PINTLE_ASSIGN_OR_RETURN(
      const Connector connector,
      as_member ? Connector::ForMember(*installation, flags) : Connector::ForFlags(flags));
  const bool is_chosen = has_flag || endpoints.size() == 1;
  const std::string own = installation ? LocalClientUrl(installation->config) : kDefaultEndpoint;
  std::vector<std::shared_ptr<Client>> clients;
  for (const std::string& url : is_chosen ? endpoints : std::vector{own}) {
    const absl::StatusOr<std::shared_ptr<Client>> client = connector.Connect(url);
    if (absl::IsInvalidArgument(client.status())) context.exit_status = kExitUsage;
    PINTLE_RETURN_IF_ERROR(client.status());
    clients.push_back(*client);
  }
  if (!is_chosen) {
    PINTLE_RETURN_IF_ERROR(
        CheckIsIntendedMember(*clients[0], installation ? &*installation : nullptr));
    if (!endpoints.empty() && !ListsClusterOf(*installation, connector, endpoints))
      return NotOneEndpoint(context, endpoints);
  }
  PINTLE_ASSIGN_OR_RETURN(const SaveOptions options,
                          SaveOptionsFor(past, place, keep, installation));
  return SaveBackup(std::move(clients), place, options);
}

absl::Status SnapshotStatusCommand(CLI::App& app, Context& context) {
  std::string file;
  AddOption(app, "FILE", file, "Snapshot file, or its s3:// URL")->required();
  PastOptions past{context};
  AddCredentialsOption(app, past);
  AddKeyFileOption(app, past, kAboutBackupKeys);
  std::string write_out = "simple";
  AddOption(app, "-w,--write-out simple|json|table|fields", write_out, "Output format")
      ->check(CLI::IsMember({"simple", "json", "table", "fields"}))
      ->capture_default_str();
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  const auto files = storage::MakePosixFileSystem();
  const backup::Progress progress = TerminalProgress();
  std::unique_ptr<Scratch> scratch;
  PINTLE_ASSIGN_OR_RETURN(const BackupPlace place, BackupPlace::Of(file, past));
  PINTLE_ASSIGN_OR_RETURN(file, place.Fetch(scratch));
  PINTLE_ASSIGN_OR_RETURN(
      const std::unique_ptr<backup::EtcdSnapshot> snapshot,
      backup::EtcdSnapshot::Open(*files, file, backup::HashCheck::kIfPresent, progress));
  PINTLE_ASSIGN_OR_RETURN(const backup::SnapshotStatus status,
                          backup::StatusOf(*snapshot, progress));
  Report().update(base::ParseJson(backup::JsonText(status)));
  std::string text = backup::SimpleText(status);
  if (write_out == "json") text = backup::JsonText(status);
  if (write_out == "table") text = backup::TableText(status);
  if (write_out == "fields") text = backup::FieldsText(status);
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
  return ReportOrigin(*snapshot);
}

absl::Status SnapshotDecryptCommand(CLI::App& app, Context& context) {
  std::string source;
  std::string file;
  AddOption(app, "SOURCE", source, "Snapshot file, or its s3:// URL")
      ->required()
      ->check(NotEmpty());
  AddOption(app, "FILE", file, "The file to write, or - for the standard output")
      ->required()
      ->check(NotEmpty());
  PastOptions past{context};
  AddCredentialsOption(app, past);
  AddKeyFileOption(app, past, kAboutBackupKeys);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  if (file.find("://") != std::string::npos || file.ends_with('/'))
    return context.UsageError("FILE must be a local file");
  PINTLE_ASSIGN_OR_RETURN(const BackupPlace to, BackupPlace::At({.from = file}));
  PINTLE_RETURN_IF_ERROR(PrepareOutputForBackup(context, to));
  PINTLE_ASSIGN_OR_RETURN(const BackupPlace from, BackupPlace::Of(source, past));
  if (from.is_stamped) return context.UsageError("SOURCE must name one backup");
  PINTLE_ASSIGN_OR_RETURN(const archive::ByteSource plain, from.Open(from.name));
  PINTLE_RETURN_IF_ERROR(
      to.Write({}, [&](archive::WriteBytes write) { return CopyBytes(plain, write); }));
  Report().update({{"changed", true}, {"file", file}});
  Say(absl::StrCat("Saved ", from.directory, from.name, " in plaintext at ", file));
  return absl::OkStatus();
}

absl::Status SnapshotRestoreCommand(CLI::App& app, Context& context) {
  RestoreArguments arguments{.past = {context}};
  AddOption(app, "SOURCE", arguments.file,
            "A snapshot file or its s3:// URL, or an archive (default with --at: the member's)")
      ->check(NotEmpty());
  AddAtOption(app, arguments.past, "latest, if SOURCE is an archive");
  AddArchiveOptions(app, arguments.past);
  AddRestoreOptions(app, arguments);
  PINTLE_RETURN_IF_ERROR(context.Parse(app));
  arguments.data_dir = std::exchange(context.member.data_dir, "");
  context.member.by_data_dir = false;
  return RunRestore(context, arguments);
}

}  // namespace pintle::server::cli

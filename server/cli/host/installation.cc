#include "server/cli/host/installation.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <set>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "server/archive/bucket/location.h"
#include "server/cli/host/data_files.h"
#include "server/cli/host/systemd_unit.h"
#include "server/process/config/join_record.h"

namespace pintle::server::cli {
namespace {

constexpr char kPackagedConfig[] = "/etc/pintle/pintle.yaml";
constexpr char kHowToName[] =
    "Name it with --config-file or --unit, or append the member's flags after `--`.";

using Installations = std::vector<Installation>;

using PathResolver = absl::FunctionRef<std::string(const std::string&)>;

void ResolvePaths(Config& config, PathResolver resolve, PathResolver resolve_for_archive) {
  std::vector<std::string*> paths = {&config.archive.key_file, &config.archive.credentials_file};
  if (const auto directory = archive::DirectoryOf(config.archive.url);
      directory && config.archive.is_enabled())
    paths.push_back(&(config.archive.url = *directory));
  for (std::string* path : paths) {
    if (!path->empty()) *path = resolve_for_archive(*path);
  }
  paths = FileSettingsOf(config);
  paths.insert(paths.end(), {&config.data_dir, &config.wal_dir});
  for (std::string* path : paths) {
    if (!path->empty()) *path = resolve(*path);
  }
}

// Once the paths are resolved. Before, the join record may not have been found.
absl::Status AddKeyring(Installation& installation) {
  Config& config = installation.config;
  if (!config.keyring.empty()) {
    PINTLE_ASSIGN_OR_RETURN(installation.keyring, keyring::ReadKeyring(config.keyring));
  }
  return UseJoinRecord(config, installation.keyring);
}

absl::StatusOr<Installation> OfLaunch(const MemberHints& hints, Launch launch) {
  auto [invocation, errors] = ReviewCommandLine(launch.arguments, launch.environment);
  if (!hints.may_be_invalid) PINTLE_RETURN_IF_ERROR(errors);
  if (invocation.kind != Invocation::Kind::kServe)
    return absl::InvalidArgumentError("--help and --version are not settings of a member");
  Installation installation{.config = invocation.config,
                            .config_file = invocation.config.file,
                            .launch = std::move(launch)};
  const std::filesystem::path directory = installation.launch.directory;
  const auto resolve = [&](const std::string& path) { return directory / path; };
  ResolvePaths(installation.config, resolve, resolve);
  if (!hints.may_be_invalid) PINTLE_RETURN_IF_ERROR(AddKeyring(installation));
  return installation;
}

// Its settings may not even tell its data directory.
absl::StatusOr<Installation> OfInvalidProcess(const MemberHints& hints, MemberProcess process) {
  PINTLE_ASSIGN_OR_RETURN(Launch launch, process.ReadLaunch());
  PINTLE_ASSIGN_OR_RETURN(Installation installation, OfLaunch(hints, std::move(launch)));
  installation.config.data_dir =
      process.Resolve(process.DataDirGiven(installation.config.data_dir));
  installation.supervisor = SupervisorOf(process);
  installation.process = std::make_shared<const MemberProcess>(std::move(process));
  return installation;
}

absl::StatusOr<Installation> OfSupervisor(const MemberHints& hints,
                                          const SupervisorPtr& supervisor) {
  PINTLE_ASSIGN_OR_RETURN(Launch launch, supervisor->ReadLaunch());
  PINTLE_ASSIGN_OR_RETURN(Installation installation, OfLaunch(hints, std::move(launch)));
  installation.supervisor = supervisor;
  return installation;
}

absl::StatusOr<Installation> OfFile(const MemberHints& hints, const std::string& path) {
  return OfLaunch(hints, {.arguments = {"--config-file=" + path}});
}

absl::StatusOr<Installation> Packaged(const MemberHints& hints) {
  absl::StatusOr<Installation> unit = OfSupervisor(hints, SystemdUnit(kPackagedUnit));
  if (!absl::IsNotFound(unit.status())) return unit;
  if (access(kPackagedConfig, F_OK) == 0) return OfFile(hints, kPackagedConfig);
  return base::WithAdvice(absl::NotFoundError("found no member's configuration on this machine"),
                          kHowToName);
}

Installations Running(const MemberHints& hints) {
  Installations found;
  for (MemberProcess& process : MemberProcess::All()) {
    if (process.is_etcd) continue;
    absl::StatusOr<Installation> each = hints.may_be_invalid
                                            ? OfInvalidProcess(hints, std::move(process))
                                            : InstallationOf(std::move(process));
    if (each.ok()) found.push_back(*std::move(each));
  }
  return found;
}

// The copy of etcd's supervisor outlives a rollback, and kubeadm's manifest may run either program.
Installations MigratedBySupervisor(const MemberHints& hints) {
  Installations found;
  for (const SupervisorPtr& supervisor : SupervisorsOfMigrations()) {
    absl::StatusOr<Installation> each = OfSupervisor(hints, supervisor);
    if (each.ok() && LayoutOf(each->config).kind != storage::DataKind::kEtcd)
      found.push_back(*std::move(each));
  }
  return found;
}

bool HasSameData(const Installation& a, const Installation& b) {
  return IsSameFile(a.config.data_dir, b.config.data_dir);
}

bool IsInUse(const Installation& installation) {
  return installation.keyring || installation.config.initial_cluster.size() > 1 ||
         access((installation.config.data_dir + storage::kMemberPath).c_str(), F_OK) == 0;
}

// A copy of a member has its IDs, but is not of its cluster.
bool AreOneCluster(const Installations& members) {
  std::set<uint64_t> clusters, ids;
  for (const Installation& each : members) {
    const auto identity = IdentityOf(each.config);
    if (!identity || !ids.insert(identity->member_id).second) return false;
    clusters.insert(identity->cluster_id);
  }
  return clusters.size() == 1;
}

bool IsEndpointOfEnvironment(const Installation& member) {
  const char* list = std::getenv("ETCDCTL_ENDPOINTS");
  const std::set<std::string> urls = absl::StrSplit(list == nullptr ? "" : list, ',');
  return std::ranges::any_of(member.config.advertise_client_urls,
                             [&](const std::string& url) { return urls.contains(url); });
}

absl::StatusOr<Installation> OneOf(const Installations& members, const MemberHints& hints) {
  if (members.size() == 1 || (hints.any_of_cluster && AreOneCluster(members)))
    return members.front();
  const auto name = [](std::string* out, const Installation& each) {
    *out += each.config.data_dir;
  };
  return base::WithAdvice(
      absl::FailedPreconditionError("this machine has several members: " +
                                    absl::StrJoin(members, ", ", name)),
      hints.by_data_dir ? "Choose one with --data-dir, --config-file or --unit." : kHowToName);
}

absl::StatusOr<Installation> Discover(const MemberHints& hints) {
  absl::StatusOr<Installation> packaged = Packaged(hints);
  const auto is_packaged = [&](const Installation& each) {
    return packaged.ok() && HasSameData(each, *packaged);
  };
  Installations running = Running(hints);
  const bool by_endpoint =
      hints.any_of_cluster && std::ranges::any_of(running, IsEndpointOfEnvironment);
  if (by_endpoint) std::erase_if(running, std::not_fn(IsEndpointOfEnvironment));
  if (const auto own = std::ranges::find_if(running, is_packaged); own != running.end())
    return *own;
  if (by_endpoint) return OneOf(running, hints);
  Installations migrated;
  const auto add = [&](const Installation& each) {
    const auto is_same = [&](const Installation& other) { return HasSameData(each, other); };
    if (is_packaged(each) || std::ranges::any_of(migrated, is_same)) return;
    const auto process = std::ranges::find_if(running, is_same);
    migrated.push_back(process == running.end() ? each : *process);
  };
  for (const Installation& each : MigratedBySupervisor(hints)) add(each);
  for (const Installation& each : running) {
    if (LayoutOf(each.config).kind == storage::DataKind::kMigrated) add(each);
  }
  const bool is_in_use = packaged.ok() ? IsInUse(*packaged) : !absl::IsNotFound(packaged.status());
  // A command that replaces data must not guess.
  if (!migrated.empty() && hints.may_be_stopped && is_in_use && packaged.ok())
    migrated.push_back(*packaged);
  if (!migrated.empty()) return OneOf(migrated, hints);
  if (running.empty() || (is_in_use && (hints.may_be_stopped || running.size() > 1)))
    return packaged;
  return OneOf(running, hints);
}

Installations KnownMembers(const MemberHints& hints) {
  Installations known = Running(hints);
  if (absl::StatusOr<Installation> packaged = Packaged(hints); packaged.ok())
    known.push_back(*std::move(packaged));
  for (Installation& each : MigratedBySupervisor(hints)) known.push_back(std::move(each));
  return known;
}

absl::StatusOr<Installation> WithDataDir(const MemberHints& hints, const std::string& path) {
  for (Installation& each : KnownMembers(hints)) {
    if (IsSameFile(each.config.data_dir, path)) return std::move(each);
  }
  return Obstacle("no member runs in " + path + ", so its settings are unknown", kHowToName);
}

// The file names the settings, but not what runs the member with them.
absl::StatusOr<Installation> WithConfigFile(const MemberHints& hints, const std::string& path) {
  for (Installation& each : KnownMembers(hints)) {
    // A check of the settings also needs the directory and the variables of a bare process.
    if ((each.supervisor != nullptr || hints.may_be_invalid) && IsSameFile(each.config_file, path))
      return std::move(each);
  }
  return OfFile(hints, path);
}

// After a migration, etcd's unit still describes the member, but its copy runs it.
absl::StatusOr<Installation> OfNamedSupervisor(const MemberHints& hints, const std::string& name) {
  const SupervisorPtr named = SupervisorNamed(name);
  const std::vector<std::string> copies = CopiedUnits();
  const auto copy = std::ranges::find(copies, "pintle-" + named->name());
  return OfSupervisor(hints, copy == copies.end() ? named : SystemdUnit(*copy));
}

bool DescribesMember(const std::string& variable) {
  return std::ranges::any_of(
      std::initializer_list<std::string>{
          "ETCD_CONFIG_FILE=", "ETCD_NAME=", "ETCD_DATA_DIR=", "ETCD_KEYRING="},
      [&](const std::string& name) { return variable.starts_with(name) && variable != name; });
}

}  // namespace

void ResolvePathsIn(const MemberProcess& process, Config& config) {
  ResolvePaths(
      config, [&](const std::string& path) { return process.Resolve(path); },
      [&](const std::string& path) { return process.ResolveOnMount(path); });
}

absl::StatusOr<Installation> FindInstallation(const MemberHints& hints) {
  const std::vector<std::string> environment = base::ProcessEnvironment();
  if (!hints.member_flags.empty() && !hints.data_dir.empty())
    return absl::InvalidArgumentError("put --data-dir after `--`, with the member's other flags");
  if (!hints.member_flags.empty()) return OfLaunch(hints, {hints.member_flags, environment});
  if (!hints.config_file.empty()) return WithConfigFile(hints, hints.config_file);
  if (!hints.keyring.empty()) return OfLaunch(hints, {.arguments = {"--keyring=" + hints.keyring}});
  if (!hints.supervisor.empty()) return OfNamedSupervisor(hints, hints.supervisor);
  if (!hints.data_dir.empty()) return WithDataDir(hints, hints.data_dir);
  if (std::ranges::any_of(environment, DescribesMember)) return OfLaunch(hints, {{}, environment});
  return hints.is_to_be_run ? Packaged(hints) : Discover(hints);
}

absl::StatusOr<Installation> InstallationOf(MemberProcess process) {
  Installation installation;
  PINTLE_ASSIGN_OR_RETURN(installation.launch, process.ReadLaunch());
  PINTLE_ASSIGN_OR_RETURN(installation.config, process.ReadConfig());
  installation.config_file = ConfigFileIn(installation.launch);
  ResolvePathsIn(process, installation.config);
  PINTLE_RETURN_IF_ERROR(AddKeyring(installation));
  installation.supervisor = SupervisorOf(process);
  installation.process = std::make_shared<const MemberProcess>(std::move(process));
  return installation;
}

}  // namespace pintle::server::cli

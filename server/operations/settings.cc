#include "server/operations/settings.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/advice.h"
#include "base/status_macros.h"
#include "server/migration/etcd_process.h"
#include "server/operations/unit.h"

namespace pintle::server::operations {
namespace {

constexpr char kPackagedConfig[] = "/etc/pintle/pintle.yaml";

absl::Status AddKeyring(Settings& settings) {
  if (settings.config.keyring.empty()) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(settings.keyring, keyring::ReadKeyring(settings.config.keyring));
  return absl::OkStatus();
}

absl::StatusOr<Settings> ParseSettings(std::vector<std::string> arguments,
                                       std::vector<std::string> environment) {
  PINTLE_ASSIGN_OR_RETURN(Invocation invocation, ParseCommandLine(arguments, environment));
  if (invocation.kind != Invocation::Kind::kServe)
    return absl::InvalidArgumentError("--help and --version are not settings of a member");
  Settings settings{.config = std::move(invocation.config),
                    .config_file = std::move(invocation.config_file),
                    .arguments = std::move(arguments),
                    .environment = std::move(environment)};
  PINTLE_RETURN_IF_ERROR(AddKeyring(settings));
  return settings;
}

absl::StatusOr<Settings> SettingsOfRunningMember() {
  PINTLE_ASSIGN_OR_RETURN(const migration::MemberProcess member,
                          migration::MemberProcess::Find(""));
  if (member.is_etcd) return absl::NotFoundError("the running member is etcd");
  Settings settings;
  PINTLE_ASSIGN_OR_RETURN(settings.config, member.ReadConfig());
  Config& config = settings.config;
  std::vector<std::string*> paths = {&config.data_dir, &config.wal_dir, &config.keyring};
  for (net::TlsOptions* tls : {&config.client_tls, &config.peer_tls, &config.api.tls}) {
    paths.insert(paths.end(), {&tls->cert_file, &tls->key_file, &tls->client_cert_file,
                               &tls->client_key_file, &tls->trusted_ca_file});
  }
  for (std::string* path : paths) *path = member.Resolve(*path);
  PINTLE_RETURN_IF_ERROR(AddKeyring(settings));
  return settings;
}

absl::StatusOr<Settings> SettingsOfUnit(std::vector<std::string> environment) {
  PINTLE_ASSIGN_OR_RETURN(Settings settings, ParseSettings({}, std::move(environment)));
  settings.has_unit = true;
  for (std::string* path : {&settings.config.data_dir, &settings.config.wal_dir}) {
    if (!path->empty()) *path = std::filesystem::path(kUnitDirectory) / *path;
  }
  return settings;
}

bool DescribesMember(const std::string& variable) {
  return std::ranges::any_of(
      std::initializer_list<std::string>{
          "ETCD_CONFIG_FILE=", "ETCD_NAME=", "ETCD_DATA_DIR=", "ETCD_KEYRING="},
      [&](const std::string& name) { return variable.starts_with(name) && variable != name; });
}

absl::StatusOr<Settings> SettingsOfFile(const std::string& path) {
  if (std::optional<std::vector<std::string>> environment = UnitEnvironment()) {
    absl::StatusOr<Settings> unit = SettingsOfUnit(*std::move(environment));
    std::error_code ignored;
    if (unit.ok() && std::filesystem::equivalent(unit->config_file, path, ignored)) return unit;
  }
  return ParseSettings({"--config-file=" + path}, {});
}

}  // namespace

absl::StatusOr<Config> Settings::With(const keyring::Keyring& next) const {
  PINTLE_ASSIGN_OR_RETURN(Invocation invocation,
                          ParseCommandLine(arguments, environment, nullptr, &next));
  return std::move(invocation.config);
}

absl::StatusOr<Settings> LoadSettings(const SettingsSource& source) {
  std::vector<std::string> environment = ProcessEnvironment();
  if (!source.member_flags.empty()) return ParseSettings(source.member_flags, environment);
  if (!source.config_file.empty()) return SettingsOfFile(source.config_file);
  if (!source.keyring.empty()) return ParseSettings({"--keyring=" + source.keyring}, {});
  if (std::ranges::any_of(environment, DescribesMember)) return ParseSettings({}, environment);
  if (source.from_running_member) {
    if (absl::StatusOr<Settings> running = SettingsOfRunningMember(); running.ok()) return running;
  }
  if (auto unit = UnitEnvironment()) return SettingsOfUnit(*std::move(unit));
  if (access(kPackagedConfig, F_OK) == 0) return SettingsOfFile(kPackagedConfig);
  return base::WithAdvice(absl::NotFoundError("found no member's configuration on this machine"),
                          "Name it with --config-file, or append the member's flags after `--`.");
}

std::vector<std::string> ProcessEnvironment() {
  std::vector<std::string> variables;
  for (char** entry = environ; *entry != nullptr; ++entry) variables.emplace_back(*entry);
  return variables;
}

}  // namespace pintle::server::operations

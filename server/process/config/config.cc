#include "server/process/config/config.h"

#include <unistd.h>

#include <algorithm>
#include <map>
#include <optional>
#include <ostream>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "base/advice.h"
#include "base/error_list.h"
#include "base/status_macros.h"
#include "net/io/listen.h"
#include "server/process/config/api_urls.h"
#include "server/process/config/apiserver_flags.h"
#include "server/process/config/apiserver_store.h"
#include "server/process/config/config_file.h"
#include "server/process/config/config_keys.h"
#include "server/process/config/default_host.h"
#include "server/process/config/flags.h"
#include "server/process/config/join_record.h"
#include "server/process/config/keyring_config.h"

namespace pintle::server {
namespace {

constexpr int64_t kLongestElectionTimeoutMs = 50000;

absl::Status Contradiction(const std::string& text) { return absl::FailedPreconditionError(text); }

struct CommandLine {
  bool help = false;
  bool version = false;
  std::string config_file;
  bool is_file_from_variable = false;
  std::vector<std::pair<std::string, std::string>> values;  // as spelled, in order
};

absl::Status Unusable(const std::string& text) { return absl::InvalidArgumentError(text); }

absl::Status Take(CommandLine& line, std::string name, std::string value) {
  if (name == "config-file") {
    line.config_file = std::move(value);
    return absl::OkStatus();
  }
  if (name == "h" || name == "help") {  // whatever its value, as in Go
    line.help = true;
    return absl::OkStatus();
  }
  if (name != "version") {
    line.values.emplace_back(std::move(name), std::move(value));
    return absl::OkStatus();
  }
  const absl::StatusOr<bool> on = ParseGoTruth(value);
  if (!on.ok()) {
    return Unusable(absl::StrCat("invalid boolean value ", Quoted(value),
                                 " for -version: ", on.status().message()));
  }
  line.version = *on;
  return absl::OkStatus();
}

absl::Status NoFlag(std::string_view argument) {
  return Contradiction(absl::StrCat("'", std::string(argument), "' is not a valid flag"));
}

// As Go reads flags: one dash does for long ones too, a switch without a value is on, two dashes
// end them, and nothing stands alone.
absl::StatusOr<CommandLine> Split(const std::vector<std::string>& arguments) {
  CommandLine line;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (argument.size() < 2 || argument[0] != '-') {
      return NoFlag(argument);
    }
    if (argument == "--") {
      if (i + 1 == arguments.size()) break;
      return NoFlag(arguments[i + 1]);
    }
    const std::string text = argument.substr(argument[1] == '-' ? 2 : 1);
    const size_t equals = text.find('=');
    const std::string name = text.substr(0, equals);
    if (name.empty() || name[0] == '-') {
      return Unusable(absl::StrCat("bad flag syntax: ", argument));
    }
    const Flag* flag = FindFlag(name);
    const bool own_switch = name == "h" || name == "help" || name == "version";
    if (flag == nullptr && !own_switch && name != "config-file") {
      const Flag* meant = MisspeltFlag(name);
      return base::WithAdvice(
          Unusable(absl::StrCat("flag provided but not defined: -", name)),
          meant == nullptr ? "" : absl::StrCat("did you mean --", std::string(meant->name), "?"));
    }
    std::string value = "true";
    if (equals != std::string::npos) {
      value = text.substr(equals + 1);
    } else if (!own_switch && (flag == nullptr || !flag->boolean)) {
      if (++i == arguments.size()) {
        return Unusable(absl::StrCat("flag needs an argument: -", name));
      }
      value = arguments[i];
    }
    PINTLE_RETURN_IF_ERROR(Take(line, name, std::move(value)));
  }
  return line;
}

absl::Status ApplyFlags(Config& config, const CommandLine& line) {
  absl::Status errors;
  for (const auto& [name, value] : line.values) {
    const Flag& flag = *FindFlag(name);
    base::AddErrors(errors, SetFlag(config, flag, value, (flag.boolean ? "-" : "flag -") + name));
  }
  return errors;
}

bool IsGiven(const Flag& flag, const CommandLine& line) {
  return std::ranges::any_of(line.values, [&](const auto& given) {
    return given.first == flag.name || std::ranges::count(flag.older, given.first) > 0;
  });
}

// Pintle's own flags and variables that are set, as they are spelled.
std::vector<std::string> OwnSettingsIn(const CommandLine& line,
                                       const std::map<std::string, std::string>& variables) {
  std::vector<std::string> own;
  for (const Flag& flag : Flags()) {
    if (!IsOwnFlag(flag)) continue;
    if (IsGiven(flag, line)) own.push_back("--" + std::string(flag.name));
    const auto variable = variables.find(EnvironmentName(flag.name));
    if (variable != variables.end() && !variable->second.empty()) own.push_back(variable->first);
  }
  return own;
}

std::vector<std::string> UnknownVariablesIn(const std::map<std::string, std::string>& variables) {
  std::set<std::string> known = {"ETCD_CONFIG_FILE", "ETCD_VERSION"};
  for (const Flag& flag : Flags()) {
    known.insert(EnvironmentName(flag.name));
    for (const std::string_view spelling : flag.older) known.insert(EnvironmentName(spelling));
  }
  std::vector<std::string> unknown;
  for (const auto& [name, value] : variables) {
    if (name.starts_with("ETCD_") && !known.contains(name)) unknown.push_back(name);
  }
  return unknown;
}

std::string FlagNameOfVariable(const std::string& name) {
  return absl::StrReplaceAll(absl::AsciiStrToLower(absl::StripPrefix(name, "ETCD_")), {{"_", "-"}});
}

// Installers and Kubernetes' service links set further ETCD_* variables, so only a near miss is an
// error. Among etcd's settings alone, it must clearly mean one of Pintle's own.
absl::Status CheckUnknownVariable(const std::string& name, bool has_own_settings) {
  if (name.ends_with("_PORT") || absl::StrContains(name, "_PORT_") ||
      name.ends_with("_SERVICE_HOST"))
    return absl::OkStatus();
  const Flag* meant = MisspeltFlag(FlagNameOfVariable(name));
  const bool means_own = (meant != nullptr && IsOwnFlag(*meant)) ||
                         name.starts_with("ETCD_KEYRING") || name.starts_with("ETCD_ARCHIVE");
  if (!means_own && (!has_own_settings || (meant == nullptr && !IsNearOwnFlag(name))))
    return absl::OkStatus();
  return base::WithAdvice(
      Contradiction("unrecognized environment variable " + name),
      absl::StrCat("did you mean ", EnvironmentName(FlagNearestTo(name).name), "?"));
}

absl::Status ApplyEnvironment(Config& config, const std::map<std::string, std::string>& variables,
                              const CommandLine& line) {
  for (const auto& [name, value] : line.values) {
    const std::string variable = EnvironmentName(name);
    if (!variables.contains(variable)) continue;
    return Contradiction(
        absl::StrCat("conflicting environment variable \"", variable,
                     "\" is shadowed by corresponding command-line flag (either unset environment "
                     "variable or disable flag)"));
  }
  absl::Status errors;
  for (const Flag& flag : Flags()) {
    std::vector<std::string_view> spellings = flag.older;
    spellings.push_back(flag.name);  // last: the newest wins
    for (const std::string_view spelling : spellings) {
      const std::string variable = EnvironmentName(spelling);
      const auto found = variables.find(variable);
      if (found == variables.end() || found->second.empty() || IsGiven(flag, line)) continue;
      base::AddErrors(errors, SetFlag(config, flag, found->second, variable));
    }
  }
  const bool has_own_settings = !OwnSettingsIn(line, variables).empty();
  for (const std::string& name : UnknownVariablesIn(variables)) {
    const absl::Status checked = CheckUnknownVariable(name, has_own_settings);
    if (checked.ok()) config.warnings.push_back("unrecognized environment variable " + name);
    base::AddErrors(errors, checked);
  }
  return errors;
}

absl::Status CheckUrls(const Config& config) {
  for (const auto* list :
       {&config.listen_peer_urls, &config.listen_client_urls, &config.listen_client_http_urls,
        &config.listen_metrics_urls, &config.api_listen_urls}) {
    for (const Url& url : *list) {
      const bool address = url.host == "localhost" || net::IsAddressToListenOn(url.host);
      if (!address && !url.local()) {
        return Contradiction(absl::StrCat("expected IP in URL for binding (", url.text, ")"));
      }
    }
  }
  return CheckApiUrls(config);
}

// A stored member list with more URLs cannot be read (docs/formats/members.md), so no member of the
// cluster would start again.
absl::Status CheckUrlCounts(const Config& config) {
  constexpr size_t kMaxListedUrls = 64;
  if (config.advertise_client_urls.size() > kMaxListedUrls)
    return Contradiction(
        absl::StrCat("--advertise-client-urls has more than ", kMaxListedUrls, " URLs"));
  for (const auto& [name, urls] : config.initial_cluster) {
    if (urls.size() > kMaxListedUrls)
      return Contradiction(
          absl::StrCat("member ", name, " has more than ", kMaxListedUrls, " peer URLs"));
  }
  return absl::OkStatus();
}

absl::Status CheckTiming(const Config& config) {
  for (const auto& [name, value] : {std::pair("heartbeat-interval", config.heartbeat_interval_ms),
                                    std::pair("election-timeout", config.election_timeout_ms)}) {
    if (value > 0) continue;
    return Contradiction(absl::StrCat("--", name, " must be >0 (set to ", value, "ms)"));
  }
  if (config.election_timeout_ms < 5 * config.heartbeat_interval_ms) {
    return Contradiction(absl::StrCat("--election-timeout[", config.election_timeout_ms,
                                      "ms] should be at least as 5 times as --heartbeat-interval[",
                                      config.heartbeat_interval_ms, "ms]"));
  }
  if (config.election_timeout_ms > kLongestElectionTimeoutMs) {
    return Contradiction(absl::StrCat("--election-timeout[", config.election_timeout_ms,
                                      "ms] is too long, and should be set less than ",
                                      kLongestElectionTimeoutMs, "ms"));
  }
  return absl::OkStatus();
}

absl::Status CheckTls(const Config& config) {
  for (const std::string& version : {config.tls_min_version, config.tls_max_version}) {
    if (version.empty() || version == "TLS1.2" || version == "TLS1.3") continue;
    return Contradiction(
        absl::StrCat("unexpected TLS version \"", version, "\" (must be one of: TLS1.2, TLS1.3)"));
  }
  const bool only_13 = config.tls_min_version == "TLS1.3";
  if (only_13 && config.tls_max_version == "TLS1.2") {
    return Contradiction("min version (TLS1.3) is greater than max version (TLS1.2)");
  }
  if (only_13 && !config.cipher_suites.empty()) {
    return Contradiction("cipher suites cannot be configured when only TLS1.3 is enabled");
  }
  const net::TlsOptions& peers = config.peer_tls;
  if (std::ranges::any_of(config.listen_peer_urls, &Url::tls) &&
      !peers.allowed_common_names.empty() && !peers.allowed_hostnames.empty()) {
    return Contradiction(
        "--peer-cert-allowed-cn and --peer-cert-allowed-hostname are mutually exclusive");
  }
  return absl::OkStatus();
}

absl::Status CheckLog(Config& config) {
  if (config.logger == "capnslog") {
    config.warnings.emplace_back("--logger=capnslog is obsolete: the log has zap's format");
    config.logger = "zap";
  }
  if (config.logger != "zap")
    return Contradiction("unknown logger option \"" + config.logger + "\"");
  int files = 0;
  for (const std::string& output : config.log_outputs) {
    if (output == "default" && config.log_outputs.size() > 1) {
      return Contradiction("multi logoutput for \"default\" is not supported yet");
    }
    if (output != "default" && output != "stderr" && output != "stdout" && output != kJournalOutput)
      ++files;
  }
  if (config.enable_log_rotation && files != 1) {
    return Contradiction(
        "--log-outputs requires a single file path when --log-rotate-config-json is defined");
  }
  return absl::OkStatus();
}

// Days become hours, so that members compare the same text, and etcd's reading applies to it.
absl::Status ResolveRetention(Config& config) {
  std::string& retention = config.auto_compaction_retention;
  if (!absl::StrContains(retention, 'd')) return absl::OkStatus();
  if (config.auto_compaction_mode == "revision")
    return Contradiction("--auto-compaction-mode=revision takes a number, not " + retention);
  PINTLE_ASSIGN_OR_RETURN(const absl::Duration period, ParseGoDuration(retention));
  retention = absl::FormatDuration(period);
  return absl::OkStatus();
}

// What to advertise where nothing is said and `listen` is every address of the machine; else the
// default. Others could do nothing with that.
std::vector<std::string> AdvertisedFor(const Url& listen, const char* otherwise) {
  if (listen.host != "0.0.0.0") return {otherwise};
  const std::string host = DefaultHost();
  if (host.empty()) return {otherwise};
  return {absl::StrCat(listen.scheme, "://", host, ":", listen.port)};
}

// `from_file`: then the default is advertised when nothing else is, as with etcd.
absl::Status FillInAndCheck(Config& config, bool from_file) {
  absl::Status errors = CheckLog(config);
  base::AddErrors(errors, CheckUrls(config));
  base::AddErrors(errors, CheckTiming(config));
  base::AddErrors(errors, ResolveRetention(config));
  if (!from_file && !config.listen_client_urls.empty() && config.advertise_client_urls.empty()) {
    base::AddErrors(
        errors,
        Contradiction(
            "--advertise-client-urls is required when --listen-client-urls is set explicitly"));
  }
  if (config.data_dir.empty()) config.data_dir = config.name + ".etcd";
  UseKeyringCertificates(config);
  if (config.listen_client_urls.empty())
    config.listen_client_urls = {*ParseUrl("http://localhost:2379")};
  if (config.listen_peer_urls.empty())
    config.listen_peer_urls = {*ParseUrl("http://localhost:2380")};
  config.initial_cluster_given = !config.initial_cluster.empty();
  if (config.advertise_client_urls.empty()) {
    config.advertise_client_urls =
        AdvertisedFor(config.listen_client_urls.front(), "http://localhost:2379");
  }
  if (config.initial_advertise_peer_urls.empty() && config.initial_cluster_given) {
    config.initial_advertise_peer_urls = {"http://localhost:2380"};
  } else if (config.initial_advertise_peer_urls.empty()) {
    config.initial_advertise_peer_urls =
        AdvertisedFor(config.listen_peer_urls.front(), "http://localhost:2380");
  }
  if (!config.initial_cluster_given) {
    config.initial_cluster = {{config.name, config.initial_advertise_peer_urls}};
  }
  base::AddErrors(errors, CheckUrlCounts(config));
  base::AddErrors(errors, CheckTls(config));
  return errors;
}

void PrintFlags(std::ostream& out, FlagStanding standing) {
  std::string_view section;
  for (const Flag& flag : Flags()) {
    if (flag.standing != standing || flag.help.empty()) continue;
    if (flag.section != section) out << "\n" << flag.section << ":\n";
    section = flag.section;
    std::vector<std::string_view> spellings = flag.older;
    spellings.insert(spellings.begin(), flag.name);
    for (const auto spelling : spellings)
      out << "  --" << spelling << " '" << flag.fallback << "'\n";
    out << "        " << flag.help << "\n";
  }
}

// Only what is wrong with a flag itself is a matter of usage.
absl::Status NotUsage(const absl::Status& status) {
  if (!absl::IsInvalidArgument(status)) return status;
  return base::RewordErrors(status, absl::StatusCode::kFailedPrecondition, "");
}

// etcd's flags and variables that the configuration file does not repeat, as they are spelled.
std::vector<std::string> OverriddenByFile(const Config& config, const CommandLine& line,
                                          const std::map<std::string, std::string>& variables) {
  std::vector<std::string> overridden;
  const auto add = [&](const Flag& flag, const std::string& value, std::string spelled) {
    const auto in_file = config.given.find(std::string(flag.name));
    if (!IsOwnFlag(flag) && flag.standing == FlagStanding::kBuilt && !value.empty() &&
        (in_file == config.given.end() || in_file->second != value))
      overridden.push_back(std::move(spelled));
  };
  for (const auto& [name, value] : line.values) add(*FindFlag(name), value, "--" + name);
  for (const auto& [name, value] : variables) {
    const Flag* flag = name.starts_with("ETCD_") ? FindFlag(FlagNameOfVariable(name)) : nullptr;
    if (flag != nullptr) add(*flag, value, name);
  }
  return overridden;
}

// The packaged unit names its file in a variable. An operator who adds flags or variables to that
// unit has not chosen the file, so etcd's rule that it wins does not apply.
absl::Status CheckNothingIsOverridden(Config& config, const CommandLine& line,
                                      const std::map<std::string, std::string>& variables) {
  const std::string overridden = absl::StrJoin(OverriddenByFile(config, line, variables), ", ");
  if (overridden.empty()) return absl::OkStatus();
  if (line.is_file_from_variable && absl::EndsWith("/" + line.config_file, "/pintle.yaml")) {
    return base::WithAdvice(
        Contradiction(overridden + " would be ignored beside " + line.config_file),
        "move the settings into the file, or set ETCD_CONFIG_FILE to nothing");
  }
  if (line.values.empty())
    config.warnings.push_back("the configuration file overrides " + overridden);
  return absl::OkStatus();
}

absl::Status ApplyOwnSettings(Config& config, const CommandLine& line,
                              const std::map<std::string, std::string>& variables) {
  if (line.config_file.empty()) {
    absl::Status errors = ApplyFlags(config, line);
    base::AddErrors(errors, NotUsage(ApplyEnvironment(config, variables, line)));
    return errors;
  }
  if (!line.values.empty())
    config.warnings.push_back("--config-file is set: all other flags are ignored");
  absl::Status errors = NotUsage(ApplyConfigFile(config, line.config_file));
  if (errors.ok()) errors = CheckNothingIsOverridden(config, line, variables);
  // An ignored keyring, archive or encryption setting would leave the data unprotected.
  for (const std::string& ignored : OwnSettingsIn(line, variables)) {
    base::AddErrors(
        errors,
        base::WithAdvice(Contradiction(ignored + " cannot be used with a configuration file"),
                         "move the setting into " + line.config_file));
  }
  const bool has_api =
      !config.keyring.empty() || !config.api_listen_urls.empty() || !config.api.flags_from.empty();
  for (const std::string& name : UnknownVariablesIn(variables))
    base::AddErrors(errors, CheckUnknownVariable(name, /*has_own_settings=*/has_api));
  return errors;
}

absl::Status InApiServerFile(const std::string& path, const absl::Status& status) {
  if (status.ok() || path.empty()) return status;
  return base::RewordErrors(status, absl::StatusCode::kFailedPrecondition,
                            absl::StrCat("--api-flags-from=", path, ": "));
}

// Goes on after an error, so that one run finds all of them.
absl::Status ParseInto(Invocation& invocation, const std::vector<std::string>& arguments,
                       const std::vector<std::string>& environment,
                       const ApiServerFlags* api_server, const keyring::Keyring* keyring) {
  PINTLE_ASSIGN_OR_RETURN(CommandLine line, Split(arguments));
  if (line.help || line.version) {
    invocation.kind = line.help ? Invocation::Kind::kHelp : Invocation::Kind::kVersion;
    return absl::OkStatus();
  }

  std::map<std::string, std::string> variables;
  for (const auto& entry : environment) {
    const auto equals = entry.find('=');
    if (equals != std::string::npos) variables[entry.substr(0, equals)] = entry.substr(equals + 1);
  }
  line.is_file_from_variable = line.config_file.empty();
  if (line.is_file_from_variable) line.config_file = variables["ETCD_CONFIG_FILE"];

  Config& config = invocation.config;
  absl::Status errors = ApplyOwnSettings(config, line, variables);
  std::optional<ApiServerFlags> base;
  if (api_server != nullptr) base = *api_server;
  if (const std::string path = config.api.flags_from; !base && !path.empty()) {
    const absl::StatusOr<ApiServerFlags> read = ApiServerFlags::Read(path, variables);
    base::AddErrors(errors, InApiServerFile(path, read.status()));
    if (read.ok()) base = *read;
  }
  if (base) {
    const std::string path = std::exchange(config, {}).api.flags_from;
    base::AddErrors(errors, InApiServerFile(path, base->ApplyTo(config)));
    base::AddErrors(errors, ApplyOwnSettings(config, line, variables));
  }
  if (base || !config.api_listen_urls.empty()) config.api_is_requested = true;
  config.file = line.config_file;
  std::optional<keyring::Keyring> keys;
  if (!config.keyring.empty()) {
    auto read = keyring != nullptr ? *keyring : keyring::ReadKeyring(config.keyring);
    base::AddErrors(errors, read.status());
    if (read.ok()) ApplyKeyring(config, keys.emplace(*std::move(read)));
  }
  // An installer that cannot read the keyring may name it as the archive's key file in any case. A
  // keyring from before the archive was encrypted has no such key, and then the archive stays as it
  // is. Without this variable the missing key is an error, since the operator expects encryption.
  if (keys && keys->archive_keys.empty() && config.archive.key_file == config.keyring &&
      variables["PINTLE_ARCHIVE_KEY_OPTIONAL"] == "true")
    config.archive.key_file.clear();
  if (!config.api_enabled) config.api_listen_urls.clear();
  base::AddErrors(errors, FillInAndCheck(config, !line.config_file.empty()));
  base::AddErrors(errors, UseJoinRecord(config, keys));
  if (base) base::AddErrors(errors, CheckSameStore(*base, config));
  if (base) base::AddErrors(errors, base->CheckKeepsAuditFiles(config));
  if (base) WarnOfEventStore(*base, config);
  if (config.unsafe_no_fsync) {
    config.warnings.push_back(
        "--unsafe-no-fsync: fsync is disabled, so a power failure can lose acknowledged writes");
  }
  return errors;
}

}  // namespace

absl::Status CheckInitialCluster(const Config& config) {
  if (config.discovery) {
    return absl::UnimplementedError(
        "discovery is unimplemented, and this member has no data yet: remove the --discovery flags "
        "and list the members with --initial-cluster");
  }
  const InitialMember* self = nullptr;
  std::set<std::string> seen;
  std::vector<std::string> all;
  bool duplicate = false;
  for (const InitialMember& member : config.initial_cluster) {
    if (member.name == config.name) self = &member;
    for (const auto& url : member.peer_urls) {
      duplicate = !seen.insert(url).second || duplicate;
      all.push_back(absl::StrCat(member.name, "=", url));
    }
  }
  if (duplicate) {
    std::sort(all.begin(), all.end());
    return Contradiction(
        absl::StrCat("initial cluster ", absl::StrJoin(all, ","), " has duplicate url"));
  }
  if (self == nullptr) {
    return base::WithAdvice(Contradiction(absl::StrCat("couldn't find local name \"", config.name,
                                                       "\" in the initial cluster configuration")),
                            absl::StrCat("--name must be one of the names in --initial-cluster=",
                                         absl::StrJoin(all, ",")));
  }
  std::vector<std::string> advertised = config.initial_advertise_peer_urls;
  std::vector<std::string> listed = self->peer_urls;
  std::sort(advertised.begin(), advertised.end());
  std::sort(listed.begin(), listed.end());
  if (advertised != listed) {
    return base::WithAdvice(
        Contradiction(absl::StrCat(
            "--initial-cluster has ", config.name, "=", absl::StrJoin(listed, ","),
            " but missing from --initial-advertise-peer-urls=", absl::StrJoin(advertised, ","))),
        "both flags must list the same peer URLs for this member, and --initial-cluster must be "
        "the same on every member");
  }
  return absl::OkStatus();
}

absl::StatusOr<Invocation> ParseCommandLine(const std::vector<std::string>& arguments,
                                            const std::vector<std::string>& environment,
                                            const ApiServerFlags* api_server) {
  Invocation invocation;
  PINTLE_RETURN_IF_ERROR(ParseInto(invocation, arguments, environment, api_server, nullptr));
  return invocation;
}

ReviewedCommandLine ReviewCommandLine(const std::vector<std::string>& arguments,
                                      const std::vector<std::string>& environment,
                                      const keyring::Keyring* keyring) {
  ReviewedCommandLine reviewed;
  reviewed.errors = ParseInto(reviewed.invocation, arguments, environment, nullptr, keyring);
  return reviewed;
}

std::vector<std::string> NamedFilesOf(Config config) {
  std::vector<std::string> paths = {config.archive.key_file, config.archive.credentials_file};
  for (const std::string* path : FileSettingsOf(config)) paths.push_back(*path);
  std::erase(paths, "");
  return paths;
}

std::vector<std::string*> FileSettingsOf(Config& config) {
  ApiConfig& api = config.api;
  std::vector<std::string*> paths = {&config.keyring,
                                     &api.encryption_provider_config,
                                     &api.proxy_client_cert_file,
                                     &api.proxy_client_key_file,
                                     &api.requestheader_client_ca_file,
                                     &api.kubelet_client_certificate,
                                     &api.kubelet_client_key,
                                     &api.kubelet_certificate_authority,
                                     &api.authorization_config,
                                     &api.authentication_config,
                                     &api.authorization_webhook.config_file,
                                     &api.token_webhook.config_file,
                                     &api.token_auth_file,
                                     &api.service_account_signing_key_file,
                                     &api.admission_control_config_file,
                                     &api.audit_policy_file,
                                     &api.audit_webhook_config_file,
                                     &api.egress_selector_config_file,
                                     &api.oidc.ca_file};
  for (std::string& path : api.service_account_key_files) paths.push_back(&path);
  for (net::TlsOptions* tls : {&config.client_tls, &config.peer_tls, &api.tls}) {
    paths.insert(paths.end(), {&tls->cert_file, &tls->key_file, &tls->client_cert_file,
                               &tls->client_key_file, &tls->trusted_ca_file, &tls->crl_file});
  }
  return paths;
}

void PrintHelp(std::ostream& out) {
  out << "Every flag --some-flag can also be set with the environment variable ETCD_SOME_FLAG, or "
         "in\n"
         "the YAML file named by --config-file. Setting both a flag and its variable is an error.\n"
         "The flag names of etcd 3.4 to 3.7 are accepted, with one dash or two. Flags that Pintle\n"
         "does not need are accepted with a warning.\n"
         "\n"
         "  --config-file <path>\n"
         "        YAML configuration file. If set, etcd's other flags and variables are ignored, "
         "and Pintle's own are errors.\n";
  PrintFlags(out, FlagStanding::kBuilt);
  out << "\n"
         "Accepted but ignored:\n";
  PrintFlags(out, FlagStanding::kNoEffect);
  out << "\nObsolete:\n";
  PrintFlags(out, FlagStanding::kObsolete);
}

}  // namespace pintle::server

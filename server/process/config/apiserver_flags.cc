#include "server/process/config/apiserver_flags.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/process/config/apiserver_file.h"
#include "server/process/config/apiserver_flag_table.h"
#include "server/process/config/feature_gates.h"
#include "server/process/config/flags.h"

namespace pintle::server {
namespace {

using FlagValues = std::map<std::string, std::string>;
using Use = ApiServerFlags::Use;

// kube-apiserver's defaults, where a member's differ.
constexpr std::pair<const char*, const char*> kUpstreamDefaults[] = {
    {"allow-privileged", "false"},
    {"audit-log-maxage", "366"},
    {"audit-log-maxbackup", "100"},
    {"bind-address", "0.0.0.0"},
    {"cert-dir", "/var/run/kubernetes"},
    {"etcd-compaction-interval", "5m"},
    {"kubelet-preferred-address-types", "Hostname,InternalDNS,InternalIP,ExternalDNS,ExternalIP"}};

// Suites set these to values that kube-apiserver supports and Pintle does not, and most of their
// tests do not depend on that (docs/controllers.md).
constexpr std::string_view kOptionalForEnvtest[] = {
    "audit-log-mode",           "audit-log-format", "audit-policy-file", "enable-garbage-collector",
    "endpoint-reconciler-type", "feature-gates",    "runtime-config",    "storage-backend"};

absl::StatusOr<FlagValues> SplitApiServerFlags(const std::vector<std::string>& arguments) {
  FlagValues values;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (argument.empty()) continue;  // from envtest's argument templates
    const size_t start = argument.find_first_not_of('-');
    if (start == 0 || start > 2) {
      return absl::InvalidArgumentError("unexpected argument " + Quoted(argument));
    }
    const size_t equals = argument.find('=');
    std::string name = argument.substr(start, equals - start);
    std::ranges::replace(name, '_', '-');
    std::string value = "true";
    if (equals != std::string::npos) {
      value = argument.substr(equals + 1);
    } else if (i + 1 < arguments.size() && !arguments[i + 1].empty() &&
               !arguments[i + 1].starts_with('-')) {
      value = arguments[++i];
    }
    std::string& stored = values[name];
    stored =
        IsApiServerListFlag(name) && !stored.empty() ? absl::StrCat(stored, ",", value) : value;
  }
  return values;
}

std::string TakeFlag(FlagValues& values, const std::string& name, const std::string& fallback) {
  const auto node = values.extract(name);
  return node.empty() || node.mapped().empty() ? fallback : node.mapped();
}

absl::Status TranslateServing(FlagValues& values, Config& config) {
  const std::string directory = TakeFlag(values, "cert-dir", "");
  if (!values.contains("tls-cert-file")) {
    if (directory.empty())
      return absl::InvalidArgumentError("--cert-dir or --tls-cert-file is required");
    values["tls-cert-file"] = directory + "/apiserver.crt";
    values["tls-private-key-file"] = directory + "/apiserver.key";
  }
  std::string host = TakeFlag(values, "bind-address", "127.0.0.1");
  if (host.find(':') != std::string::npos) host = absl::StrCat("[", host, "]");
  const std::string port = TakeFlag(values, "secure-port", "6443");
  if (port == "0") return absl::InvalidArgumentError("--secure-port must be between 1 and 65535");
  const std::string external = TakeFlag(values, "external-hostname", "");
  if (!external.empty())
    values.emplace(
        "service-account-jwks-uri",
        absl::StrCat("https://", external,
                     external.find(':') == std::string::npos ? ":" + port : "", "/openid/v1/jwks"));
  return SetApiServerFlag(config, *FindFlag("api-listen-url"),
                          absl::StrCat("https://", host, ":", port),
                          "--bind-address and --secure-port");
}

void SetImpliedSettings(Use use, Config& config) {
  ApiConfig& api = config.api;
  api.has_kube_apiserver_flags = true;
  // The embedded controllers would remove neither the finalizer nor the taint, so namespaces with a
  // claim would never be deleted and pods never scheduled.
  const bool has_upstream_controllers = use != Use::kEnvtestWithControllers;
  api.admission_defaults = {{"NodeRestriction", false},
                            {"ServiceAccount", true},
                            {"StorageObjectInUseProtection", has_upstream_controllers},
                            {"TaintNodesByCondition", has_upstream_controllers}};
  api.expects_controllers = use != Use::kEnvtest;
  if (use != Use::kMember) {
    // Suites start a webhook and do not wait for it, as kube-apiserver is too slow to get there
    // first.
    api.webhook_start_wait = absl::Milliseconds(100);
    return;
  }
  api.is_from_kube_apiserver = true;
  api.runtime_config = {"api/beta=false"};
  config.service_cluster_ip_range = "10.0.0.0/24";
}

// "/events#https://a;https://b"
bool IsEventOverride(const std::string& text) {
  return text.starts_with("/events#") || text.starts_with("events.k8s.io/events#");
}

std::vector<std::string> ServersOfOverride(const std::string& text) {
  return SplitList(absl::StrReplaceAll(text.substr(text.find('#') + 1), {{";", ","}}));
}

absl::Status CheckHarmless(const ApiServerFlag& flag, const std::string& value) {
  if (flag.name == "audit-log-mode" && value == "batch") return absl::OkStatus();
  const std::string harmless(flag.harmless_value);
  const absl::StatusOr<bool> truth = ParseGoTruth(value);
  const bool is_switch = harmless == "true" || harmless == "false";
  if (value.empty() || value == harmless ||
      (is_switch && truth.ok() && *truth == (harmless == "true")))
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("--", std::string(flag.name), "=", value,
                                                 " is not supported",
                                                 harmless.empty() ? "" : ", only ", harmless));
}

absl::Status SetMemberFlag(const std::string& name, std::string value, Config& config) {
  if (name == "audit-log-maxsize" && value == "0")
    value = "1048576";  // no rotation: the largest size
  if (value.empty() && name.starts_with("service-") && name.ends_with("-range"))
    return absl::OkStatus();
  return SetApiServerFlag(config, *FindFlag(name == "api-audiences" ? name : "api-" + name), value,
                          "--" + name);
}

absl::Status TranslateFlag(const std::string& name, const std::string& value,
                           const ApiServerFlags::Check& check, Config& config) {
  const ApiServerFlag* flag = FindApiServerFlag(name);
  if (flag == nullptr) return absl::InvalidArgumentError(absl::StrCat("--", name, " is unknown"));
  if (name == "feature-gates") return ApplyFeatureGates(value, config);
  if (flag->kind == ApiServerFlag::Class::kStops) return CheckHarmless(*flag, value);
  if (flag->kind == ApiServerFlag::Class::kNoMeaning) {
    config.warnings.push_back(absl::StrCat("--", name, "=", value,
                                           " has no effect in Pintle: ", std::string(flag->note)));
    return absl::OkStatus();
  }
  if (check != nullptr) PINTLE_RETURN_IF_ERROR(check(name, value));
  return SetMemberFlag(name, value, config);
}

}  // namespace

absl::StatusOr<ApiServerFlags> ApiServerFlags::Parse(const std::vector<std::string>& arguments,
                                                     Use use) {
  PINTLE_ASSIGN_OR_RETURN(FlagValues values, SplitApiServerFlags(arguments));
  return ApiServerFlags{use, std::move(values)};
}

absl::StatusOr<ApiServerFlags> ApiServerFlags::Read(
    const std::string& path, const std::map<std::string, std::string>& variables) {
  PINTLE_ASSIGN_OR_RETURN(const ApiServerCommand command, ReadApiServerCommand(path, variables));
  if (command.arguments.empty()) return absl::InvalidArgumentError("it holds no flags");
  PINTLE_ASSIGN_OR_RETURN(ApiServerFlags flags, Parse(command.arguments, Use::kMember));
  flags.host_paths = command.host_paths;
  return flags;
}

std::vector<std::vector<std::string>> ApiServerFlags::Stores() const {
  FlagValues rest = values;
  std::vector<std::vector<std::string>> stores = {SplitList(TakeFlag(rest, "etcd-servers", ""))};
  for (const std::string& each : SplitList(TakeFlag(rest, "etcd-servers-overrides", ""))) {
    if (!IsEventOverride(each)) stores.push_back(ServersOfOverride(each));
  }
  return stores;
}

std::vector<std::string> ApiServerFlags::EventStore() const {
  FlagValues rest = values;
  for (const std::string& each : SplitList(TakeFlag(rest, "etcd-servers-overrides", ""))) {
    if (IsEventOverride(each)) return ServersOfOverride(each);
  }
  return {};
}

absl::Status ApiServerFlags::ApplyTo(Config& config) const {
  FlagValues rest = values;
  rest.erase("etcd-servers");
  rest.erase("etcd-servers-overrides");
  if (use == Use::kMember) rest.insert(std::begin(kUpstreamDefaults), std::end(kUpstreamDefaults));
  rest.emplace("enable-bootstrap-token-auth", "false");
  if (rest["authorization-mode"].empty()) rest.erase("authorization-mode");
  if (rest["authorization-config"].empty()) {
    rest.erase("authorization-config");
    rest.emplace("authorization-mode", "AlwaysAllow");
  }
  if (auto older = rest.extract("audit-webhook-batch-initial-backoff"))
    rest.emplace("audit-webhook-initial-backoff", std::move(older.mapped()));
  const bool has_audit_webhook = !rest["audit-webhook-config-file"].empty();
  if (!has_audit_webhook) rest.erase("audit-webhook-config-file");
  SetImpliedSettings(use, config);
  config.api.host_paths = host_paths;
  PINTLE_RETURN_IF_ERROR(TranslateServing(rest, config));
  for (const auto& [name, value] : rest) {
    absl::Status status = TranslateFlag(name, value, check, config);
    if (status.ok()) continue;
    const bool tunes_nothing = name.starts_with("audit-webhook-") && !has_audit_webhook;
    if (!tunes_nothing &&
        (use == Use::kMember || std::ranges::count(kOptionalForEnvtest, name) == 0))
      return status;
    config.warnings.push_back(
        absl::StrCat("--", name, "=", value, " has no effect in Pintle: ", status.message()));
  }
  return absl::OkStatus();
}

absl::Status ApiServerFlags::CheckKeepsAuditFiles(const Config& config) const {
  const auto own = config.given.find("api-audit-log-maxbackup");
  if (config.file.empty() || own == config.given.end() || own->second != "10")
    return absl::OkStatus();
  FlagValues rest = values;
  const std::string& path = config.api.audit_log_path;
  if (path.empty() || path == "-" ||
      !(rest.contains("audit-log-path") || rest.contains("audit-log-maxbackup")))
    return absl::OkStatus();
  rest.insert(std::begin(kUpstreamDefaults), std::end(kUpstreamDefaults));
  if (rest["audit-log-maxbackup"] == own->second) return absl::OkStatus();
  return base::WithAdvice(
      absl::FailedPreconditionError(absl::StrCat(
          config.file,
          ": `api-audit-log-maxbackup: 10`, which earlier packages came with, would override "
          "kube-apiserver's --audit-log-maxbackup=",
          rest["audit-log-maxbackup"])),
      "remove that line. To keep 10 files, set kube-apiserver's flag to 10");
}

}  // namespace pintle::server

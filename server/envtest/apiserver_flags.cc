#include "server/envtest/apiserver_flags.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "server/config/flags.h"

namespace pintle::server::envtest {
namespace {

using FlagValues = std::map<std::string, std::string>;

// Repeating one of these adds to it; for other flags the last value wins.
constexpr std::string_view kListFlags[] = {"api-audiences",
                                           "authorization-mode",
                                           "disable-admission-plugins",
                                           "enable-admission-plugins",
                                           "etcd-servers",
                                           "feature-gates",
                                           "oidc-required-claim",
                                           "oidc-signing-algs",
                                           "requestheader-allowed-names",
                                           "runtime-config",
                                           "service-account-issuer",
                                           "service-account-key-file"};

// Accepted with a warning: ignoring them lets no request through that upstream would deny.
constexpr std::string_view kIgnoredFlags[] = {"audit-log-format",
                                              "audit-log-mode",
                                              "audit-policy-file",
                                              "contention-profiling",
                                              "default-watch-cache-size",
                                              "delete-collection-workers",
                                              "enable-aggregator-routing",
                                              "enable-bootstrap-token-auth",
                                              "enable-garbage-collector",
                                              "enable-priority-and-fairness",
                                              "endpoint-reconciler-type",
                                              "external-hostname",
                                              "feature-gates",
                                              "goaway-chance",
                                              "http2-max-streams-per-connection",
                                              "kubelet-preferred-address-types",
                                              "log-flush-frequency",
                                              "logging-format",
                                              "max-mutating-requests-inflight",
                                              "max-requests-inflight",
                                              "min-request-timeout",
                                              "profiling",
                                              "request-timeout",
                                              "runtime-config",
                                              "shutdown-delay-duration",
                                              "shutdown-send-retry-after",
                                              "shutdown-watch-termination-grace-period",
                                              "storage-backend",
                                              "storage-media-type",
                                              "v",
                                              "vmodule",
                                              "watch-cache",
                                              "watch-cache-sizes"};

// Accepted only with the value that describes what Pintle does anyway.
constexpr std::pair<std::string_view, std::string_view> kFixedFlags[] = {
    {"allow-privileged", "true"},
    {"etcd-prefix", "/registry"},
    {"requestheader-extra-headers-prefix", "X-Remote-Extra-"},
    {"requestheader-group-headers", "X-Remote-Group"},
    {"requestheader-uid-headers", "X-Remote-Uid"},
    {"requestheader-username-headers", "X-Remote-User"},
    {"service-account-lookup", "true"},
    {"service-node-port-range", "30000-32767"}};

constexpr std::string_view kAlwaysOnPlugins[] = {"MutatingAdmissionWebhook", "NamespaceLifecycle",
                                                 "ValidatingAdmissionWebhook"};
// On by default upstream, and not implemented.
constexpr std::string_view kMissingPlugins[] = {"ClusterTrustBundleAttest", "PodTopologyLabels"};

bool IsIn(std::span<const std::string_view> names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

// The member's flag with the same meaning; null if there is none.
const Flag* MemberFlagFor(const std::string& name) {
  if (name == "api-audiences" || name == "service-cluster-ip-range") return FindFlag(name);
  if (name == "audiences" || name == "insecure" || name == "listen-url") return nullptr;
  return FindFlag("api-" + name);
}

absl::StatusOr<FlagValues> SplitFlags(const std::vector<std::string>& arguments) {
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
    stored = IsIn(kListFlags, name) && !stored.empty() ? absl::StrCat(stored, ",", value) : value;
  }
  return values;
}

std::string TakeFlag(FlagValues& values, const std::string& name, const std::string& fallback) {
  const auto node = values.extract(name);
  return node.empty() || node.mapped().empty() ? fallback : node.mapped();
}

absl::StatusOr<Url> TakeEtcdUrl(FlagValues& values) {
  const std::vector<std::string> urls = SplitList(TakeFlag(values, "etcd-servers", ""));
  if (urls.size() != 1) return absl::InvalidArgumentError("--etcd-servers must name one URL");
  return ParseUrl(urls.front());
}

// Returns the URL to listen on.
absl::StatusOr<std::string> TranslateServing(FlagValues& values) {
  const std::string directory = TakeFlag(values, "cert-dir", "");
  if (!values.contains("tls-cert-file")) {
    if (directory.empty()) {
      return absl::InvalidArgumentError("--cert-dir or --tls-cert-file is required");
    }
    values["tls-cert-file"] = directory + "/apiserver.crt";
    values["tls-private-key-file"] = directory + "/apiserver.key";
  }
  std::string host = TakeFlag(values, "bind-address", "127.0.0.1");
  if (host.find(':') != std::string::npos) host = absl::StrCat("[", host, "]");
  return absl::StrCat("https://", host, ":", TakeFlag(values, "secure-port", "6443"));
}

void TranslateAuthorization(FlagValues& values) {
  const std::vector<std::string> list =
      SplitList(TakeFlag(values, "authorization-mode", "AlwaysAllow"));
  const std::set<std::string> modes(list.begin(), list.end());  // sorted: Node,RBAC
  values["authorization-mode"] =
      modes.contains("AlwaysAllow") ? "AlwaysAllow" : absl::StrJoin(modes, ",");
}

// Starts from upstream's defaults, which differ from a member's. The member rejects unknown names.
absl::Status TranslateAdmission(FlagValues& values, bool with_controllers,
                                std::vector<std::string>& warnings) {
  std::map<std::string, bool> plugins = {
      {"NodeRestriction", false},
      {"ServiceAccount", true},
      // The embedded controllers would remove neither the finalizer nor the taint, so namespaces
      // with a claim would never be deleted and pods never scheduled.
      {"StorageObjectInUseProtection", !with_controllers},
      {"TaintNodesByCondition", !with_controllers}};
  for (const std::string& name : SplitList(values["enable-admission-plugins"])) {
    if (IsIn(kMissingPlugins, name)) {
      warnings.push_back(absl::StrCat("the admission plugin ", name, " is not implemented"));
    } else if (!IsIn(kAlwaysOnPlugins, name)) {
      plugins[name] = true;
    }
  }
  for (const std::string& name : SplitList(values["disable-admission-plugins"])) {
    if (IsIn(kAlwaysOnPlugins, name)) {
      return absl::InvalidArgumentError(
          absl::StrCat("--disable-admission-plugins: ", name, " cannot be disabled"));
    }
    if (!IsIn(kMissingPlugins, name)) plugins[name] = false;
  }
  std::vector<std::string> enabled;
  std::vector<std::string> disabled;
  for (const auto& [name, on] : plugins) (on ? enabled : disabled).push_back(name);
  values["enable-admission-plugins"] = absl::StrJoin(enabled, ",");
  values["disable-admission-plugins"] = absl::StrJoin(disabled, ",");
  return absl::OkStatus();
}

absl::Status TranslateFlag(const std::string& name, const std::string& value, ApiServerFlags& out) {
  if (const Flag* flag = MemberFlagFor(name)) {
    out.member_arguments.push_back(absl::StrCat("--", std::string(flag->name), "=", value));
    return absl::OkStatus();
  }
  if (IsIn(kIgnoredFlags, name)) {
    out.warnings.push_back(absl::StrCat("--", name, "=", value, " has no effect in Pintle"));
    return absl::OkStatus();
  }
  for (const auto& [fixed_name, fixed_value] : kFixedFlags) {
    if (name != fixed_name) continue;
    if (value == fixed_value) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("--", name, "=", value, " is not supported, only ", std::string(fixed_value)));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("--", name, " is unknown or not supported; --help lists the supported flags"));
}

}  // namespace

absl::StatusOr<ApiServerFlags> TranslateApiServerFlags(const std::vector<std::string>& arguments,
                                                       bool with_controllers) {
  PINTLE_ASSIGN_OR_RETURN(FlagValues values, SplitFlags(arguments));
  ApiServerFlags out;
  out.help = values.contains("help") || values.contains("h");
  if (out.help) return out;
  PINTLE_ASSIGN_OR_RETURN(out.etcd_url, TakeEtcdUrl(values));
  PINTLE_ASSIGN_OR_RETURN(const std::string url, TranslateServing(values));
  out.member_arguments.push_back("--api-listen-url=" + url);
  TranslateAuthorization(values);
  PINTLE_RETURN_IF_ERROR(TranslateAdmission(values, with_controllers, out.warnings));
  for (const auto& [name, value] : values) PINTLE_RETURN_IF_ERROR(TranslateFlag(name, value, out));
  return out;
}

// envtest passes --insecure-port if a line here starts with it.
void PrintApiServerHelp(std::ostream& out) {
  out << "kube-apiserver for controller-runtime's envtest, backed by Pintle. It needs the etcd\n"
         "from the same directory. Flags that are not listed here are rejected.\n\nSupported:\n";
  for (const char* name : {"api-audiences", "bind-address", "cert-dir", "etcd-servers",
                           "secure-port", "service-cluster-ip-range"}) {
    out << "  --" << name << '\n';
  }
  constexpr std::string_view kPrefix = "api-";
  for (const Flag& flag : Flags()) {
    if (!flag.name.starts_with(kPrefix)) continue;
    const std::string name(flag.name.substr(kPrefix.size()));
    if (MemberFlagFor(name) != nullptr) out << "  --" << name << '\n';
  }
  out << "\nSupported with this value only:\n";
  for (const auto& [name, value] : kFixedFlags) out << "  --" << name << '=' << value << '\n';
  out << "\nIgnored with a warning:\n";
  for (const std::string_view name : kIgnoredFlags) out << "  --" << name << '\n';
}

}  // namespace pintle::server::envtest

#include "server/process/config/shared_settings.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace pintle::server {
namespace {

constexpr size_t kMaxSharedValueBytes = 1000;

std::string TruthText(bool value) { return value ? "true" : "false"; }
std::string PresenceText(const std::string& path) { return path.empty() ? "" : "set"; }

std::string SortedText(std::vector<std::string> values) {
  std::ranges::sort(values);
  return absl::StrJoin(values, ",");
}

std::map<std::string, std::string> SharedApiSettings(const Config& config) {
  const ApiConfig& api = config.api;
  return {
      {"service-cluster-ip-range", config.service_cluster_ip_range},
      {"service-node-port-range", config.service_node_port_range},
      {"api-authorization-mode", absl::StrJoin(api.authorization_modes, ",")},
      {"api-authorization-config", PresenceText(api.authorization_config)},
      {"api-authentication-config", PresenceText(api.authentication_config)},
      {"api-anonymous-auth", TruthText(api.anonymous_auth)},
      {"api-token-auth-file", PresenceText(api.token_auth_file)},
      {"api-oidc-issuer-url", api.oidc.issuer_url},
      {"api-service-account-issuer", SortedText(api.service_account_issuers)},
      {"api-audiences", SortedText(api.audiences)},
      {"api-enable-admission-plugins", SortedText(api.enabled_admission_plugins)},
      {"api-disable-admission-plugins", SortedText(api.disabled_admission_plugins)},
      {"api-admission-control-config-file", PresenceText(api.admission_control_config_file)},
      {"api-allow-privileged", TruthText(api.allow_privileged)},
      {"api-runtime-config", SortedText(api.runtime_config)},
      {"api-audit-log-path", PresenceText(api.audit_log_path)},
      {"api-event-ttl", absl::FormatDuration(api.event_ttl)},
      {"api-etcd-compaction-interval",
       api.etcd_compaction_interval ? absl::FormatDuration(*api.etcd_compaction_interval) : ""}};
}

// A member also starts with a malformed URL, which may hold a password.
std::string SharedArchiveText(const ArchiveConfig& archive) {
  const std::string& url = archive.url;
  if (!archive.is_enabled()) return "";
  const bool is_remote = url.find(':') < url.find('/') && !url.starts_with("file:");
  const std::string place = url.substr(0, url.find('?'));
  return is_remote ? place.substr(place.rfind('@') + 1) : place;
}

}  // namespace

std::map<std::string, std::string> SharedSettings(const Config& config) {
  std::map<std::string, std::string> settings = {
      {"heartbeat-interval", absl::StrCat(config.heartbeat_interval_ms)},
      {"election-timeout", absl::StrCat(config.election_timeout_ms)},
      {"quota-backend-bytes", absl::StrCat(QuotaOrDefault(config.quota_backend_bytes))},
      {"prefix-budget-bytes", absl::StrJoin(config.prefix_budgets, ",", absl::PairFormatter("="))},
      {"max-request-bytes", absl::StrCat(config.max_request_bytes)},
      {"max-txn-ops", absl::StrCat(config.max_txn_ops)},
      {"auto-compaction-mode", config.auto_compaction_mode},
      {"auto-compaction-retention", config.auto_compaction_retention},
      {"corrupt-check-time", absl::FormatDuration(config.corrupt_check_time)},
      {"auth-token", config.auth_token.substr(0, config.auth_token.find(','))},
      {"client-cert-auth", TruthText(config.client_tls.client_cert_auth)},
      {"archive", SharedArchiveText(config.archive)},
      {"archive-retention", absl::FormatDuration(config.archive.retention)},
      {"archive-key-file", PresenceText(config.archive.key_file)},
      {"unsafe-no-fsync", TruthText(config.unsafe_no_fsync)}};
  if (!config.api_listen_urls.empty()) settings.merge(SharedApiSettings(config));
  // A member that was never given an API, such as a small third one, contradicts neither value.
  if (!config.api_enabled || !config.api_listen_urls.empty())
    settings["api-enabled"] = TruthText(config.api_enabled);
  if (!config.restore_id.empty()) settings["restore-id"] = config.restore_id;
  for (auto& [name, value] : settings) value.resize(std::min(value.size(), kMaxSharedValueBytes));
  return settings;
}

}  // namespace pintle::server

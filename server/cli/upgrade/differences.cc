#include "server/cli/upgrade/differences.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/error_list.h"
#include "base/status_macros.h"
#include "server/cli/core/plan.h"
#include "server/cli/upgrade/store_probe.h"
#include "server/config/api_urls.h"

namespace pintle::server::cli {
namespace {

absl::Status FindOpenEtcdPort(const Installation& member) {
  const Config& config = member.config;
  if (!config.client_keeps_keyring_ca) return absl::OkStatus();
  return Obstacle(
      "--cert-file no longer turns off the keyring's CA, so every https client of the etcd and "
      "metrics ports needs a certificate from it",
      absl::StrCat("issue those with `pintle certs --etcd-client`, and set --trusted-ca-file to ",
                   config.client_tls.trusted_ca_file, ", or to your clients' own CA"));
}

absl::Status FindApiWithoutClientCa(const Installation& member) {
  const Config& config = member.config;
  if (!config.api_keeps_keyring_ca || config.api_listen_urls.empty()) return absl::OkStatus();
  return Obstacle(
      "--api-tls-cert-file no longer turns off the keyring's CA, so the API accepts its client "
      "certificates",
      "to trust another CA instead, set --api-client-ca-file");
}

absl::Status FindOpenApiPort(const Installation& member) {
  const Config& config = member.config;
  if (config.api.tls.cert_file.empty() || !ApiNeedsEtcdCertificate(config) ||
      std::ranges::none_of(config.api_listen_urls, &Url::tls))
    return absl::OkStatus();
  return Obstacle(
      "--api-tls-cert-file no longer turns off the etcd port's client authentication for an API "
      "that has none of its own, so its clients need an etcd client's certificate",
      "set --api-client-ca-file or another authentication method, or use an http URL on loopback");
}

absl::Status FindKubeApiServer(const Installation& member) {
  if (!HasImpliedApi(member.config) || !ProbeStore(member).value_or(StoreUse()).has_kube_apiserver)
    return absl::OkStatus();
  return Obstacle(
      "a kube-apiserver uses this store, so the API that --keyring implies no longer joins the "
      "Service kubernetes or keeps the default objects",
      "set api-enabled to false, and delete the pintle:* ClusterRoleBindings; or set it to true if "
      "both servers are meant to serve the cluster");
}

struct ReadingRule {
  ReleaseNumber since;
  absl::Status (*find)(const Installation&);  // may return several (base/error_list.h)
  bool is_harmless = false;
};

constexpr ReadingRule kReadingRules[] = {
    {{1, 3, 0}, FindOpenEtcdPort},
    {{1, 3, 0}, FindOpenApiPort},
    {{1, 3, 0}, FindApiWithoutClientCa, /*is_harmless=*/true},
    {{1, 3, 0}, FindKubeApiServer},
};

}  // namespace

std::optional<ReleaseNumber> ParseReleaseNumber(const std::string& text) {
  const std::string version = text.substr(text.find(':') + 1);
  const std::vector<std::string> parts =
      absl::StrSplit(version.substr(0, version.find_first_of("+~-")), '.');
  ReleaseNumber number{};
  if (parts.size() != number.size()) return std::nullopt;
  for (size_t i = 0; i < number.size(); ++i) {
    if (!absl::SimpleAtoi(parts[i], &number[i])) return std::nullopt;
  }
  return number;
}

std::vector<ReadingChange> ReadingChangesOf(const Installation& member, ReleaseNumber from) {
  std::vector<ReadingChange> changes;
  for (const ReadingRule& rule : kReadingRules) {
    if (from >= rule.since) continue;
    for (const absl::Status& what : base::ErrorsOf(rule.find(member)))
      changes.push_back({what, rule.is_harmless});
  }
  return changes;
}

}  // namespace pintle::server::cli

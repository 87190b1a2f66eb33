#include "server/cli/upgrade/differences.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/error_list.h"
#include "base/small_file.h"
#include "base/text_file.h"
#include "net/tls/own_issuer.h"
#include "re2/re2.h"
#include "server/archive/bucket/aws_profile.h"
#include "server/archive/bucket/location.h"
#include "server/cli/core/plan.h"
#include "server/process/config/api_urls.h"
#include "server/process/config/doubts.h"
#include "server/process/config/flag_setters.h"
#include "server/process/keyring/member_certificates.h"
#include "server/storage/layout.h"
#include "server/storage/log/log_place.h"

namespace pintle::server::cli {
namespace {

absl::Status FindAnonymousClients(const Installation& member) {
  const Config& config = member.config;
  const ApiConfig& api = config.api;
  if (config.api_listen_urls.empty() || !KnowsUsers(config)) return absl::OkStatus();
  if (!HasAuthenticationMethod(config)) {
    return Obstacle(
        "the API demands credentials but has no authentication method, so it now rejects every "
        "request",
        "set --api-client-ca-file or another authentication method");
  }
  if (!HasAlwaysAllowMode(api) || !api.anonymous_auth || api.is_from_kube_apiserver)
    return absl::OkStatus();
  return Obstacle("AlwaysAllow now rejects anonymous requests, including those for /readyz",
                  "give those clients credentials, and set api-anonymous-auth to false");
}

// A pod cannot tell tls.issuerRef from tls.secret, with which nothing changes.
absl::Status FindRootAboveIssuer(const Installation& member) {
  const net::TlsOptions& tls = member.config.client_tls;
  const bool is_pod = std::ranges::any_of(member.launch.environment, [](const std::string& each) {
    return each.starts_with("PINTLE_STATEFUL_SET=");
  });
  if (!is_pod || tls.trusts_only_issuer) return absl::OkStatus();
  const absl::StatusOr<std::string> issuer = net::ReadOwnIssuer(tls.cert_file, tls.trusted_ca_file);
  if (!issuer.ok() || member.keyring || *issuer == base::ReadOrEmpty(tls.trusted_ca_file))
    return absl::OkStatus();
  return Obstacle("with tls.issuerRef, the chart now trusts only that issuer, and not all of " +
                      tls.trusted_ca_file,
                  "reissue the client certificates that come from another issuer, and let the "
                  "issuer keep its key (docs/reference/access.md)");
}

absl::Status FindTimerWithUrl(const Installation& member) {
  static const LazyRE2 kUrl = {R"((?m)^\s*PINTLE_BACKUP_DIR=.*:/)"};
  if (member.config_file.empty()) return absl::OkStatus();
  const std::string path = storage::ParentOf(member.config_file) + "/backup.env";
  if (!RE2::PartialMatch(base::ReadTextFile(path).value_or(""), *kUrl)) return absl::OkStatus();
  return Obstacle(
      path + ": PINTLE_BACKUP_DIR was taken for a local directory, and is now a URL",
      "add the bucket's credentials to that file, and delete /s3: after the next backup");
}

absl::Status FindKeyForBackups(const Installation& member) {
  if (member.config.archive.key_file.empty()) return absl::OkStatus();
  return Obstacle(
      "a backup that goes to a bucket is now encrypted with the archive's key, and --keep reads "
      "the backups there",
      "allow GetObject, and run `pintle snapshot decrypt` before you give one to etcdutl");
}

absl::Status FindProfileEndpointForSts(const Installation& member) {
  const std::vector<std::string>& variables = member.launch.environment;
  if (!member.config.archive.url.starts_with("s3://") ||
      !archive::FirstVariableIn(variables, {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"}).empty())
    return absl::OkStatus();
  const auto profile = archive::AwsProfile::Read(member.config.archive.credentials_file, variables);
  if (!profile.ok() || profile->HasKey() || !profile->HasWebIdentity() ||
      profile->Get("endpoint_url").empty() || !profile->Get("sts.endpoint_url").empty())
    return absl::OkStatus();
  return Obstacle("the endpoint_url of the archive's AWS profile now applies to STS too",
                  "set AWS_ENDPOINT_URL_STS, or move that endpoint into the archive's URL");
}

std::string GivenValue(const Installation& member, const std::string& flag) {
  const auto found = member.config.given.find(flag);
  return found == member.config.given.end() ? "" : found->second;
}

absl::Status FindIdleKeepAliveFlags(const Installation& member) {
  const Config& config = member.config;
  const auto is_keep_alive = [](const auto& flag) {
    return flag.first.starts_with("grpc-keepalive-");
  };
  if (std::ranges::none_of(config.given, is_keep_alive) ||
      std::ranges::none_of(config.listen_client_urls, &Url::tls) ||
      !config.listen_client_http_urls.empty())
    return absl::OkStatus();
  return Obstacle("as in etcd, the grpc-keepalive flags no longer apply to a TLS port with HTTP",
                  "to keep them, move HTTP to a port of its own with listen-client-http-urls");
}

absl::Status FindRequestLimit(const Installation& member) {
  if (GivenValue(member, "max-request-bytes").empty()) return absl::OkStatus();
  return Obstacle(
      "as in etcd, max-request-bytes now includes a header of about 18 bytes and the user's name",
      "raise it if your requests are that close to it");
}

absl::Status FindArchiveNamedOff(const Installation& member) {
  const std::string given = GivenValue(member, "archive");
  const std::string word = absl::AsciiStrToLower(given);
  const bool was_off =
      given == "none" || word == "false" || word == "no" || word == "off" || word == "0";
  if (was_off || !MeansNoArchive(given)) return absl::OkStatus();
  return Obstacle(
      absl::StrCat("the archive \"", given, "\" was a directory, and now means no archive"),
      absl::StrCat("write none, and delete that directory; or write ./", given, " to keep it"));
}

absl::Status FindFrontProxySettings(const Installation& member) {
  const ApiConfig& api = member.config.api;
  const bool has_own_ca = api.proxy_client_cert_file.empty();
  const bool has_own_names = keyring::IsMemberCertificate(api.proxy_client_cert_file) &&
                             api.given_flags.contains("requestheader-allowed-names") &&
                             !api.given_flags.contains("proxy-client-cert-file");
  if (member.config.keyring.empty() || member.config.api_listen_urls.empty() ||
      !(has_own_ca || has_own_names))
    return absl::OkStatus();
  return Obstacle(
      "--keyring no longer overrides requestheader-client-ca-file and requestheader-allowed-names, "
      "so the front proxies that they name can now act for any user",
      "remove them, or also set --api-proxy-client-cert-file and its key");
}

absl::Status FindKubeletAddressTypes(const Installation& member) {
  const ApiConfig& api = member.config.api;
  const std::string given = GivenValue(member, "api-kubelet-preferred-address-types");
  if (api.flags_from.empty() || given.empty() ||
      api.kubelet_preferred_address_types != SplitList(given))
    return absl::OkStatus();
  return Obstacle(
      "--api-kubelet-preferred-address-types had no effect beside --api-flags-from, and now "
      "applies",
      "remove it, or move it into kube-apiserver's flags");
}

absl::Status FindPrefixBudgets(const Installation& member) {
  if (member.config.prefix_budgets.empty()) return absl::OkStatus();
  return Obstacle(
      "the error for a prefix's budget now names the prefix, so Go clients no longer get "
      "rpctypes.ErrNoSpace for it",
      "match the code ResourceExhausted and the text \"database space exceeded\"");
}

absl::Status FindArchiveWithoutKeyring(const Installation& member) {
  if (!member.config.archive.is_enabled() || !member.config.keyring.empty())
    return absl::OkStatus();
  return Obstacle(
      "with an empty data directory, this member now waits if its archive holds the cluster or "
      "cannot be read",
      "to start an empty cluster on purpose, run `pintle member start-empty`");
}

absl::Status FindWalInEtcdFiles(const Installation& member) {
  const storage::Place given{member.config.data_dir, member.config.wal_dir};
  const storage::Layout layout = storage::Locate(*storage::MakePosixFileSystem(), given);
  if (layout.kind != storage::DataKind::kMigrated || !storage::IsWalInEtcdFiles(given))
    return absl::OkStatus();
  return Obstacle("the WAL moves out of etcd's member directory, to " + layout.own.data_dir,
                  "if you go back to release 1.3.0 afterwards, remove --wal-dir");
}

struct ReadingRule {
  ReleaseNumber since;
  absl::Status (*find)(const Installation&);  // may return several (base/error_list.h)
  bool is_harmless = false;
};

constexpr ReadingRule kReadingRules[] = {
    {{1, 4, 0}, FindArchiveWithoutKeyring, /*is_harmless=*/true},
    {{1, 4, 0}, FindWalInEtcdFiles, /*is_harmless=*/true},
    {{1, 4, 0}, FindIdleKeepAliveFlags, /*is_harmless=*/true},
    {{1, 4, 0}, FindRequestLimit, /*is_harmless=*/true},
    {{1, 4, 0}, FindArchiveNamedOff},
    {{1, 4, 0}, FindFrontProxySettings},
    {{1, 4, 0}, FindKubeletAddressTypes},
    {{1, 4, 0}, FindAnonymousClients},
    {{1, 4, 0}, FindPrefixBudgets, /*is_harmless=*/true},
    {{1, 4, 0}, FindRootAboveIssuer, /*is_harmless=*/true},
    {{1, 4, 0}, FindTimerWithUrl, /*is_harmless=*/true},
    {{1, 4, 0}, FindKeyForBackups, /*is_harmless=*/true},
    {{1, 4, 0}, FindProfileEndpointForSts},
};

}  // namespace

std::optional<ReleaseNumber> ParseReleaseNumber(const std::string& text) {
  const std::string version = text.substr(text.find(':') + 1);
  const std::vector<std::string> parts =
      absl::StrSplit(version.substr(0, version.find_first_of("+~-")), '.');
  ReleaseNumber number{};
  if (parts.size() < number.size()) return std::nullopt;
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

#include "server/process/startup/tls_policies.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/advice.h"
#include "base/error_list.h"
#include "base/line_ends.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "net/tls/certificates.h"
#include "net/tls/tls_self_signed.h"
#include "server/process/config/api_urls.h"
#include "server/process/logging/logging.h"
#include "server/process/startup/port_guards.h"

namespace pintle::server {
namespace {

bool AnyTls(const std::vector<Url>& urls) {
  return std::ranges::any_of(urls, [](const Url& url) { return url.tls(); });
}

// Otherwise the API shows and asks what etcd's client URLs do.
bool HasOwnApiTls(const Config& config) {
  return !config.api.tls.cert_file.empty() || !config.api.tls.trusted_ca_file.empty() ||
         !config.api.tls_min_version.empty() || !config.api.tls_cipher_suites.empty();
}

bool HasPair(const net::TlsOptions& options) {
  return !options.cert_file.empty() && !options.key_file.empty();
}

net::TlsPolicy::OnEvent LogEvents(std::string_view endpoint) {
  return [refused = absl::StrCat("rejected connection on ", std::string(endpoint), " endpoint"),
          where = std::string(endpoint)](net::TlsPolicy::Event event, std::string_view text) {
    switch (event) {
      case net::TlsPolicy::Event::kReloaded:
        return Log(spdlog::level::info, text, {{"endpoint", where}});
      case net::TlsPolicy::Event::kNotReloaded:
        return Log(spdlog::level::err, text, {{"endpoint", where}});
      case net::TlsPolicy::Event::kRefused:
        return Log(spdlog::level::warn, refused, {{"error", std::string(text)}});
    }
  };
}

// The same for both: what --cipher-suites and the versions say.
net::TlsOptions WithShared(const Config& config, net::TlsOptions options) {
  options.cipher_suites = config.cipher_suites;
  options.min_version = config.tls_min_version;
  options.max_version = config.tls_max_version;
  return options;
}

// What is said and not done, since the URL says http.
void WarnOfPlainUrls(const std::vector<Url>& urls, const net::TlsOptions& options) {
  for (const Url& url : urls) {
    if (url.tls()) continue;
    if (HasPair(options)) {
      Log(spdlog::level::warn,
          "scheme is HTTP while key and cert files are present; ignoring key and cert files",
          {{"url", url.text}});
    }
    if (options.client_cert_auth) {
      Log(spdlog::level::warn,
          "scheme is HTTP while client cert auth is enabled; ignoring client cert auth for this "
          "URL",
          {{"url", url.text}});
    }
  }
}

absl::Status UseSelfSigned(const Config& config, std::string_view kind,
                           const std::vector<Url>& urls, net::TlsOptions& options) {
  if (HasPair(options)) {
    Log(spdlog::level::warn, "ignoring auto TLS since certs given", {{"for", std::string(kind)}});
    return absl::OkStatus();
  }
  if (config.self_signed_cert_validity <= 0) {
    return absl::FailedPreconditionError(
        "selfSignedCertValidity is invalid,it should be greater than 0");
  }
  std::vector<std::string> hosts;
  for (const Url& url : urls) {
    if (url.tls() && !url.local()) hosts.push_back(url.host);
  }
  const std::string folder = absl::StrCat(config.data_dir, "/fixtures/", std::string(kind));
  PINTLE_RETURN_IF_ERROR(net::MakeSelfSignedPair(folder, hosts, config.self_signed_cert_validity));
  options.cert_file = folder + "/cert.pem";
  options.key_file = folder + "/key.pem";
  options.verify_server = false;
  return absl::OkStatus();
}

// Served all the same, as etcd does: clients may look at other things.
void WarnOfTimes(const std::string& path) {
  const std::string pem = base::NormalizeLineEnds(base::ReadOrEmpty(path));
  const absl::Time begins = net::BeginningOf(pem);
  const absl::Time ends = net::EndOf(pem);
  const bool is_over = ends < absl::Now() && ends > absl::InfinitePast();
  if (!is_over && begins <= absl::Now()) return;
  Log(spdlog::level::err, is_over ? "a certificate has expired" : "a certificate is not valid yet",
      {{"file", path},
       {is_over ? "not-after" : "not-before", absl::FormatTime(is_over ? ends : begins)},
       {"advice", is_over ? "replace the certificate file; no restart is needed"
                          : "check this machine's clock"}});
}

// `flags`: the flags that name the certificate, key and CA files, for the error message.
absl::StatusOr<std::shared_ptr<net::TlsPolicy>> MakePolicy(net::TlsOptions options,
                                                           std::string_view endpoint,
                                                           const char* flags) {
  const std::string certificate = options.cert_file;
  absl::StatusOr<std::shared_ptr<net::TlsPolicy>> policy =
      net::TlsPolicy::Create(std::move(options), LogEvents(endpoint));
  if (!policy.ok()) {
    return base::WithAdvice(
        policy.status(),
        absl::StrCat("check ", flags,
                     ": all must be PEM files, and the key must match the certificate"));
  }
  if (!certificate.empty()) WarnOfTimes(certificate);
  return policy;
}

std::vector<Url> UrlsWithClientTls(const Config& config) {
  std::vector<Url> urls;
  for (const auto* list :
       {&config.listen_client_urls, &config.listen_client_http_urls, &config.listen_metrics_urls}) {
    urls.insert(urls.end(), list->begin(), list->end());
  }
  if (!HasOwnApiTls(config))
    urls.insert(urls.end(), config.api_listen_urls.begin(), config.api_listen_urls.end());
  return urls;
}

absl::StatusOr<std::shared_ptr<net::TlsPolicy>> ForClients(const Config& config) {
  net::TlsOptions options = WithShared(config, config.client_tls);
  const std::vector<Url> urls = UrlsWithClientTls(config);
  WarnOfPlainUrls(config.listen_client_urls, options);
  if (config.client_auto_tls) {
    PINTLE_RETURN_IF_ERROR(UseSelfSigned(config, "client", urls, options));
  }
  if (!AnyTls(urls) && options.cert_file.empty() && options.key_file.empty()) return nullptr;
  if (AnyTls(urls) && options.cert_file.empty() && options.key_file.empty()) {
    const auto first = std::ranges::find_if(urls, [](const Url& url) { return url.tls(); });
    return absl::FailedPreconditionError(
        absl::StrCat("TLS key/cert (--cert-file, --key-file) must be provided for client url ",
                     first->text, " with HTTPS scheme"));
  }
  absl::StatusOr<std::shared_ptr<net::TlsPolicy>> policy =
      MakePolicy(std::move(options), "client", "--cert-file, --key-file and --trusted-ca-file");
  if (policy.ok() || AnyTls(urls)) return policy;
  Log(spdlog::level::warn, "ignoring TLS files that no URL needs",
      {{"error", std::string(policy.status().message())}});
  return nullptr;
}

absl::StatusOr<std::shared_ptr<net::TlsPolicy>> ForPeers(const Config& config) {
  net::TlsOptions options = WithShared(config, config.peer_tls);
  WarnOfPlainUrls(config.listen_peer_urls, options);
  if (config.peer_auto_tls) {
    PINTLE_RETURN_IF_ERROR(UseSelfSigned(config, "peer", config.listen_peer_urls, options));
  }
  options.check_client_address = !config.peer_skip_client_san_verification;
  options.http2 = false;  // members speak frames, and whoever looks at a page HTTP/1
  for (const Url& url : config.listen_peer_urls) {
    if (!url.tls() || !options.cert_file.empty() || !options.key_file.empty()) continue;
    return absl::FailedPreconditionError(absl::StrCat("cannot listen on TLS for ", url.host, ":",
                                                      url.port,
                                                      ": KeyFile and CertFile are not presented"));
  }
  // Also without a pair of our own: other members' URLs may be https.
  return MakePolicy(std::move(options), "peer",
                    "--peer-cert-file, --peer-key-file and --peer-trusted-ca-file");
}

// Users say who they are in several ways, so that a certificate is asked for and not demanded.
absl::StatusOr<std::shared_ptr<net::TlsPolicy>> ForApi(const Config& config) {
  const net::TlsOptions& own = config.api.tls;
  const bool has_own_files = !own.cert_file.empty() || !own.trusted_ca_file.empty();
  const bool authenticates_itself = has_own_files && !ApiNeedsEtcdCertificate(config);
  net::TlsOptions options = WithShared(config, authenticates_itself ? own : config.client_tls);
  if (authenticates_itself) {
    options.ask_for_certificate = true;
    options.proxy_ca_file = config.api.requestheader_client_ca_file;
  } else if (has_own_files) {
    options.cert_file = own.cert_file;
    options.key_file = own.key_file;
  }
  if (!config.api.tls_min_version.empty()) {
    options.min_version = config.api.tls_min_version;
    options.max_version.clear();
  }
  if (!config.api.tls_cipher_suites.empty()) options.cipher_suites = config.api.tls_cipher_suites;
  if (options.cert_file.empty()) {
    options.cert_file = config.client_tls.cert_file;
    options.key_file = config.client_tls.key_file;
  }
  return MakePolicy(std::move(options), "api",
                    "--api-tls-cert-file, --api-tls-private-key-file and --api-client-ca-file");
}

}  // namespace

absl::Status RenewSelfSigned(const Config& config) {
  net::TlsOptions client = config.client_tls;
  if (config.client_auto_tls && !HasPair(client))
    PINTLE_RETURN_IF_ERROR(UseSelfSigned(config, "client", UrlsWithClientTls(config), client));
  net::TlsOptions peer = config.peer_tls;
  if (!config.peer_auto_tls || HasPair(peer)) return absl::OkStatus();
  return UseSelfSigned(config, "peer", config.listen_peer_urls, peer);
}

absl::Status CheckApiTls(const Config& config) { return ForApi(config).status(); }

absl::StatusOr<TlsPolicies> MakeTlsPolicies(const Config& config) {
  absl::Status errors = CheckKeyringPorts(config);
  const auto take = [&errors](absl::StatusOr<std::shared_ptr<net::TlsPolicy>> policy) {
    base::AddErrors(errors, policy.status());
    return std::move(policy).value_or(nullptr);
  };
  TlsPolicies policies;
  policies.clients = take(ForClients(config));
  policies.peers = take(ForPeers(config));
  const bool has_api_policy = AnyTls(config.api_listen_urls) && HasOwnApiTls(config);
  // Not fatal, because such a member still serves etcd clients.
  if (has_api_policy && config.api.tls.cert_file.empty() && config.client_tls.cert_file.empty()) {
    Log(spdlog::level::err, "the Kubernetes API has no certificate, so its TLS handshakes fail",
        {{"advice", "set --api-tls-cert-file and --api-tls-private-key-file"}});
  }
  policies.api = has_api_policy ? take(ForApi(config)) : policies.clients;
  PINTLE_RETURN_IF_ERROR(errors);
  return policies;
}

}  // namespace pintle::server

#include "server/process/config/api_urls.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "server/process/config/flags.h"

namespace pintle::server {
namespace {

absl::Status Refuse(const Url& url, std::string_view why) {
  return absl::FailedPreconditionError(
      absl::StrCat("--api-listen-url=", url.text, ": ", std::string(why)));
}

}  // namespace

bool IsLoopback(const Url& url) {
  return url.local() || url.host == "localhost" || url.host == "::1" ||
         absl::StartsWith(url.host, "127.");
}

bool HasImpliedApi(const Config& config) {
  return !config.keyring.empty() && !config.api_is_requested;
}

bool HasAuthenticationMethod(const Config& config) {
  const ApiConfig& api = config.api;
  return !config.keyring.empty() || !api.tls.trusted_ca_file.empty() ||
         !api.token_auth_file.empty() || !api.service_account_signing_key_file.empty() ||
         !api.service_account_key_files.empty() || !api.oidc.issuer_url.empty() ||
         !api.authentication_config.empty() || !api.token_webhook.config_file.empty();
}

bool HasAlwaysAllowMode(const ApiConfig& api) {
  return std::ranges::count(api.authorization_modes, "AlwaysAllow") > 0;
}

bool KnowsUsers(const Config& config) {
  const ApiConfig& api = config.api;
  return HasAuthenticationMethod(config) || !api.anonymous_auth ||
         (api.has_kube_apiserver_flags && HasAlwaysAllowMode(api));
}

bool ApiNeedsEtcdCertificate(const Config& config) {
  return !HasAuthenticationMethod(config) &&
         (config.client_tls.client_cert_auth || !config.client_tls.trusted_ca_file.empty());
}

absl::Status CheckNoApiSettings(const Config& config) {
  const auto rejected = [](const std::string& why) {
    return absl::FailedPreconditionError("this program has no Kubernetes API: " + why);
  };
  for (const Flag& flag : ApiFlags()) {
    const std::string name(flag.name);
    if (config.given.contains(name) && (name != "api-enabled" || config.api_enabled))
      return rejected("remove --" + name);
  }
  if (config.api_listen_urls.empty()) return absl::OkStatus();
  return rejected("a keyring implies one, so add --api-enabled=false");
}

absl::Status CheckApiUrls(const Config& config) {
  // AlwaysAllow is kube-apiserver's default, so its command line may have it on any address.
  const bool open = !HasAuthenticationMethod(config) ||
                    (HasAlwaysAllowMode(config.api) && !config.api.is_from_kube_apiserver);
  for (const Url& url : config.api_listen_urls) {
    if (IsLoopback(url) || config.api.insecure) continue;
    if (!url.tls()) {
      return Refuse(url,
                    "without TLS the API can only listen on loopback: use https, or 127.0.0.1");
    }
    if (open) {
      return Refuse(url,
                    "without authentication the API can only listen on loopback: start with "
                    "--keyring (see pintle certs), or set --api-client-ca-file");
    }
    // Below the API lies the store, with everything in it.
    for (const auto* urls :
         {&config.listen_client_urls, &config.listen_client_http_urls, &config.listen_peer_urls}) {
      for (const Url& below : *urls) {
        if (below.tls() || IsLoopback(below)) continue;
        return Refuse(
            url,
            absl::StrCat("the API can listen beyond loopback only if the etcd ports also use TLS: ",
                         below.text));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace pintle::server

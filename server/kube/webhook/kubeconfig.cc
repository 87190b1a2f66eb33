#include "server/kube/webhook/kubeconfig.h"

#include <utility>

#include "base/log.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "net/tls/memory_file.h"
#include "net/tls/tls_policy.h"
#include "object/kubeconfig.h"
#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/formats/https_url.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/request/config_object.h"
#include "server/kube/webhook/webhook_token.h"

namespace pintle::server::kube {
namespace {

// Earlier releases start in spite of the other problems.
bool PreventsCalls(const std::string& field, bool is_secure) {
  const bool is_credential = field.ends_with("-data") || field == "exec" ||
                             field == "auth-provider" || field == "username" || field == "as";
  return field == "proxy-url" || (is_secure && is_credential);
}

// A path for both forms, so that a file is read again when it is renewed.
absl::StatusOr<std::string> CredentialFile(const Kubeconfig::Pem& pem, Callee& callee) {
  if (pem.data.empty()) return pem.file;
  const std::shared_ptr<net::MemoryFile> file = net::MemoryFile::Of(pem.data);
  if (file == nullptr) return absl::ResourceExhaustedError("out of memory");
  callee.memory_files.push_back(file);
  return file->path();
}

absl::Status ReadKubeconfigUser(const Kubeconfig& config, Callee& callee) {
  PINTLE_ASSIGN_OR_RETURN(callee.client_cert_file,
                          CredentialFile(config.client_certificate, callee));
  PINTLE_ASSIGN_OR_RETURN(callee.client_key_file, CredentialFile(config.client_key, callee));
  PINTLE_ASSIGN_OR_RETURN(callee.token, WebhookToken::Create(config.token, config.token_file));
  net::TlsOptions pair;
  pair.client_cert_file = callee.client_cert_file;
  pair.client_key_file = callee.client_key_file;
  return net::TlsPolicy::Create(std::move(pair), [](auto, auto) {}).status();
}

absl::StatusOr<Kubeconfig> ParseForWebhook(const ConfigFile& origin, const Json& kubeconfig) {
  const KubeconfigFile file{.name = origin.path,
                            .text = Dump(kubeconfig),
                            .locate = [&](const auto& name) { return origin.Named(name).path; },
                            .is_for_webhook = true};
  return ParseKubeconfig({file});
}

WebhookUsers::const_iterator FindWebhookUser(const WebhookUsers& users, const std::string& target) {
  auto found = users.find(target);
  for (size_t dot = target.find('.'); found == users.end() && dot != std::string::npos;
       dot = target.find('.', dot + 1))
    found = users.find("*" + target.substr(dot));
  if (found != users.end()) return found;
  return target.ends_with(":443") ? FindWebhookUser(users, target.substr(0, target.rfind(':')))
                                  : users.find("*");
}

}  // namespace

absl::StatusOr<Callee> ReadWebhookKubeconfig(const ConfigFile& origin) {
  const std::string& path = origin.path;
  PINTLE_ASSIGN_OR_RETURN(const Json kubeconfig, ReadConfigDocument(path, /*is_lenient=*/true));
  PINTLE_ASSIGN_OR_RETURN(const Kubeconfig config, ParseForWebhook(origin, kubeconfig));
  Callee callee;
  callee.url = config.server;
  callee.allows_http = true;
  const std::optional<HttpsUrl> url = HttpsUrl::Parse(callee.url, callee.allows_http);
  if (!url) return absl::InvalidArgumentError(path + " names no http or https server");
  for (const auto& [status, field] : config.problems) {
    if (PreventsCalls(field, url->is_secure)) return absl::InvalidArgumentError(status.message());
    base::LogWarning("ignored in a webhook's kubeconfig: {}", std::string(status.message()));
  }
  if (!url->is_secure) return callee;  // as client-go, which sends no credentials without TLS
  callee.server_name = config.tls_server_name;
  callee.takes_any_certificate = config.insecure_skip_tls_verify;
  callee.authorities = config.certificate_authority.data;
  if (const std::string& ca_file = config.certificate_authority.file; !ca_file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(callee.authorities, base::ReadSmallFile(ca_file));
  }
  PINTLE_RETURN_IF_ERROR(ReadKubeconfigUser(config, callee));
  return callee;
}

absl::StatusOr<WebhookUsers> ReadWebhookUsers(const ConfigFile& origin) {
  PINTLE_ASSIGN_OR_RETURN(const Json file, ReadConfigDocument(origin.path, /*is_lenient=*/true));
  WebhookUsers users;
  for (const Json& entry : At(file, {"users"})) {
    PINTLE_ASSIGN_OR_RETURN(const Kubeconfig config,
                            ParseForWebhook(origin, {{"users", Json::array({entry})}}));
    for (const auto& [status, field] : config.problems) {
      if (PreventsCalls(field, /*is_secure=*/true))
        return absl::InvalidArgumentError(status.message());
    }
    PINTLE_RETURN_IF_ERROR(ReadKubeconfigUser(config, users[StringAt(entry, {"name"})]));
  }
  for (const Json& context : At(file, {"contexts"})) {
    const auto user = users.find(StringAt(context, {"context", "user"}));
    if (user != users.end() && At(file, {"current-context"}) == StringAt(context, {"name"}))
      users.try_emplace("*", user->second);
  }
  return users;
}

Callee WithCredentials(Callee callee, const WebhookUsers& users) {
  if (users.empty()) return callee;
  const std::optional<HttpsUrl> url = HttpsUrl::Parse(callee.url);
  std::string host =
      url ? url->host : StrCat(callee.service_name, ".", callee.service_namespace, ".svc");
  if (Contains(host, ":")) host = StrCat("[", host, "]");
  const auto user =
      FindWebhookUser(users, StrCat(host, ":", url ? url->port : callee.service_port));
  if (user == users.end()) return callee;
  callee.client_cert_file = user->second.client_cert_file;
  callee.client_key_file = user->second.client_key_file;
  callee.token = user->second.token;
  return callee;
}

}  // namespace pintle::server::kube

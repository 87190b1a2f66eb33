#include "server/kube/webhook/kubeconfig.h"

#include <utility>

#include "base/status_macros.h"
#include "base/text_file.h"
#include "net/tls/memory_file.h"
#include "net/tls/tls_policy.h"
#include "object/kubeconfig.h"
#include "object/model/formats/https_url.h"
#include "object/text.h"
#include "server/kube/request/config_object.h"
#include "server/kube/webhook/webhook_token.h"

namespace pintle::server::kube {
namespace {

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

// It refers to `origin`.
absl::StatusOr<KubeconfigFile> ReadForWebhook(const ConfigFile& origin) {
  PINTLE_ASSIGN_OR_RETURN(std::string text, base::ReadTextFile(origin.path));
  return KubeconfigFile{.name = origin.path,
                        .text = std::move(text),
                        .locate = [&origin](const auto& name) { return origin.Named(name).path; },
                        .is_for_webhook = true};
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
  PINTLE_ASSIGN_OR_RETURN(const KubeconfigFile file, ReadForWebhook(origin));
  PINTLE_ASSIGN_OR_RETURN(const Kubeconfig config, ParseKubeconfig({file}));
  Callee callee;
  callee.url = config.server;
  callee.allows_http = true;
  const std::optional<HttpsUrl> url = HttpsUrl::Parse(callee.url, callee.allows_http);
  // As in client-go, no credentials are sent without TLS, so their kind does not matter then.
  for (const auto& [status, field] : config.problems) {
    if (field.empty() || field == "proxy-url" || (url && url->is_secure))
      return absl::InvalidArgumentError(status.message());
  }
  if (!url)
    return absl::InvalidArgumentError(origin.path +
                                      ": its current-context names no http or https server");
  if (!url->is_secure) return callee;
  callee.server_name = config.tls_server_name;
  callee.takes_any_certificate = config.insecure_skip_tls_verify;
  callee.authorities = config.certificate_authority.data;
  if (const std::string& ca_file = config.certificate_authority.file; !ca_file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(callee.authorities, base::ReadTextFile(ca_file));
  }
  PINTLE_RETURN_IF_ERROR(ReadKubeconfigUser(config, callee));
  return callee;
}

absl::StatusOr<WebhookUsers> ReadWebhookUsers(const ConfigFile& origin) {
  PINTLE_ASSIGN_OR_RETURN(const KubeconfigFile file, ReadForWebhook(origin));
  PINTLE_ASSIGN_OR_RETURN(const KubeconfigUsers read, ParseKubeconfigUsers(file));
  WebhookUsers users;
  for (const auto& [name, user] : read.by_name)
    PINTLE_RETURN_IF_ERROR(ReadKubeconfigUser(user, users[name]));
  if (read.current && users.contains(*read.current)) users.try_emplace("*", users[*read.current]);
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

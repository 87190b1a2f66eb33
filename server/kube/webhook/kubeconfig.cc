#include "server/kube/webhook/kubeconfig.h"

#include <utility>

#include "base/log.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "net/tls/memory_file.h"
#include "net/tls/tls_policy.h"
#include "object/kubeconfig.h"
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

}  // namespace

absl::StatusOr<Callee> ReadWebhookKubeconfig(const ConfigFile& origin) {
  const std::string& path = origin.path;
  PINTLE_ASSIGN_OR_RETURN(const Json kubeconfig, ReadConfigDocument(path, /*is_lenient=*/true));
  const KubeconfigFile file{.name = path,
                            .text = Dump(kubeconfig),
                            .locate = [&](const auto& name) { return origin.Named(name).path; },
                            .is_for_webhook = true};
  PINTLE_ASSIGN_OR_RETURN(const Kubeconfig config, ParseKubeconfig({file}));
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

}  // namespace pintle::server::kube

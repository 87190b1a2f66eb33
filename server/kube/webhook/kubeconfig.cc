#include "server/kube/webhook/kubeconfig.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "base/small_file.h"
#include "base/status_macros.h"
#include "net/tls/memory_file.h"
#include "net/tls/tls_policy.h"
#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/formats/https_url.h"
#include "server/kube/request/config_object.h"
#include "server/kube/webhook/webhook_token.h"

namespace pintle::server::kube {
namespace {

// kubeconfig[<what>s][i][<what>] of the entry with that name.
const Json& NamedEntry(const Json& kubeconfig, const std::string& what, const std::string& name) {
  const Json& entries = At(kubeconfig, {what + "s"});
  for (const Json& entry : entries) {
    if (StringAt(entry, {"name"}) == name || (name.empty() && entries.size() == 1))
      return At(entry, {what});
  }
  return At(entries, {""});
}

absl::StatusOr<std::string> InlineData(const Json& entry, const std::string& name) {
  std::string data;
  if (!absl::Base64Unescape(StringAt(entry, {name + "-data"}), &data))
    return absl::InvalidArgumentError(name + "-data is not base64");
  return data;
}

// A path for both forms, so that a file is read again when it is renewed.
absl::StatusOr<std::string> CredentialFile(const ConfigFile& origin, const Json& user,
                                           const std::string& name, Callee& callee) {
  PINTLE_ASSIGN_OR_RETURN(const std::string data, InlineData(user, name));
  if (data.empty()) return origin.Named(StringAt(user, {name})).path;
  const std::shared_ptr<net::MemoryFile> file = net::MemoryFile::Of(data);
  if (file == nullptr) return absl::ResourceExhaustedError("out of memory");
  callee.memory_files.push_back(file);
  return file->path();
}

absl::Status ReadKubeconfigUser(const ConfigFile& origin, const Json& user, Callee& callee) {
  for (const char* name : {"exec", "auth-provider", "username", "as"}) {
    if (const Json& value = At(user, {name}); !value.is_null() && value != "")
      return absl::InvalidArgumentError(StrCat("a user with ", Quoted(name), " is not supported"));
  }
  PINTLE_ASSIGN_OR_RETURN(callee.client_cert_file,
                          CredentialFile(origin, user, "client-certificate", callee));
  PINTLE_ASSIGN_OR_RETURN(callee.client_key_file,
                          CredentialFile(origin, user, "client-key", callee));
  const std::string token_file = StringAt(user, {"tokenFile"});
  PINTLE_ASSIGN_OR_RETURN(
      callee.token, WebhookToken::Create(StringAt(user, {"token"}),
                                         token_file.empty() ? "" : origin.Named(token_file).path));
  net::TlsOptions pair;
  pair.client_cert_file = callee.client_cert_file;
  pair.client_key_file = callee.client_key_file;
  return net::TlsPolicy::Create(std::move(pair), [](auto, auto) {}).status();
}

}  // namespace

absl::StatusOr<Callee> ReadWebhookKubeconfig(const ConfigFile& origin) {
  const std::string& path = origin.path;
  PINTLE_ASSIGN_OR_RETURN(const Json kubeconfig, ReadConfigDocument(path, /*is_lenient=*/true));
  const Json& context =
      NamedEntry(kubeconfig, "context", StringAt(kubeconfig, {"current-context"}));
  const Json& cluster = NamedEntry(kubeconfig, "cluster", StringAt(context, {"cluster"}));
  Callee callee;
  callee.url = StringAt(cluster, {"server"});
  callee.allows_http = true;
  const std::optional<HttpsUrl> url = HttpsUrl::Parse(callee.url, callee.allows_http);
  if (!url) return absl::InvalidArgumentError(path + " names no http or https server");
  if (!StringAt(cluster, {"proxy-url"}).empty())
    return absl::InvalidArgumentError(path + ": proxy-url is not supported");
  if (!url->is_secure) return callee;  // as client-go, which sends no credentials without TLS
  callee.server_name = StringAt(cluster, {"tls-server-name"});
  callee.takes_any_certificate = At(cluster, {"insecure-skip-tls-verify"}) == true;
  PINTLE_ASSIGN_OR_RETURN(callee.authorities, InlineData(cluster, "certificate-authority"));
  if (const std::string file = StringAt(cluster, {"certificate-authority"}); !file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(callee.authorities, base::ReadSmallFile(origin.Named(file).path));
  }
  PINTLE_RETURN_IF_ERROR(ReadKubeconfigUser(
      origin, NamedEntry(kubeconfig, "user", StringAt(context, {"user"})), callee));
  return callee;
}

}  // namespace pintle::server::kube

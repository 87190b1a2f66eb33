#include "client/connection.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "client/config_file.h"
#include "client/exec_plugin.h"

namespace pintle::client {
namespace {

absl::StatusOr<std::string> PathOfPem(const Pem& pem, Connection& connection) {
  if (pem.data.empty()) return pem.file;
  std::shared_ptr<net::MemoryFile> file = net::MemoryFile::Of(pem.data);
  if (file == nullptr) return absl::ResourceExhaustedError("out of memory or file descriptors");
  return connection.inline_pems.emplace_back(std::move(file))->path();
}

// A line break would end the header that the token goes into.
bool IsBearerToken(const std::string& token) {
  return !token.empty() && std::ranges::all_of(token, absl::ascii_isgraph);
}

absl::StatusOr<std::string> ReadBearerToken(const std::string& file) {
  PINTLE_ASSIGN_OR_RETURN(std::string token, ReadConfigFile(file));
  if (IsBearerToken(token)) return token;
  return absl::InvalidArgumentError(absl::StrCat(file, ": not a valid bearer token"));
}

}  // namespace

absl::StatusOr<Connection> Connect(const ClusterConfig& config) {
  Connection connection{.tls_server_name = config.tls_server_name,
                        .token = config.token,
                        .token_file = config.token_file};
  if (!config.token_file.empty()) {
    PINTLE_ASSIGN_OR_RETURN(connection.token, ReadBearerToken(config.token_file));
  } else if (!config.token.empty() && !IsBearerToken(config.token)) {
    return absl::InvalidArgumentError("the token contains whitespace or control characters");
  }
  net::ClientTlsFlags tls{.skip_verify = config.insecure_skip_tls_verify};
  PINTLE_ASSIGN_OR_RETURN(tls.ca_file, PathOfPem(config.certificate_authority, connection));
  PINTLE_ASSIGN_OR_RETURN(tls.cert_file, PathOfPem(config.client_certificate, connection));
  connection.client_certificate_file = tls.cert_file;
  PINTLE_ASSIGN_OR_RETURN(tls.key_file, PathOfPem(config.client_key, connection));
  if (tls.skip_verify && !tls.ca_file.empty()) {
    return absl::InvalidArgumentError(
        "certificate-authority and insecure-skip-tls-verify are mutually exclusive");
  }
  PINTLE_ASSIGN_OR_RETURN(connection.endpoints,
                          net::ParseEndpoints(absl::StrJoin(config.servers, ","), tls));
  PINTLE_ASSIGN_OR_RETURN(const bool uses_plugin, UsesExecPlugin(config));
  if (uses_plugin) connection.with_plugin = config;
  return connection;
}

AuthenticatingTransport::AuthenticatingTransport(Transport& next, Connection connection)
    : next_(next), connection_(std::move(connection)) {}

std::unique_ptr<Transport::Handle> AuthenticatingTransport::Send(size_t endpoint,
                                                                 net::HttpClientRequest request,
                                                                 net::HttpClient::Done done) {
  AddToken(endpoint, request);
  return next_.Send(endpoint, std::move(request), std::move(done));
}

std::unique_ptr<Transport::Handle> AuthenticatingTransport::Stream(
    size_t endpoint, net::HttpClientRequest request, net::HttpClient::StreamCallbacks callbacks) {
  AddToken(endpoint, request);
  return next_.Stream(endpoint, std::move(request), std::move(callbacks));
}

void AuthenticatingTransport::AddToken(size_t endpoint, net::HttpClientRequest& request) {
  if (connection_.token.empty() || connection_.endpoints[endpoint].tls == nullptr) return;
  if (!connection_.token_file.empty()) {
    // The file may be empty or missing while it is replaced; the last token is still valid then.
    absl::StatusOr<std::string> token = ReadBearerToken(connection_.token_file);
    if (token.ok()) connection_.token = *std::move(token);
  }
  request.headers.Add("authorization", "Bearer " + connection_.token);
}

}  // namespace pintle::client

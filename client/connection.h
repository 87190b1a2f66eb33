// Connection: a ClusterConfig whose URLs and credentials have been checked, and the Transport for
// it.
//
// Connect runs on any thread and opens no socket; its errors are one line for the user. The
// Transport belongs to the executor's thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/cluster_config.h"
#include "client/transport.h"
#include "net/tls/memory_file.h"

namespace pintle::client {

struct Connection {
  std::vector<net::Endpoint> endpoints;
  std::string tls_server_name{};
  std::string token{};  // with a token_file, its content at the start
  std::string token_file{};
  std::string client_certificate_file{};
  std::vector<std::shared_ptr<net::MemoryFile>> inline_pems{};  // TLS reads them by path
  std::optional<ClusterConfig> with_plugin{};  // if an exec plugin has to provide the credential
};

absl::StatusOr<Connection> Connect(const ClusterConfig& config);

// Adds the bearer token to each request that goes to an endpoint with TLS.
class AuthenticatingTransport final : public Transport {
 public:
  AuthenticatingTransport(Transport& next, Connection connection);
  std::unique_ptr<Handle> Send(size_t endpoint, net::HttpClientRequest request,
                               net::HttpClient::Done done) override;
  std::unique_ptr<Handle> Stream(size_t endpoint, net::HttpClientRequest request,
                                 net::HttpClient::StreamCallbacks callbacks) override;

 private:
  void AddToken(size_t endpoint, net::HttpClientRequest& request);

  Transport& next_;
  Connection connection_;
};

}  // namespace pintle::client

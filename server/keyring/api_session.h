// ApiSession: blocking requests to the Kubernetes API, for commands. With a keyring, the client
// certificate is issued for the session and is on no disk. One thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/client/endpoint.h"
#include "net/client/http_client.h"
#include "net/server.h"
#include "net/tls/memory_file.h"
#include "server/keyring/keyring.h"

namespace pintle::server::keyring {

// Where a member at `host` serves the API by default.
std::string DefaultApiUrl(const std::string& host);

class ApiSession {
 public:
  static absl::StatusOr<std::unique_ptr<ApiSession>> Open(const Keyring& keyring,
                                                          const std::string& url,
                                                          const std::string& user,
                                                          const std::vector<std::string>& groups,
                                                          absl::Duration lifetime);
  explicit ApiSession(const net::Endpoint& server) { Connect(server); }
  ~ApiSession() { threads_.Stop(); }
  ApiSession(const ApiSession&) = delete;
  ApiSession& operator=(const ApiSession&) = delete;

  absl::StatusOr<net::HttpClientResponse> Send(net::HttpClientRequest request);

 private:
  ApiSession() = default;
  void Connect(const net::Endpoint& server);

  std::vector<std::shared_ptr<net::MemoryFile>> files_;
  net::IoThreads threads_{1};
  std::unique_ptr<net::HttpClient> client_;
  std::unique_ptr<net::HttpClient::Handle> request_;
};

}  // namespace pintle::server::keyring

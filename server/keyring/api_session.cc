#include "server/keyring/api_session.h"

#include <future>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "net/client/endpoint.h"

namespace pintle::server::keyring {

std::string DefaultApiUrl(const std::string& host) {
  const bool v6 = host.find(':') != std::string::npos;
  return absl::StrCat("https://", v6 ? "[" : "", host, v6 ? "]" : "", ":6443");
}

absl::StatusOr<std::unique_ptr<ApiSession>> ApiSession::Open(const Keyring& keyring,
                                                             const std::string& url,
                                                             const std::string& user,
                                                             const std::vector<std::string>& groups,
                                                             absl::Duration lifetime) {
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey pair,
                          MakeClientCertificate(keyring.newest().kubernetes_authority, user, groups,
                                                lifetime, absl::Now()));
  std::unique_ptr<ApiSession> session(new ApiSession());
  std::vector<std::shared_ptr<net::MemoryFile>>& files = session->files_;
  for (const std::string& pem :
       {keyring.Bundle(&Secrets::kubernetes_authority), pair.certificate, pair.key}) {
    if (files.emplace_back(net::MemoryFile::Of(pem)) == nullptr) {
      return absl::ResourceExhaustedError("out of memory");
    }
  }
  PINTLE_ASSIGN_OR_RETURN(const std::vector<net::Endpoint> endpoints,
                          net::ParseEndpoints(url, {.ca_file = files[0]->path(),
                                                    .cert_file = files[1]->path(),
                                                    .key_file = files[2]->path()}));
  session->Connect(endpoints.front());
  return session;
}

void ApiSession::Connect(const net::Endpoint& server) {
  client_ = std::make_unique<net::HttpClient>(threads_.executor(0), server.host, server.port,
                                              net::HttpClientOptions{.tls = server.tls});
}

absl::StatusOr<net::HttpClientResponse> ApiSession::Send(net::HttpClientRequest request) {
  const auto response = std::make_shared<std::promise<absl::StatusOr<net::HttpClientResponse>>>();
  auto result = response->get_future();
  request.timeout = absl::Seconds(10);
  threads_.executor(0).Post([this, response, request = std::move(request)]() mutable {
    request_ =
        client_->Send(std::move(request), [response](absl::StatusOr<net::HttpClientResponse> got) {
          response->set_value(std::move(got));
        });
  });
  return result.get();
}

}  // namespace pintle::server::keyring

#include "bench/kubelets/api_client.h"

#include <algorithm>
#include <fstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "bench/kubelets/objects.h"

namespace pintle::bench {
namespace {

std::vector<net::Endpoint> InFailoverOrder(std::vector<net::Endpoint> servers, int number,
                                           const std::shared_ptr<net::TlsPolicy>& identity) {
  const int count = static_cast<int>(servers.size());
  std::rotate(servers.begin(), servers.begin() + number % count, servers.end());
  if (number / count % 2 == 1) std::reverse(servers.begin() + 1, servers.end());
  for (net::Endpoint& server : servers) server.tls = identity;
  return servers;
}

struct Response {
  int status = 0;
  std::string body;
};

absl::StatusOr<std::string_view> Outcome(const Response& response) {
  if (response.body.size() > ApiClient::kMaxResponseBytes) {
    return absl::ResourceExhaustedError("the response is too large");
  }
  if (response.status / 100 != 2) {
    return absl::UnknownError(
        absl::StrCat("HTTP ", response.status, ": ", ErrorMessageOf(response.body)));
  }
  const std::string_view message = Unwrap(response.body);
  if (message.empty()) return absl::InternalError("the response is not protobuf");
  return message;
}

}  // namespace

absl::StatusOr<std::shared_ptr<net::TlsPolicy>> MakeIdentity(const net::CertifiedKey& ca,
                                                             const std::string& directory,
                                                             const std::string& user,
                                                             const std::string& group) {
  const auto ignore = [](net::TlsPolicy::Event, std::string_view) {};
  net::TlsOptions options;
  options.verify_server = false;  // it would take CPU time from the servers
  if (user.empty()) return net::TlsPolicy::Create(std::move(options), ignore);
  PINTLE_ASSIGN_OR_RETURN(const net::CertifiedKey issued,
                          net::MakeCertificate({.common_name = user,
                                                .organizations = {group},
                                                .server = false,
                                                .not_before = absl::Now() - absl::Hours(1),
                                                .not_after = absl::Now() + absl::Hours(48)},
                                               &ca));
  options.client_cert_file = options.client_key_file = absl::StrCat(directory, "/", user, ".pem");
  std::ofstream(options.client_cert_file) << issued.certificate << issued.key;
  return net::TlsPolicy::Create(std::move(options), ignore);
}

ApiClient::ApiClient(Executors executors, const std::vector<net::Endpoint>& servers, int number,
                     const std::shared_ptr<net::TlsPolicy>& identity, std::string_view user_agent)
    : servers_(servers),
      http2_(executors.requests, InFailoverOrder(servers, number, identity), &executors.handshakes),
      user_agent_(user_agent) {}

size_t ApiClient::server() const {
  const auto found = std::ranges::find_if(servers_, [this](const net::Endpoint& each) {
    return each.port == http2_.endpoint().port && each.host == http2_.endpoint().host;
  });
  return static_cast<size_t>(found - servers_.begin());
}

void ApiClient::Call(std::string_view method, std::string target, std::string body, Done done,
                     const std::string& token) {
  auto owned = std::make_unique<Response>();
  Response* response = owned.get();
  Http2ClientRequest request{
      .method = method, .target = std::move(target), .body = std::move(body)};
  request.content_type = method == "PATCH" ? "application/strategic-merge-patch+json"
                                           : "application/vnd.kubernetes.protobuf";
  if (!token.empty()) request.authorization = "Bearer " + token;
  request.on_status = [response](int status) { response->status = status; };
  request.on_data = [response](std::string_view chunk) {
    if (response->body.size() <= kMaxResponseBytes) response->body += chunk;
  };
  request.on_end = [owned = std::move(owned),
                    done = std::move(done)](const absl::Status& status) mutable {
    done(status.ok() ? Outcome(*owned) : status);
  };
  Stream(std::move(request));
}

uint64_t ApiClient::Stream(Http2ClientRequest request) {
  request.accept = "application/vnd.kubernetes.protobuf,application/json";
  request.user_agent = user_agent_;
  return http2_.Send(std::move(request));
}

}  // namespace pintle::bench

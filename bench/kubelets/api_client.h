// ApiClient: one user of the Kubernetes API, with its own certificate and HTTP/2 connection. It
// asks for protobuf. Thread: the executor's. Limit: kMaxResponseBytes.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "bench/kubelets/http2_client.h"
#include "net/tls/certificates.h"

namespace pintle::bench {

// Issues a client certificate and keeps its files in `directory`. `user` empty: there is none.
absl::StatusOr<std::shared_ptr<net::TlsPolicy>> MakeIdentity(const net::CertifiedKey& ca,
                                                             const std::string& directory,
                                                             const std::string& user,
                                                             const std::string& group);

// Handshakes have a thread of their own, so that they do not delay the other clients' requests.
struct Executors {
  net::Executor& requests;
  net::HandshakeQueue& handshakes;
};

class ApiClient {
 public:
  static constexpr size_t kMaxResponseBytes = size_t{4} << 30;

  // `number` spreads the clients over the servers, also after one fails. `servers` outlives the
  // client, and `user_agent` is a literal.
  ApiClient(Executors executors, const std::vector<net::Endpoint>& servers, int number,
            const std::shared_ptr<net::TlsPolicy>& identity, std::string_view user_agent);

  // The response's protobuf message, valid during the call.
  using Done = absl::AnyInvocable<void(const absl::StatusOr<std::string_view>&)>;
  // `method` is a literal. The body of a PATCH is a strategic merge patch.
  void Call(std::string_view method, std::string target, std::string body, Done done,
            const std::string& token = "");
  // For a response that is read as it arrives. Returns a number for Cancel.
  uint64_t Stream(Http2ClientRequest request);
  void Cancel(uint64_t stream) { http2_.Cancel(stream); }

  // The index of the server that its next request goes to.
  size_t server() const;

 private:
  const std::vector<net::Endpoint>& servers_;
  Http2Client http2_;
  std::string_view user_agent_;
};

}  // namespace pintle::bench

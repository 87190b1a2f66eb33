// Http2Client: HTTP requests multiplexed over one HTTP/2 connection under TLS, as client-go sends
// them.
//
// The first request connects. When the connection is lost, those sent on it fail with UNAVAILABLE.
// After a GOAWAY they continue, and those that the server has not accepted are sent again. In both
// cases the next request connects to the next endpoint that accepts, as if through a load balancer.
// There is no request timeout. Thread: one Executor (of IoThreads). Limit: kMaxWaitingRequests wait
// for a connection or stream.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "net/client/endpoint.h"
#include "net/io/executor.h"

namespace pintle::net {
class HandshakeQueue;
}  // namespace pintle::net

namespace pintle::bench {

struct Http2ClientRequest {
  // The views must outlive the request.
  std::string_view method = "GET";
  std::string target;
  std::string_view accept{};
  std::string_view content_type{};
  std::string_view user_agent{};
  std::string body{};
  std::string authorization{};

  // None is called from inside Send. on_end is the last; OK means that the response is complete.
  absl::AnyInvocable<void(int status)> on_status{};
  absl::AnyInvocable<void(std::string_view chunk)> on_data{};
  absl::AnyInvocable<void(absl::Status)> on_end{};
};

class Http2Client {
 public:
  static constexpr size_t kMaxWaitingRequests = 10'000;

  // At least one endpoint, each with a TLS policy. `handshakes`: as net::TlsSession's queue.
  Http2Client(net::Executor& executor, std::vector<net::Endpoint> endpoints,
              net::HandshakeQueue* handshakes = nullptr);
  ~Http2Client();  // closes the connections; no callback runs afterwards
  Http2Client(const Http2Client&) = delete;
  Http2Client& operator=(const Http2Client&) = delete;

  // Returns a number for Cancel, which is never 0.
  uint64_t Send(Http2ClientRequest request);
  // Drops the request or resets its stream, unless it has ended. Its on_end may still be called.
  void Cancel(uint64_t number);
  // The endpoint that new requests go to.
  const net::Endpoint& endpoint() const;

 private:
  class Impl;
  class ClientSession;
  std::shared_ptr<Impl> impl_;
};

}  // namespace pintle::bench

// Http2Client: HTTP requests multiplexed over one HTTP/2 connection under TLS, as client-go sends
// them. The benchmarks use it; the server does not link it.
//
// The first request connects. When the connection is lost its requests fail with UNAVAILABLE, and
// the next request connects to the next endpoint. There is no request timeout.
// Thread: one Executor (of IoThreads). Limit: kMaxWaitingRequests wait for a connection or stream.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "net/client/endpoint.h"
#include "net/io/executor.h"

namespace pintle::net {

struct Http2ClientRequest {
  // The views must outlive the request.
  std::string_view method = "GET";
  std::string target;
  std::string_view accept{};
  std::string_view content_type{};
  std::string_view user_agent{};
  std::string body{};

  // None is called from inside Send. on_end is the last; OK means that the response is complete.
  absl::AnyInvocable<void(int status)> on_status{};
  absl::AnyInvocable<void(std::string_view chunk)> on_data{};
  absl::AnyInvocable<void(absl::Status)> on_end{};
};

class Http2Client {
 public:
  static constexpr size_t kMaxWaitingRequests = 10'000;

  // At least one endpoint, each with a TLS policy.
  Http2Client(Executor& executor, std::vector<Endpoint> endpoints);
  ~Http2Client();  // closes the connection; no callback runs afterwards
  Http2Client(const Http2Client&) = delete;
  Http2Client& operator=(const Http2Client&) = delete;

  void Send(Http2ClientRequest request);

 private:
  class Impl;
  class ClientSession;
  std::shared_ptr<Impl> impl_;
};

}  // namespace pintle::net

// One-off HTTP/1.1 requests to any server, over connections that each event loop keeps for reuse.
//
// A connection is kept only after its response was read to the end, and not beyond a change of the
// certificate, key or CA files of its TLS policies.
//
// The loop owns the pool and SendPooled's requests, so callers share nothing between threads and
// may outlive the loop. When it stops, those requests are dropped without a callback.
// Limits, per loop: the constants below. A request never waits for another one's connection.
// RESOURCE_EXHAUSTED always means a limit of this process or machine, never a fault of the server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/time/time.h"
#include "net/client/http_client.h"
#include "net/io/connection_bound.h"

namespace pintle::net {

inline constexpr size_t kMaxPooledRequests = 4096;  // in flight
inline constexpr size_t kMaxIdleConnections = 128;
inline constexpr size_t kMaxIdleConnectionsPerOrigin = 32;
inline constexpr absl::Duration kIdleConnectionTimeout = absl::Seconds(90);
// For a request that cannot be repeated, and so fails if the server closes at that moment. The
// shortest idle timeout that is common among servers is two seconds.
inline constexpr absl::Duration kUnrepeatableIdleTimeout = absl::Milliseconds(1500);

// A connection is reused only for an origin that is equal in every field.
struct HttpOrigin {
  std::string host;
  uint16_t port = 0;
  std::shared_ptr<TlsPolicy> tls{};  // null: plain
  std::string server_name{};         // that the certificate must be for; empty: the host
  size_t max_body_bytes = 0;
  size_t max_head_bytes = kDefaultResponseHeadBytes;
  bool keep_alive = true;  // false: a new connection for each request
  HttpProxy proxy{};
  absl::Duration connect_timeout = absl::InfiniteDuration();  // the request's timeout also applies
  std::string partition{};  // keeps apart callers that reach the same server in the same way

  bool operator==(const HttpOrigin&) const = default;
};

// Call it on the executor's thread; `done` runs there later. The request must be safe to repeat,
// whatever its method: if a reused connection closes before the first byte of the response, it is
// sent once more on a new one, within the same timeout.
// The result ends the request without a callback; on the same thread, and at any later time.
using CancelRequest = std::function<void()>;
CancelRequest SendPooled(Executor& executor, HttpOrigin origin, HttpClientRequest request,
                         HttpClient::Done done);

// As HttpClient::Stream, on the executor's thread. Only a GET, HEAD or OPTIONS without a body is
// repeated. An upgrade has a connection of its own. The caller limits how many of these are open;
// the limit below counts their connections only while they are idle.
[[nodiscard]] std::unique_ptr<HttpClient::StreamHandle> StreamPooled(
    Executor& executor, HttpOrigin origin, HttpClientRequest request,
    HttpClient::StreamCallbacks callbacks);

// For the whole process, like its file descriptors: the pools may open `spare` connections, and
// then up to half of `shared`. Before this is called, there is no such limit.
void LimitPooledConnections(int spare, std::shared_ptr<ConnectionBound> shared);
int MaxPooledConnections();

}  // namespace pintle::net

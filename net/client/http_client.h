// HttpClient: HTTP/1.1 requests to one host, with kept-alive connections and streamed answers (for
// watches).
//
// Thread: one Executor; call and be called back there. Destroying the handle of a request cancels
// it and closes its connection. Limits: HttpClientOptions; more requests than connections wait in
// order.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/http/http.h"
#include "net/io/executor.h"
#include "net/tls/tls_policy.h"

namespace pintle::net {

struct HttpProxy {
  std::string host{};
  uint16_t port = 0;
  std::string authorization{};       // the value of Proxy-Authorization
  std::string socket_path{};         // of a Unix socket, instead of the host and port
  std::shared_ptr<TlsPolicy> tls{};  // to the proxy itself; null: plain
  std::string server_name{};         // that its certificate must be for; empty: the host
  bool speaks_grpc = false;          // Konnectivity's protocol instead of CONNECT

  bool is_set() const { return !host.empty() || !socket_path.empty(); }
  bool operator==(const HttpProxy&) const = default;
};

inline constexpr size_t kDefaultResponseHeadBytes = size_t{64} << 10;

struct HttpClientOptions {
  absl::Duration connect_timeout = absl::Seconds(5);
  size_t max_body_bytes = size_t{256} << 20;
  size_t max_head_bytes = kDefaultResponseHeadBytes;
  int max_connections = 64;
  std::shared_ptr<TlsPolicy> tls;  // null: plain
  std::string server_name{};       // that the certificate must be for; empty: the host
  HttpProxy proxy{};               // that tunnels the connections
  std::string socket_path{};       // of a Unix socket, dialed instead of the host and port
};

struct HttpClientRequest {
  std::string method = "GET";
  std::string target;  // path and query, percent-encoded
  Headers headers;     // Host and Content-Length are filled in
  std::string body;
  std::string upgrade{};  // Stream only: the protocol to switch to
  absl::Duration timeout =
      absl::Seconds(30);  // until the answer is whole; for Stream: until its head
  // Send only: asked before more of the response's body is kept. False: RESOURCE_EXHAUSTED.
  std::function<bool(size_t bytes)> may_keep{};
  // Send only: asks for gzip, and decompresses it. The limits hold for both forms of the body.
  bool accepts_gzip = false;
  // Stream only, instead of `body`: StreamHandle::Write sends it, from the first on_drain on.
  std::optional<StreamedBody> streamed_body{};
  // Whether it is sent once more if a reused connection closes before the first byte of the
  // response. Unset: if its method is idempotent. A streamed body never is.
  std::optional<bool> is_repeatable{};
};

struct HttpClientResponse {
  int status = 0;
  Headers headers;
  std::string body;
};

class HttpClient {
 public:
  // `executor` must be one of IoThreads', or a request's. host: name or address.
  HttpClient(Executor& executor, std::string host, uint16_t port, HttpClientOptions options = {});
  ~HttpClient();

  class Handle {
   public:
    virtual ~Handle() = default;
  };

  // Errors: UNAVAILABLE, DEADLINE_EXCEEDED; RESOURCE_EXHAUSTED for a limit on this side.
  using Done = absl::AnyInvocable<void(absl::StatusOr<HttpClientResponse>)>;
  [[nodiscard]] std::unique_ptr<Handle> Send(HttpClientRequest request, Done done);

  // An endless answer: head first, then pieces as they come, then on_end (OK: finished by the
  // server). After a 101 the pieces are the connection's bytes.
  struct StreamCallbacks {
    absl::AnyInvocable<void(int status, const Headers&)> on_head;
    absl::AnyInvocable<void(std::string_view piece)> on_piece;
    absl::AnyInvocable<void(absl::Status)> on_end;
    absl::AnyInvocable<void()> on_drain{};  // all that Write took is on its way
  };
  class StreamHandle : public Handle {
   public:
    // What was already read is still delivered.
    virtual void SetReadingPaused(bool paused) = 0;
    // A piece of a streamed body, or bytes after a 101. The caller bounds unsent_bytes.
    virtual void Write(std::string bytes) = 0;
    // After the last piece. The end of the response discards what is unsent.
    virtual void EndBody() = 0;
    virtual size_t unsent_bytes() const = 0;
  };
  [[nodiscard]] std::unique_ptr<StreamHandle> Stream(HttpClientRequest request,
                                                     StreamCallbacks callbacks);

  // Whether the next request would find a connection open.
  bool has_idle_connection() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace pintle::net

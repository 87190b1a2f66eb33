// Server: listens, and speaks HTTP/1.1, HTTP/2 and gRPC on every port (told apart by the 24-byte
// HTTP/2 preface; gRPC by its content-type).
//
// Threads: IoThreads owns N threads, each with one event loop; a listener's connections are dealt
// to them in turn. Owner: server/server.cc. Stop() drains, lets calls under way finish up to a
// grace time, then closes; neither is to be called on one of the I/O threads. The handlers outlive
// the server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "net/grpc/grpc.h"
#include "net/http/http.h"
#include "net/io/backlog.h"
#include "net/io/connection_bound.h"
#include "net/io/executor.h"
#include "net/io/keepalive.h"
#include "net/tls/tls_policy.h"

namespace pintle::net {

class EventLoop;
class HandshakeQueue;
class UploadQueue;

class IoThreads {
 public:
  explicit IoThreads(int count);
  // No thread of its own: connections live on a loop that somebody else runs, and that outlives
  // this.
  explicit IoThreads(EventLoop& loop);
  ~IoThreads();  // Stop()
  IoThreads(const IoThreads&) = delete;
  IoThreads& operator=(const IoThreads&) = delete;

  int count() const;
  Executor& executor(int i);
  void Stop();  // joins; work not yet run is dropped

  struct Impl;
  Impl& impl() { return *impl_; }

 private:
  std::unique_ptr<Impl> impl_;
};

struct ServerOptions {
  size_t max_grpc_message_bytes = size_t{2} << 20;
  size_t max_http_body_bytes = kMostHttpBodyBytes;
  AnswerLargeBody answer_large_body;  // on any I/O thread
  StreamsBody streams_body;           // likewise; may be empty
  size_t max_header_bytes = kMostHeadBytes;
  // Per connection; what their heads take is bounded too (http2/session.h). UINT32_MAX: any number.
  uint32_t max_concurrent_streams = UINT32_MAX;
  // Null: one of this server's own, of 10,000.
  std::shared_ptr<ConnectionBound> connections;
  // What connections are charged to until a handler assigns them to their client's account.
  std::shared_ptr<Account> account = std::make_shared<Account>();
  FindAccount find_account;  // on any I/O thread; may be empty
  // Large requests wait here for memory. Null: they are read at once, and rejected when the
  // account's budget for requests is full. That budget must be well above the queue's limit.
  std::shared_ptr<UploadQueue> upload_queue;
  // For TLS handshakes, so that open connections do not wait for them. Their workers stop before
  // the I/O threads are destroyed. None: the I/O threads do them.
  std::vector<std::shared_ptr<HandshakeQueue>> handshake_queues;
  Keepalive keepalive;      // on connections without TLS
  Keepalive tls_keepalive;  // on those with TLS
  // The fraction of HTTP/2 requests after which the client is told to use a new connection
  // (GOAWAY), so that a load balancer can choose again. Its open streams continue.
  double goaway_chance = 0;
  bool reuse_port = false;  // SO_REUSEPORT on listeners
  // A request was refused before anybody saw it, for its head; a few per second at most. Any I/O
  // thread.
  std::function<void(const std::string& address, const std::string& why)> on_refused;
};

class Server {
 public:
  // `grpc` may be null (HTTP only), `http` answers everything that is not gRPC.
  Server(IoThreads& threads, ServerOptions options, const GrpcRouter* grpc, HttpHandler& http);
  ~Server();

  // What is spoken at one place: TLS where there is a policy, and plain text where there is none or
  // `plain` says so too.
  struct Security {
    std::shared_ptr<TlsPolicy> tls;
    bool plain = false;
  };
  // "127.0.0.1", "::1", "0.0.0.0", "localhost" (listen.h); port 0 picks a free one. Returns the
  // port. Error when it is in use: FAILED_PRECONDITION "listen tcp 127.0.0.1:2379: bind: address
  // already in use".
  absl::StatusOr<uint16_t> Listen(const std::string& host, uint16_t port, Security security);
  absl::StatusOr<uint16_t> Listen(const std::string& host, uint16_t port) {
    return Listen(host, port, Security());
  }
  // A socket at `path`; one that is there is replaced, and removed with the listener.
  absl::Status ListenUnix(const std::string& path, Security security);
  // The clients of this many connections can reconnect at once without overloading another server.
  static constexpr size_t kFewConnections = 50;
  // Shuts down all but kFewConnections one by one, within `limit`, or until `hurry` returns true.
  // It blocks, and closes the listeners in its course. Before a Drain.
  void Disperse(absl::Duration limit, const std::function<bool()>& hurry);
  // Refuses new connections and tells HTTP/2 clients GOAWAY, in two steps; calls under way go on,
  // and requests in flight are served. Before a Stop.
  void Drain();
  void Stop(absl::Duration grace);

  struct Counters {
    uint64_t connections_open = 0;
    uint64_t bytes_received = 0;
    uint64_t bytes_sent = 0;
  };
  Counters counters() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace pintle::net

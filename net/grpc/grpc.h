// gRPC as a server's services see it: method by full path, messages as bytes, status at the end.
//
// Source: "gRPC over HTTP/2" (PROTOCOL-HTTP2.md). Messages are bytes because the hot path splices
// stored bytes into replies; services parse and build Protobuf themselves. Thread: everything on
// the connection's I/O thread (GrpcCall::executor()); a call is kept alive by shared_ptr, and after
// it ended (cancel, deadline, connection gone) Send and Finish do nothing. Limits
// (net::ServerOptions): received message size (RESOURCE_EXHAUSTED "grpc: received message larger
// than max (N vs. M)"), metadata bytes, concurrent calls per connection; unsent bytes of streams
// are the service's to watch, with WantsMore/OnDrain, unary answers wait for room (net/io/room.h).
// Handled below this interface: compressed
// requests (grpc_compression.h), deadlines (DEADLINE_EXCEEDED), unknown methods (UNIMPLEMENTED
// "unknown service …" / "unknown method …"), malformed frames (INTERNAL), percent-encoded
// grpc-message.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "net/grpc/grpc_stats.h"
#include "net/grpc/grpc_trace.h"
#include "net/http/http.h"
#include "net/io/executor.h"
#include "net/io/room.h"

namespace pintle::net {

class GrpcCall : public Room {
 public:
  virtual const Headers& metadata() const = 0;
  virtual std::string_view peer() const = 0;
  // Of the client's verified certificate; empty: it showed none, or none was asked for.
  virtual std::string_view common_name() const { return {}; }
  // The same for records, so also where a gateway keeps the certificate from being a login.
  virtual std::string_view certificate_name() const { return common_name(); }

  // Queues one response message. False when the call has ended.
  virtual bool Send(std::string message) = 0;
  // The same for `count` messages in one piece, each behind its prefix (GrpcPrefix). The piece may
  // end inside a further message, which the next ones then continue.
  virtual bool SendFramed(std::string messages, size_t count) = 0;
  // Ends the call with this status; code and message go to the client as they are. Once.
  virtual void Finish(const absl::Status& status) = 0;
  // Unary answer: Send + Finish(OK), leaving in one piece. A small message may be copied
  // instead of taken, so that the caller can reuse its capacity.
  virtual void Reply(std::string&& message) = 0;

  virtual size_t unsent_bytes() const = 0;
  bool WantsMore(size_t most_unsent_bytes) override { return unsent_bytes() < most_unsent_bytes; }
  // Each time unsent_bytes falls below kDrainBytes, and after WantsMore was false.
  virtual void OnDrain(absl::AnyInvocable<void()> callback) = 0;
  virtual void OnClose(absl::AnyInvocable<void()> callback) = 0;  // cancelled, deadline, connection
                                                                  // gone, or finished; once

  // Backpressure on a streaming call; both are idempotent. While paused, the handler gets neither
  // messages nor the half-close, and flow control slows the client down. Delivery continues in a
  // later task of the executor, never inside ResumeRequests.
  virtual void PauseRequests() = 0;
  virtual void ResumeRequests() = 0;

  virtual Executor& executor() = 0;

  GrpcTrace& trace() const { return trace_; }
  // Where the observer keeps the client of all calls on this connection.
  virtual std::shared_ptr<void>& connection_client() const { return trace_.client; }

 private:
  mutable GrpcTrace trace_;
};

// A unary method: gets the one request message, which is valid until it returns.
using UnaryMethod = std::function<void(std::string_view request, std::shared_ptr<GrpcCall> call)>;

// A streaming method: `open` makes the handler of one call; messages come in order,
// flow-controlled.
class GrpcStreamHandler {
 public:
  virtual ~GrpcStreamHandler() = default;
  virtual void OnMessage(std::string message) = 0;
  virtual void OnHalfClose() = 0;  // the client will send no more
};
using StreamMethod =
    std::function<std::unique_ptr<GrpcStreamHandler>(std::shared_ptr<GrpcCall> call)>;

// A method and the counts of its calls.
template <typename Method>
struct GrpcEntry {
  Method method;
  std::unique_ptr<GrpcMethodStats> stats = std::make_unique<GrpcMethodStats>();

  template <typename... Arguments>
  auto operator()(Arguments&&... arguments) const {
    return method(std::forward<Arguments>(arguments)...);
  }
};

// Methods by path ("/etcdserverpb.KV/Put"). Filled before the server starts, immutable afterwards.
class GrpcRouter {
 public:
  template <typename Method>
  using Methods = std::map<std::string, GrpcEntry<Method>, std::less<>>;

  void Unary(std::string path, UnaryMethod method) {
    unary_[std::move(path)].method = std::move(method);
  }
  void Stream(std::string path, StreamMethod method) {
    stream_[std::move(path)].method = std::move(method);
  }
  const Methods<UnaryMethod>& unary() const { return unary_; }
  const Methods<StreamMethod>& stream() const { return stream_; }

 private:
  Methods<UnaryMethod> unary_;
  Methods<StreamMethod> stream_;
};

}  // namespace pintle::net

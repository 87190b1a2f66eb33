// HTTP as a server's handlers see it, whichever of HTTP/1.1 and HTTP/2 (h2c prior knowledge)
// carried it.
//
// Thread: handler, exchange and callbacks belong to the connection's I/O thread
// (Exchange::executor()). An exchange is kept alive by shared_ptr; after the client went away its
// calls do nothing and return false. Limits (net::ServerOptions): header bytes, body bytes (413
// before the handler sees it, unless the body streams), exchanges per connection, unsent response
// bytes per exchange.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "base/percent.h"
#include "net/io/byte_queue.h"
#include "net/io/executor.h"
#include "net/io/peer_identity.h"
#include "net/io/room.h"

namespace pintle::net {

// Of a request's fields together, as Go's net/http has it.
inline constexpr size_t kMostHeadBytes = size_t{1} << 20;
// Of a body, and of what a WebSocket brings for one request.
inline constexpr size_t kMostHttpBodyBytes = size_t{3} << 20;

// Names are stored in lower case; order and repetition are kept.
class Headers {
 public:
  void Reserve(size_t count) { fields_.reserve(count); }
  void Add(std::string name, std::string value) {
    fields_.emplace_back(std::move(name), std::move(value));
  }
  // First value of that name (given in lower case); empty when absent.
  std::string_view Get(std::string_view name) const {
    for (const auto& [n, v] : fields_) {
      if (n == name) return v;
    }
    return {};
  }
  bool Has(std::string_view name) const {
    for (const auto& [n, v] : fields_) {
      if (n == name) return true;
    }
    return false;
  }
  const std::vector<std::pair<std::string, std::string>>& fields() const { return fields_; }
  // Memory without the fields' text. It dominates when there are many short fields.
  size_t table_bytes() const { return fields_.capacity() * sizeof(fields_[0]); }
  // With the text.
  size_t memory_bytes() const {
    size_t bytes = table_bytes();
    for (const auto& [name, value] : fields_) bytes += name.size() + value.size();
    return bytes;
  }

 private:
  std::vector<std::pair<std::string, std::string>> fields_;
};

// A body that follows its head in pieces, and may have any size.
struct StreamedBody {
  std::optional<uint64_t> length;  // if it is known in advance
};

struct HttpRequest {
  std::string method;  // upper case
  std::string path;    // still percent-encoded, without query
  std::string query;   // without '?'
  Headers headers;
  std::string body;                                        // whole, unless it streams
  std::string peer;                                        // "127.0.0.1:50123", for logs
  bool secure = false;                                     // came by TLS
  std::shared_ptr<const ClientCertificate> certificate{};  // that the client has shown; or null
  std::optional<StreamedBody> streamed_body{};             // HttpExchange::ReadBody delivers it
};

// Whether a request that has a body goes to its handler at once, without waiting for that.
using StreamsBody = std::function<bool(const HttpRequest& head)>;

struct Account;  // net/io/budget.h

class HttpExchange : public Room {
 public:
  // The whole answer at once. Content-Length is filled in. Once per exchange, instead of
  // Start/Write/Finish.
  virtual void Respond(int status, Headers headers, std::string body) = 0;

  // A streamed answer, chunked unless `headers` give a content-length: each Write is flushed.
  virtual void Start(int status, Headers headers) = 0;
  virtual bool Write(std::string chunk) = 0;  // false: the client is gone
  // The same, of pieces that need not be joined.
  virtual bool WritePieces(ByteQueue chunk);
  // As Write, but a WebSocket message continues, up to and including the next Write.
  virtual bool WritePartial(std::string chunk) { return Write(std::move(chunk)); }
  virtual void Finish() = 0;

  // Bytes taken by Write and not yet accepted by the kernel. A producer pauses when WantsMore is
  // false and goes on in on_drain.
  virtual size_t unsent_bytes() const = 0;
  bool WantsMore(size_t most_unsent_bytes) override { return unsent_bytes() < most_unsent_bytes; }
  // Each time unsent_bytes falls below 64 KiB, and after WantsMore was false.
  virtual void OnDrain(absl::AnyInvocable<void()> callback) = 0;
  virtual void OnClose(
      absl::AnyInvocable<void()> callback) = 0;  // client gone or answer finished; once
  // The server is stopping, and soon cuts off what has not ended. Posted at most once, also if the
  // stop has begun already. The callback must not own the exchange.
  virtual void OnShutdown(absl::AnyInvocable<void()> /*callback*/) {}

  virtual Executor& executor() = 0;

  // What the connection's buffers are charged to; null: there is no connection.
  virtual std::shared_ptr<Account> account() const { return nullptr; }
  // Once the client is known. Only a connection's first call counts.
  virtual void AssignConnection(const std::shared_ptr<Account>& /*account*/) {}

  // Takes a WebSocket client's offer (OffersWebSocket), instead of Respond or Start. From then on
  // each Write is one text message, Finish closes, and `on_message` gets what the client sends,
  // until OnClose. False: that cannot be done here, and the request is still to be answered.
  virtual bool Upgrade(Headers headers, absl::AnyInvocable<void(std::string)> on_message);
  // After Upgrade: each Write is a binary message.
  virtual void UseBinaryMessages() {}
  // Sends 101 for `protocol`, instead of Respond or Start, and leaves the connection to the
  // handler: Write sends bytes as they are, `on_bytes` gets the client's, and Finish closes.
  // False: that cannot be done here (HTTP/2), and the request is still to be answered.
  virtual bool SwitchProtocols(std::string_view protocol, const Headers& headers,
                               absl::AnyInvocable<void(std::string)> on_bytes);
  // Once, for a request with a streamed_body. Until then, the client is held back, and gets no
  // "100 Continue". A body that breaks off ends in OnClose instead of `on_end`. The response may
  // begin at any time, and its end discards the rest of the body.
  struct BodyReader {
    absl::AnyInvocable<void(std::string)> on_piece;
    absl::AnyInvocable<void()> on_end;
  };
  virtual void ReadBody(BodyReader reader);
  // Stops or resumes reading after Upgrade, SwitchProtocols or ReadBody. What was already read may
  // still be delivered.
  virtual void SetReadingPaused(bool /*paused*/) {}
};

// The protocol that the client asks to switch to; empty: none.
std::string_view RequestedUpgrade(const HttpRequest& request);
// Whether the client asks for a WebSocket there (RFC 6455; HTTP/1.1 only).
bool OffersWebSocket(const HttpRequest& request);

// The answer to a request whose body, of `bytes` or more, is larger than is taken. Nothing: 413 in
// plain text.
struct LargeBodyAnswer {
  int status = 413;
  std::string content_type;
  std::string text;
};
using AnswerLargeBody =
    std::function<std::optional<LargeBodyAnswer>(const HttpRequest& request, uint64_t bytes)>;

class HttpHandler {
 public:
  virtual ~HttpHandler() = default;
  virtual void Handle(HttpRequest request, std::shared_ptr<HttpExchange> exchange) = 0;
};

// Programs that use the installed client library know them by these names.
using base::PercentDecode;
using base::PercentEncode;

}  // namespace pintle::net

#include "net/client/proxy_tunnel.h"

#include <asio/read_until.hpp>
#include <asio/write.hpp>
#include <optional>
#include <string_view>
#include <utility>

#include "net/io/concat.h"

namespace pintle::net {
namespace {

constexpr size_t kMaxTunnelResponseBytes = size_t{64} << 10;

class Tunnel : public std::enable_shared_from_this<Tunnel> {
 public:
  Tunnel(std::string request, Dialed done) : request_(std::move(request)), done_(std::move(done)) {}

  void Start(EventLoop& loop, const HttpProxy& proxy, absl::Duration timeout) {
    timer_ = loop.After(timeout, [this] { shared_from_this()->Fail("i/o timeout"); });
    dialing_ = Dial(loop, proxy.host, proxy.port, absl::InfiniteDuration(),
                    [this](absl::StatusOr<asio::ip::tcp::socket> socket) {
                      shared_from_this()->OnDialed(std::move(socket));
                    });
  }

  void Cancel() {
    done_ = nullptr;
    timer_.reset();
    dialing_.reset();
    asio::error_code ignored;
    if (socket_) socket_->close(ignored);
  }

 private:
  void OnDialed(absl::StatusOr<asio::ip::tcp::socket> socket) {
    if (!socket.ok()) return Fail(std::string(socket.status().message()), socket.status().code());
    socket_ = *std::move(socket);
    asio::async_write(*socket_, asio::buffer(request_),
                      [self = shared_from_this()](const asio::error_code& error, size_t) {
                        if (self->done_) error ? self->Fail(error.message()) : self->Read();
                      });
  }

  void Read() {
    asio::async_read_until(*socket_, asio::dynamic_buffer(response_, kMaxTunnelResponseBytes),
                           "\r\n\r\n",
                           [self = shared_from_this()](const asio::error_code& error, size_t) {
                             if (self->done_)
                               error ? self->Fail(error.message()) : self->OnResponse();
                           });
  }

  void OnResponse() {
    constexpr size_t kStatusOffset = std::string_view("HTTP/1.1 ").size();
    if (!response_.starts_with("HTTP/1.") || response_.size() < kStatusOffset + 3)
      return Fail("not an HTTP response");
    if (response_[kStatusOffset] != '2')
      return Fail(Concat("HTTP status ", response_.substr(kStatusOffset, 3)));
    timer_.reset();
    std::exchange(done_, nullptr)(*std::exchange(socket_, std::nullopt));
  }

  void Fail(const std::string& why, absl::StatusCode code = absl::StatusCode::kUnavailable) {
    Dialed done = std::move(done_);
    Cancel();
    done(absl::Status(code, Concat("proxyconnect: ", why)));
  }

  const std::string request_;
  std::string response_;
  Dialed done_;  // null once it has ended
  std::unique_ptr<Executor::Timer> timer_;
  std::unique_ptr<DialAttempt> dialing_;
  std::optional<asio::ip::tcp::socket> socket_;
};

class TunnelAttempt final : public DialAttempt {
 public:
  explicit TunnelAttempt(std::shared_ptr<Tunnel> tunnel) : tunnel_(std::move(tunnel)) {}
  ~TunnelAttempt() override { tunnel_->Cancel(); }

 private:
  const std::shared_ptr<Tunnel> tunnel_;
};

}  // namespace

std::unique_ptr<DialAttempt> DialThroughProxy(EventLoop& loop, const HttpProxy& proxy,
                                              const std::string& host, uint16_t port,
                                              absl::Duration timeout, Dialed done) {
  const std::string target = HostPort(host, port);
  std::string request = Concat("CONNECT ", target, " HTTP/1.1\r\nHost: ", target, "\r\n");
  if (!proxy.authorization.empty())
    request += Concat("Proxy-Authorization: ", proxy.authorization, "\r\n");
  const auto tunnel = std::make_shared<Tunnel>(request + "\r\n", std::move(done));
  tunnel->Start(loop, proxy, timeout);
  return std::make_unique<TunnelAttempt>(tunnel);
}

}  // namespace pintle::net

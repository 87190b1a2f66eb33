#include "net/client/proxy_tunnel.h"

#include <cstdint>
#include <random>
#include <string_view>
#include <utility>

#include "base/byte_codec.h"
#include "net/client/grpc_client_session.h"
#include "net/io/concat.h"
#include "net/io/connect_failure.h"
#include "net/tls/tls_session.h"

namespace pintle::net {
namespace {

absl::Status ProxyError(absl::StatusCode code, std::string_view why,
                        ConnectFailure failure = ConnectFailure::kOther) {
  return WithConnectFailure({code, Concat("proxyconnect: ", why)}, failure);
}

// What both protocols share.
class Tunnel : public Session, public SessionHost {
 public:
  Tunnel(SessionHost& host, TunnelRequest request)
      : host_(host), on_failure_(std::move(request.on_failure)) {
    inner_ = request.make_inner(*this);
    timer_ = host.executor().After(request.timeout, [this] { Fail("i/o timeout"); });
  }

  void ReceiveEnd() override {
    if (!is_open_) return Fail("EOF");
    if (!std::exchange(has_ended_, true)) inner_->ReceiveEnd();
  }
  bool WantsRead() const final { return is_open_ ? inner_->WantsRead() : !has_failed_; }
  void Shutdown() final { is_open_ ? inner_->Shutdown() : Fail("the client is closing"); }
  void Broken(std::string_view why) final { Fail(Concat("tls: ", why)); }
  void Closed() override {
    Fail("EOF");
    inner_->Closed();
  }

  void RequestFlush() final { host_.RequestFlush(); }
  void Abort() final { host_.Abort(); }
  Executor& executor() final { return host_.executor(); }
  const std::shared_ptr<const PeerIdentity>& peer() const final { return host_.peer(); }

 protected:
  bool is_open() const { return is_open_; }
  bool has_failed() const { return has_failed_; }
  Session& inner() const { return *inner_; }

  void Open() {
    if (has_failed_) return;
    is_open_ = true;
    timer_.reset();
    RequestFlush();
  }

  // Once it is open, failures are the inner session's to report.
  void Fail(std::string_view why) {
    if (is_open_ || std::exchange(has_failed_, true)) return;
    const absl::Status error = ProxyError(absl::StatusCode::kUnavailable, why);
    timer_.reset();
    Abort();
    on_failure_(error);
  }

 private:
  SessionHost& host_;
  absl::AnyInvocable<void(absl::Status)> on_failure_;
  bool is_open_ = false, has_failed_ = false, has_ended_ = false;
  std::unique_ptr<Session> inner_;
  std::unique_ptr<Executor::Timer> timer_;
};

class ConnectTunnel final : public Tunnel {
 public:
  ConnectTunnel(SessionHost& host, std::string head, TunnelRequest request)
      : Tunnel(host, std::move(request)), head_(std::move(head)) {}

  void Receive(std::string_view bytes) override {
    constexpr size_t kMaxResponseBytes = size_t{64} << 10;
    constexpr size_t kStatusOffset = std::string_view("HTTP/1.1 ").size();
    constexpr std::string_view kHeadEnd = "\r\n\r\n";
    if (is_open()) return inner().Receive(bytes);
    response_ += bytes;
    const size_t end = response_.find(kHeadEnd);
    if (end == std::string::npos && response_.size() <= kMaxResponseBytes) return;
    if (end == std::string::npos || !response_.starts_with("HTTP/1.") || end < kStatusOffset + 3)
      return Fail("not an HTTP response");
    if (response_[kStatusOffset] != '2')
      return Fail(Concat("HTTP status ", response_.substr(kStatusOffset, 3)));
    const std::string rest = std::exchange(response_, {}).substr(end + kHeadEnd.size());
    Open();
    if (is_open() && !rest.empty()) inner().Receive(rest);
  }

  void Produce(std::string& out, size_t limit_bytes) override {
    if (is_open()) return inner().Produce(out, limit_bytes);
    out += std::exchange(head_, {});
  }

  bool done() const override { return is_open() ? inner().done() : has_failed(); }

 private:
  std::string head_, response_;
};

// One stream of ProxyService.Proxy on a connection of its own. Closing that closes the agent's.
// Source: apiserver-network-proxy, konnectivity-client/proto/client/client.proto.
class GrpcTunnel final : public Tunnel {
 public:
  GrpcTunnel(SessionHost& host, const std::string& target, TunnelRequest request)
      : Tunnel(host, std::move(request)), grpc_(host, authority_) {
    call_->callbacks = {.on_message = [this](const std::string& packet) { OnPacket(packet); },
                        .on_end =
                            [this](const absl::Status& status) {
                              if (!status.ok()) Fail(std::string(status.message()));
                              Tunnel::ReceiveEnd();
                            }};
    // The server tells the dials of all its clients apart by this number.
    std::random_device random;
    std::string dial;
    base::AppendBytesField(dial, 1, "tcp");
    base::AppendBytesField(dial, 2, target);
    base::AppendVarintField(dial, 3, (uint64_t{random()} << 31) ^ random());
    SendPacket(kDialRequest, kDialRequestField, dial);
    grpc_.Submit(call_);
    CheckPause();
  }
  ~GrpcTunnel() override { call_->callbacks = {}; }

  void Receive(std::string_view bytes) override {
    paused_checks_ = 0;
    grpc_.Receive(bytes);
  }
  void ReceiveEnd() override {
    grpc_.ReceiveEnd();
    Tunnel::ReceiveEnd();
  }

  void Produce(std::string& out, size_t limit_bytes) override {
    if (is_open() && call_->unsent_bytes() < kPacketBytes) {
      std::string bytes, data;
      inner().Produce(bytes, kPacketBytes);
      base::AppendVarintField(data, 1, connection_id_);
      base::AppendBytesField(data, 3, bytes);
      if (!bytes.empty()) SendPacket(kData, kDataField, data);
    }
    grpc_.Produce(out, limit_bytes);
  }

  bool done() const override {
    return has_failed() || grpc_.done() ||
           (is_open() && inner().done() && call_->unsent_bytes() == 0);
  }

  void Closed() override {
    pause_timer_.reset();
    call_->Cancel();
    grpc_.Closed();
    Tunnel::Closed();
  }

 private:
  static constexpr size_t kPacketBytes = size_t{32} << 10;
  enum PacketType : uint64_t { kDialRequest = 0, kData = 4 };
  enum PacketField : uint32_t {
    kDialRequestField = 2,
    kDialResponseField = 3,
    kDataField = 4,
    kCloseResponseField = 6,
    kCloseDialField = 7,
  };

  // The server has one stream per agent, so a paused reader blocks all of that agent's tunnels.
  // Upstream's client has the same limit.
  void CheckPause() {
    constexpr absl::Duration kMaxPause = absl::Seconds(10);
    constexpr int kChecks = 5;
    paused_checks_ = WantsRead() ? 0 : paused_checks_ + 1;
    if (paused_checks_ > kChecks) return Abort();
    pause_timer_ = executor().After(kMaxPause / kChecks, [this] { CheckPause(); });
  }

  void SendPacket(PacketType type, PacketField field, std::string_view payload) {
    std::string packet;
    base::AppendVarintField(packet, 1, type);
    base::AppendMessageField(packet, field, payload);
    call_->Send(std::move(packet));
  }

  void OnPacket(std::string_view packet) {
    base::ByteReader reader(packet);
    for (base::WireField field; base::NextField(reader, field);) {
      if (field.number == kDialResponseField) OnDialResponse(field.bytes);
      if (field.number == kDataField && is_open()) OnData(field.bytes);
      if (field.number == kCloseDialField) Fail("the proxy closed the dial");
      if (field.number == kCloseResponseField) Tunnel::ReceiveEnd();
    }
  }

  void OnDialResponse(std::string_view response) {
    base::ByteReader reader(response);
    for (base::WireField field; base::NextField(reader, field);) {
      if (field.number == 1 && !field.bytes.empty()) return Fail(field.bytes);
      if (field.number == 2) connection_id_ = field.integer;
    }
    Open();
  }

  void OnData(std::string_view data) {
    base::ByteReader reader(data);
    for (base::WireField field; base::NextField(reader, field);) {
      if (field.number == 2 && !field.bytes.empty()) return Abort();
      if (field.number == 3) inner().Receive(field.bytes);
    }
  }

  const std::string authority_ = "localhost";
  const std::shared_ptr<GrpcClientCall> call_ =
      std::make_shared<GrpcClientCall>("/ProxyService/Proxy", absl::InfiniteDuration());
  GrpcClientSession grpc_;
  uint64_t connection_id_ = 0;
  int paused_checks_ = 0;
  std::unique_ptr<Executor::Timer> pause_timer_;
};

}  // namespace

std::unique_ptr<DialAttempt> DialProxy(EventLoop& loop, const HttpProxy& proxy,
                                       absl::Duration timeout, Dialed done) {
  Dialed labelled = [done = std::move(done)](absl::StatusOr<Socket> socket) mutable {
    if (socket.ok()) return done(std::move(socket));
    done(ProxyError(socket.status().code(), std::string(socket.status().message()),
                    ConnectFailureOf(socket.status())));
  };
  return Dial(loop, proxy.host, proxy.port, proxy.socket_path, timeout, std::move(labelled));
}

std::unique_ptr<Session> MakeTunnel(SessionHost& host, const HttpProxy& proxy,
                                    TunnelRequest request) {
  const std::string target = request.target;
  if (proxy.speaks_grpc) return std::make_unique<GrpcTunnel>(host, target, std::move(request));
  std::string head = Concat("CONNECT ", target, " HTTP/1.1\r\nHost: ", target, "\r\n");
  if (!proxy.authorization.empty())
    head += Concat("Proxy-Authorization: ", proxy.authorization, "\r\n");
  const auto make = [&](SessionHost& tunnel_host) -> std::unique_ptr<Session> {
    return std::make_unique<ConnectTunnel>(tunnel_host, head + "\r\n", std::move(request));
  };
  if (proxy.tls == nullptr) return make(host);
  const std::string& name = proxy.server_name.empty() ? proxy.host : proxy.server_name;
  return std::make_unique<TlsSession>(host, proxy.tls->NewClient(name), make);
}

}  // namespace pintle::net

#include "net/io/dial.h"

#include <sys/un.h>

#include <asio/ip/tcp.hpp>
#include <asio/ip/udp.hpp>
#include <asio/local/stream_protocol.hpp>
#include <cerrno>
#include <utility>
#include <vector>

#include "base/address.h"
#include "net/io/concat.h"
#include "net/io/connect_failure.h"
#include "net/io/lookup.h"

namespace pintle::net {
namespace {

using asio::ip::tcp;

struct State : std::enable_shared_from_this<State> {
  State(EventLoop& loop, std::string name, absl::Duration timeout, Dialed dialed)
      : address(std::move(name)), socket(loop.io()), done(std::move(dialed)) {
    timer = loop.After(timeout, [this] {
      const std::shared_ptr<State> self = shared_from_this();
      Fail("", "i/o timeout");
      Cancel();
    });
  }

  void End(absl::StatusOr<Socket> result) {
    timer.reset();
    if (Dialed callback = std::exchange(done, nullptr)) callback(std::move(result));
  }
  void Fail(std::string_view call, std::string_view reason,
            ConnectFailure failure = ConnectFailure::kOther) {
    End(WithConnectFailure(absl::Status(is_exhausted ? absl::StatusCode::kResourceExhausted
                                                     : absl::StatusCode::kUnavailable,
                                        Concat("dial ", address, ": ", call, reason)),
                           failure));
  }
  void Cancel() {
    done = nullptr;
    timer.reset();
    lookup.reset();
    asio::error_code ignored;
    socket.close(ignored);
  }
  void OnLookedUp(const LookupResult& found, uint16_t port) {
    is_exhausted = absl::IsResourceExhausted(found.status());
    if (!found.ok()) return Fail("lookup: ", std::string(found.status().message()));
    for (const asio::ip::address& each : *found) endpoints.emplace_back(each, port);
    Connect(0);
  }
  // Not asio::async_connect, which reports a socket that it cannot open as a cancellation.
  void Connect(size_t position) {
    asio::error_code ignored;
    socket.close(ignored);
    socket.async_connect(endpoints[position],
                         [self = shared_from_this(), position](const asio::error_code& error) {
                           if (self->done) self->OnConnected(position, error);
                         });
  }
  // EADDRNOTAVAIL also means that there is none, as for IPv6 on a machine without it. Connecting a
  // UDP socket sends nothing, and takes no TCP port.
  bool HasSourceAddress(size_t position) {
    asio::error_code error;
    asio::ip::udp::socket probe(socket.get_executor());
    probe.connect({endpoints[position].address(), endpoints[position].port()}, error);
    return error.value() != EADDRNOTAVAIL;
  }
  void OnConnected(size_t position, const asio::error_code& error) {
    if (!error) return End(std::move(socket));
    const bool is_out_of_ports = error.value() == EADDRNOTAVAIL && HasSourceAddress(position);
    is_exhausted = is_exhausted || is_out_of_ports || IsOutOfResources(error.value());
    if (position + 1 < endpoints.size()) return Connect(position + 1);
    FailToConnect(error);
  }
  void ConnectToPath(std::string path) {
    if (path.starts_with('@')) path.front() = '\0';
    socket.async_connect(asio::local::stream_protocol::endpoint(path),
                         [self = shared_from_this()](const asio::error_code& error) {
                           self->is_exhausted = IsOutOfResources(error.value());
                           error ? self->FailToConnect(error) : self->End(std::move(self->socket));
                         });
  }
  void FailToConnect(const asio::error_code& error) {
    if (error != asio::error::connection_refused) return Fail("connect: ", error.message());
    Fail("connect: ", "connection refused", ConnectFailure::kRefused);
  }

  const std::string address;  // "tcp host:port"
  std::unique_ptr<Lookup> lookup;
  std::vector<tcp::endpoint> endpoints;
  bool is_exhausted = false;  // an address could not be tried
  Socket socket;
  Dialed done;
  std::unique_ptr<Executor::Timer> timer;
};

class Attempt final : public DialAttempt {
 public:
  explicit Attempt(std::shared_ptr<State> state) : state_(std::move(state)) {}
  ~Attempt() override { state_->Cancel(); }

 private:
  std::shared_ptr<State> state_;
};

}  // namespace

std::unique_ptr<DialAttempt> Dial(EventLoop& loop, const std::string& host, uint16_t port,
                                  const std::string& socket_path, absl::Duration timeout,
                                  Dialed done) {
  const auto state = std::make_shared<State>(
      loop, socket_path.empty() ? "tcp " + base::JoinHostPort(host, port) : "unix " + socket_path,
      timeout, std::move(done));
  if (socket_path.empty()) {
    state->lookup =
        LookUp(loop.io().get_executor(), host, [raw = state.get(), port](const auto& found) {
          if (raw->done) raw->shared_from_this()->OnLookedUp(found, port);
        });
  } else if (socket_path.size() < sizeof(sockaddr_un::sun_path)) {
    state->ConnectToPath(socket_path);
  } else {
    loop.Post([state] { state->Fail("", "the path is too long"); });
  }
  return std::make_unique<Attempt>(state);
}

}  // namespace pintle::net

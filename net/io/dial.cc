#include "net/io/dial.h"

#include <asio/connect.hpp>
#include <utility>
#include <vector>

#include "net/io/concat.h"
#include "net/io/lookup.h"

namespace pintle::net {
namespace {

using asio::ip::tcp;

struct State : std::enable_shared_from_this<State> {
  State(EventLoop& event_loop, const std::string& host, uint16_t port, Dialed dialed)
      : address(HostPort(host, port)), socket(event_loop.io()), done(std::move(dialed)) {}

  void End(absl::StatusOr<tcp::socket> result) {
    timer.reset();
    if (Dialed callback = std::exchange(done, nullptr)) callback(std::move(result));
  }
  void Fail(std::string_view call, std::string_view reason) {
    End(absl::UnavailableError(Concat("dial tcp ", address, ": ", call, reason)));
  }
  void Cancel() {
    done = nullptr;
    timer.reset();
    lookup.reset();
    asio::error_code ignored;
    socket.close(ignored);
  }
  void Connect(const std::vector<asio::ip::address>& addresses, uint16_t port) {
    if (addresses.empty()) return Fail("lookup: ", "no such host");
    std::vector<tcp::endpoint> endpoints;
    endpoints.reserve(addresses.size());
    for (const asio::ip::address& each : addresses) endpoints.emplace_back(each, port);
    asio::async_connect(
        socket, endpoints,
        [self = shared_from_this()](const asio::error_code& error, const tcp::endpoint&) {
          if (!self->done) return;
          if (!error) return self->End(std::move(self->socket));
          const bool refused = error == asio::error::connection_refused;
          self->Fail("connect: ", refused ? "connection refused" : error.message());
        });
  }

  const std::string address;
  std::unique_ptr<Lookup> lookup;
  tcp::socket socket;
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
                                  absl::Duration timeout, Dialed done) {
  const auto state = std::make_shared<State>(loop, host, port, std::move(done));
  state->timer = loop.After(timeout, [raw = state.get()] {
    const std::shared_ptr<State> self = raw->shared_from_this();
    self->Fail("", "i/o timeout");
    self->Cancel();
  });
  state->lookup =
      LookUp(loop.io().get_executor(), host, [raw = state.get(), port](const auto& addresses) {
        if (raw->done) raw->shared_from_this()->Connect(addresses, port);
      });
  return std::make_unique<Attempt>(state);
}

std::string HostPort(const std::string& host, uint16_t port) {
  return host.find(':') == std::string::npos ? Concat(host, ":", port)
                                             : Concat("[", host, "]:", port);
}

}  // namespace pintle::net

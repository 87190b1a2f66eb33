#include "net/client/http_pool.h"

#include <algorithm>
#include <chrono>
#include <list>
#include <optional>
#include <utility>

#include "net/client/http1_client_session.h"
#include "net/io_threads.h"

namespace pintle::net {
namespace {

// Each HttpClient here carries one request at a time, and so stands for one connection.
class HttpPool final : public LoopLocal {
 public:
  explicit HttpPool(EventLoop& loop) : loop_(loop) {}

  void Send(std::shared_ptr<Executor> caller, HttpOrigin origin, HttpClientRequest request,
            HttpClient::Done done) {
    if (active_.size() >= kMaxPooledRequests) {
      return caller->Post([done = std::move(done)]() mutable {
        done(absl::ResourceExhaustedError("too many outgoing requests in flight"));
      });
    }
    const auto call = active_.emplace(active_.end());
    call->caller = std::move(caller);
    call->origin = std::move(origin);
    call->done = std::move(done);
    call->client = TakeIdle(call->origin);
    if (call->client != nullptr) call->retry = request;
    Start(call, std::move(request));
  }

 private:
  using Clock = std::chrono::steady_clock;

  struct Active {
    std::shared_ptr<Executor> caller;
    HttpOrigin origin;
    HttpClient::Done done;
    Clock::time_point started = Clock::now();
    std::optional<HttpClientRequest> retry;
    std::unique_ptr<HttpClient> client;
    // Destroyed before the client, which would otherwise call back.
    std::unique_ptr<HttpClient::Handle> handle;
  };
  using ActiveIterator = std::list<Active>::iterator;

  struct Idle {
    HttpOrigin origin;
    std::unique_ptr<HttpClient> client;
    std::unique_ptr<Executor::Timer> expiry;
  };

  void Start(ActiveIterator call, HttpClientRequest request) {
    if (call->client == nullptr) {
      const HttpOrigin& origin = call->origin;
      // The request's timeout covers the dial.
      call->client = std::make_unique<HttpClient>(
          loop_, origin.host, origin.port,
          HttpClientOptions{.connect_timeout = absl::InfiniteDuration(),
                            .max_body_bytes = origin.max_body_bytes,
                            .tls = origin.tls,
                            .server_name = origin.server_name,
                            .proxy = origin.proxy});
    }
    call->handle = call->client->Send(std::move(request),
                                      [this, call](absl::StatusOr<HttpClientResponse> response) {
                                        OnResponse(call, std::move(response));
                                      });
  }

  void OnResponse(ActiveIterator call, absl::StatusOr<HttpClientResponse> response) {
    call->handle.reset();
    if (!response.ok()) {
      call->client.reset();
      // If the server has vanished, each of its other connections would cost a timeout.
      idle_.remove_if([&](const Idle& idle) { return idle.origin == call->origin; });
    }
    if (call->retry && response.status() == IdleConnectionClosedError()) {
      HttpClientRequest request = *std::exchange(call->retry, std::nullopt);
      request.timeout -= absl::FromChrono(Clock::now() - call->started);
      return Start(call, std::move(request));
    }
    Active ended = std::move(*call);
    active_.erase(call);
    if (response.ok() && ended.origin.keep_alive)
      KeepIdle(std::move(ended.origin), std::move(ended.client));
    ended.caller->Invoke([&] { ended.done(std::move(response)); });
  }

  // The most recently used one, so that the others can expire.
  std::unique_ptr<HttpClient> TakeIdle(const HttpOrigin& origin) {
    const auto found = std::ranges::find(idle_, origin, &Idle::origin);
    if (found == idle_.end()) return nullptr;
    std::unique_ptr<HttpClient> client = std::move(found->client);
    idle_.erase(found);
    return client;
  }

  void KeepIdle(HttpOrigin origin, std::unique_ptr<HttpClient> client) {
    const auto kept = static_cast<size_t>(std::ranges::count(idle_, origin, &Idle::origin));
    if (kept >= kMaxIdleConnectionsPerOrigin) return;
    if (idle_.size() >= kMaxIdleConnections) idle_.pop_back();
    idle_.push_front({std::move(origin), std::move(client), nullptr});
    idle_.front().expiry =
        loop_.After(kIdleConnectionTimeout, [this, at = idle_.begin()] { idle_.erase(at); });
  }

  EventLoop& loop_;
  std::list<Active> active_;
  std::list<Idle> idle_;  // newest first
};

}  // namespace

void SendPooled(Executor& executor, HttpOrigin origin, HttpClientRequest request,
                HttpClient::Done done) {
  LoopOf(executor).Local<HttpPool>().Send(executor.Share(), std::move(origin), std::move(request),
                                          std::move(done));
}

}  // namespace pintle::net

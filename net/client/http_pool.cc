#include "net/client/http_pool.h"

#include <algorithm>
#include <chrono>
#include <climits>
#include <list>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "net/client/http1_client_session.h"
#include "net/io_threads.h"

namespace pintle::net {
namespace {

struct PoolDescriptors {
  static PoolDescriptors& Get() {
    static auto& all = *new PoolDescriptors;
    return all;
  }

  // Null: none is left.
  std::shared_ptr<void> Take() {
    const base::MutexLock lock(mutex);
    const bool is_spare = used_spare < spare;
    if (!is_spare && (used_shared >= shared->most() / 2 || !shared->Take())) return nullptr;
    ++(is_spare ? used_spare : used_shared);
    return {this, [this, bound = is_spare ? nullptr : shared](void*) {
              const base::MutexLock held(mutex);
              --(bound == nullptr ? used_spare : used_shared);
              if (bound != nullptr) bound->Give();
            }};
  }

  base::Mutex mutex;
  int spare ABSL_GUARDED_BY(mutex) = INT_MAX / 2, used_spare ABSL_GUARDED_BY(mutex) = 0,
            used_shared ABSL_GUARDED_BY(mutex) = 0;
  std::shared_ptr<ConnectionBound> shared ABSL_GUARDED_BY(mutex) =
      std::make_shared<ConnectionBound>(0);
};

// Each HttpClient here carries one request at a time, and so stands for one connection.
class HttpPool final : public LoopLocal {
 public:
  explicit HttpPool(EventLoop& loop) : loop_(loop) {}

  CancelRequest Send(std::shared_ptr<Executor> caller, HttpOrigin origin, HttpClientRequest request,
                     HttpClient::Done done) {
    Idle connection = TakeIdle(origin);
    if (connection.client == nullptr) connection.descriptor = TakeDescriptor();
    if (active_.size() >= kMaxPooledRequests || connection.descriptor == nullptr) {
      caller->Post([done = std::move(done)]() mutable {
        done(absl::ResourceExhaustedError("too many outgoing requests in flight"));
      });
      return [] {};
    }
    const auto call = active_.emplace(active_.end());
    call->caller = std::move(caller);
    call->origin = std::move(origin);
    call->done = std::move(done);
    call->descriptor = std::move(connection.descriptor);
    call->client = std::move(connection.client);
    call->place = std::make_shared<ActiveIterator>(call);
    if (call->client != nullptr) call->retry = request;
    CancelRequest cancel = [this, weak = std::weak_ptr(call->place)] {
      if (const auto place = weak.lock()) active_.erase(*place);
    };
    Start(call, std::move(request));
    return cancel;
  }

 private:
  using Clock = std::chrono::steady_clock;

  struct Active;
  using ActiveIterator = std::list<Active>::iterator;
  struct Active {
    std::shared_ptr<Executor> caller;
    HttpOrigin origin;
    HttpClient::Done done;
    Clock::time_point started = Clock::now();
    std::optional<HttpClientRequest> retry;
    std::shared_ptr<ActiveIterator> place;
    std::shared_ptr<void> descriptor;
    std::unique_ptr<HttpClient> client;
    // Destroyed before the client, which would otherwise call back.
    std::unique_ptr<HttpClient::Handle> handle;
  };

  struct Idle {
    HttpOrigin origin;
    std::shared_ptr<void> descriptor;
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
                            .max_head_bytes = origin.max_head_bytes,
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
    ended.place.reset();
    if (response.ok() && ended.origin.keep_alive)
      KeepIdle(
          {std::move(ended.origin), std::move(ended.descriptor), std::move(ended.client), nullptr});
    ended.descriptor.reset();
    ended.caller->Invoke([&] { ended.done(std::move(response)); });
  }

  // The most recently used one, so that the others can expire.
  Idle TakeIdle(const HttpOrigin& origin) {
    const auto found = std::ranges::find(idle_, origin, &Idle::origin);
    if (found == idle_.end()) return {};
    Idle taken = std::move(*found);
    idle_.erase(found);
    return taken;
  }

  std::shared_ptr<void> TakeDescriptor() {
    if (std::shared_ptr<void> descriptor = PoolDescriptors::Get().Take()) return descriptor;
    idle_.clear();
    return PoolDescriptors::Get().Take();
  }

  void KeepIdle(Idle connection) {
    const auto kept =
        static_cast<size_t>(std::ranges::count(idle_, connection.origin, &Idle::origin));
    if (kept >= kMaxIdleConnectionsPerOrigin) return;
    if (idle_.size() >= kMaxIdleConnections) idle_.pop_back();
    idle_.push_front(std::move(connection));
    idle_.front().expiry =
        loop_.After(kIdleConnectionTimeout, [this, at = idle_.begin()] { idle_.erase(at); });
  }

  EventLoop& loop_;
  std::list<Active> active_;
  std::list<Idle> idle_;  // newest first
};

}  // namespace

CancelRequest SendPooled(Executor& executor, HttpOrigin origin, HttpClientRequest request,
                         HttpClient::Done done) {
  return LoopOf(executor).Local<HttpPool>().Send(executor.Share(), std::move(origin),
                                                 std::move(request), std::move(done));
}

void LimitPooledConnections(int spare, std::shared_ptr<ConnectionBound> shared) {
  PoolDescriptors& all = PoolDescriptors::Get();
  const base::MutexLock lock(all.mutex);
  all.spare = std::min(spare, INT_MAX / 2);
  all.shared = std::move(shared);
}

int MaxPooledConnections() {
  PoolDescriptors& all = PoolDescriptors::Get();
  const base::MutexLock lock(all.mutex);
  return all.spare + all.shared->most() / 2;
}

}  // namespace pintle::net

#include "net/client/http_pool.h"

#include <algorithm>
#include <array>
#include <climits>
#include <list>
#include <utility>

#include "base/monotonic_clock.h"
#include "base/mutex.h"
#include "net/client/http1_client_session.h"
#include "net/http/http_text.h"
#include "net/io_threads.h"

namespace pintle::net {
namespace {

struct PoolDescriptors {
  static PoolDescriptors& Get() {
    static auto& all = *new PoolDescriptors;
    return all;
  }

  // Null: none is left. `is_optional`: or few, which requests on other loops may need.
  std::shared_ptr<void> Take(bool is_optional = false) {
    const base::MutexLock lock(mutex);
    if (is_optional && (used_spare + used_shared >= most() / 2 || shared->is_scarce()))
      return nullptr;
    const bool is_spare = used_spare < spare;
    if (!is_spare && (used_shared >= shared->most() / 2 || !shared->Take())) return nullptr;
    ++(is_spare ? used_spare : used_shared);
    return {this, [this, bound = is_spare ? nullptr : shared](void*) {
              const base::MutexLock held(mutex);
              --(bound == nullptr ? used_spare : used_shared);
              if (bound != nullptr) bound->Give();
            }};
  }

  int most() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) { return spare + shared->most() / 2; }

  base::Mutex mutex;
  int spare ABSL_GUARDED_BY(mutex) = INT_MAX / 2, used_spare ABSL_GUARDED_BY(mutex) = 0,
            used_shared ABSL_GUARDED_BY(mutex) = 0;
  std::shared_ptr<ConnectionBound> shared ABSL_GUARDED_BY(mutex) =
      std::make_shared<ConnectionBound>(0);
};

// Its client carries one request at a time, and so stands for one connection.
struct PooledConnection {
  using Credentials = std::array<std::shared_ptr<const TlsMaterial>, 2>;

  // To the server and to the proxy.
  static Credentials CurrentCredentials(const HttpOrigin& origin) {
    return {origin.tls == nullptr ? nullptr : origin.tls->Current(),
            origin.proxy.tls == nullptr ? nullptr : origin.proxy.tls->Current()};
  }

  HttpOrigin origin;
  Credentials credentials;           // as they were before it was dialed
  std::shared_ptr<void> descriptor;  // may be null while it is in use
  std::unique_ptr<HttpClient> client;
};

class HttpPool final : public LoopLocal {
 public:
  explicit HttpPool(EventLoop& loop) : loop_(loop) {}

  CancelRequest Send(std::shared_ptr<Executor> caller, HttpOrigin origin, HttpClientRequest request,
                     HttpClient::Done done) {
    PooledConnection connection = Take(std::move(origin), kIdleConnectionTimeout);
    if (connection.descriptor == nullptr) connection.descriptor = TakeDescriptor();
    if (active_.size() >= kMaxPooledRequests || connection.descriptor == nullptr) {
      caller->Post([done = std::move(done)]() mutable {
        done(absl::ResourceExhaustedError("too many outgoing requests in flight"));
      });
      return [] {};
    }
    const auto call = active_.emplace(active_.end());
    call->caller = std::move(caller);
    call->done = std::move(done);
    call->connection = std::move(connection);
    call->place = std::make_shared<ActiveIterator>(call);
    request.is_repeatable = true;
    call->handle = call->connection.client->Send(
        std::move(request), [this, call](absl::StatusOr<HttpClientResponse> response) {
          OnResponse(call, std::move(response));
        });
    return [this, weak = std::weak_ptr(call->place)] {
      if (const auto place = weak.lock()) active_.erase(*place);
    };
  }

  // The most recently used one, so that the others can expire; or one that has yet to dial.
  PooledConnection Take(HttpOrigin origin, absl::Duration max_idle) {
    PooledConnection::Credentials credentials = PooledConnection::CurrentCredentials(origin);
    const absl::Time oldest = base::MonotonicNow() - max_idle;
    for (auto each = idle_.begin(); each != idle_.end();) {
      if (each->connection.origin != origin) {
        ++each;
        continue;
      }
      PooledConnection found = std::move(each->connection);
      const bool is_recent = each->since >= oldest;
      each = idle_.erase(each);
      if (!is_recent) break;
      if (found.credentials == credentials && found.client->has_idle_connection()) return found;
    }
    auto client =
        std::make_unique<HttpClient>(loop_, origin.host, origin.port,
                                     HttpClientOptions{.connect_timeout = origin.connect_timeout,
                                                       .max_body_bytes = origin.max_body_bytes,
                                                       .max_head_bytes = origin.max_head_bytes,
                                                       .tls = origin.tls,
                                                       .server_name = origin.server_name,
                                                       .proxy = origin.proxy});
    return {std::move(origin), std::move(credentials), nullptr, std::move(client)};
  }

  // After a whole response. It closes the connection unless it keeps it.
  void GiveBack(PooledConnection connection) {
    if (!connection.origin.keep_alive || !connection.client->has_idle_connection()) return;
    const auto is_alike = [&](const Idle& idle) {
      return idle.connection.origin == connection.origin;
    };
    if (std::cmp_greater_equal(std::ranges::count_if(idle_, is_alike),
                               kMaxIdleConnectionsPerOrigin))
      return;
    if (idle_.size() >= kMaxIdleConnections) idle_.pop_back();
    if (connection.descriptor == nullptr)
      connection.descriptor = PoolDescriptors::Get().Take(/*is_optional=*/true);
    if (connection.descriptor == nullptr) return;
    idle_.push_front({std::move(connection), base::MonotonicNow(), nullptr});
    idle_.front().expiry =
        loop_.After(kIdleConnectionTimeout, [this, at = idle_.begin()] { idle_.erase(at); });
  }

  // If the server has vanished, each of its other connections would cost a timeout.
  void CloseIdle(const HttpOrigin& origin) {
    idle_.remove_if([&](const Idle& idle) { return idle.connection.origin == origin; });
  }

  // For what may outlive the loop.
  std::weak_ptr<HttpPool> weak() const { return self_; }

 private:
  struct Active;
  using ActiveIterator = std::list<Active>::iterator;
  struct Active {
    std::shared_ptr<Executor> caller;
    HttpClient::Done done;
    std::shared_ptr<ActiveIterator> place;
    PooledConnection connection;
    // Destroyed before the client, which would otherwise call back.
    std::unique_ptr<HttpClient::Handle> handle;
  };

  struct Idle {
    PooledConnection connection;
    absl::Time since;
    std::unique_ptr<Executor::Timer> expiry;
  };

  void OnResponse(ActiveIterator call, absl::StatusOr<HttpClientResponse> response) {
    const std::shared_ptr<Executor> caller = std::move(call->caller);
    HttpClient::Done done = std::move(call->done);
    call->handle.reset();
    response.ok() ? GiveBack(std::move(call->connection)) : CloseIdle(call->connection.origin);
    active_.erase(call);
    caller->Invoke([&] { done(std::move(response)); });
  }

  std::shared_ptr<void> TakeDescriptor() {
    if (std::shared_ptr<void> descriptor = PoolDescriptors::Get().Take()) return descriptor;
    idle_.clear();
    return PoolDescriptors::Get().Take();
  }

  EventLoop& loop_;
  std::list<Active> active_;
  std::list<Idle> idle_;                                          // newest first
  const std::shared_ptr<HttpPool> self_{this, [](HttpPool*) {}};  // last, so that it expires first
};

bool HasRequestBody(const HttpClientRequest& request) {
  return !request.body.empty() || request.streamed_body.has_value();
}

// A response that must have no body, from a server that may be about to send one all the same.
bool MayHaveStrayBody(bool is_head, int status, const Headers& headers) {
  const std::string_view length = headers.Get("content-length");
  if (is_head) return length != "0";
  return StatusForbidsBody(status) &&
         (headers.Has("transfer-encoding") || (!length.empty() && length != "0"));
}

class PooledStream final : public HttpClient::StreamHandle {
 public:
  PooledStream(HttpPool& pool, PooledConnection connection, HttpClientRequest request,
               HttpClient::StreamCallbacks callbacks)
      : pool_(pool.weak()), connection_(std::move(connection)) {
    // Streams may last for days, and must not use up the descriptors of other requests.
    connection_.descriptor.reset();
    callbacks.on_head = [this, has_body = HasRequestBody(request),
                         is_head = request.method == "HEAD", next = std::move(callbacks.on_head)](
                            int status, const Headers& headers) mutable {
      has_head_ = true;
      // It may not have read the body, and would then take that for the next request.
      if (has_body && status >= 300) connection_.origin.keep_alive = false;
      // The connection's next user would get that body as its response.
      if (MayHaveStrayBody(is_head, status, headers)) connection_.origin.keep_alive = false;
      if (next) next(status, headers);
    };
    callbacks.on_end = [this, next = std::move(callbacks.on_end)](absl::Status status) mutable {
      if (const auto owner = pool_.lock(); owner != nullptr && status.ok())
        owner->GiveBack(std::move(connection_));
      if (next) next(std::move(status));
    };
    stream_ = connection_.client->Stream(std::move(request), std::move(callbacks));
  }
  // Also if the caller has given up, which most do before the timeout.
  ~PooledStream() override {
    if (const auto pool = pool_.lock(); pool != nullptr && !has_head_)
      pool->CloseIdle(connection_.origin);
  }
  PooledStream(const PooledStream&) = delete;
  PooledStream& operator=(const PooledStream&) = delete;

  void SetReadingPaused(bool paused) override { stream_->SetReadingPaused(paused); }
  void Write(std::string bytes) override { stream_->Write(std::move(bytes)); }
  void EndBody() override { stream_->EndBody(); }
  size_t unsent_bytes() const override { return stream_->unsent_bytes(); }

 private:
  const std::weak_ptr<HttpPool> pool_;
  PooledConnection connection_;
  std::unique_ptr<HttpClient::StreamHandle> stream_;  // destroyed first, as in Active
  bool has_head_ = false;
};

}  // namespace

CancelRequest SendPooled(Executor& executor, HttpOrigin origin, HttpClientRequest request,
                         HttpClient::Done done) {
  return LoopOf(executor).Local<HttpPool>().Send(executor.Share(), std::move(origin),
                                                 std::move(request), std::move(done));
}

std::unique_ptr<HttpClient::StreamHandle> StreamPooled(Executor& executor, HttpOrigin origin,
                                                       HttpClientRequest request,
                                                       HttpClient::StreamCallbacks callbacks) {
  const bool only_reads =
      request.method == "GET" || request.method == "HEAD" || request.method == "OPTIONS";
  // A server that does not expect a body may take it for another request, whose response would go
  // to the connection's next user. So may one that has rejected an upgrade.
  if (!request.upgrade.empty() || (only_reads && HasRequestBody(request)))
    origin.keep_alive = false;
  request.is_repeatable = only_reads;
  HttpPool& pool = LoopOf(executor).Local<HttpPool>();
  PooledConnection connection =
      pool.Take(std::move(origin), only_reads ? kIdleConnectionTimeout : kUnrepeatableIdleTimeout);
  return std::make_unique<PooledStream>(pool, std::move(connection), std::move(request),
                                        InvokedBy(executor.Share(), std::move(callbacks)));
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
  return all.most();
}

}  // namespace pintle::net

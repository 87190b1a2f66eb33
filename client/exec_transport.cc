#include "client/exec_transport.h"

#include <algorithm>
#include <utility>

#include "base/log.h"

namespace pintle::client {
namespace {

constexpr absl::Duration kMinLoginGap = absl::Seconds(1);
constexpr absl::Duration kMaxLoginBackoff = absl::Seconds(10);
constexpr absl::Duration kMaxLoginAge = absl::Hours(24 * 365);  // keeps the timer in its range

}  // namespace

// The connections of one client certificate. Requests in progress keep them open.
struct ExecTransport::Pool {
  std::string certificate;
  Connection connection;
  HttpTransport http;
};

struct ExecTransport::Call final : Handle {
  std::shared_ptr<Pool> pool;
  std::unique_ptr<Handle> sent;
  Loop::Timer rejection;
};

ExecTransport::ExecTransport(Loop& loop, ClusterConfig config, int max_connections)
    : loop_(loop), config_(std::move(config)), max_connections_(max_connections) {
  LogInAfter(absl::ZeroDuration());
}

ExecTransport::~ExecTransport() {
  *is_closed_ = true;
  if (thread_.joinable()) thread_.join();
}

void ExecTransport::LogInAfter(absl::Duration delay) {
  timer_ = loop_.After(std::clamp(delay, absl::ZeroDuration(), kMaxLoginAge), [this] {
    logged_in_at_ = absl::InfiniteFuture();
    thread_ = std::thread([this] {
      loop_.executor.Post(
          [this, is_closed = is_closed_, login = RunExecPlugin(config_, is_closed_.get())] {
            if (!*is_closed) OnLogin(login);
          });
    });
  });
}

void ExecTransport::OnLogin(const absl::StatusOr<ExpiringConfig>& login) {
  thread_.join();
  const absl::StatusOr<Connection> next = login.ok() ? Connect(login->cluster) : login.status();
  if (!next.ok()) {
    base::LogError("getting credentials: {}", std::string(next.status().message()));
    backoff_ = std::clamp(2 * backoff_, kMinLoginGap, kMaxLoginBackoff);
    return LogInAfter(backoff_);
  }
  const std::string& certificate = login->cluster.client_certificate.data;
  if (pool_ == nullptr || pool_->certificate != certificate) {
    pool_ = std::make_shared<Pool>(
        Pool{certificate,
             *next,
             {loop_.executor, next->endpoints, max_connections_, next->tls_server_name}});
  }
  authenticated_ = std::make_unique<AuthenticatingTransport>(pool_->http, *next);
  logged_in_at_ = loop_.monotonic_now();
  backoff_ = absl::ZeroDuration();
  // If it seems to have expired already, a clock is wrong, and the server decides.
  const absl::Duration left = login->expiry - loop_.now();
  LogInAfter(left > absl::ZeroDuration() ? std::max(left * 0.8, kMinLoginGap) : kMaxLoginBackoff);
}

void ExecTransport::OnStatus(int status, absl::Time sent_at) {
  if (status == 401 && sent_at >= logged_in_at_)
    LogInAfter(std::exchange(logged_in_at_, absl::InfiniteFuture()) + kMinLoginGap -
               loop_.monotonic_now());
}

std::unique_ptr<Transport::Handle> ExecTransport::Reject(
    absl::AnyInvocable<void(absl::Status)> done) {
  auto call = std::make_unique<Call>();
  call->rejection = loop_.After(absl::ZeroDuration(), [done = std::move(done)]() mutable {
    done(absl::UnauthenticatedError("the kubeconfig's exec plugin has returned no credential yet"));
  });
  return call;
}

std::unique_ptr<Transport::Handle> ExecTransport::Send(size_t endpoint,
                                                       net::HttpClientRequest request,
                                                       net::HttpClient::Done done) {
  if (pool_ == nullptr) return Reject(std::move(done));
  auto observe = [this, now = loop_.monotonic_now(), done = std::move(done)](
                     absl::StatusOr<net::HttpClientResponse> response) mutable {
    if (response.ok()) OnStatus(response->status, now);
    done(std::move(response));
  };
  auto call = std::make_unique<Call>();
  call->pool = pool_;
  call->sent = authenticated_->Send(endpoint, std::move(request), std::move(observe));
  return call;
}

std::unique_ptr<Transport::Handle> ExecTransport::Stream(
    size_t endpoint, net::HttpClientRequest request, net::HttpClient::StreamCallbacks callbacks) {
  if (pool_ == nullptr) return Reject(std::move(callbacks.on_end));
  callbacks.on_head = [this, now = loop_.monotonic_now(), on_head = std::move(callbacks.on_head)](
                          int status, const net::Headers& headers) mutable {
    OnStatus(status, now);
    if (on_head) on_head(status, headers);
  };
  auto call = std::make_unique<Call>();
  call->pool = pool_;
  call->sent = authenticated_->Stream(endpoint, std::move(request), std::move(callbacks));
  return call;
}

}  // namespace pintle::client

#include "client/transport.h"

#include <utility>

#include "base/log.h"

namespace pintle::client {

struct HttpTransport::Pool {
  Pool(net::Executor& executor, const net::Endpoint& endpoint, net::HttpClientOptions options)
      : client(executor, endpoint.host, endpoint.port, std::move(options)) {}

  bool has_timed_out = false;
  net::HttpClient client;
};

struct HttpTransport::Call final : Handle {
  std::shared_ptr<Pool> pool;
  std::unique_ptr<Handle> sent;
};

HttpTransport::HttpTransport(net::Executor& executor, const std::vector<net::Endpoint>& endpoints,
                             int max_connections, const std::string& tls_server_name)
    : executor_(executor), endpoints_(endpoints), pools_(endpoints.size()) {
  options_.connect_timeout = absl::Seconds(2);
  options_.max_connections = max_connections;
  options_.server_name = tls_server_name;
}

std::unique_ptr<HttpTransport::Call> HttpTransport::NewCall(size_t endpoint) {
  std::shared_ptr<Pool>& pool = pools_[endpoint];
  if (pool == nullptr || pool->has_timed_out) {
    net::HttpClientOptions options = options_;
    options.tls = endpoints_[endpoint].tls;
    options.socket_path = endpoints_[endpoint].socket_path;
    pool = std::make_shared<Pool>(executor_, endpoints_[endpoint], std::move(options));
  }
  auto call = std::make_unique<Call>();
  call->pool = pool;
  return call;
}

std::unique_ptr<Transport::Handle> HttpTransport::Send(size_t endpoint,
                                                       net::HttpClientRequest request,
                                                       net::HttpClient::Done done) {
  std::unique_ptr<Call> call = NewCall(endpoint);
  auto observe = [&pool = *call->pool, done = std::move(done)](
                     absl::StatusOr<net::HttpClientResponse> response) mutable {
    pool.has_timed_out |= absl::IsDeadlineExceeded(response.status());
    done(std::move(response));
  };
  call->sent = call->pool->client.Send(std::move(request), std::move(observe));
  return call;
}

std::unique_ptr<Transport::Handle> HttpTransport::Stream(
    size_t endpoint, net::HttpClientRequest request, net::HttpClient::StreamCallbacks callbacks) {
  std::unique_ptr<Call> call = NewCall(endpoint);
  callbacks.on_end = [&pool = *call->pool,
                      on_end = std::move(callbacks.on_end)](absl::Status status) mutable {
    pool.has_timed_out |= absl::IsDeadlineExceeded(status);
    if (on_end) on_end(std::move(status));
  };
  call->sent = call->pool->client.Stream(std::move(request), std::move(callbacks));
  return call;
}

void EndpointSet::Failed(size_t endpoint) {
  if (endpoint == current_ && count_ > 1) MoveTo((current_ + 1) % count_);
}

void EndpointSet::MoveTo(size_t next) {
  const size_t endpoint = std::exchange(current_, next);
  if (next != endpoint)
    base::LogInfo("API server {} of {} has failed; using server {}", endpoint + 1, count_,
                  next + 1);
  const auto subscribers = subscribers_;  // a callback may unsubscribe
  for (const auto& [id, callback] : subscribers) {
    if (subscribers_.contains(id)) callback(endpoint);
  }
}

int EndpointSet::Subscribe(std::function<void(size_t failed)> callback) {
  const int id = next_id_++;
  subscribers_.emplace(id, std::move(callback));
  return id;
}

}  // namespace pintle::client

// Transport: HTTP to one of several members; and EndpointSet: which of them we talk to now.
//
// Transport is the seam for tests: HttpTransport speaks over net::HttpClient, a test's is an API
// server in memory. Thread: the Loop's. EndpointSet is shared by every client of a process, so that
// one failed probe moves all of them to a living member at once, and those still waiting on the
// dead one are told.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/client/endpoint.h"
#include "net/client/http_client.h"
#include "net/io/executor.h"

namespace pintle::client {

class Transport {
 public:
  virtual ~Transport() = default;
  using Handle = net::HttpClient::Handle;
  [[nodiscard]] virtual std::unique_ptr<Handle> Send(size_t endpoint,
                                                     net::HttpClientRequest request,
                                                     net::HttpClient::Done done) = 0;
  [[nodiscard]] virtual std::unique_ptr<Handle> Stream(
      size_t endpoint, net::HttpClientRequest request,
      net::HttpClient::StreamCallbacks callbacks) = 0;
};

// After a timeout, later requests get new connections: the idle ones may have died too, and each
// would cost another timeout.
class HttpTransport final : public Transport {
 public:
  HttpTransport(net::Executor& executor, const std::vector<net::Endpoint>& endpoints,
                int max_connections, const std::string& tls_server_name = {});
  std::unique_ptr<Handle> Send(size_t endpoint, net::HttpClientRequest request,
                               net::HttpClient::Done done) override;
  std::unique_ptr<Handle> Stream(size_t endpoint, net::HttpClientRequest request,
                                 net::HttpClient::StreamCallbacks callbacks) override;

 private:
  struct Pool;
  struct Call;

  std::unique_ptr<Call> NewCall(size_t endpoint);

  net::Executor& executor_;
  const std::vector<net::Endpoint> endpoints_;
  net::HttpClientOptions options_;
  std::vector<std::shared_ptr<Pool>> pools_;  // by endpoint; may be null
};

class EndpointSet {
 public:
  explicit EndpointSet(size_t count) : count_(count) {}

  size_t count() const { return count_; }
  size_t current() const { return current_; }
  // Moves to the next one, if `endpoint` is the current one.
  void Failed(size_t endpoint);
  void MoveTo(size_t next);  // to the current one: its connections are replaced

  // Called with the endpoint that was given up. Unsubscribe by id.
  int Subscribe(std::function<void(size_t failed)> callback);
  void Unsubscribe(int id) { subscribers_.erase(id); }

 private:
  size_t count_;
  size_t current_ = 0;
  int next_id_ = 0;
  std::map<int, std::function<void(size_t)>> subscribers_;
};

}  // namespace pintle::client

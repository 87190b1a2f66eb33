// ExecTransport: HTTP with the credential of a kubeconfig's exec plugin.
//
// The plugin runs on a thread of its own: at the start, before the credential expires, after a 401,
// and with backoff after it has failed. Meanwhile the last credential stays in use. Until there is
// one, requests fail with UNAUTHENTICATED, unsent. Thread: the Loop's.
#pragma once

#include <atomic>
#include <memory>
#include <thread>

#include "client/connection.h"
#include "client/exec_plugin.h"
#include "client/loop.h"

namespace pintle::client {

class ExecTransport final : public Transport {
 public:
  ExecTransport(Loop& loop, ClusterConfig config, int max_connections);
  ~ExecTransport() override;  // kills the plugin

  std::unique_ptr<Handle> Send(size_t endpoint, net::HttpClientRequest request,
                               net::HttpClient::Done done) override;
  std::unique_ptr<Handle> Stream(size_t endpoint, net::HttpClientRequest request,
                                 net::HttpClient::StreamCallbacks callbacks) override;

 private:
  struct Pool;
  struct Call;

  void LogInAfter(absl::Duration delay);
  void OnLogin(const absl::StatusOr<ExpiringConfig>& login);
  std::unique_ptr<Handle> Reject(absl::AnyInvocable<void(absl::Status)> done);
  void OnStatus(int status, absl::Time sent_at);

  Loop& loop_;
  const ClusterConfig config_;
  const int max_connections_;
  std::shared_ptr<Pool> pool_;
  std::unique_ptr<Transport> authenticated_;          // over pool_
  absl::Time logged_in_at_ = absl::InfiniteFuture();  // infinite while a new login is due
  absl::Duration backoff_;
  Loop::Timer timer_;
  std::thread thread_;
  std::shared_ptr<std::atomic<bool>> is_closed_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace pintle::client

// Server: one member of a cluster, wired: log and store, raft and its threads, the two faces, the
// listeners.
//
// Owner: main. Start() returns once the member listens (it may not have a leader yet), and waits as
// long as there is no room on its disk; Stop() ends it in order: listeners first, then calls under
// way, then the replica. Errors are one line and say what to do.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/process/config/config.h"
#include "server/process/kubernetes_api.h"
#include "server/process/startup/membership.h"
#include "server/replica/peers/peer_transport.h"

namespace pintle::server {

class Server {
 public:
  // `must_stop`: the member has to end, for good; main calls Stop(). On any thread, once or more.
  using MustStop = std::function<void(replica::Refusal, const std::string& why)>;
  // `api`: null in a program without the Kubernetes API, which then rejects that API's settings.
  // `is_unattended`: as in ServeHooks.
  static absl::StatusOr<std::unique_ptr<Server>> Start(const Config& config,
                                                       std::unique_ptr<KubernetesApi> api,
                                                       bool is_unattended, MustStop must_stop,
                                                       Wait wait);
  ~Server();  // Stop()
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // What etcd calls ready: the member has caught up, and the cluster knows its name and URLs.
  bool Ready() const;
  uint64_t snapshot_bytes_received() const;
  // The lines that tools wait for, in the log.
  void SayReady(const Config& config) const;

  // Before a planned Stop: hands over the leadership, fails /readyz, and moves the API's clients to
  // the other members. It and the Stop then finish the requests in flight
  // (docs/decisions/0033-planned-stop.md).
  void Drain(const Config& config);
  void Stop();

 private:
  struct Impl;
  explicit Server(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace pintle::server

// Availability: asks the servers behind APIService objects what they have, again and again, and
// writes into the objects whether they answer: clients wait for the condition Available.
//
// Owner: KubeFace. Thread: the keeper's. Every member looks for itself; what is written already is
// not written again.
#pragma once

#include <memory>

#include "server/kube/handlers/call.h"
#include "server/kube/handlers/remote_apis.h"

namespace pintle::server::kube {

class Availability {
 public:
  static constexpr absl::Duration kLookAgain = absl::Seconds(5);

  explicit Availability(FaceContext& face) : face_(face) {}
  // Once. The executor stops before this is destroyed.
  void KeepUp(net::Executor& executor);

 private:
  void Look();
  void Ask(const std::shared_ptr<const RemoteApi>& api);
  void Tell(const RemoteApi& api, bool available, const std::string& reason,
            const std::string& message);

  FaceContext& face_;
  net::Executor* keeper_ = nullptr;
  std::unique_ptr<net::Executor::Timer> timer_;
};

}  // namespace pintle::server::kube

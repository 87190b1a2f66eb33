// Availability: asks the servers behind APIService objects what they have, again and again, and
// writes into the objects whether they answer: clients wait for the condition Available.
//
// Threads: any. Every member looks for itself; what is written already is
// not written again.
#pragma once

#include <memory>

#include "server/kube/handlers/face_context.h"
#include "server/kube/handlers/remote_apis.h"
#include "server/kube/storage/round.h"

namespace pintle::server::kube {

class Availability {
 public:
  explicit Availability(FaceContext& face) : face_(face) {}
  void Run(const RoundPtr& round);
  // Checks the APIs now, and then calls `done` on the executor's thread.
  void Check(const RemoteApis::List& apis, net::Executor& executor,
             absl::AnyInvocable<void()> done);

 private:
  using Response = absl::StatusOr<net::HttpClientResponse>;

  void DropIfUnserved(const RoundPtr& round, const RemoteApi& api);
  void Ask(const std::shared_ptr<const RemoteApi>& api, net::Executor& executor,
           absl::AnyInvocable<void()> done);
  void Get(const RemoteApi& api, std::string path, const char* accept, net::Executor& executor,
           absl::AnyInvocable<void(const Response&)> done);
  void TakeFailure(const RemoteApi& api, const Response& response);
  void Tell(const RemoteApi& api, bool available, const std::string& reason,
            const std::string& message);

  FaceContext& face_;
};

}  // namespace pintle::server::kube

// Availability: asks the servers behind APIService objects what they have, again and again, and
// writes into the objects whether they answer: clients wait for the condition Available.
//
// Threads: any. Every member looks for itself; what is written already is
// not written again.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "base/mutex.h"
#include "server/kube/handlers/face_context.h"
#include "server/kube/handlers/remote_apis.h"
#include "server/kube/storage/round.h"

namespace pintle::server::kube {

class Availability {
 public:
  explicit Availability(FaceContext& face) : face_(face) {}
  void Run(const RoundPtr& round);
  // Checks the APIs now, except hung ones, and then calls `done` on the executor's thread.
  void Check(RemoteApis::List apis, net::Executor& executor, absl::AnyInvocable<void()> done);
  // Whether this member's last check timed out. No request waits for such an API.
  bool IsHung(const RemoteApi& api);

 private:
  using Response = absl::StatusOr<net::HttpClientResponse>;

  void DropIfUnserved(const RoundPtr& round, const RemoteApi& api);
  void Ask(const std::shared_ptr<const RemoteApi>& api, int attempts, net::Executor& executor,
           absl::AnyInvocable<void()> done);
  // Gives the first success of `attempts` parallel requests, or the last failure.
  void Get(const RemoteApi& api, const std::string& path, const char* accept, int attempts,
           net::Executor& executor, absl::AnyInvocable<void(const Response&)> done);
  void SetHung(const RemoteApi& api, bool is_hung);
  void TakeFailure(const RemoteApi& api, const Response& response);
  void Tell(const RemoteApi& api, bool available, const std::string& reason,
            const std::string& message);

  FaceContext& face_;
  base::Mutex mutex_;
  std::set<std::string> hung_ ABSL_GUARDED_BY(mutex_);  // by backend
};

}  // namespace pintle::server::kube

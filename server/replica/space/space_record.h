// SpaceRecord: the leader's decisions about a nearly full store. They are replicated, so that all
// members reject the same writes, also after a restart.
// Threads: Load and Apply on the apply thread; the rest on any.
#pragma once

#include "absl/functional/function_ref.h"
#include "base/mutex.h"
#include "kv/store.h"
#include "proto/pintle/state.pb.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/proposer.h"
#include "server/replica/core/raft_status.h"

namespace pintle::server::replica {

class SpaceRecord {
 public:
  struct Dependencies {
    kv::Store& store;
    const Lifecycle& lifecycle;
    const PublishedRaftStatus& raft_status;
    Proposer& proposer;
  };
  using State = pintlepb::SpaceRecord;
  explicit SpaceRecord(const Dependencies& dependencies) : deps_(dependencies) {}

  void Load();
  void Apply(const std::string& body);
  std::shared_ptr<const State> Get() const;
  // Proposes what `change` makes of the state. It is not called unless this member leads and no
  // change is under way, so the caller has to ask again.
  void Update(absl::FunctionRef<void(State&)> change);

 private:
  const Dependencies deps_;
  mutable base::Mutex mutex_;
  std::shared_ptr<const State> state_ ABSL_GUARDED_BY(mutex_) = std::make_shared<State>();
  std::atomic<bool> is_changing_ = false;
};

}  // namespace pintle::server::replica

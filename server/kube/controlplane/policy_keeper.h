// PolicyKeeper: makes the default roles and bindings (default_policy.h) where they are missing,
// adds what somebody took out of them, and writes into roles that are made of others what they
// give.
//
// An object whose annotation autoupdate says "false" is left as it is. Threads: any.
#pragma once

#include <cstdint>
#include <mutex>
#include <vector>

#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

struct FaceContext;

class PolicyKeeper {
 public:
  explicit PolicyKeeper(FaceContext& face) : face_(face) {}

  // What is to be written; empty when all is well. Some of it may need another look afterwards.
  // Costs little where nothing has changed since the last.
  StoreTxn Plan(const StoreView& view);

 private:
  StoreTxn PlanDefaults(const StoreView& view);
  StoreTxn PlanGathered(const StoreView& view);

  // How many ClusterRoles there are, and when one was last written.
  struct State {
    int64_t count = -1;
    int64_t newest = 0;
    bool operator==(const State&) const = default;
  };
  static State StateOfRoles(const StoreView& view);

  FaceContext& face_;
  std::mutex mutex_;                  // guards what follows
  std::vector<int64_t> well_at_;      // revisions at which the default objects were found well
  std::vector<std::string> written_;  // likewise: the last planned value, until it is seen stored
  State gathered_at_;                 // and the roles that are made of others
};

}  // namespace pintle::server::kube

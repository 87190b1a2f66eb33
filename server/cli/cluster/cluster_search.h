// Whether the other machines have a cluster. Blocks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/cli/cluster/setup.h"
#include "server/cli/core/plan.h"
#include "server/process/keyring/join_token.h"

namespace pintle::server::cli {

struct FoundCluster {
  bool exists = false;
  std::optional<keyring::JoinOffer> offer{};  // nullopt: this machine's keyring has reached it
};

// Waits until a member responds. It finds none only if this machine `is_member` of their cluster,
// or if the request may create a cluster and every other machine says in one round that it has no
// data. A machine without data that may not create one says that meanwhile, on its peer port.
absl::StatusOr<FoundCluster> SearchCluster(const Installation& machine, const SetupRequest& request,
                                           bool is_member);

std::vector<std::string> PeerUrlsOf(const std::vector<std::string>& hosts);

// Prints a reason when it changes.
class WaitingReason {
 public:
  void Show(const std::string& reason) {
    if (reason != shown_) PrintProgress("waiting: " + (shown_ = reason));
  }

 private:
  std::string shown_;
};

}  // namespace pintle::server::cli

// When `pintle cluster` founds a cluster, waits or gives up, and what it would lose. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/core/plan.h"
#include "server/health/survey.h"

namespace pintle::server::cli {

// From another machine, which has offered no cluster.
struct MachineResponse {
  std::string host;
  absl::Status status{};     // PERMISSION_DENIED: it rejects the token
  std::string waiting_at{};  // if it is OK: the machine has no data, and this is its own address
};

// The rounds in which a machine asks all others for their cluster, until one offers it.
class SearchRounds {
 public:
  explicit SearchRounds(bool may_create) : may_create_(may_create) {}

  // Takes one response for each machine, and returns the reason to ask again. nullopt: no machine
  // has data, so this one founds the cluster. UNAVAILABLE: the search has failed.
  absl::StatusOr<std::optional<std::string>> Conclude(const std::vector<MachineResponse>& responses,
                                                      absl::Duration waited, bool is_past_deadline);

 private:
  const bool may_create_;
  // The hosts that have not always rejected the token. Their cluster may just have been founded.
  std::set<std::string> may_be_starting_;
};

// What keeps the machine at `own_urls` from joining now will pass by itself.
bool IsChanging(const absl::StatusOr<health::Survey>& survey,
                const std::vector<std::string>& own_urls);

// A machine on which a new cluster is to be founded.
struct FoundingMachine {
  std::string data_dir{};
  std::string settings_directory{};
  bool has_data = false;  // of a cluster, and not just of the package's single member
  bool has_keyring = false;
  bool is_unfinished = false;  // an interrupted `pintle cluster create` has written that keyring
};
std::vector<Loss> LossesOfNewCluster(const FoundingMachine& machine);

// A machine that joins takes over the cluster's configuration file, `offered`. This is the first of
// its own file's `lines` that the operator has written and that would be lost.
std::optional<std::string> FirstLostSetting(const std::vector<std::string>& lines,
                                            const std::string& offered);

}  // namespace pintle::server::cli

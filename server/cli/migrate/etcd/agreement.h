// Agreement: how the `pintle migrate` commands of a cluster decide to switch together.
//
// They use etcd's leases, which change no key and no revision, and vanish with their owner. Each
// command draws a number and announces it in a lease's ID, which the others read in their WAL. All
// the numbers together are the attempt's ID, so nothing that an earlier attempt has left counts.
//
// Each ready member holds a lease of the attempt. Whoever sees them all grants the decision's
// lease, and so does whoever gives up, with another TTL; only the first grant succeeds. Agreement
// only keeps the pause short: Raft stays safe if members switch at different times.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/cli/client/connector.h"
#include "server/convert/takeover/etcd_tail.h"

namespace pintle::server::cli {

class Agreement {
 public:
  enum class Decision { kNone, kSwitch, kAbort };

  static absl::StatusOr<Agreement> Open(Client& client, const Connector& connector,
                                        takeover::EtcdTail tail);

  // Announces this command, and reads the others' announcements.
  absl::Status Announce();
  // nullopt: a member has not announced itself. It changes when a command is run again.
  std::optional<uint64_t> attempt() const;
  // Says that this member is ready, for a few seconds. `missing`: the names of those that are not.
  Decision Offer(std::vector<std::string>& missing);
  // kSwitch: it is too late.
  Decision Withdraw();
  // Another member already runs Pintle, so there is nothing left to decide.
  bool SwitchHasBegun();
  // After the switch, removes the leases once no member needs them.
  void CleanUp();

 private:
  struct Member {
    std::string name;
    uint64_t id = 0;
    std::optional<int64_t> announcement;  // its newest
    std::shared_ptr<Client> client;       // null for this member, and for one that never started
  };

  Agreement(Client& client, takeover::EtcdTail tail) : client_(&client), tail_(std::move(tail)) {}
  int64_t GrantedTtl(int64_t id);
  Decision Read(uint64_t attempt);

  Client* client_;
  takeover::EtcdTail tail_;
  std::vector<Member> members_;
  uint64_t self_ = 0;
  int64_t announcement_ = 0;
  absl::Time next_announcement_ = absl::InfinitePast();
  absl::Time next_offer_ = absl::InfinitePast();
};

}  // namespace pintle::server::cli

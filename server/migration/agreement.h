// Agreement: how the `pintle migrate` commands of a cluster decide to switch together.
//
// They use etcd's leases, which change no key and no revision, and vanish with their owner. Each
// ready member holds one. Whoever sees them all grants the decision's lease, and so does whoever
// gives up, with another TTL; only the first grant succeeds. Agreement only keeps the pause short:
// Raft stays safe if members switch at different times.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/migration/etcd_client.h"

namespace pintle::server::migration {

class Agreement {
 public:
  enum class Decision { kNone, kSwitch, kAbort };

  // `tls`: for the other members' client URLs.
  static absl::StatusOr<Agreement> Open(EtcdClient& client, const net::ClientTlsFlags& tls);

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
    int64_t lease = 0;
    std::unique_ptr<EtcdClient> client;  // null for this member, and for one that never started
  };

  explicit Agreement(EtcdClient& client) : client_(&client) {}
  absl::Status Grant(int64_t id, int64_t ttl);
  void Revoke(int64_t id);
  Decision Read();

  EtcdClient* client_;
  std::vector<Member> members_;
  int64_t decision_lease_ = 0;
  int64_t own_lease_ = 0;
  absl::Time next_offer_ = absl::InfinitePast();
};

}  // namespace pintle::server::migration

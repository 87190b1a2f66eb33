// Agreement: how the `pintle migrate` commands of a cluster decide to switch together.
//
// They use etcd's leases, which change no key and no revision, and vanish with their owner. Each
// command draws a number and announces it in a lease's ID, which the others read in their WAL. All
// the numbers together are the attempt's ID, so nothing that an earlier attempt has left counts.
//
// Each ready member holds a lease of the attempt. Whoever sees them all grants the decision's
// lease, and so does whoever gives up, with another TTL; only the first grant succeeds. Agreement
// only keeps the pause short: Raft stays safe if members switch at different times.
//
// It does no I/O of its own: etcd_agreement.h connects it to a running etcd.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"

namespace pintle::server::cli {

class Agreement {
 public:
  enum class Decision { kNone, kSwitch, kAbort };

  // The cluster, as this member's command reaches it.
  class Cluster {
   public:
    virtual ~Cluster() = default;
    virtual absl::Time Now() = 0;  // monotonic
    // False: the lease exists already, or etcd has not responded.
    virtual bool GrantLease(int64_t id, int64_t ttl) = 0;
    virtual void RevokeLease(int64_t id) = 0;
    // 0: there is no such lease, or no response.
    virtual int64_t GrantedTtl(int64_t id) = 0;
    // Visits the lease of each grant that etcd has logged since the last call.
    virtual absl::Status ReadGrants(absl::FunctionRef<void(int64_t)> visit) = 0;
    // Another member is seen to run Pintle.
    virtual bool AnyOtherHasSwitched() = 0;
    // No other member that has ever started still runs etcd.
    virtual bool AllOthersHaveSwitched() = 0;
  };

  struct Member {
    std::string name;
    uint64_t id = 0;
    std::optional<int64_t> announcement{};  // its newest
  };

  // `members` includes `self`. `drawn` is this command's random number.
  Agreement(std::unique_ptr<Cluster> cluster, std::vector<Member> members, uint64_t self,
            uint32_t drawn);

  // Announces this command, and reads the others' announcements.
  absl::Status Announce();
  // nullopt: a member has not announced itself. It changes when a command is run again.
  std::optional<uint64_t> attempt() const;
  // Says that this member is ready, for a few seconds. `missing`: the names of those that are not.
  Decision Offer(std::vector<std::string>& missing);
  // kSwitch: it is too late.
  Decision Withdraw();
  // Another member already runs Pintle, so there is nothing left to decide.
  bool SwitchHasBegun() { return cluster_->AnyOtherHasSwitched(); }
  // After the switch, removes the leases once no member needs them.
  void CleanUp();

 private:
  Decision Read(uint64_t attempt);

  std::unique_ptr<Cluster> cluster_;
  std::vector<Member> members_;
  uint64_t self_ = 0;
  int64_t announcement_ = 0;
  absl::Time next_announcement_ = absl::InfinitePast();
  absl::Time next_offer_ = absl::InfinitePast();
};

}  // namespace pintle::server::cli

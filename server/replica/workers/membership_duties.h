// MembershipDuties: the membership changes that a member makes by itself. Every member publishes
// its name and URLs. The leader also records the first members, finishes a migration from etcd and
// promotes new members. Each is retried until the member list shows it.
//
// Thread: the main loop, unless noted.
#pragma once

#include <atomic>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/log_proposer.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/raft_control.h"
#include "server/replica/core/replica.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/leases/lease_expiry.h"
#include "server/replica/membership/member_rules.h"
#include "server/replica/requests/request_intake.h"
#include "server/replica/workers/level_keeper.h"

namespace pintle::server::replica {

class MembershipDuties {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const Clock& clock;
    const storage::DataDir& data_dir;
    const kv::Store& store;
    const Lifecycle& lifecycle;
    const Cluster& cluster;
    const ApplyProgress& apply_progress;
    LeaseExpiry& lease_expiry;
    LevelKeeper& level_keeper;
    LogProposer& proposer;
    RequestIntake& intake;
  };
  explicit MembershipDuties(const Dependencies& dependencies) : deps_(dependencies) {}

  void Run(Replica& replica, const RaftControl& control);
  // After entries were applied. Until this member is listed, it takes the next step at once rather
  // than at the next Run, because its readiness depends on that.
  void HurryListing(Replica& replica);
  // Any thread. The list has this member's name and client URLs, or has had them since its start.
  bool IsListed() const;

  // For the leader: the configuration that an operator's change leads to, or why it is rejected.
  // nullopt: an earlier change is still under way.
  absl::StatusOr<std::optional<raft::ConfState>> Review(const MemberChange& change,
                                                        const RaftControl& control) const;

 private:
  void PublishAttributes();
  void RecordFirstMembers(Replica& replica);
  void FinishMigration(const MemberList& list, Replica& replica);
  void PromoteNewMember(const MemberList& list, Replica& replica, const RaftControl& control);
  MemberFacts FactsOf(const MemberList& list, const raft::Status& status,
                      const RaftControl& control) const;

  const Dependencies deps_;
  std::atomic<bool> was_listed_ = false;  // in a store that had caught up
  bool published_ ABSL_GUARDED_BY(kLoopThread) = false;
  absl::Time next_publish_ ABSL_GUARDED_BY(kLoopThread) = absl::InfinitePast();
};

}  // namespace pintle::server::replica

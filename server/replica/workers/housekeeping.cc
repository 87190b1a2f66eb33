#include "server/replica/workers/housekeeping.h"

#include <optional>

#include "server/replica/cluster/peer_directory.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/integrity/integrity.h"
#include "server/replica/integrity/store_scanner.h"
#include "server/replica/leases/lease_asker.h"
#include "server/replica/leases/lease_expiry.h"
#include "server/replica/requests/request_intake.h"
#include "server/replica/snapshots/store_freezer.h"
#include "server/replica/space/auto_compactor.h"
#include "server/replica/space/defragment_scheduler.h"
#include "server/replica/space/quota.h"
#include "server/replica/space/space_control.h"
#include "server/replica/store/index_keeper.h"
#include "server/replica/store/store_repair.h"
#include "server/replica/workers/driver.h"
#include "server/replica/workers/membership_duties.h"
#include "server/replica/workers/snapshot_worker.h"
#include "server/replica/workers/store_writer.h"

namespace pintle::server::replica {
namespace {

constexpr uint64_t kMembershipTicks = 2;
constexpr uint64_t kRetryTicks = 5;

}  // namespace

void Housekeeping::Tick(Replica& replica) {
  kLoopThread.Check();
  ++ticks_;
  const raft::SoftState state = deps_.driver.facts().soft_state;
  const bool leads = state.role == raft::Role::kLeader;
  const bool has_leader = state.leader != raft::kNoMember && !deps_.space_control.left_behind();
  deps_.lifecycle.Tick(has_leader);
  if (has_leader) CatchUp();
  if (ticks_ % kMembershipTicks == 0) deps_.membership.Run(replica);
  deps_.lease_asker.Retry();
  deps_.lease_expiry.Tick(replica);
  TickStorage(leads);
  if (ticks_ % kRetryTicks != 0) return;
  if (deps_.lifecycle.repairing()) RetryRepair(leads);
  deps_.peers.ScheduleSave();
}

void Housekeeping::CatchUp() {
  kLoopThread.Check();
  const std::optional<Lifecycle::Round> round = deps_.lifecycle.BeginRound();
  if (!round) return;
  deps_.intake.Read(/*wait_for_apply=*/true, [this, round = *round](const auto& view) {
    deps_.lifecycle.EndRound(round, view.ok());
  });
}

void Housekeeping::TickStorage(bool leads) {
  const absl::Time now = deps_.clock.Now();
  deps_.store_writer.Tick();
  if (deps_.snapshot_worker.busy()) deps_.snapshot_worker.queue().Push(SnapshotWorker::Ticked{});
  deps_.scanner.ScheduleTick();
  deps_.space_control.Tick(leads);
  deps_.defragment.Tick();
  if (deps_.index_keeper.Due(now)) deps_.freezer.ScheduleIndexStep();
  deps_.quota.Look(now);
  deps_.auto_compactor.Tick(now, leads, deps_.store.view()->revision());
  deps_.integrity.Tick(now, leads);
}

void Housekeeping::RetryRepair(bool leads) {
  deps_.repair.ScheduleRetry();
  // Without its store, a leader can neither renew leases nor send snapshots.
  if (leads) deps_.driver.TransferLeadership(raft::kNoMember, [](raft::TransferOutcome) {});
}

}  // namespace pintle::server::replica

#include "server/replica/store/store_repair.h"

#include <algorithm>
#include <memory>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "kv/record/gap.h"
#include "server/storage/fatal.h"

namespace pintle::server::replica {
namespace {

constexpr size_t kMaxLoggedCorruptions = 100;

}  // namespace

// During a repair, readers can only have the old store. Apply reports through WriteFailed.
void StoreRepair::ReportCorruption(const absl::Status& why) {
  if (kv::IsUnreadable(why) || deps_.lifecycle.repairing()) return;
  deps_.apply_mailbox.Post([this, why] {
    if (!usable()) return;
    if (CanRebuild()) return Rebuild(why);
    LogUnrepairable(why);
  });
}

void StoreRepair::ReportDivergence(const absl::Status& why) {
  if (deps_.lifecycle.repairing()) return;
  deps_.apply_mailbox.Post([this, why] {
    if (!usable()) return;
    if (!CanRebuild()) return LogUnrepairable(why);
    // Without the mark, the store is served after a restart until the next comparison.
    if (const absl::Status marked = deps_.data_dir.MarkDiverged(); !marked.ok())
      base::LogWarning("failed to mark the store as diverged: {}", marked.ToString());
    Rebuild(why);
  });
}

void StoreRepair::WriteFailed(const absl::Status& why) {
  if (absl::IsDataLoss(why) && CanRebuild()) return Rebuild(why);
  storage::DieUnlessOk(why, "writing to the store");
}

// Only a leader sends snapshots. A learner cannot become one, and a member that has not published
// its name may never have had the data.
bool StoreRepair::CanRebuild() const {
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  return log_is_whole_ || std::ranges::any_of(list->members, [this](const ClusterMember& member) {
           return member.id != deps_.self.value() && !member.is_learner && !member.name.empty();
         });
}

void StoreRepair::Rebuild(const absl::Status& why) {
  kApplyThread.Check();
  if (corrupt()) return;
  base::LogError("rebuilding the store; requests are rejected until it is done: {}",
                 why.ToString());
  base::FaultPoint("repair.unsound");
  content_ = Content::kCorrupt;
  unfinished_ = true;
  caught_up_at_.reset();
  deps_.lifecycle.RepairBegan(deps_.store.auth_enabled());
  refill_to_ = deps_.raft_status.Get().commit_index;
  deps_.apply_progress.Stop();
  deps_.snapshot_mailbox.Push(SnapshotMailbox::StoreInDoubt{});
  deps_.snapshot_mailbox.Push(SnapshotMailbox::StartAnew{});
}

// There is no better copy, and most of this one can still be read.
void StoreRepair::LogUnrepairable(const absl::Status& why) {
  kApplyThread.Check();
  if (logged_.size() >= kMaxLoggedCorruptions || !logged_.insert(why.ToString()).second) return;
  deps_.damage.Update(
      [&](DamageReport& report) { report.corruption = std::string(why.message()); });
  base::LogError(
      "the store is corrupt and there is no source to rebuild it from; reads of corrupt data will "
      "fail: {}",
      why.ToString());
}

void StoreRepair::ScheduleStep() {
  if (!step_.Claim()) return;
  deps_.apply_mailbox.Post([this] {
    step_.Release();
    if (corrupt()) deps_.snapshot_mailbox.Push(SnapshotMailbox::StartAnew{});
    if (usable() && unfinished_) ConfirmIfComplete();
  });
}

// Reaching refill_to_ is not enough: a WAL that is corrupt too has forgotten the commit index.
void StoreRepair::ConfirmIfComplete() {
  kApplyThread.Check();
  if (!caught_up_at_ && deps_.lifecycle.state() == MemberState::kServing)
    caught_up_at_ = deps_.store.sequence();
  if (!caught_up_at_) return;
  if (deps_.store.durable_sequence() < *caught_up_at_) return deps_.store_mailbox.RequestFlush();
  if (!storage::DieUnlessOkOrFull(deps_.data_dir.ConfirmStore(), "switching to the new store").ok())
    return;
  unfinished_ = false;
  deps_.snapshot_mailbox.Push(SnapshotMailbox::StoreConfirmed{});
}

void StoreRepair::Emptied() {
  kApplyThread.Check();
  PINTLE_CHECK(corrupt(), "only a corrupt store is emptied");
  base::FaultPoint("repair.emptied");
  content_ = Content::kFilling;
}

void StoreRepair::SnapshotInstalled() {
  LogTruncated();
  unfinished_ = false;
  if (!usable()) MakeUsable();
}

void StoreRepair::AppliedUpTo(raft::Index index) {
  kApplyThread.Check();
  PINTLE_CHECK(!corrupt(), "an entry was applied to a corrupt store");
  if (usable() || index < refill_to_) return;
  base::FaultPoint("repair.filled");
  MakeUsable();
  base::LogInfo("the store has been rebuilt");
}

void StoreRepair::MakeUsable() {
  kApplyThread.Check();
  content_ = Content::kUsable;
  logged_.clear();
  deps_.damage.Update([](DamageReport& report) { report.corruption.clear(); });
  deps_.lifecycle.RepairEnded();
}

}  // namespace pintle::server::replica

#include "server/replica/store/store_repair.h"

#include "base/check.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "server/storage/fatal.h"

namespace pintle::server::replica {
namespace {

constexpr size_t kMaxLoggedCorruptions = 100;

}  // namespace

// During a repair, readers can only have the old store. Apply reports through WriteFailed.
void StoreRepair::ReportCorruption(const absl::Status& why) {
  if (deps_.lifecycle.repairing()) return;
  deps_.apply_mailbox.Post([this, why] {
    if (!usable()) return;
    if (CanRebuild()) return Rebuild(why);
    LogUnrepairable(why);
  });
}

void StoreRepair::WriteFailed(const absl::Status& why) {
  if (absl::IsDataLoss(why) && CanRebuild()) return Rebuild(why);
  storage::DieUnlessOk(why, "writing to the store");
}

bool StoreRepair::CanRebuild() const {
  return log_is_whole_ || deps_.cluster.list()->members.size() > 1;
}

void StoreRepair::Rebuild(const absl::Status& why) {
  kApplyThread.Check();
  if (corrupt()) return;
  base::LogError("rebuilding the store; requests are rejected until it is done: {}",
                 why.ToString());
  base::FaultPoint("repair.unsound");
  content_ = Content::kCorrupt;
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
  base::LogError(
      "the store is corrupt and there is no source to rebuild it from; reads of corrupt data will "
      "fail: {}",
      why.ToString());
}

void StoreRepair::ScheduleRetry() {
  if (!retry_.Claim()) return;
  deps_.apply_mailbox.Post([this] {
    retry_.Release();
    if (corrupt()) deps_.snapshot_mailbox.Push(SnapshotMailbox::StartAnew{});
  });
}

void StoreRepair::Emptied() {
  kApplyThread.Check();
  PINTLE_CHECK(corrupt(), "only a corrupt store is emptied");
  base::FaultPoint("repair.emptied");
  content_ = Content::kFilling;
}

void StoreRepair::SnapshotInstalled() {
  LogTruncated();
  if (!usable()) Finish();
}

void StoreRepair::AppliedUpTo(raft::Index index) {
  kApplyThread.Check();
  PINTLE_CHECK(!corrupt(), "an entry was applied to a corrupt store");
  if (usable() || index < refill_to_) return;
  base::FaultPoint("repair.filled");
  Finish();
  base::LogInfo("the store has been rebuilt");
}

void StoreRepair::Finish() {
  kApplyThread.Check();
  content_ = Content::kUsable;
  deps_.lifecycle.RepairEnded();
}

}  // namespace pintle::server::replica

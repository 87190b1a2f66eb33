#include "server/replica/snapshots/store_freezer.h"

#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/fault_point.h"
#include "raft/membership.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {

StoreFreezer::StoreFreezer(Dependencies dependencies)
    : deps_(std::move(dependencies)),
      archive_spool_({.clock = deps_.clock,
                      .files = deps_.files,
                      .directory = deps_.data_dir.spool_folder(),
                      .apply_mailbox = deps_.apply_mailbox,
                      .snapshot_mailbox = deps_.snapshot_mailbox,
                      .feed = deps_.archive_feed,
                      .is_store_usable = [this] { return !deps_.repair.unfinished(); }}) {}

std::shared_ptr<const kv::BackendReader> StoreFreezer::Track(
    std::shared_ptr<const kv::BackendReader> content, Timed timed) {
  const kv::BackendReader* const reader = content.get();
  ++deps_.counters->frozen_stores;
  return deps_.frozen_readers.Track(
      {reader, [content = std::move(content), counters = deps_.counters, &clock = deps_.clock,
                begun = deps_.clock.Now(), timed](const kv::BackendReader*) mutable {
         content.reset();
         --counters->frozen_stores;
         if (timed == Timed::kYes) counters->frozen_for.Observe(clock.Now() - begun);
       }});
}

std::shared_ptr<const kv::BackendReader> StoreFreezer::Freeze() {
  kApplyThread.Check();
  return Track(deps_.store.store().NewSnapshot());
}

void StoreFreezer::ScheduleSnapshot(raft::MemberId follower) {
  deps_.apply_mailbox.Post([this, follower] { FreezeForSnapshot(follower); });
}

void StoreFreezer::FreezeForSnapshot(raft::MemberId follower) {
  const std::optional<std::string> recorded = deps_.store.store().GetMeta(kConfStateMeta);
  // A new leader is about to record the membership, and Raft asks again.
  if (!deps_.repair.usable() || !recorded) return deps_.loop_mailbox.SnapshotFailed(follower);
  raft::ConfChange conf;
  PINTLE_CHECK(raft::DecodeConfChange(*recorded, conf), "the recovery has decoded the membership");
  FrozenStore frozen{.content = Freeze()};
  frozen.meta.last_entry = deps_.store.position();
  frozen.meta.conf_state = conf.conf_state;
  base::FaultPoint("member.store_frozen");
  deps_.integrity.SnapshotSent();
  deps_.snapshot_mailbox.Push(SnapshotMailbox::Need{follower, std::move(frozen)});
}

void StoreFreezer::ScheduleBackup(LocalMember::FreezeDone done) {
  deps_.apply_mailbox.Post([this, done = std::move(done)]() mutable {
    if (!deps_.repair.usable()) return done(ErrStoreUnderRepair());
    done(Freeze());
  });
}

HeldStore StoreFreezer::FreezeForArchive() {
  kApplyThread.Check();
  const kv::Store& store = deps_.store.store();
  return {.content = Track(store.NewSnapshot(), Timed::kNo),
          .compacted = store.finished_compaction(),
          .revision = store.applied_revision()};
}

void StoreFreezer::ScheduleForArchive(ArchiveDone done) {
  deps_.apply_mailbox.Post([this, done = std::move(done)]() mutable {
    if (!deps_.repair.usable()) return done(std::nullopt);
    done(FreezeForArchive());
  });
}

void StoreFreezer::HoldForArchive() {
  const kv::Store& store = deps_.store.store();
  if (deps_.archive_feed == nullptr || store.compacted() ||
      !deps_.archive_feed->NeedsHold(store.view()->compact_revision()))
    return;
  deps_.archive_feed->Hold(FreezeForArchive());
  archive_spool_.Schedule();
}

void StoreFreezer::BeginContentCheck(raft::Index index) {
  // During a migration, members differ in what they have deleted.
  if (deps_.cluster.taking_over()) return;
  deps_.store.store().NewCompactedSnapshot(
      [this, index](auto content) { deps_.content_check.Begin(Track(std::move(content)), index); });
}

void StoreFreezer::ScheduleIndexStep() {
  if (index_step_.Claim()) deps_.apply_mailbox.Post([this] { FreezeForIndex(index_step_); });
}

void StoreFreezer::BeforeCompaction() {
  HoldForArchive();
  if (index_update_.Claim()) FreezeForIndex(index_update_);
}

// Only between two batches do the view and the directory certainly belong to the same backend.
void StoreFreezer::FreezeForIndex(TaskSlot& claimed) {
  IndexKeeper::Moment moment{.now = deps_.clock.Now(),
                             .view = deps_.store.store().view(),
                             .index = deps_.store.store().IndexFile(),
                             .folder = deps_.data_dir.store_folder(),
                             .flush = [this, queue = deps_.store.write_queue()] {
                               absl::Status flushed = queue->Flush();
                               if (absl::IsDataLoss(flushed))
                                 deps_.repair.ReportCorruption(flushed);
                               return flushed;
                             }};
  deps_.snapshot_mailbox.Post([this, &claimed, moment = std::move(moment)] {
    claimed.Release();
    if (&claimed == &index_update_) return deps_.index_keeper.BeforeCompaction(moment);
    deps_.index_keeper.Step(moment);
  });
}

}  // namespace pintle::server::replica

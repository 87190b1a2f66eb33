// StoreRepair: rebuilds a store whose content is wrong or differs from the majority's, or whose
// unreadable records cannot be repaired one by one (damage/record_repair.h).
//
//   kUsable    ── corruption is reported ──────────────────▶ kCorrupt
//   kCorrupt   ── an empty store is installed ─────────────▶ kFilling
//   kFilling   ── the log is applied up to where it was ───▶ kUsable
//              ── corruption again ────────────────────────▶ kCorrupt
//   any        ── the leader's snapshot is installed ──────▶ kUsable
//
// Nothing is applied to a corrupt store, and until it is usable the member is repairing
// (lifecycle.h). Raft keeps voting and acknowledging, because the WAL is intact. A store that can
// be neither written nor rebuilt stops the process.
//
// No store is deleted before its replacement is complete, because the other members may be corrupt
// too. The empty store is provisional (storage/data_dir.h): the corrupt one and the log stay, and a
// restart returns to them. The repair is finished when a snapshot is installed, or when the
// refilled store has caught up with a quorum and is durable.
//
// Thread: apply; exceptions are marked.
#pragma once

#include <atomic>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "kv/store.h"
#include "raft/types.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/core/apply_mailbox.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/raft_status.h"
#include "server/replica/core/snapshot_mailbox.h"
#include "server/replica/core/store_mailbox.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/damage_report.h"
#include "server/storage/data_dir.h"

namespace pintle::server::replica {

class StoreRepair {
 public:
  struct Dependencies {
    raft::MemberId self;
    PublishedDamage& damage;
    storage::DataDir& data_dir;
    const kv::Store& store;
    const Cluster& cluster;
    const PublishedRaftStatus& raft_status;
    Lifecycle& lifecycle;
    ApplyProgress& apply_progress;
    ApplyMailbox& apply_mailbox;
    StoreMailbox& store_mailbox;
    SnapshotMailbox& snapshot_mailbox;
  };
  // `refill_to`: set if the recovery has emptied the store.
  StoreRepair(const Dependencies& dependencies, bool log_is_whole,
              std::optional<raft::Index> refill_to)
      : deps_(dependencies),
        log_is_whole_(log_is_whole),
        unfinished_(refill_to.has_value()),
        content_(refill_to > raft::Index{} ? Content::kFilling : Content::kUsable),
        refill_to_(refill_to.value_or(raft::Index{})) {}

  bool usable() const { return content() == Content::kUsable; }
  bool corrupt() const { return content() == Content::kCorrupt; }

  // Any thread. A restart would return to the corrupt store, although the new one may be usable.
  bool unfinished() const { return unfinished_; }

  // Any thread. Ignores unreadable records, which the store has noticed by itself.
  void ReportCorruption(const absl::Status& why);
  // Any thread. The store can be read, but differs from the majority's.
  void ReportDivergence(const absl::Status& why);
  // Any thread. Asks for an empty store again, in case the last attempt failed, or confirms the new
  // store if it is complete.
  void ScheduleStep();
  // Any thread.
  void LogTruncated() { log_is_whole_ = false; }
  bool log_is_whole() const { return log_is_whole_; }

  // The caller knows of a source.
  void Rebuild(const absl::Status& why);
  void WriteFailed(const absl::Status& why);
  void Emptied();
  void SnapshotInstalled();
  void AppliedUpTo(raft::Index index);

 private:
  enum class Content { kUsable, kCorrupt, kFilling };

  Content content() const {
    kApplyThread.Check();
    return content_;
  }
  bool CanRebuild() const;
  void LogUnrepairable(const absl::Status& why);
  void MakeUsable();
  void ConfirmIfComplete();

  const Dependencies deps_;
  std::atomic<bool> log_is_whole_;
  std::atomic<bool> unfinished_;
  TaskSlot step_;
  Content content_ ABSL_GUARDED_BY(kApplyThread);
  raft::Index refill_to_ ABSL_GUARDED_BY(kApplyThread);
  // The position of the refilled store when it had caught up with a quorum.
  std::optional<kv::Sequence> caught_up_at_ ABSL_GUARDED_BY(kApplyThread);
  std::set<std::string> logged_ ABSL_GUARDED_BY(kApplyThread);
};

}  // namespace pintle::server::replica

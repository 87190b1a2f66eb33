#include "server/replica/apply/store_installer.h"

#include <utility>

#include "base/check.h"
#include "base/fault_point.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/replica/errors.h"
#include "server/storage/fatal.h"

namespace pintle::server::replica {

absl::Status StoreInstaller::Install(ReceivedStore received) {
  kApplyThread.Check();
  if (received.empty) return InstallEmpty(std::move(received.backend));
  deps_.counters.installing = true;
  absl::Status installed = InstallSnapshot(std::move(received));
  deps_.counters.installing = false;
  return installed;
}

absl::Status StoreInstaller::InstallSnapshot(ReceivedStore received) {
  const raft::Index index = received.meta.last_entry.index;
  if (deps_.repair.usable() && deps_.store.position().index >= index)
    return Discard(std::move(received.backend));
  deps_.abstention.Begin(index);
  base::FaultPoint("member.before_install");
  PINTLE_RETURN_IF_ERROR(SwitchDirectory());
  absl::Status loaded =
      deps_.store.Replace(std::move(received.backend), deps_.data_dir.store_folder());
  if (!storage::DieUnlessOk(loaded, "loading the store from a snapshot")) return loaded;
  PINTLE_CHECK(deps_.store.position() == received.meta.last_entry, "the receiver has checked it");
  base::FaultPoint("member.installed");
  ResetDerivedState();
  deps_.repair.SnapshotInstalled();
  deps_.proposals.SentMayBeApplied();
  if (restored_) restored_(received.meta);
  if (deps_.lifecycle.state() == MemberState::kCatchingUp)
    deps_.lifecycle.Applied(index, deps_.peers.HasJoined(), deps_.cluster.AwaitsRise());
  deps_.loop_mailbox.Restored(received.meta, deps_.apply_progress.BeginEpoch(index));
  const kv::Store& store = deps_.store.store();
  for (auto& done : deps_.reads.Applied(index)) done(store.view());
  base::LogInfo("installed a snapshot: store at index {}, revision {}", index.value(),
                store.view()->revision());
  return absl::OkStatus();
}

absl::Status StoreInstaller::InstallEmpty(std::unique_ptr<kv::Backend> backend) {
  if (!deps_.repair.corrupt()) return Discard(std::move(backend));  // a snapshot came first
  base::FaultPoint("member.before_empty_store");
  deps_.data_dir.UseNewStoreProvisionally();
  deps_.peers.KeepListWithoutStore();
  absl::Status loaded = deps_.store.Replace(std::move(backend), deps_.data_dir.store_folder());
  if (!storage::DieUnlessOk(loaded, "opening an empty store")) return loaded;
  deps_.repair.Emptied();
  ResetDerivedState();
  deps_.reads.Rewound(raft::Index{});
  if (rewound_) rewound_(raft::Index{});
  deps_.loop_mailbox.Rewound(raft::Index{}, deps_.apply_progress.BeginEpoch(raft::Index{}));
  return absl::OkStatus();
}

absl::Status StoreInstaller::Discard(std::unique_ptr<kv::Backend> backend) {
  backend.reset();
  return deps_.data_dir.DropNewStore();
}

// After any error but a full disk, it is unknown which store a restart would open, so neither may
// be removed.
absl::Status StoreInstaller::SwitchDirectory() {
  return storage::DieUnlessOkOrFull(deps_.data_dir.UseNewStore(), "switching to the new store");
}

void StoreInstaller::ResetDerivedState() {
  const std::shared_ptr<const kv::ReadView> view = deps_.store.store().view();
  deps_.hub.NoteTerm(view->term(), view->revision());
  deps_.hub.Reset(view->revision());
  deps_.tokens.DropAll();  // a skipped entry may have changed any password
  deps_.lessor.Reset(view->Leases(), deps_.clock.Now());
  deps_.cluster.Reload();
  deps_.journal.Reload();
  deps_.content_check.Drop();
  deps_.kv_hashes.DropAll(ErrStoreUnderRepair());
  deps_.frozen_readers.StoreReplaced();
  deps_.integrity.ContentReplaced();
}

}  // namespace pintle::server::replica

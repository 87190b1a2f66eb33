// StoreInstaller: replaces the store's content with a received snapshot, or with nothing for a
// repair, and resets everything that was derived from the old content.
//
// Thread: apply. Errors: only a full disk, which leaves the old store in place. Any other failure
// stops the process.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "server/replica/apply/simple_tokens.h"
#include "server/replica/clock.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/cluster/peer_directory.h"
#include "server/replica/core/apply_progress.h"
#include "server/replica/core/lifecycle.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/proposals.h"
#include "server/replica/core/read_gate.h"
#include "server/replica/counters.h"
#include "server/replica/integrity/abstention.h"
#include "server/replica/integrity/content_check.h"
#include "server/replica/integrity/integrity.h"
#include "server/replica/integrity/kv_hashes.h"
#include "server/replica/leases/lessor.h"
#include "server/replica/snapshots/snapshot_receiver.h"
#include "server/replica/space/frozen_readers.h"
#include "server/replica/store/active_store.h"
#include "server/replica/store/store_repair.h"
#include "server/replica/time/journal.h"
#include "server/storage/data_dir.h"
#include "watch/hub.h"

namespace pintle::server::replica {

class StoreInstaller {
 public:
  struct Dependencies {
    const Clock& clock;
    MemberCounters& counters;
    storage::DataDir& data_dir;
    ActiveStore& store;
    watch::Hub& hub;
    SimpleTokens& tokens;
    Lessor& lessor;
    Cluster& cluster;
    JournalWriter& journal;
    PeerDirectory& peers;
    Proposals& proposals;
    ReadGate& reads;
    StoreRepair& repair;
    Integrity& integrity;
    Abstention& abstention;
    ContentCheck& content_check;
    KvHashes& kv_hashes;
    FrozenReaders& frozen_readers;
    Lifecycle& lifecycle;
    ApplyProgress& apply_progress;
    LoopMailbox& loop_mailbox;
  };
  explicit StoreInstaller(const Dependencies& dependencies) : deps_(dependencies) {}

  absl::Status Install(ReceivedStore received);

  // For checkers: told of a new content before any entry is applied to it.
  using RestoreObserver = std::function<void(const raft::SnapshotMeta&)>;
  void SetRestoreObserver(RestoreObserver observer) { restored_ = std::move(observer); }
  using RewindObserver = std::function<void(raft::Index)>;
  void SetRewindObserver(RewindObserver observer) { rewound_ = std::move(observer); }

 private:
  absl::Status InstallSnapshot(ReceivedStore received);
  absl::Status InstallEmpty(std::unique_ptr<kv::Backend> backend);
  absl::Status Discard(std::unique_ptr<kv::Backend> backend);
  absl::Status SwitchDirectory();
  void ResetDerivedState();

  const Dependencies deps_;
  RestoreObserver restored_;
  RewindObserver rewound_;
};

}  // namespace pintle::server::replica

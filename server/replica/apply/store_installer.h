// StoreInstaller: replaces the store's content with a received snapshot, or with nothing for a
// repair, and resets everything that was derived from the old content.
//
// Thread: apply. Errors: only a full disk, which leaves the old store in place. Any other failure
// stops the process.
#pragma once

#include <memory>

#include "absl/status/status.h"
#include "server/replica/clock.h"
#include "server/replica/counters.h"
#include "server/replica/snapshots/snapshot_receiver.h"
#include "server/storage/data_dir.h"
#include "watch/hub.h"

namespace pintle::server::replica {

class ActiveStore;
class ApplyWorker;
class Cluster;
class ContentCheck;
class Driver;
class FrozenReaders;
class Integrity;
class KvHashes;
class Lessor;
class PeerDirectory;
class Proposals;
class ReadGate;
class SimpleTokens;
class StoreRepair;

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
    PeerDirectory& peers;
    Proposals& proposals;
    ReadGate& reads;
    StoreRepair& repair;
    Integrity& integrity;
    ContentCheck& content_check;
    KvHashes& kv_hashes;
    FrozenReaders& frozen_readers;
    Driver& driver;
    ApplyWorker& apply_worker;
  };
  explicit StoreInstaller(const Dependencies& dependencies) : deps_(dependencies) {}

  absl::Status Install(ReceivedStore received);

 private:
  absl::Status InstallSnapshot(ReceivedStore received);
  absl::Status InstallEmpty(std::unique_ptr<kv::Backend> backend);
  absl::Status Discard(std::unique_ptr<kv::Backend> backend);
  absl::Status SwitchDirectory();
  void ResetDerivedState();

  const Dependencies deps_;
};

}  // namespace pintle::server::replica

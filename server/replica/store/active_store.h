// ActiveStore: the key-value store, and the backend that it currently writes to.
//
// The kv::Store lives as long as the member. Its backend is replaced by a snapshot or a repair, and
// the old one stays open until its last reader is done.
//
// Thread: the recovery's, then apply; exceptions are marked.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/mutex.h"
#include "kv/store.h"
#include "raft/types.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/thread_role.h"
#include "server/replica/store/chain_history.h"
#include "server/replica/store/store_repair.h"
#include "server/storage/store/write_behind.h"

namespace pintle::server::replica {

class ActiveStore {
 public:
  // Writes the queued batches to the backend, on another thread.
  class Writer {
   public:
    virtual ~Writer() = default;
    // Switches to this queue. Waits for a write that is under way.
    virtual void Use(std::shared_ptr<storage::WriteBehind> store) = 0;
    // The queue has grown to this size.
    virtual void Waits(size_t bytes) = 0;
  };

  ActiveStore(const MemberOptions& options, storage::FileSystem& files, MemberHost& host)
      : options_(options), files_(files), host_(host) {}

  // During the recovery. After an error, it may be called again for another directory.
  absl::Status Open(const std::string& folder);
  bool is_open() const { return store_ != nullptr; }
  // Once, when the recovery is over. Until then, Open's result reports corruption.
  void Attach(Writer& writer, StoreRepair& repair);

  absl::Status Replace(std::unique_ptr<kv::Backend> backend, const std::string& folder);
  // During a rebuild that does not finish. If it began because the manifest was unreadable, and
  // that has passed, the old store may be the one that the cluster waits for. A restart returns to
  // it.
  void ExitIfManifestIsReadableAgain();
  // kv::Store::ReloadIndex.
  absl::Status ReloadIndex();

  ChainHistory& chain() { return chain_; }
  // The last entry that was applied; zero if the store is not open.
  raft::EntryId position() const;
  // The writes that wait for the store thread.
  const std::shared_ptr<storage::WriteBehind>& write_queue() const {
    kApplyThread.Check();
    return write_queue_;
  }

  // Any thread.
  kv::Store& store() const { return *store_; }
  // write_queue(), for any thread that may wait for the disk: the last holder closes it.
  std::shared_ptr<storage::WriteBehind> backend() const;
  // Any thread. storage::Repairable::TakeNoticed.
  bool TakeNoticedDamage();
  // Any thread. True: the files of replaced backends may be removed.
  bool OldBackendsAreClosed();

 private:
  using ClosedFlag = std::shared_ptr<std::atomic<bool>>;

  const MemberOptions& options_;
  storage::FileSystem& files_;
  MemberHost& host_;
  // Set before any other thread starts.
  Writer* writer_ = nullptr;
  StoreRepair* repair_ = nullptr;

  std::shared_ptr<storage::WriteBehind> write_queue_ ABSL_GUARDED_BY(kApplyThread);
  std::unique_ptr<kv::Store> store_;
  ClosedFlag closed_ ABSL_GUARDED_BY(kApplyThread);
  std::string folder_ ABSL_GUARDED_BY(kApplyThread);
  std::string folder_without_manifest_ ABSL_GUARDED_BY(kApplyThread);
  ChainHistory chain_;
  mutable base::Mutex mutex_;
  std::shared_ptr<storage::WriteBehind> backend_ ABSL_GUARDED_BY(mutex_);
  std::vector<ClosedFlag> old_backends_closed_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica

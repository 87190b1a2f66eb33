// Store: the replicated state machine. Versioned keys, leases, compaction; deterministic.
//
// Owner and thread: one apply thread owns it and calls everything that does not say "any thread".
// No clock: lease time is somebody else's (server/replica/leases/lessor), who proposes LeaseRevoke
// when it is up. No I/O of its own: bytes go through Backend.
//
// Life of a batch (applier):
//     for each entry:  store.ApplyInBatch(…, events);          // in memory, in order; or PutMeta
//                      store.EndEntry(index, term);            // also when it changed nothing
//     store.Write(index, term);  // one atomic backend batch: state delta + position. Fails only if
//                                // the disk does.
//     hub.Publish(events);       // watchers have them first,
//     store.Publish();           // and only then is the revision readable.
//
// What survives a crash is a true prefix (kv/backend.h): sequence() after Open says up to
// where; the log replays the rest. Limits: StoreOptions, kMaxMetaBytes. Errors: a failed backend
// write is final; the process must stop, or the store must get another content (Reload).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/auth_types.h"
#include "kv/backend.h"
#include "kv/byte_source.h"
#include "kv/command.h"
#include "kv/read_view.h"
#include "kv/types.h"

namespace pintle::kv {

struct StoreOptions {
  size_t value_cache_bytes = size_t{88} << 20;
  int compaction_slice = 1000;  // versions visited per CompactSlice()
  // Unreadable records (record/gap.h) do not keep the store from opening.
  bool opens_with_gaps = false;
  // A reader came upon bytes that are not what the store wrote (it gets DATA_LOSS). Any thread; not
  // called for a content that has been replaced.
  std::function<void(const absl::Status&)> on_damage = [](const absl::Status&) {};
  // Of the whole member. It decides which requests ReadView rejects, and nothing in apply.
  int64_t memory_limit_bytes = int64_t{1} << 50;
};

// Follows the bytes of each key and its history, on the apply thread. A compaction frees them at
// each member's own pace, so what an observer knows must never decide a command's outcome.
class SizeObserver {
 public:
  virtual ~SizeObserver() = default;
  // The store has this content now, and earlier calls no longer count.
  virtual void Loaded(const ReadView& view) = 0;
  // `outdated_bytes`: what a write has turned into history, for a compaction to free.
  virtual void Resized(std::string_view key, int64_t added_bytes, int64_t outdated_bytes) = 0;
};

class Store {
 public:
  // Of one record of PutMeta, and of its name.
  static constexpr size_t kMaxMetaBytes = size_t{1} << 20;
  static constexpr size_t kMaxMetaNameBytes = 64;

  // Reads all of the backend (keys and leases are kept in memory, values are not). DATA_LOSS when
  // it is damaged. The backend lives as long as the store or one of its views.
  // `index_file`: what IndexFile gave of this very content, so that less of it is read;
  // none, or one that does not hold any more, is no failure.
  static absl::StatusOr<std::unique_ptr<Store>> Open(std::shared_ptr<Backend> backend,
                                                     const StoreOptions& options,
                                                     const ByteSource& index_file = {});
  // The same with a backend that outlives the store and all views.
  static absl::StatusOr<std::unique_ptr<Store>> Open(Backend& backend, const StoreOptions& options);
  virtual ~Store() = default;

  // Another content: an installed snapshot, or what was rebuilt. The new view is published; old
  // views stay as they are for as long as they are held. On an error nothing has changed. What was
  // applied and not written is forgotten. watch::Hub::Reset follows.
  [[nodiscard]] virtual absl::Status Reload(std::shared_ptr<Backend> backend,
                                            const ByteSource& index_file) = 0;

  // ReadView::unknown_through is above 0. Nothing is compacted then, and a command that the gap
  // could affect must wait (errors.h). Any thread, costs one load.
  virtual bool has_unknown_keys() const = 0;
  // Loads the key index again, once that gap is repaired. Between batches.
  [[nodiscard]] virtual absl::Status ReloadIndex(const ByteSource& index_file) = 0;

  virtual Sequence sequence() const = 0;  // of the last Write(), or what Open found
  virtual uint64_t term() const = 0;      // of the entry at sequence(); 0 when none
  virtual uint64_t hash()
      const = 0;  // the chain at sequence() (kv/hash/hash_chain.h); 0: not known

  // A crash comes back at this position or a later one: the log may be dropped up to here and no
  // further. Any thread.
  virtual Sequence durable_sequence() const = 0;

  // On behalf of `caller`, who may not be allowed to (kv/auth/authorize.h).
  // Its events are appended to `events`, the batch's. Values that only the response needs are left
  // out if `unread` is null. Otherwise it gets a plan, unless they are small and in memory.
  virtual absl::StatusOr<CommandResult> ApplyInBatch(const auth::Caller& caller,
                                                     const Command& command,
                                                     std::vector<Event>& events,
                                                     ReadPlanPtr* unread) = 0;
  ApplyResult ApplyFor(const auth::Caller& caller, const Command& command) {
    ApplyResult applied;
    ReadPlanPtr unread;
    applied.result = ApplyInBatch(caller, command, applied.events, &unread);
    if (unread == nullptr) return applied;
    if (absl::Status read = unread->ReadInto(*applied.result); !read.ok()) applied.result = read;
    return applied;
  }
  ApplyResult Apply(const Command& command) { return ApplyFor(auth::Caller::Cluster(), command); }

  // Applying it touches few keys, and reads no value that is not in memory.
  virtual bool IsQuick(const Command& command) const = 0;

  // State of the server that is replicated like the keys are: opaque bytes by name, part of the
  // entry under way, of the hash chain and of snapshots. Empty bytes: removed.
  virtual void PutMeta(std::string_view name, std::string bytes) = 0;
  // The same outside the hash chain, so that it may be put once a batch. Members must still have
  // the same bytes wherever a batch ends.
  virtual void PutUnhashedMeta(std::string_view name, std::string bytes) = 0;
  // What the entry under way has changed so far.
  virtual std::span<const BackendBatch::Op> entry_changes() const = 0;
  // What the last PutMeta gave, written or not.
  virtual std::optional<std::string> GetMeta(std::string_view name) const = 0;

  // Skips to `revision`, which is above the current one, and compacts everything before it.
  // watch::Hub::Reset follows the next Publish.
  virtual void RaiseRevision(int64_t revision) = 0;
  // With what is applied and not yet published.
  virtual int64_t applied_revision() const = 0;

  // The entry at `sequence` has been applied, the next one begins. Positions only grow. The chain
  // there (it is hash() when that is the end of the batch); 0: not known.
  virtual uint64_t EndEntry(Sequence sequence, uint64_t term) = 0;
  // With the entry under way, whatever was before it: for stores that hold the same and have come
  // to it on different ways.
  virtual void BeginHashChain() = 0;
  // Everything applied so far. Ends the entry if EndEntry did not.
  [[nodiscard]] virtual absl::Status Write(Sequence sequence, uint64_t term) = 0;
  virtual void Publish() = 0;

  // Physical side of compaction: visits one slice of the index; true while there is more to do.
  // Called between batches. Readers are refused from the moment Compact was applied.
  virtual absl::StatusOr<bool> CompactSlice() = 0;
  // No slice is left: what is stored follows from what was applied alone, on every member alike.
  virtual bool compacted() const = 0;
  // The revision of the last compaction that has no slice left; -1: none.
  virtual int64_t finished_compaction() const = 0;
  // Writes have outrun the compaction: it needs a slice before further entries are applied.
  virtual bool compaction_is_behind() const = 0;

  // What is written now, frozen: for a snapshot or a content hash. Between batches. Valid as long
  // as it is held, whatever becomes of the store.
  virtual std::shared_ptr<const BackendReader> NewSnapshot() const = 0;
  // The same without the records that the compactions applied so far remove, and so equal on every
  // member. `done` is called at once, or by the CompactSlice that finishes those compactions. It is
  // dropped by Reload, and if kMaxWaitingSnapshots are waiting.
  using SnapshotDone = std::function<void(std::shared_ptr<const BackendReader>)>;
  static constexpr size_t kMaxWaitingSnapshots = 4;
  virtual void NewCompactedSnapshot(SnapshotDone done) = 0;

  // The keys of the newest view as the bytes of a file, with which the store is opened faster the
  // next time (kv/index/index_file.h). Null from a compaction's first slice to its last: the index
  // forgets before the backend does. Between batches; the bytes from any one thread at a time,
  // without the disk.
  virtual IndexSource IndexFile() const = 0;

  // The newest published view. Any thread, never blocks.
  virtual std::shared_ptr<const ReadView> view() const = 0;

  // Whether authentication is on in the newest published view. Any thread, costs one load.
  virtual bool auth_enabled() const = 0;

  // Logical bytes of everything readable, history and leases (etcd's db size in use), as of the
  // newest view. Any thread, costs one load.
  virtual int64_t size_bytes() const = 0;
  // Tells `observer` of the content at once, and then of every change. Between batches.
  virtual void ObserveSizes(SizeObserver& observer) = 0;

  // Deleted by CompactSlice since the content was opened. Apply thread.
  virtual uint64_t compacted_records() const = 0;
};

}  // namespace pintle::kv

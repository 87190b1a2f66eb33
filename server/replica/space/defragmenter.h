// Defragmenter: returns the space of dead records to the file system by rewriting the store's
// segments (storage/store/rewritable.h, docs/decisions/0025-disk-writes.md).
//
// A pass begins when the garbage reaches two thirds of the live data, or small files pile up;
// sooner when the disk is full; and on request. It takes a fifth of the store thread's time, and
// all of its idle time if the disk is full or a request waits. Once garbage outgrows that pace,
// each byte that is flushed must be paid for with two that are freed, which slows the writers down.
//
//   Request ─▶ Admit, once its compaction has finished ─▶ Step … ─▶ Finish
//
// Threads: Step from the store thread, the rest from any. Owner: Member.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/mutex.h"
#include "server/replica/clock.h"
#include "server/replica/counters.h"
#include "server/storage/store/write_behind.h"

namespace pintle::server::replica {

class Defragmenter {
 public:
  static constexpr size_t kMaxRequests = 1000;
  static constexpr absl::Duration kRetryAfter = absl::Seconds(15);
  // A request waits this long for readers to release old segments, and its pass then goes on
  // without it. Hashes soon do; a backup, snapshot or content check may not.
  static constexpr absl::Duration kWaitForHashes = absl::Seconds(30);
  static constexpr absl::Duration kWaitForReaders = absl::Seconds(2);
  // A pass can run out of space before the WAL has been trimmed for it. A request repeats such
  // passes for this long.
  static constexpr absl::Duration kWaitForSpace = absl::Seconds(2);

  // Less garbage than `min_garbage_bytes` starts no pass.
  Defragmenter(const Clock& clock, MemberCounters& counters, uint64_t min_garbage_bytes)
      : clock_(clock), counters_(counters), min_garbage_bytes_(min_garbage_bytes) {}

  // `done` gets the result of a pass that begins after the compaction at `compact_revision`.
  using Done = absl::AnyInvocable<void(absl::Status)>;
  void Request(int64_t compact_revision, Done done);
  bool waits_for_compaction() const;
  void Admit(int64_t finished_compaction);
  // Fails all requests, future ones too.
  void Close();

  // Step has something to do, also if nothing is written.
  bool wants_step() const;
  // `idle`: no batch waits. kWait: nothing to do before the next tick. kDone: a pass has ended, or
  // its requests wait no longer; Finish must follow. Errors: the store's, except for a full disk.
  enum class Progress { kWait, kMore, kDone };
  absl::StatusOr<Progress> Step(storage::WriteBehind& store, bool idle);
  // Of the pass that has ended last. Store thread.
  const absl::Status& result() const { return result_; }
  // Responds to the requests of the passes that have ended, or admits them again if space ran out.
  void Finish();

  // From the start of a pass to Finish, if the disk is full or a request waits.
  bool urgent() const;

 private:
  enum class Stage { kCompacting, kAdmitted, kRewriting, kEnded };
  struct Waiter {
    int64_t compact_revision = 0;
    Done done;
    Stage stage = Stage::kCompacting;
    absl::Status result;
    std::optional<absl::Time> repeats_until;
  };
  struct Pass {
    const storage::WriteBehind* store = nullptr;  // only compared
    absl::Time begun;
    bool requested = false;
    storage::RewritePass rewrite;
    std::optional<absl::Time> blocked_since;  // by readers
  };

  bool Has(Stage stage) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsDue() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // False: no pass is under way, and none is due.
  bool Observe(const storage::WriteBehind& store);
  absl::StatusOr<bool> Rewrite(storage::WriteBehind& store);
  Progress WaitForReaders();
  void Respond(const absl::Status& result) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void End(const absl::Status& result);

  const Clock& clock_;
  MemberCounters& counters_;
  const uint64_t min_garbage_bytes_;

  // The store thread's.
  std::optional<Pass> pass_;
  absl::Time next_step_ = absl::InfinitePast();
  int64_t debt_bytes_ = 0;
  absl::Status result_;

  mutable base::Mutex mutex_;  // never held across I/O or a callback
  std::vector<Waiter> waiters_ ABSL_GUARDED_BY(mutex_);
  storage::SpaceUsage usage_ ABSL_GUARDED_BY(mutex_);
  bool running_ ABSL_GUARDED_BY(mutex_) = false;
  bool finishing_ ABSL_GUARDED_BY(mutex_) = false;
  // After a failed pass: the next waits for this time, or for more garbage than this.
  absl::Time retry_at_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  uint64_t garbage_at_failure_ ABSL_GUARDED_BY(mutex_) = 0;
  bool closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace pintle::server::replica

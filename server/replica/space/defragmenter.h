// Defragmenter: returns the space of compacted records to the file system by rewriting the store's
// tables (storage/store/rewritable.h).
//
// A pass is due when compactions have freed a quarter of the live size, which bounds both the waste
// and the bytes rewritten per byte freed; sooner when the disk is full; and on request. It takes at
// most a fifth of the store thread's time unless the disk is full or a request waits.
//
//   Due ─▶ Begin, once compaction has queued all deletions ─▶ Step … ─▶ Finish
//
// Threads: Step from the store thread, the rest from any. Owner: Member.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/replica/clock.h"
#include "server/replica/counters.h"
#include "server/storage/store/write_behind.h"

namespace pintle::server::replica {

class Defragmenter {
 public:
  static constexpr size_t kMaxRequests = 1000;
  static constexpr absl::Duration kRetryAfter = absl::Seconds(15);

  // Less garbage than `min_garbage_bytes` starts no pass.
  Defragmenter(const Clock& clock, MemberCounters& counters, uint64_t min_garbage_bytes)
      : clock_(clock), counters_(counters), min_garbage_bytes_(min_garbage_bytes) {}

  // What earlier runs have left: tables without garbage are no larger than the live data. Before
  // any thread starts.
  void EstimateGarbage(uint64_t table_bytes, uint64_t live_bytes) {
    initial_garbage_bytes_ = table_bytes - std::min(table_bytes, live_bytes);
  }

  // `done` gets the result of the next pass that begins.
  using Done = absl::AnyInvocable<void(absl::Status)>;
  void Request(Done done);
  // Fails all requests, future ones too.
  void Close();

  bool Due(uint64_t live_bytes) const;
  void Begin();
  // kWait: nothing to do before the next tick. kDone is returned once a pass; Finish follows.
  enum class Progress { kWait, kMore, kDone };
  absl::StatusOr<Progress> Step(storage::WriteBehind& store);
  // Responds to the pass's requests.
  void Finish();

  bool running() const;  // from Begin to Finish
  bool urgent() const;   // running, and the disk is full or a request waits

 private:
  struct Pass {
    absl::Time begun;
    uint64_t garbage_bytes = 0;  // TotalGarbage() when it began
    std::vector<Done> requests;
    absl::Status result;
    bool rewritten = false;
  };
  struct Rewrite {
    std::weak_ptr<const void> older_snapshots;
    storage::RewriteCursor cursor;
    absl::Time next_step = absl::InfinitePast();
  };

  uint64_t TotalGarbage() const { return initial_garbage_bytes_ + counters_.compacted_bytes.Get(); }

  const Clock& clock_;
  MemberCounters& counters_;
  const uint64_t min_garbage_bytes_;
  uint64_t initial_garbage_bytes_ = 0;
  std::optional<Rewrite> rewrite_;  // the store thread's

  mutable std::mutex mutex_;  // never held across I/O or a callback
  std::optional<Pass> pass_;
  std::vector<Done> requests_;  // for the next pass
  uint64_t reclaimed_bytes_ = 0;
  absl::Time retry_at_ = absl::InfinitePast();
  bool closed_ = false;
};

}  // namespace pintle::server::replica

#include "server/replica/core/stall_watch.h"

#include <algorithm>

#include "base/log.h"

namespace pintle::server::replica {
namespace {

void LogNewStalls(const WriteProgress& before, const WriteProgress& now) {
  if (now.sync_stalls() && !before.sync_stalls()) {
    base::LogWarning("cannot commit: a WAL sync has been pending for {} s; check this disk",
                     absl::ToInt64Seconds(now.sync_wait));
  } else if (now.cannot_commit() && !before.cannot_commit()) {
    base::LogWarning(
        "cannot commit: log entry {} has been waiting for a quorum for {} s; run `pintle status`",
        now.committed.index + 1, absl::ToInt64Seconds(now.commit_wait));
  }
  if (now.store_stalls() && !before.store_stalls()) {
    base::LogWarning("a write of the store has been pending for {} s; check this disk",
                     absl::ToInt64Seconds(now.store_wait));
  }
}

}  // namespace

absl::Duration StallWatch::Wait::Observe(std::optional<uint64_t> awaited, absl::Time now) {
  if (!awaited.has_value() || awaited != awaited_) since_ = now;
  awaited_ = awaited;
  return now - since_;
}

void StallWatch::Observe(const Sample& sample, absl::Time now) {
  std::optional<uint64_t> uncommitted;
  if (sample.has_leader && sample.last.index > sample.committed.index)
    uncommitted = sample.committed.index + 1;
  const base::MutexLock lock(mutex_);
  const WriteProgress before = progress_;
  progress_ = {.last = sample.last,
               .committed = sample.committed,
               .synced_index = sample.synced_index,
               .sync_wait = sync_.Observe(sample.log_sync, now),
               .commit_wait = commit_.Observe(uncommitted, now),
               .store_wait = store_.Observe(sample.store_write, now)};
  LogNewStalls(before, progress_);
  // The loss of the leader ends the wait too, but is no recovery.
  const uint64_t done = std::min(sample.committed.index, sample.synced_index);
  if (progress_.cannot_commit()) {
    stalled_at_index_ = done;
  } else if (stalled_at_index_.has_value() && done > *stalled_at_index_) {
    stalled_at_index_.reset();
    base::LogInfo("entries are committed again");
  }
}

WriteProgress StallWatch::progress() const {
  const base::MutexLock lock(mutex_);
  return progress_;
}

}  // namespace pintle::server::replica

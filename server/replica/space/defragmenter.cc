#include "server/replica/space/defragmenter.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/log.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

constexpr uint64_t kLiveBytesPerGarbageByte = 4;
constexpr int kPausePerStepTime = 4;

}  // namespace

void Defragmenter::Request(Done done) {
  std::unique_lock lock(mutex_);
  if (!closed_ && requests_.size() < kMaxRequests) return requests_.push_back(std::move(done));
  const absl::Status rejected = closed_ ? ErrStopped() : ErrTooManyRequests();
  lock.unlock();
  done(rejected);
}

void Defragmenter::Close() {
  std::vector<Done> requests;
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    if (pass_) requests.swap(pass_->requests);
    std::move(requests_.begin(), requests_.end(), std::back_inserter(requests));
    requests_.clear();
  }
  for (Done& done : requests) done(ErrStopped());
}

bool Defragmenter::Due(uint64_t live_bytes) const {
  const std::lock_guard lock(mutex_);
  if (pass_) return false;
  if (!requests_.empty()) return true;
  const uint64_t tolerated = counters_.disk_full ? 0 : live_bytes / kLiveBytesPerGarbageByte;
  return TotalGarbage() - reclaimed_bytes_ >= std::max(min_garbage_bytes_, tolerated) &&
         clock_.Now() >= retry_at_;
}

void Defragmenter::Begin() {
  const std::lock_guard lock(mutex_);
  if (pass_) return;
  pass_ = Pass{.begun = clock_.Now(),
               .garbage_bytes = TotalGarbage(),
               .requests = std::exchange(requests_, {})};
  counters_.defragmenting = true;
}

absl::StatusOr<Defragmenter::Progress> Defragmenter::Step(storage::WriteBehind& store) {
  {
    const std::lock_guard lock(mutex_);
    if (closed_ || !pass_ || pass_->rewritten) return Progress::kWait;
  }
  if (!rewrite_) {
    // The deletions first: a snapshot taken before they are written would pin their values.
    if (absl::Status flushed = store.Flush(); !flushed.ok()) return flushed;
    rewrite_ = Rewrite{.older_snapshots = store.TrackOpenSnapshots()};
  }
  const absl::Time begun = clock_.Now();
  if (!rewrite_->older_snapshots.expired()) return Progress::kWait;
  if (begun < rewrite_->next_step && !urgent()) return Progress::kWait;
  const absl::Status status = store.RewriteNext(rewrite_->cursor);
  const absl::Time now = clock_.Now();
  rewrite_->next_step = now + (now - begun) * kPausePerStepTime;
  const std::lock_guard lock(mutex_);
  pass_->result.Update(status);
  if (!status.ok()) return status;
  if (!rewrite_->cursor.done) return Progress::kMore;
  rewrite_.reset();
  pass_->rewritten = true;
  return Progress::kDone;
}

void Defragmenter::Finish() {
  std::unique_lock lock(mutex_);
  Pass pass = *std::exchange(pass_, std::nullopt);
  if (pass.result.ok()) {
    reclaimed_bytes_ = pass.garbage_bytes;
    counters_.defragmentations.Observe(clock_.Now() - pass.begun);
  } else {
    retry_at_ = clock_.Now() + kRetryAfter;
  }
  counters_.defragmenting = false;
  lock.unlock();
  if (!pass.result.ok())
    base::LogWarning("defragmentation is incomplete: {}", pass.result.ToString());
  for (Done& done : pass.requests) done(pass.result);
}

bool Defragmenter::running() const {
  const std::lock_guard lock(mutex_);
  return pass_.has_value();
}

bool Defragmenter::urgent() const {
  const std::lock_guard lock(mutex_);
  return pass_ && (counters_.disk_full || !pass_->requests.empty() || !requests_.empty());
}

}  // namespace pintle::server::replica

#include "server/replica/space/defragmenter.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/status_macros.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

constexpr int kPausePerStepTime = 4;
constexpr absl::Duration kCheckReadersEvery = absl::Milliseconds(100);
constexpr uint64_t kFreedPerFlushedByte = 2;
// Writers pay for garbage beyond three quarters of the live data and this many minimums.
constexpr uint64_t kToleratedMinimums = 16;

}  // namespace

void Defragmenter::Request(int64_t compact_revision, Done done) {
  absl::Status rejected;
  {
    const base::MutexLock lock(mutex_);
    if (!closed_ && waiters_.size() < kMaxRequests)
      return waiters_.push_back({compact_revision, std::move(done)});
    rejected = closed_ ? ErrStopped() : ErrTooManyRequests();
  }
  done(rejected);
}

bool Defragmenter::Has(Stage stage) const {
  return std::ranges::find(waiters_, stage, &Waiter::stage) != waiters_.end();
}

bool Defragmenter::waits_for_compaction() const {
  const base::MutexLock lock(mutex_);
  return Has(Stage::kCompacting);
}

void Defragmenter::Admit(int64_t finished_compaction) {
  const base::MutexLock lock(mutex_);
  for (Waiter& waiter : waiters_) {
    if (waiter.stage == Stage::kCompacting && waiter.compact_revision <= finished_compaction)
      waiter.stage = Stage::kAdmitted;
  }
}

void Defragmenter::Close() {
  std::vector<Waiter> waiters;
  {
    const base::MutexLock lock(mutex_);
    closed_ = true;
    waiters.swap(waiters_);
  }
  for (Waiter& waiter : waiters) waiter.done(ErrStopped());
}

bool Defragmenter::IsDue() const {
  const storage::SegmentUsage& segments = usage_.segments;
  const uint64_t tolerated = counters_.disk_full ? 0 : segments.live_bytes / 3 * 2;
  if (segments.garbage_bytes < std::max(min_garbage_bytes_, tolerated) && !segments.too_many_files)
    return false;
  return segments.garbage_bytes > garbage_at_failure_ || clock_.Now() >= retry_at_;
}

bool Defragmenter::wants_step() const {
  const base::MutexLock lock(mutex_);
  return running_ || Has(Stage::kAdmitted) || usage_.retired_bytes > 0 || IsDue();
}

bool Defragmenter::urgent() const {
  const base::MutexLock lock(mutex_);
  return (running_ || finishing_) && (counters_.disk_full || !waiters_.empty());
}

bool Defragmenter::Observe(const storage::WriteBehind& store) {
  const storage::SpaceUsage usage = store.usage();
  const base::MutexLock lock(mutex_);
  const uint64_t flushed =
      usage.flushed_bytes - std::min(usage.flushed_bytes, usage_.flushed_bytes);
  const uint64_t limit =
      usage.segments.live_bytes / 4 * 3 + kToleratedMinimums * min_garbage_bytes_;
  debt_bytes_ += static_cast<int64_t>(kFreedPerFlushedByte * flushed);
  if (usage.segments.garbage_bytes <= limit) debt_bytes_ = 0;
  usage_ = usage;
  if (closed_) return false;
  // A request, a full disk or another store needs a new, thorough pass.
  const bool admits = Has(Stage::kAdmitted) && !(pass_ && pass_->requested);
  const bool outdated =
      pass_ && (pass_->store != &store || (counters_.disk_full && !pass_->rewrite.thorough));
  if (!admits && !outdated && (pass_ || !IsDue())) return pass_.has_value();
  for (Waiter& waiter : waiters_) {
    if (waiter.stage != Stage::kAdmitted) continue;
    waiter.stage = Stage::kRewriting;
    if (!waiter.repeats_until) waiter.repeats_until = clock_.Now() + kWaitForSpace;
  }
  const bool requested = Has(Stage::kRewriting);
  pass_ = Pass{.store = &store,
               .begun = pass_ ? pass_->begun : clock_.Now(),
               .requested = requested,
               .rewrite = {.thorough = requested || counters_.disk_full}};
  running_ = counters_.defragmenting = true;
  return true;
}

absl::StatusOr<Defragmenter::Progress> Defragmenter::Step(storage::WriteBehind& store, bool idle) {
  if (idle) store.RemoveRetired();
  if (!Observe(store)) return Progress::kWait;
  const bool hurries = debt_bytes_ > 0 || (idle && urgent());
  if (!hurries && clock_.Now() < next_step_) return Progress::kWait;
  const absl::StatusOr<bool> more = Rewrite(store);
  if (!more.ok()) {
    End(more.status());
    if (absl::IsResourceExhausted(more.status())) return Progress::kDone;
    Finish();
    return more.status();
  }
  if (*more) return Progress::kMore;
  const storage::SpaceUsage usage = store.usage();
  {
    const base::MutexLock lock(mutex_);
    usage_.segments = usage.segments;
    usage_.retired_bytes = usage.retired_bytes;
  }
  if (pass_->rewrite.waits_for_readers || (pass_->requested && usage.retired_bytes > 0))
    return WaitForReaders();
  End(pass_->rewrite.result);
  return Progress::kDone;
}

Defragmenter::Progress Defragmenter::WaitForReaders() {
  const absl::Time now = clock_.Now();
  next_step_ = now + kCheckReadersEvery;
  debt_bytes_ = 0;  // or writers would pay for all of it at once, when the readers are done
  if (!pass_->blocked_since) pass_->blocked_since = now;
  const absl::Duration patience = counters_.frozen_stores > 0 ? kWaitForReaders : kWaitForHashes;
  if (!pass_->requested || now < *pass_->blocked_since + patience) return Progress::kWait;
  base::LogInfo("the defragmentation will finish once a backup, snapshot or hash is done");
  pass_->requested = false;
  result_ = pass_->rewrite.result;
  const base::MutexLock lock(mutex_);
  Respond(result_);
  return Progress::kDone;
}

absl::StatusOr<bool> Defragmenter::Rewrite(storage::WriteBehind& store) {
  const absl::Time begun = clock_.Now();
  // The dead records of a requested pass may still be in the queue.
  if (pass_->requested && !pass_->rewrite.first_new_segment) PINTLE_RETURN_IF_ERROR(store.Flush());
  bool more = false;
  do {
    const uint64_t before = store.usage().segments.garbage_bytes;
    PINTLE_ASSIGN_OR_RETURN(more, store.RewriteNext(pass_->rewrite));
    debt_bytes_ -= static_cast<int64_t>(before - store.usage().segments.garbage_bytes);
  } while (more && debt_bytes_ > 0);
  debt_bytes_ = std::min<int64_t>(debt_bytes_, 0);
  const absl::Time now = clock_.Now();
  next_step_ = now + (now - begun) * kPausePerStepTime;
  return more;
}

void Defragmenter::End(const absl::Status& result) {
  result_ = result;
  const absl::Time now = clock_.Now();
  if (result.ok()) {
    counters_.defragmentations.Observe(now - pass_->begun);
  } else {
    base::LogWarning("defragmentation is incomplete: {}", std::string(result.message()));
  }
  const base::MutexLock lock(mutex_);
  retry_at_ = result.ok() ? absl::InfinitePast() : now + kRetryAfter;
  garbage_at_failure_ = usage_.segments.garbage_bytes;
  Respond(result);
  running_ = counters_.defragmenting = false;
  pass_.reset();  // last: `result` may be its own
}

void Defragmenter::Respond(const absl::Status& result) {
  for (Waiter& waiter : waiters_) {
    if (waiter.stage != Stage::kRewriting) continue;
    waiter.stage = Stage::kEnded;
    waiter.result = result;
  }
  finishing_ = true;
}

void Defragmenter::Finish() {
  std::vector<Waiter> ended;
  {
    const base::MutexLock lock(mutex_);
    finishing_ = false;
    for (Waiter& waiter : std::exchange(waiters_, {})) {
      if (waiter.stage == Stage::kEnded && absl::IsResourceExhausted(waiter.result) &&
          clock_.Now() < waiter.repeats_until)
        waiter.stage = Stage::kAdmitted;
      (waiter.stage == Stage::kEnded ? ended : waiters_).push_back(std::move(waiter));
    }
  }
  for (Waiter& waiter : ended) waiter.done(waiter.result);
}

}  // namespace pintle::server::replica

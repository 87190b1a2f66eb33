#include "server/replica/integrity/kv_hashes.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"
#include "kv/errors.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

constexpr size_t kSliceBytes = size_t{512} << 10;
constexpr int kMaxOvertaken = 8;
// The limits of what a job pins are in eighths of the live data, or of this.
constexpr uint64_t kMinLiveBytes = uint64_t{256} << 20;

KvHashes::Answer ResultOf(const kv::KvHash& hash) {
  return {.hash = hash.hash(),
          .compact_revision = hash.span().compact_revision,
          .hash_revision = hash.span().revision};
}

KvHashes::Answer ResultOf(const kv::ContentHash& hash) {
  return {.hash = static_cast<uint32_t>(hash.hash() ^ (hash.hash() >> 32))};
}

}  // namespace

void KvHashes::Compacted(const kv::ReadView& view, kv::KvHash::Span span) {
  const auto hash = view.StartKvHash(span);
  const std::lock_guard lock(mutex_);  // no request for it may get ahead of its job
  compactions_.emplace_back().span = span;
  if (compactions_.size() > kMostRemembered) compactions_.pop_front();
  std::erase_if(jobs_, [this](const auto& job) { return PinsMoreThan(*job, /*eighths=*/8); });
  if (!hash.ok() || jobs_.size() >= kMostJobs) return;
  jobs_.push_back(std::make_shared<Job>(
      Job{.work = std::make_unique<kv::DeadRecords>((*hash)->parts(), span, max_digests_),
          .content = (*hash)->parts().content}));
}

bool KvHashes::PinsMoreThan(const Job& job, uint64_t eighths) const {
  const uint64_t live = std::max<uint64_t>(store_.size_bytes(), kMinLiveBytes);
  return job.content != nullptr && job.content->pinned_bytes() > live / 8 * eighths;
}

void KvHashes::HashKv(int64_t revision, Done done) {
  for (int i = 0; i < kMaxOvertaken; ++i) {
    const absl::Status begun = BeginKvHash(revision, done);
    if (begun.ok()) return;
    if (!absl::IsAborted(begun)) return done(begun);
  }
  done(ErrTimeout());
}

// ABORTED: a compaction came in between. `done` is taken only on success.
absl::Status KvHashes::BeginKvHash(int64_t revision, Done& done) {
  const std::shared_ptr<const kv::ReadView> view = store_.view();
  if (revision > view->revision()) return kv::ErrFutureRevision();
  auto frozen = view->StartKvHash({.compact_revision = view->compact_revision(),
                                   .revision = revision == 0 ? view->revision() : revision});
  if (kv::IsCompacted(frozen.status())) return absl::AbortedError("overtaken");
  PINTLE_RETURN_IF_ERROR(frozen.status());
  const auto job = std::make_shared<Job>();
  job->revision = view->revision();
  {
    const std::lock_guard lock(mutex_);
    if (const Compaction* const known = revision > 0 ? FindCompaction(revision) : nullptr) {
      // The view may show a later compaction, but nothing is deleted before Compacted returns.
      job->deleted_up_to = compactions_.back().span.revision;
      if (job->deleted_up_to > view->compact_revision()) return absl::AbortedError("overtaken");
      job->work = std::make_unique<kv::KvHash>((*frozen)->parts(), known->span);
    } else if (revision > 0 && revision < view->compact_revision()) {
      return kv::ErrCompacted();
    } else {
      job->work = *std::move(frozen);
    }
  }
  job->done = std::move(done);
  Begin(job);
  return absl::OkStatus();
}

void KvHashes::HashAll(Done done) {
  Begin(std::make_shared<Job>(Job{store_.view()->StartContentHash(), std::move(done)}));
}

KvHashes::Compaction* KvHashes::FindCompaction(int64_t revision) {
  const auto found = std::ranges::find_if(
      compactions_, [revision](const Compaction& each) { return each.span.revision == revision; });
  return found == compactions_.end() ? nullptr : &*found;
}

void KvHashes::Begin(std::shared_ptr<Job> job) {
  {
    const std::lock_guard lock(mutex_);
    if (jobs_.size() < kMostJobs) return jobs_.push_back(std::move(job));
  }
  job->done(ErrTooManyRequests());
}

// The compactions' own jobs came before this one. Returns the answer if it is known already.
absl::StatusOr<std::optional<KvHashes::Answer>> KvHashes::AddDeleted(Job& job) {
  kv::KvHash& hash = *std::get<std::unique_ptr<kv::KvHash>>(job.work);
  const int64_t revision = hash.span().revision, last = std::exchange(job.deleted_up_to, 0);
  std::vector<kv::RecordDigest> deleted;
  {
    const std::lock_guard lock(mutex_);
    const Compaction* const own = FindCompaction(revision);
    if (own == nullptr) return kv::ErrCompacted();
    if (own->answer) return own->answer;
    for (const Compaction& each : compactions_) {
      if (each.span.revision < revision || each.span.revision > last) continue;
      if (!each.digests) return kv::ErrCompacted();
      std::ranges::copy_if(*each.digests, std::back_inserter(deleted), [&](const auto& digest) {
        return digest.main <= revision && (&each != own || digest.counts_in_own_compaction);
      });
    }
  }
  hash.AddDeleted(last, std::move(deleted));
  return std::optional<Answer>();
}

absl::Status KvHashes::Step() {
  std::shared_ptr<Job> job;
  {
    const std::lock_guard lock(mutex_);
    if (jobs_.empty()) return absl::OkStatus();
    job = jobs_.front();
  }
  if (job->deleted_up_to != 0) {
    const absl::StatusOr<std::optional<Answer>> known = AddDeleted(*job);
    if (!known.ok()) Finish(job.get(), known.status());
    if (known.ok() && *known) Finish(job.get(), **known);
    return absl::OkStatus();
  }
  absl::Status status = std::visit([](auto& work) { return work->Step(kSliceBytes); }, job->work);
  if (!status.ok()) {
    Finish(job.get(), status);
  } else if (!std::visit([](const auto& work) { return work->done(); }, job->work)) {
    return status;
  } else if (const auto* hash = std::get_if<std::unique_ptr<kv::KvHash>>(&job->work)) {
    Finish(job.get(), ResultOf(**hash));
  } else if (const auto* all = std::get_if<std::unique_ptr<kv::ContentHash>>(&job->work)) {
    // The frozen store may have been ahead of the view that froze it.
    const absl::StatusOr<int64_t> revision = (*all)->ReadRevision();
    job->revision = revision.value_or(0);
    Finish(job.get(), revision.ok() ? absl::StatusOr<Answer>(ResultOf(**all)) : revision.status());
  } else {
    KeepDigests(job);
  }
  return status;
}

void KvHashes::KeepDigests(const std::shared_ptr<Job>& job) {
  kv::DeadRecords& dead = *std::get<std::unique_ptr<kv::DeadRecords>>(job->work);
  if (dead.too_many()) {
    job->work = std::make_unique<kv::KvHash>(dead.parts(), dead.span());
    return;
  }
  const std::lock_guard lock(mutex_);
  if (jobs_.empty() || jobs_.front() != job) return;  // dropped meanwhile
  jobs_.pop_front();
  if (Compaction* const own = FindCompaction(dead.span().revision))
    own->digests = dead.TakeDigests();
  DropOldDigests();
}

void KvHashes::DropOldDigests() {
  size_t count = 0;
  for (const Compaction& each : compactions_) count += each.digests ? each.digests->size() : 0;
  for (Compaction& each : compactions_) {
    if (count <= max_digests_) return;
    if (each.digests) count -= each.digests->size();
    each.digests.reset();
  }
}

bool KvHashes::busy() const {
  const std::lock_guard lock(mutex_);
  return !jobs_.empty();
}

bool KvHashes::urgent() const {
  const std::lock_guard lock(mutex_);
  if (jobs_.size() != 1) return !jobs_.empty();
  return jobs_.front()->done || PinsMoreThan(*jobs_.front(), /*eighths=*/2);
}

void KvHashes::Finish(const Job* job, absl::StatusOr<Answer> answer) {
  Done done;
  {
    const std::lock_guard lock(mutex_);
    if (jobs_.empty() || jobs_.front().get() != job) return;  // dropped meanwhile
    done = std::move(jobs_.front()->done);
    if (answer.ok()) answer->revision = job->revision;
    jobs_.pop_front();
    Compaction* const own = answer.ok() ? FindCompaction(answer->hash_revision) : nullptr;
    if (own != nullptr && own->span.compact_revision == answer->compact_revision)
      own->answer = *answer;
  }
  if (done) done(std::move(answer));
}

void KvHashes::DropAll(const absl::Status& why) {
  std::deque<std::shared_ptr<Job>> jobs;
  {
    const std::lock_guard lock(mutex_);
    jobs.swap(jobs_);
    compactions_.clear();
  }
  for (const std::shared_ptr<Job>& job : jobs) {
    if (Done done = std::move(job->done)) done(why);
  }
}

}  // namespace pintle::server::replica

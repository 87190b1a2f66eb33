#include "server/replica/space/auto_compactor.h"

#include <algorithm>
#include <string>

#include "base/log.h"
#include "kv/errors.h"
#include "proto/etcd/rpc.pb.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kLongestInterval = absl::Hours(1);
constexpr int64_t kNotesPerInterval = 10;
constexpr absl::Duration kRevisionInterval = absl::Minutes(5);

}  // namespace

void AutoCompactor::Tick(absl::Time now, bool is_leader, int64_t newest) {
  const bool is_periodic = options_.period > absl::ZeroDuration();
  if (!is_periodic && options_.revisions <= 0) return;
  int64_t revision = 0;
  {
    const std::lock_guard lock(mutex_);
    if (now < next_) return;
    const bool begins = next_ == absl::InfinitePast();
    if (begins) last_success_ = now;
    if (!is_periodic) next_ = now + kRevisionInterval;
    revision = is_periodic ? NotePeriodic(now, newest) : newest - options_.revisions;
    if (begins || !is_leader || under_way_ || revision <= 0 || revision == last_revision_) return;
    first_ = false;
    under_way_ = true;
  }
  Compact(revision, now);
}

int64_t AutoCompactor::NotePeriodic(absl::Time now, int64_t newest) {
  const absl::Duration interval = std::min(options_.period, kLongestInterval);
  const absl::Duration between_notes = interval / kNotesPerInterval;
  next_ = now + between_notes;
  const bool is_due = now - last_success_ >= (first_ ? options_.period : interval);
  const int64_t oldest = is_due && !noted_.empty() ? noted_.front() : 0;
  noted_.push_back(newest);
  const auto most = static_cast<size_t>(options_.period / between_notes) + 1;
  if (noted_.size() <= most) return oldest;
  expired_ = noted_.front();
  noted_.pop_front();
  return oldest;
}

int64_t AutoCompactor::Limit(int64_t newest) const {
  if (options_.period <= absl::ZeroDuration()) return newest - options_.revisions;
  const std::lock_guard lock(mutex_);
  return expired_;
}

void AutoCompactor::Compact(int64_t revision, absl::Time now) {
  base::LogInfo("starting auto compaction to revision {}", revision);
  etcdserverpb::CompactionRequest request;
  request.set_revision(revision);
  proposer_.ProposeInternal(RequestKind::kCompaction, request.SerializeAsString(),
                            [this, revision, now](const absl::StatusOr<Applied>& applied) {
                              const absl::Status& status = applied.status();
                              const std::lock_guard lock(mutex_);
                              under_way_ = false;
                              if (status.ok() || kv::IsCompacted(status)) {
                                last_revision_ = revision;
                                last_success_ = now;
                              } else {
                                base::LogWarning(
                                    "auto compaction to revision {} failed and will be retried: {}",
                                    revision, std::string(status.message()));
                              }
                            });
}

}  // namespace pintle::server::replica

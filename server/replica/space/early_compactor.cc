#include "server/replica/space/early_compactor.h"

#include <algorithm>
#include <cstdlib>

#include "base/log.h"
#include "proto/etcd/rpc.pb.h"
#include "server/replica/space/kubernetes_keys.h"
#include "server/replica/space_report.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kNoteInterval = absl::Seconds(1);
// Between two compactions, unless the store's size changes by a percent of the quota.
constexpr absl::Duration kEarlyCompactionPause = absl::Seconds(10);
// Each takes this share of what may be compacted, until the store is nearly full.
constexpr int64_t kEarlyCompactionShare = 4;
// Three of kube-apiserver's default intervals. Then its operator may have turned compaction off.
constexpr absl::Duration kMinClaimTimeout = absl::Minutes(15);
constexpr absl::Duration kArchiveTimeout = absl::Minutes(1);

}  // namespace

void EarlyCompactor::Tick(absl::Time now, bool is_leader) {
  const int64_t quota = deps_.options.quota_bytes, used = deps_.store.size_bytes();
  if (quota == 0 || (!notes_.empty() && now < notes_.back().time + kNoteInterval)) return;
  const std::shared_ptr<const kv::ReadView> view = deps_.store.view();
  TakeNotes(now, *view);
  if (!KubernetesCompacts(now, *view) || !is_leader ||
      used < PercentOf(quota, kCompactEarlyPercent))
    return;
  if (now < compacted_ + kEarlyCompactionPause &&
      std::abs(used - compacted_at_bytes_) < PercentOf(quota, 1))
    return;
  const int64_t limit = Limit(now, view->revision());
  const int64_t span = limit - std::max<int64_t>(view->compact_revision(), 1);
  if (span <= 0) return;
  compacted_ = now;
  compacted_at_bytes_ = used;
  const int64_t kept = span * (kEarlyCompactionShare - 1) / kEarlyCompactionShare;
  etcdserverpb::CompactionRequest request;
  request.set_revision(used < PercentOf(quota, kNearlyFullPercent) ? limit - kept : limit);
  base::LogInfo("the store has used {}% of its quota: compacting early to revision {}",
                100 * used / quota, request.revision());
  // One that fails is followed by the next.
  deps_.proposer.ProposeInternal(RequestKind::kCompaction, request.SerializeAsString(),
                                 [](const absl::StatusOr<Applied>&) {});
}

void EarlyCompactor::TakeNotes(absl::Time now, const kv::ReadView& view) {
  if (!notes_.empty() && view.revision() < notes_.back().revision) notes_.clear();  // a repair
  notes_.push_back({now, view.revision()});
  while (notes_.size() > 1 && notes_[1].time <= now - kMinHistory) notes_.pop_front();
  const ArchiveFeed* const archive = deps_.options.archive_feed.get();
  if (archive == nullptr || archive->progress() == archive_progress_) return;
  archive_progress_ = archive->progress();
  archive_progressed_ = now;
}

// The key outlives the API server that wrote it, so only a recent write counts. The record
// carries that over a restart.
bool EarlyCompactor::KubernetesCompacts(absl::Time now, const kv::ReadView& view) {
  const int64_t revision = FindKey(view, {kCompactRevKey, ""}).mod_revision;
  // A member that catches up also applies old writes.
  if (!claim_ || !deps_.lifecycle.Serves(Access::kKeys)) claim_ = {now, revision};
  if (revision != claim_->revision) {
    if (has_seen_claim_) claim_interval_ = now - claim_->time;
    has_seen_claim_ = revision != 0;
    claim_ = {now, revision};
  }
  const bool is_recent = now - claim_->time < std::max(kMinClaimTimeout, 2 * claim_interval_);
  const bool was_recorded = deps_.record.Get()->kubernetes_compacts();
  const bool is_claimed = is_recent && revision != 0 &&
                          (has_seen_claim_ || (was_recorded && own_api_ != OwnApi::kKeepsAll));
  deps_.record.Update(
      [&](SpaceRecord::State& state) { state.set_kubernetes_compacts(is_claimed); });
  return is_claimed || own_api_ == OwnApi::kCompacts;
}

int64_t EarlyCompactor::Limit(absl::Time now, int64_t newest) const {
  if (notes_.front().time > now - kMinHistory) return 0;
  const int64_t limit = std::min(notes_.front().revision, deps_.auto_compactor.Limit(newest));
  // An archive that has stopped must not fill the store. ArchiveFeed holds its records for a while.
  if (now - archive_progressed_ >= kArchiveTimeout) return limit;
  return std::min(limit, deps_.options.archive_feed->released());
}

}  // namespace pintle::server::replica

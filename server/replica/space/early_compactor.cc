#include "server/replica/space/early_compactor.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/timers.h"
#include "proto/etcd/rpc.pb.h"
#include "server/replica/early_bookmarks.h"
#include "server/replica/space/find_key.h"
#include "server/replica/space_report.h"

namespace pintle::server::replica {
namespace {

constexpr absl::Duration kNoteInterval = absl::Seconds(1);
constexpr int64_t kNotesPerQuota = 1000;
// A compaction must free this share of the space that is left, and at least that one of the quota.
constexpr int64_t kMinGainOfRest = 8, kMinGainOfQuota = 200;
// From here on, idle watches get a bookmark every kEarlyBookmarkInterval.
constexpr int kAnnouncePercent = 60;
constexpr absl::Duration kNotice = absl::Seconds(15);
static_assert(kNotice > kEarlyBookmarkInterval, "every idle watch gets one before a compaction");
// The announcement outlasts the dip after each compaction, or the next would wait for its notice.
constexpr absl::Duration kAnnouncementHold = absl::Minutes(1);
// Three of kube-apiserver's default intervals. Then its operator may have turned compaction off.
constexpr absl::Duration kMinClaimTimeout = absl::Minutes(15);
constexpr absl::Duration kArchiveTimeout = absl::Minutes(1);

}  // namespace

// Whatever the earlier content had counts as freed, which also voids its notes.
void EarlyCompactor::Loaded(int64_t history_bytes) {
  freed_bytes_ = outdated_bytes_.load();
  Raise(outdated_bytes_, history_bytes);
}

void EarlyCompactor::Tick(absl::Time now, bool is_leader) {
  const int64_t quota = deps_.options.quota_bytes, used = deps_.store.size_bytes();
  if (quota == 0 || now < next_tick_) return;
  next_tick_ = now + kNoteInterval;
  // The counter may include a batch that is not published yet, so a note gets the last tick's.
  const int64_t outdated = std::exchange(ticked_outdated_bytes_, outdated_bytes_);
  const std::shared_ptr<const kv::ReadView> view = deps_.store.view();
  TakeNotes(now, *view, outdated);
  const int64_t min_gain = std::max((quota - used) / kMinGainOfRest, quota / kMinGainOfQuota);
  const bool is_near = KubernetesCompacts(now, *view) &&
                       used >= PercentOf(quota, kAnnouncePercent) && GainOf(outdated) >= min_gain;
  const int64_t being_freed = std::max<int64_t>(compacted_bytes_ - freed_bytes_, 0);
  const int64_t excess = used - being_freed - PercentOf(quota, kCompactEarlyPercent);
  if (!Announce(now, is_near) || !is_near || !is_leader || excess < 0) return;
  const int64_t limit = Limit(now, view->revision());
  const Note* target = nullptr;
  for (const Note& note : notes_) {
    if (note.time > now - base::Timer("compaction.min_history", kMinHistory) ||
        note.revision > limit)
      break;
    const int64_t gain = GainOf(note.outdated_bytes);
    if (gain >= min_gain) target = &note;
    if (gain >= std::max(min_gain, excess)) break;
  }
  if (target != nullptr) Compact(*target, used);
}

int64_t EarlyCompactor::GainOf(int64_t outdated_bytes) const {
  return outdated_bytes - std::max<int64_t>(freed_bytes_, compacted_bytes_);
}

bool EarlyCompactor::Announce(absl::Time now, bool is_near) {
  if (is_near) last_near_ = now;
  const bool is_announced = now - last_near_ < kAnnouncementHold;
  if (!is_announced_.exchange(is_announced)) announced_since_ = now;
  return is_announced && now - announced_since_ >= kNotice;
}

void EarlyCompactor::Compact(const Note& target, int64_t used) {
  if (is_proposing_.exchange(true)) return;
  base::LogInfo("the store has used {}% of its quota: compacting early to revision {}",
                100 * used / deps_.options.quota_bytes, target.revision);
  etcdserverpb::CompactionRequest request;
  request.set_revision(target.revision);
  // One that fails is followed by the next.
  deps_.proposer.ProposeInternal(RequestKind::kCompaction, request.SerializeAsString(),
                                 [this](const absl::StatusOr<Applied>&) { is_proposing_ = false; });
}

void EarlyCompactor::TakeNotes(absl::Time now, const kv::ReadView& view, int64_t outdated_bytes) {
  for (; !notes_.empty(); notes_.pop_front()) {
    const Note& oldest = notes_.front();
    if (oldest.revision > view.compact_revision() && GainOf(oldest.outdated_bytes) > 0) break;
    compacted_bytes_ = std::max(compacted_bytes_, oldest.outdated_bytes);
  }
  const int64_t unnoted =
      notes_.empty() ? GainOf(outdated_bytes) : outdated_bytes - notes_.back().outdated_bytes;
  if (unnoted > deps_.options.quota_bytes / kNotesPerQuota)
    notes_.push_back({now, view.revision(), outdated_bytes});
  const ArchiveFeed* const archive = deps_.options.archive_feed.get();
  if (archive == nullptr || archive->progress() == archive_progress_) return;
  archive_progress_ = archive->progress();
  archive_progressed_ = now;
}

// The key outlives the API server that wrote it, so only a recent write counts. The record
// carries that over a restart.
bool EarlyCompactor::KubernetesCompacts(absl::Time now, const kv::ReadView& view) {
  const std::string& key = deps_.options.compaction_claim_key;
  const int64_t revision = key.empty() ? 0 : FindKey(view, {key, ""}).mod_revision;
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
  const int64_t limit = deps_.auto_compactor.Limit(newest);
  // An archive that has stopped must not fill the store. ArchiveFeed holds its records for a while.
  if (now - archive_progressed_ >= kArchiveTimeout) return limit;
  return std::min(limit, deps_.options.archive_feed->released());
}

}  // namespace pintle::server::replica

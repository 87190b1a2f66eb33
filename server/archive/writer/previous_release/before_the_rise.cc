// The member functions of the writer's classes that serve only format 1 and the rise.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/status_macros.h"
#include "kv/record/gap.h"
#include "server/archive/writer/archiver.h"
#include "server/archive/writer/previous_release/format1.h"
#include "server/archive/writer/slices.h"

namespace pintle::server::archive {

const FileName& Archiver::CurrentBase(absl::Time now) const {
  const std::vector<FileName>& bases = finder_.own()->bases();
  return bases.back().is_format1() ? writer::previous_release::CurrentBase(bases, now)
                                   : bases.back();
}

// In format 1, its name comes from the members' data directories, which take a moment to be known.
bool Archiver::MayBeginSeries(const Capture& capture) {
  if (!capture.origin.epochs.empty()) return true;
  if (capture.origin.data_dirs.empty()) return false;
  series_wanted_ = std::min(series_wanted_, clock_.Now());
  return capture.has_all_data_dirs || clock_.Now() >= series_wanted_ + options_.segment_interval;
}

absl::Status Archiver::GuardSeries(const Capture& capture) {
  SeriesIndex& index = *finder_.own();
  if (capture.origin.epochs.empty() || index.has_guard() || !finder_.MayHaveFormat1())
    return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(
      writer::previous_release::WriteGuard(files_, index.series(), capture.origin));
  index.NoteGuard();
  return absl::OkStatus();
}

// Otherwise, a machine that was rolled back could append its writes to those of another past.
bool Archiver::MayContinue(const FileName& end) const {
  const std::optional<FileName> head = finder_.unverified_head();
  return !head || end.last > head->last;
}

bool Archiver::NeedsBaseAfterFormat1(const Capture& capture) const {
  const FileName& current = CurrentBase(capture.time);
  if (finder_.unverified_head()) return true;
  return current.is_format1() &&
         (!capture.origin.epochs.empty() ||
          writer::previous_release::HasClockGoneBack(*finder_.own()->Head(), current,
                                                     capture.time + options_.max_step()));
}

// False: the base has format 2.
bool Archiver::NameBaseInFormat1(Capture& capture, FileName& name) const {
  const std::optional<FileName> head = finder_.unverified_head();
  if (head && writer::previous_release::GoBackToHead(*head, *feed_, capture.store)) {
    capture.origin.epochs = {};
    name.last = head->last;
    name.time = head->time + absl::Milliseconds(1);
  } else if (capture.origin.epochs.empty()) {
    Contents unused;
    writer::previous_release::Date(feed_->local_marks(), {}, capture.time, /*is_current=*/true,
                                   name, unused);
  }
  return capture.origin.epochs.empty();
}

// No compaction changes a held store, which the next base would choose again.
void Archiver::DropHeldStoreOfBase(const Capture& capture, const absl::Status& damage) {
  const std::optional<replica::HeldStore> held = feed_->HeldAfter(base_->name().last);
  if (!held || !finder_.unverified_head()) return;
  if (!kv::IsUnreadable(damage) || !MayBeRepaired(*held, damaged_piece_, capture.store))
    feed_->DropHeldThrough(held->revision);
}

// The file that the next segment continues. Null: none is written now.
const FileName* Archiver::EndInFormat1(const Capture& capture, const FileName& end,
                                       bool is_wanted) const {
  if (end.last != capture.store.revision || end.time <= capture.time) return &end;
  // An empty segment would date the new base's revision before it existed.
  if (base_) return nullptr;
  // A file from the future stays the end while the cluster is idle. Each segment after a file other
  // than the member's last repeats the users, and so would be written at once.
  const bool follows_own =
      !is_wanted && end.last == last_segment_.last && finder_.own()->IsLastAdded(last_segment_);
  return follows_own ? &last_segment_ : &end;
}

bool SeriesFinder::MayHaveFormat1() const {
  return std::ranges::any_of(
             listed_,
             [&](const std::string& series) {
               if (const auto found = candidates_.find(series); found != candidates_.end())
                 return !found->second->listed.ok() || found->second->index.HasFormat1();
               const auto other = other_timelines_.find(series);
               return other == other_timelines_.end() ||
                      (other->second.growth.newest && other->second.growth.newest->is_format1());
             }) ||
         (own_ != nullptr && own_->index.HasFormat1());
}

// Without epochs, the newest file must name one of this cluster's data directories, and not be
// ahead.
SeriesFinder::Verdict SeriesFinder::CompareFormat1(Candidate& candidate, const Capture& capture) {
  const bool is_read = !candidate.read_path.empty();
  if (!candidate.head->is_format1()) return Verdict::kOwn;
  if (!is_read && !candidate.is_verified && !candidate.is_own) return Verdict::kForeign;
  if (candidate.head->last <= capture.store.revision &&
      (!is_read || candidate.origin.SharesDataWith(capture.origin)))
    return Verdict::kOwn;
  // A member that is behind may not know the newest members either.
  candidate.is_foreign = capture.is_current;
  return capture.is_current ? Verdict::kForeign : Verdict::kNeedsQuorum;
}

bool SeriesIndex::HasFormat1() const {
  return std::ranges::any_of(bases(), &FileName::is_format1) || foreign_bases_.contains(0) ||
         std::ranges::any_of(directories_, [](const auto& each) { return IsHour(each.first); });
}

}  // namespace pintle::server::archive

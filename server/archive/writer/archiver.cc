#include "server/archive/writer/archiver.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/log.h"
#include "base/status_macros.h"
#include "server/archive/writer/slices.h"

namespace pintle::server::archive {
namespace {

constexpr absl::Duration kOthersCountFor = absl::Hours(1);

Keys ReadingAnyFile(Keys keys) {
  keys.accepts_unencrypted = true;  // the archive goes on when a key is first set
  return keys;
}

ArchiverOptions FittedToRetention(ArchiverOptions options) {
  if (options.retention <= absl::ZeroDuration()) return options;
  options.base_interval = std::min(options.base_interval, options.retention);
  options.look_interval =
      std::min(options.look_interval, std::max(options.retention, options.segment_interval));
  return options;
}

absl::Duration LongPauseOf(const ArchiverOptions& options) {
  return std::min(10 * options.look_interval, options.base_interval);
}

void CheckCapture(const Capture& capture) {
  const replica::EpochChain& chain = capture.origin.epochs;
  PINTLE_CHECK(!chain.empty(), "the archiver waits for the first epoch");
  PINTLE_CHECK(chain.end.revision == capture.store.revision, "a store ends with its chain");
  PINTLE_CHECK(!capture.is_current || capture.clock, "a current capture has a stamp");
}

}  // namespace

Archiver::Archiver(ArchiverOptions options, std::shared_ptr<Bucket> bucket, Keys keys,
                   std::shared_ptr<replica::ArchiveFeed> feed, const replica::Clock& clock)
    : options_(FittedToRetention(std::move(options))),
      feed_(std::move(feed)),
      clock_(clock),
      files_(std::move(bucket), ReadingAnyFile(std::move(keys))),
      finder_(files_, clock, options_.max_step()),
      segments_(files_, *feed_, indexer_, options_.file_bytes),
      draft_{.location = options_.location, .is_encrypted = !files_.keys().all.empty()},
      report_(draft_) {}

bool Archiver::IsStarting() const { return clock_.Now() < started_ + LongPauseOf(options_); }

bool Archiver::IsLookDue(bool is_leader) const {
  const absl::Time now = clock_.Now();
  // On a large archive, the first look has used half of the requests of a start.
  if (is_leader && was_leader_ && failures_in_a_row_ == 0 && IsStarting() &&
      finder_.own() != nullptr && !finder_.own()->is_complete())
    return now >= looked_ + 5 * options_.look_interval;
  // A follower releases held stores only when it sees that they are archived.
  const bool holds = !is_leader && !stands_in_ && feed_->held_count() > 0;
  return now >= next_look_ || (is_leader && !was_leader_) ||
         (holds && now >= looked_ + 2 * options_.segment_interval);
}

bool Archiver::IsDue(bool is_leader) const {
  if (clock_.Now() < paused_until_) return retention_.has_work();
  if (IsLookDue(is_leader) || !has_chosen_ || has_backlog_ || base_ || retention_.has_work() ||
      indexer_.has_work())
    return true;
  return (is_leader || stands_in_) && (clock_.Now() >= next_segment_ || feed_->held_count() > 0);
}

void Archiver::Step(const Capture& capture) {
  CheckCapture(capture);
  // Whatever becomes of the writes: the location may be full.
  if (retention_.has_work()) ContinueRetention();
  const absl::Status result = clock_.Now() < paused_until_ ? absl::OkStatus() : TakeStep(capture);
  if (!result.ok()) {
    // A write that failed may have arrived all the same.
    paused_until_ = next_look_ = clock_.Now() + options_.segment_interval;
    has_backlog_ = false;
  }
  Publish(capture, result);
}

bool Archiver::Flush(const Capture& capture) {
  CheckCapture(capture);
  if (!has_chosen_ && Look(capture).ok()) ChooseSeries(capture).IgnoreError();
  has_backlog_ = false;
  const std::optional<FileName> end = has_chosen_ ? EndToContinue(capture) : std::nullopt;
  const bool has_written = end && WriteSegment(capture, *end).ok();
  if (!has_written && (!end || end->last < capture.store.revision))
    base::LogWarning("stopping, though revision {} may not be archived", capture.store.revision);
  return has_backlog_;
}

absl::Status Archiver::TakeStep(const Capture& capture) {
  if (IsLookDue(capture.status.is_leader)) return Look(capture);
  if (!has_chosen_) PINTLE_RETURN_IF_ERROR(ChooseSeries(capture));
  const bool writes = capture.status.is_leader || stands_in_;
  const bool may_begin = has_chosen_ && writes && capture.is_current;
  if (may_begin && finder_.own() == nullptr) PINTLE_RETURN_IF_ERROR(BeginSeries(capture));
  if (may_begin && finder_.own() != nullptr) {
    DefendSeries(capture);
    DateCurrentBase(capture.time);
    if (NeedsBase(capture)) PINTLE_RETURN_IF_ERROR(BeginBase(capture));
  }
  const std::optional<FileName> end = has_chosen_ ? EndToContinue(capture) : std::nullopt;
  if (end) feed_->Release(end->last);
  const bool is_due = clock_.Now() >= next_segment_ || has_backlog_ || feed_->held_count() > 0;
  has_backlog_ = false;
  if (!has_chosen_ || (!end && !base_)) {  // it waits for a quorum, or for another member
    paused_until_ = clock_.Now() + options_.segment_interval / 5;
    return absl::OkStatus();
  }
  if (end) {
    // Until an idle original notices a clone, the series' name means the clone.
    if (options_.lists_for_free && capture.status.is_leader && is_due &&
        end->last == capture.store.revision && finder_.own()->HasUnlistedSegments())
      looked_ = next_look_ = absl::InfinitePast();
    // The segments up to a base come before it, or the archive would seem to have a gap.
    const std::vector<Interval> intervals = Intervals(/*has_planned_base=*/true);
    const bool fills_gap = !intervals.empty() && end->last < intervals.back().base.last;
    if (fills_gap || (writes && is_due)) PINTLE_RETURN_IF_ERROR(WriteSegment(capture, *end));
  }
  if (wants_stamp_) next_segment_ = clock_.Now() + options_.segment_interval / 20;
  if (base_) PINTLE_RETURN_IF_ERROR(ContinueBase());
  if (!writes) indexer_.Reset();
  indexer_.Step();
  failures_in_a_row_ = 0;
  return absl::OkStatus();
}

absl::Status Archiver::Look(const Capture& capture) {
  const bool is_leader = capture.status.is_leader;
  has_chosen_ = false;
  PINTLE_RETURN_IF_ERROR(
      finder_.Look(capture, {.writes = is_leader || stands_in_, .is_starting = IsStarting()}));
  looked_ = clock_.Now();
  // A follower needs two looks to know whether the leader writes here.
  next_look_ = looked_ + (revision_at_last_look_
                              ? options_.look_interval
                              : std::min(options_.look_interval, 2 * options_.segment_interval));
  was_leader_ = is_leader;
  return absl::OkStatus();
}

absl::Status Archiver::ChooseSeries(const Capture& capture) {
  const std::string before = finder_.own() == nullptr ? "" : finder_.own()->series();
  PINTLE_ASSIGN_OR_RETURN(has_chosen_, finder_.Choose(capture, *feed_));
  if (!has_chosen_) return absl::OkStatus();
  stands_in_ = MustStandIn(capture);
  revision_at_last_look_ = capture.store.revision;
  const SeriesIndex* const index = finder_.own();
  const bool has_changed = index == nullptr || index->series() != before;
  if (has_changed || IsBaseOutdated()) base_.reset();
  if (has_changed) {
    // A clone needs three looks to learn what it is: the original's, its own, and one to spare. An
    // original with other settings may look less often.
    const bool may_be_slower =
        !options_.lists_for_free && index != nullptr && finder_.HadOtherSettings(capture.origin);
    // Nobody can notice it while it cannot reach the location, so that time does not count.
    const absl::Time joined = index == nullptr ? started_ : clock_.Now();
    next_retention_ = joined + 3 * (may_be_slower ? ArchiverOptions() : options_).look_interval;
  }
  // A clone that leaves the original's series has lost nothing.
  const bool has_left =
      std::ranges::count(finder_.others(), before, &SeriesFinder::Other::series) > 0;
  if (index == nullptr && draft_.oldest && !has_left) lost_since_ = draft_.oldest;
  const FileName* const kept =
      index == nullptr ? nullptr : OldestKeptBase(*index, options_.retention);
  kept_revision_ = kept == nullptr ? 0 : kept->last;
  const bool writes = capture.status.is_leader || stands_in_;
  if (!writes) failures_in_a_row_ = 0;
  if (!writes || index == nullptr) return absl::OkStatus();
  PINTLE_RETURN_IF_ERROR(finder_.CheckOthersFiles(capture, /*max_files=*/IsStarting() ? 2 : 8));
  if (finder_.TakeCorruption()) wanted_base_ = capture.store.revision;
  CheckCurrentBase();
  PlanRetention(capture);
  return absl::OkStatus();
}

void Archiver::PlanRetention(const Capture& capture) {
  const SeriesIndex& index = *finder_.own();
  const absl::Duration stalled = MeasureStall();
  if (clock_.Now() < next_retention_) return;
  const replica::EpochChain& chain = capture.origin.epochs;
  if (const FileName* kept = OldestKeptBase(index, options_.retention, stalled))
    retention_.PlanBefore(*kept, index, chain, finder_.DependentClones(chain), finder_.others());
  // A base of an unverified head's revision gets the same name in each attempt, so the pieces of an
  // earlier one must not be removed while the next one writes them.
  if (!finder_.unverified_head())
    retention_.PlanUnfinishedBases(capture.status.member_id, base_ ? &base_->name() : nullptr,
                                   index);
}

// How long uploads have failed. No segment shows that time, so a full location would stay full.
absl::Duration Archiver::MeasureStall() {
  const SeriesIndex& index = *finder_.own();
  std::string head = PathOf(index.series(), index.Head().value_or(FileName()));
  if (failures_in_a_row_ == 0 || head != stalled_head_) stall_began_ = clock_.Now();
  stalled_head_ = std::move(head);
  return clock_.Now() - stall_began_;
}

// Another member's retention may soon remove the pieces of the base that is under way.
bool Archiver::IsBaseOutdated() const {
  return base_ && options_.retention > absl::ZeroDuration() &&
         std::ranges::any_of(finder_.own()->bases(), [&](const FileName& base) {
           return EndsBefore(base_->name(), base) &&
                  finder_.own()->ProvenAge(base) >= options_.retention;
         });
}

// Unless another member has archived what this one had at its last look. Of two that stand in, the
// one with the higher ID stops.
bool Archiver::MustStandIn(const Capture& capture) const {
  const replica::MemberStatus& own = capture.status;
  if (own.is_leader || !revision_at_last_look_) return false;
  if (finder_.own() == nullptr) return true;
  return std::ranges::none_of(finder_.own()->NewestRevisions(), [&](const auto& newest) {
    const uint64_t writer = newest.first;
    return writer != own.member_id && newest.second >= *revision_at_last_look_ &&
           (!stands_in_ || writer == own.leader_id || writer < own.member_id);
  });
}

void Archiver::CheckCurrentBase() {
  SeriesIndex& index = *finder_.own();
  if (index.bases().empty()) return;
  const FileName current = index.bases().back();
  const absl::Status checked =
      base_check_.Step(index.series(), current, clock_.Now(), /*reads_on=*/!IsStarting());
  // If the location returns no base that this member writes, one more does not help.
  if (checked.ok() ||
      (absl::IsUnavailable(checked) && PathOf(index.series(), current) == written_base_))
    return;
  base::LogWarning("the archive needs a new base: {}", std::string(checked.message()));
  wanted_base_ = std::max(wanted_base_.value_or(0), current.last);
  if (absl::IsDataLoss(checked)) index.Ignore(current);
}

// The wall clock counts only when a base is first seen.
void Archiver::DateCurrentBase(absl::Time now) {
  const SeriesIndex& index = *finder_.own();
  if (index.bases().empty()) return;
  const FileName& current = index.bases().back();
  std::string path = PathOf(index.series(), current);
  if (path == dated_base_) return;
  dated_base_ = std::move(path);
  base_written_ = clock_.Now() - absl::AbsDuration(now - current.time);
}

// An empty segment first, so that the other members recognize the series while its base is written.
absl::Status Archiver::BeginSeries(const Capture& capture) {
  const std::string series = finder_.NameOfNewSeries(capture);
  PINTLE_ASSIGN_OR_RETURN(
      const std::optional<FileName> first,
      segments_.WriteAfter(series, /*directory=*/1, {.last = capture.store.revision}, capture,
                           /*is_wanted=*/true));
  PINTLE_CHECK(first.has_value(), "a current capture always gives the wanted segment");
  finder_.Adopt(series, *first);
  next_idle_segment_ = clock_.Now() + options_.look_interval;
  base::LogInfo("began the series {} in the archive {}", series, options_.location);
  return absl::OkStatus();
}

// The clones and the readers learn which history is the trunk from the next segment.
void Archiver::DefendSeries(const Capture& capture) {
  const replica::EpochChain& chain = capture.origin.epochs;
  const FileName head = finder_.own()->Head().value_or(FileName());
  if (finder_.IsContested(chain)) {
    wants_stamp_ = capture.status.is_leader;
  } else if (finder_.IsContested(chain.Until(head.epoch_number, head.end()))) {
    next_segment_ = next_idle_segment_ = clock_.Now();
  }
}

// Without what has outlived the retention because a clone needs it.
std::vector<Interval> Archiver::Intervals(bool has_planned_base) const {
  if (finder_.own() == nullptr) return {};
  std::vector<Interval> intervals =
      finder_.own()->Intervals(has_planned_base && base_ ? &base_->name() : nullptr);
  std::erase_if(intervals, [&](const Interval& each) { return each.end.last < kept_revision_; });
  return intervals;
}

// A file without an epoch may come from a future that a rolled-back disk has lost. Appending to it
// would mix two histories, so a witness must have verified it, or a complete base have replaced it.
bool Archiver::CanContinue(const Capture& capture, const FileName& end) const {
  if (!segments_.CanContinue(capture, end.last)) return false;
  if (!end.has_epoch()) return finder_.HasVerified(end);
  const std::optional<FileName> head = base_ ? finder_.unverified_head() : std::nullopt;
  return !head || end.last > head->last;
}

// The earliest end that this member can continue, so that it closes a gap if it can.
std::optional<FileName> Archiver::EndToContinue(const Capture& capture) const {
  for (const Interval& interval : Intervals(/*has_planned_base=*/true)) {
    if (CanContinue(capture, interval.end)) return interval.end;
  }
  return std::nullopt;
}

bool Archiver::NeedsBase(const Capture& capture) const {
  // One that segments no longer continue is finished too, or a slow bucket would never get any.
  if (base_) return false;
  if (!EndToContinue(capture)) return true;
  const SeriesIndex& index = *finder_.own();
  // Only the states after a base with an epoch have their exact leases, users and roles.
  if (!index.bases().back().has_epoch()) return true;
  const absl::Duration age = clock_.Now() - base_written_;
  const uint64_t allowed = std::max<uint64_t>(options_.min_bytes_between_bases,
                                              std::max<int64_t>(capture.status.db_size_bytes, 0));
  return wanted_base_ || age >= options_.base_interval ||
         (age >= options_.min_base_interval && index.BytesSinceBase() > allowed);
}

absl::Status Archiver::BeginBase(Capture capture) {
  PINTLE_CHECK(!base_ && capture.is_current, "one base at a time, of a state that is confirmed");
  // A base of an unverified head's own revision leaves no gap, and needs no trust in that file.
  if (const std::optional<FileName> head = finder_.unverified_head()) Rewind(capture, head->last);
  FileName name{.last = capture.store.revision, .writer = capture.status.member_id};
  Contents dated{.origin = capture.origin};
  PINTLE_RETURN_IF_ERROR(AddJournal(capture.store, capture.time, capture.clock, 0, name, dated));
  base_.emplace(files_, finder_.own()->series(), name, std::move(capture), options_.file_bytes,
                std::exchange(damaged_piece_, {}));
  return absl::OkStatus();
}

absl::Status Archiver::ContinueBase() {
  const absl::StatusOr<bool> is_complete = base_->Step();
  if (absl::IsDataLoss(is_complete.status())) damaged_piece_ = base_->cursor();
  // The member has ended the frozen store, or that is corrupt.
  if (absl::IsAborted(is_complete.status()) || absl::IsDataLoss(is_complete.status()))
    base_.reset();
  PINTLE_RETURN_IF_ERROR(is_complete.status());
  feed_->NoteProgress();
  if (!*is_complete) return absl::OkStatus();
  finder_.own()->Add(base_->name());
  written_base_ = PathOf(finder_.own()->series(), base_->name());
  base::LogInfo("archived a base of revision {}", base_->name().last);
  if (base_->name().last >= wanted_base_.value_or(0)) wanted_base_.reset();
  base_.reset();
  return absl::OkStatus();
}

absl::Status Archiver::WriteSegment(const Capture& capture, const FileName& end) {
  SeriesIndex& index = *finder_.own();
  const bool is_wanted = clock_.Now() >= next_idle_segment_;
  next_segment_ = clock_.Now() + options_.segment_interval;
  PINTLE_ASSIGN_OR_RETURN(
      const std::optional<FileName> written,
      segments_.WriteAfter(index.series(), index.OpenDirectory(), end, capture, is_wanted));
  if (!written) return absl::OkStatus();
  next_idle_segment_ = next_segment_ - options_.segment_interval + options_.look_interval;
  PINTLE_CHECK(written->first == end.last + 1, "a segment leaves no hole");
  index.Add(*written);
  feed_->Release(written->last);
  has_backlog_ = written->last < capture.store.revision;
  return absl::OkStatus();
}

// Its failures must not hold up the archive: the credentials may allow no removal.
void Archiver::ContinueRetention() {
  const absl::Status done = retention_.Step();
  if (done.ok() && retention_.has_work()) return;
  draft_.retention_error = std::string(done.message());
  if (done.ok()) return;
  base::LogWarning("cannot remove old files from the archive: {}", draft_.retention_error);
  next_retention_ = clock_.Now() + LongPauseOf(options_);
}

void Archiver::DraftRestorable(const Capture& capture) {
  const std::vector<Interval> intervals = Intervals(/*has_planned_base=*/false);
  std::vector<Gap> gaps = GapsBetween(intervals);
  // The next steps close these.
  std::erase_if(gaps, [&](const Gap& gap) {
    return draft_.error.empty() && std::ranges::any_of(intervals, [&](const Interval& each) {
             return each.end.last == gap.from.revision && CanContinue(capture, each.end);
           });
  });
  draft_.oldest = draft_.newest = std::nullopt;
  if (!intervals.empty()) {
    draft_.oldest = PointOf(intervals.front().base);
    draft_.newest = PointOf(intervals.back().end);
    if (lost_since_) gaps.insert(gaps.begin(), {*lost_since_, *draft_.oldest});
    if (clock_.Now() - lost_ > options_.base_interval) lost_since_.reset();
  } else {
    lost_ = clock_.Now();
  }
  if (gaps.size() > Report::kMaxListed) gaps.erase(gaps.begin(), gaps.end() - Report::kMaxListed);
  if (!gaps.empty() &&
      (draft_.gaps.empty() || gaps.back().to.revision > draft_.gaps.back().to.revision)) {
    base::LogWarning("the archive has a gap: nothing between {} and {} can be restored",
                     TimeText(gaps.back().from.time), TimeText(gaps.back().to.time));
  }
  draft_.gaps = std::move(gaps);
}

void Archiver::Publish(const Capture& capture, const absl::Status& result) {
  if (!result.ok()) {
    ++draft_.failures;
    if (++failures_in_a_row_ % 60 == 1)
      base::LogWarning("cannot update the archive: {}", std::string(result.message()));
    draft_.error = std::string(result.message().substr(0, 500));
  } else if (failures_in_a_row_ == 0 && !std::exchange(draft_.error, {}).empty()) {
    base::LogInfo("the archive works again");
  }
  const SeriesIndex* const index = finder_.own();
  DraftRestorable(capture);
  draft_.others.clear();
  for (const SeriesFinder::Other& other : finder_.others()) {
    if (!other.is_superseded && absl::AbsDuration(capture.time - other.written) < kOthersCountFor &&
        draft_.others.size() < Report::kMaxListed)
      draft_.others.push_back(other.series);
  }
  draft_.series = index == nullptr ? "" : index->series();
  // Before the first write, a directory may not exist, and would pass for a local one.
  const bool is_examined = index != nullptr || !draft_.error.empty();
  draft_.leaves_machine =
      is_examined ? std::optional(files_.bucket().LeavesMachine()) : std::nullopt;
  draft_.is_writing_base = base_.has_value();
  draft_.written_bytes = files_.written_bytes();
  const base::MutexLock lock(mutex_);
  report_ = draft_;
}

Report Archiver::report() const {
  const base::MutexLock lock(mutex_);
  return report_;
}

}  // namespace pintle::server::archive

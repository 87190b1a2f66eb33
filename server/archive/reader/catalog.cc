#include "server/archive/reader/catalog.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/format1.h"
#include "server/archive/reader/leaves.h"

namespace pintle::server::archive {
namespace {

Moment MomentIn(const Series& series, int64_t revision) {
  const auto next = std::ranges::upper_bound(series.bases, revision, {}, &FileName::last);
  PINTLE_CHECK(next != series.bases.begin(), "a moment has a base");
  return {&series, *std::prev(next), revision};
}

// A base of the moment's own revision may have later users and leases. An earlier one of that
// revision is better only if the changes since are recorded, or if the moment is a time.
Moment MomentUntil(const Interval& interval, Moment moment, absl::Time until) {
  const std::vector<FileName>& bases = moment.series->bases;
  auto base = std::ranges::lower_bound(bases, moment.base, EndsBefore);
  while (base->last == moment.revision && base->time > until && EndsBefore(interval.base, *base) &&
         (until != absl::InfinitePast() || RecordsChanges(*std::prev(base))))
    --base;
  PINTLE_CHECK(base->last <= moment.revision, "a replay goes forward from its base");
  moment.base = *base;
  moment.until = until;
  return moment;
}

const Interval* IntervalAtOrBefore(const Series& series, int64_t revision) {
  const Interval* found = nullptr;
  for (const Interval& interval : series.intervals) {
    if (interval.base.last <= revision) found = &interval;
  }
  return found;
}

// The first segment that has `revision`, or else a later one.
const FileName* SegmentFrom(const Series& series, int64_t revision) {
  const FileName* best = nullptr;
  const auto start = [&](const FileName& file) { return std::max(file.first, revision); };
  for (const FileName& segment : series.segments) {
    if (segment.last >= revision && (best == nullptr || start(segment) < start(*best)))
      best = &segment;
  }
  return best;
}

std::string AmbiguityOf(absl::Time time) {
  return TimeText(time) + " is ambiguous, because a member's clock was wrong";
}

using Placements = std::vector<std::pair<const Series*, Placement>>;

bool IsAmbiguous(const Placements& places) {
  const Placement& first = places.front().second;
  return places.size() > 1 || (first.is_doubtful && (!first.low || first.candidates.size() > 1));
}

absl::Status AmbiguousTime(absl::Time time, const Placements& places) {
  std::string text = AmbiguityOf(time) + ". It may mean these states, or one between them:";
  if (!places.front().second.low) text += "\n  one before the archive begins";
  for (const auto& [series, placement] : places) {
    for (const auto& [revision, date] : placement.candidates)
      absl::StrAppend(&text, "\n  ", FlagsFor(*series, revision), " (dated ", TimeText(date), ")");
  }
  return base::WithAdvice(absl::FailedPreconditionError(text),
                          "Choose a revision. `pintle history` shows what each has changed.");
}

absl::Status ShutdownOrWrongClock(absl::Time time, const Series& series, const Placement& place) {
  return base::WithAdvice(absl::FailedPreconditionError(absl::StrCat(
                              TimeText(time), " is ambiguous: either the cluster was down after ",
                              TimeText(place.low_time), ", or its clock was behind until then")),
                          absl::StrCat("If it was down, use ", FlagsFor(series, *place.low),
                                       ". Otherwise, choose a revision with `pintle history`."));
}

absl::Status UndatedWrites(absl::Time time, const Series& series, int64_t revision) {
  return base::WithAdvice(
      absl::FailedPreconditionError(
          absl::StrCat("revisions from ", revision + 1, " on may be older than ", TimeText(time),
                       ": the member that archived them did not know their time")),
      absl::StrCat("Use another member's archive, or choose a revision with `pintle history`. For "
                   "the state before them, use ",
                   FlagsFor(series, revision), ", or add --accept-data-loss."));
}

// Within the series' files.
Moment NearestMoment(const Series& series, int64_t revision) {
  return MomentIn(series, std::clamp(revision, series.bases.front().last, series.last_file().last));
}

}  // namespace

absl::StatusOr<Catalog> Catalog::Open(const ArchiveFiles& files, const std::string& choice) {
  PINTLE_ASSIGN_OR_RETURN(ClusterSeries cluster, FindClusterSeries(files, choice));
  return Catalog(files, std::move(cluster));
}

absl::Status Catalog::Refresh() {
  if (!cluster_.rest.ok()) return absl::OkStatus();  // the last part is an earlier series
  Series& own = cluster_.lineage.back().series;
  PINTLE_RETURN_IF_ERROR(cluster_.listed.List(files_->bucket()));
  PINTLE_ASSIGN_OR_RETURN(std::vector<Series> leaves, SplitIntoLeaves(*files_, cluster_.listed));
  const auto leaf = std::ranges::find_if(leaves, [&](const Series& each) {
    return !each.bases.empty() &&
           (own.epochs().empty() ? each.name == own.name
                                 : Compare(own.epochs(), each.epochs()).is_within());
  });
  if (leaf != leaves.end()) own = std::move(*leaf);
  return absl::OkStatus();
}

absl::Status Catalog::CheckNothingFollows(const Series& series, const FileName& end) const {
  const FileName* const next = SegmentFrom(series, end.last + 1);
  const auto base = std::ranges::upper_bound(series.bases, end.last, {}, &FileName::last);
  const bool has_base = base != series.bases.end();
  if (next == nullptr && !has_base)
    return &series == &this->series() ? cluster_.rest : absl::OkStatus();
  if (next == nullptr || (has_base && base->last < next->first)) {
    return base::WithAdvice(
        absl::DataLossError(absl::StrCat("the archive has a gap between ", PointText(end), " and ",
                                         PointText(*base))),
        kSeeList);
  }
  const std::string path = series.Path(*next);
  const absl::StatusOr<Contents> contents = files_->Read(path);
  const bool is_named = contents.ok() && !contents->previous_path.empty();
  return WithLastState(CorruptFile(is_named ? contents->previous_path : "before " + path,
                                   absl::StrCat("is missing, so revisions ", end.last + 1, " to ",
                                                next->first - 1, " are not there")),
                       series, end.last);
}

absl::Status Catalog::BeginsLater() const {
  return base::WithAdvice(absl::OutOfRangeError("the archive begins with " +
                                                PointText(lineage().front().series.bases.front())),
                          kSeeList);
}

// Why no state at or just after `revision` can be restored.
absl::Status Catalog::NotReached(const Series& series, int64_t revision) const {
  const Interval* const interval = IntervalAtOrBefore(series, revision);
  if (interval == nullptr) return BeginsLater();
  const FileName& end = interval->end;
  PINTLE_RETURN_IF_ERROR(CheckNothingFollows(series, end));
  return base::WithAdvice(absl::OutOfRangeError(absl::StrCat("the series ", series.name,
                                                             " ends with ", PointText(end))),
                          absl::StrCat("For that state, use ", FlagsFor(series, end.last), "."));
}

absl::StatusOr<Moment> Catalog::Find(const When& when) const {
  if (when.revision > lineage().back().last_revision || when.time >= cluster_.until)
    PINTLE_RETURN_IF_ERROR(cluster_.rest);
  if (when.revision) return FindRevision(*when.revision);
  if (when.time) return FindTime(*when.time, when.now, when.accepts_loss);
  PINTLE_RETURN_IF_ERROR(CheckNothingFollows(series(), series().newest()));
  return MomentIn(series(), series().newest().last);
}

absl::StatusOr<std::optional<Moment>> Catalog::FindIn(const Series& series, int64_t revision,
                                                      absl::Time until) const {
  const Interval* const interval = IntervalAtOrBefore(series, revision);
  if (interval != nullptr && revision <= interval->end.last)
    return MomentUntil(*interval, MomentIn(series, revision), until);
  // A later base may have it in its history.
  for (const FileName& name : series.bases) {
    if (name.last < revision) continue;
    const absl::StatusOr<Contents> base = files_->Read(series.Path(name));
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(base.status()));
    if (!base.ok()) {
      files_->Warn(std::string(base.status().message()));
      continue;
    }
    if (base->first_readable > revision) break;
    return Moment{&series, name, revision, until};
  }
  return std::nullopt;
}

absl::StatusOr<Moment> Catalog::FindRevision(int64_t revision) const {
  for (auto each = lineage().rbegin(); each != lineage().rend(); ++each) {
    const absl::Time until =
        revision < each->series.last_file().last ? absl::InfinitePast() : absl::InfiniteFuture();
    PINTLE_ASSIGN_OR_RETURN(std::optional<Moment> moment, FindIn(each->series, revision, until));
    if (!moment && revision < each->series.bases.front().last) continue;
    if (!moment) return NotReached(each->series, revision);
    for (auto earlier = std::next(each); earlier != lineage().rend(); ++earlier) {
      if (earlier->last_revision < revision && revision <= earlier->series.newest().last)
        moment->warning =
            "an earlier timeline has this revision too: " + FlagsFor(earlier->series, revision);
    }
    return *std::move(moment);
  }
  return BeginsLater();
}

// From its beginning on, a time means the later series, unless an earlier one shows a state of
// their common past after that time.
absl::StatusOr<Placements> Catalog::Place(absl::Time time, absl::Time now) const {
  Placements places;
  bool has_begun = false;
  for (auto part = lineage().rbegin(); part != lineage().rend(); ++part) {
    const auto is_later = [&](const FileName& file) {
      const bool has_common_past =
          file.has_records() ? file.first <= part->parallel_from : file.last < part->parallel_from;
      return has_common_past && !file.is_late && file.time - file.error > time + kHarmlessStep &&
             (time > now || file.time <= now + kLongestPause);
    };
    if (has_begun && std::ranges::none_of(part->series.segments, is_later)) continue;
    PINTLE_ASSIGN_OR_RETURN(Placement placement,
                            SearchTime(*files_, part->series, series().epochs(), time, now));
    if (!placement.low && !placement.is_doubtful && !has_begun) continue;
    // Only its marks show that a file which spans the fork has nothing common after that time.
    if (has_begun && placement.low >= part->parallel_from) continue;
    has_begun |= placement.low.has_value();
    places.emplace(places.begin(), &part->series, std::move(placement));
  }
  return places;
}

absl::StatusOr<Moment> Catalog::FindTime(absl::Time time, absl::Time now, bool accepts_loss) const {
  PINTLE_ASSIGN_OR_RETURN(const Placements places, Place(time, now));
  if (places.empty()) return BeginsLater();
  if (IsAmbiguous(places)) return AmbiguousTime(time, places);
  const Series& series = *places.front().first;
  const Placement& place = places.front().second;
  PINTLE_CHECK(place.low.has_value(), "a time that is not ambiguous has a lower bound");
  const int64_t revision = *place.low;
  if (place.may_be_too_new) return ShutdownOrWrongClock(time, series, place);
  if (!place.is_exact()) {
    PINTLE_RETURN_IF_ERROR(WithLastState(place.unreadable, series, revision));
    const Interval* const interval = IntervalAtOrBefore(series, revision);
    const int64_t last = place.high.value_or(std::max(revision + 1, series.last_file().last));
    if (interval == nullptr || interval->end.last < last) return NotReached(series, revision);
    if (!accepts_loss) return UndatedWrites(time, series, revision);
  }
  PINTLE_ASSIGN_OR_RETURN(std::optional<Moment> moment, FindIn(series, revision, time));
  if (!moment) return NotReached(series, revision);
  moment->is_time_doubtful = place.is_doubtful;
  if (place.is_in_pause) {
    moment->warning =
        absl::StrCat("the archive has no times between ", TimeText(place.low_time), " and ",
                     TimeText(place.high_time), "; if a clock jumped then, use a revision");
  }
  return *std::move(moment);
}

absl::StatusOr<Moment> Catalog::FindSince(const When& when) const {
  PINTLE_RETURN_IF_ERROR(cluster_.rest);
  if (!when.time) {
    const int64_t revision = when.revision.value_or(INT64_MAX);
    const auto part =
        std::find_if(lineage().rbegin(), std::prev(lineage().rend()),
                     [&](const auto& each) { return each.series.bases.front().last <= revision; });
    return NearestMoment(part->series, revision);
  }
  PINTLE_ASSIGN_OR_RETURN(const Placements places, Place(*when.time, when.now));
  if (places.empty()) return NearestMoment(lineage().front().series, 0);
  Moment moment = NearestMoment(*places.front().first, places.front().second.low.value_or(0));
  if (IsAmbiguous(places)) {
    moment.warning =
        absl::StrCat(AmbiguityOf(*when.time),
                     ": beginning with the earliest candidate, after revision ", moment.revision,
                     "; the latest is revision ", places.back().second.candidates.rbegin()->first);
  }
  return moment;
}

absl::StatusOr<int64_t> Catalog::LatestRevisionAt(const When& when, int64_t earliest) const {
  const std::vector<Moment> generations = Generations();
  const auto next = std::ranges::find_if(
      generations, [&](const Moment& each) { return each.base.last > earliest; });
  if (next == generations.begin()) return LatestRevisionInCopy(when, earliest, next->base.last);
  const Moment& previous = *std::prev(next);
  if (next != generations.end() && earliest >= previous.revision &&
      (previous.series != next->series ||
       next->series->SegmentsOf(earliest, earliest + 1).empty())) {
    if (!when.time && earliest == previous.revision) return earliest;
    // An original that has gone on beside its copy says nothing about the copy's writes.
    const absl::StatusOr<Moment> found = Find(when);
    const bool is_known = found.ok() && found->series->timeline() == next->series->timeline();
    return is_known ? earliest : next->base.last;
  }
  if (!when.time) return earliest;
  PINTLE_ASSIGN_OR_RETURN(const Placements places, Place(*when.time, when.now));
  if (places.empty() || IsAmbiguous(places)) return earliest;
  const Placement& place = places.front().second;
  return place.low == earliest ? std::max(earliest, place.high.value_or(0)) : earliest;
}

std::vector<Stretch> Catalog::Dropped() const {
  std::vector<Stretch> dropped;
  const auto add = [&](const Series& series, int64_t kept) {
    const int64_t after = std::max(kept, series.bases.front().last);
    if (kept < series.last_file().last)
      dropped.push_back({&series, after, series.last_file().last});
  };
  for (const ClusterSeries::Part& part : lineage()) add(part.series, part.last_revision);
  for (const Series& series : cluster_.replaced) add(series, series.bases.front().last);
  return dropped;
}

absl::Status WithLastState(const absl::Status& fault, const Series& series, int64_t revision) {
  if (!base::AdviceOf(fault).empty()) return fault;
  return base::WithAdvice(fault, absl::StrCat("The last state before it is ",
                                              FlagsFor(series, revision), ". ", kSeeList));
}

std::vector<Moment> Catalog::Generations() const {
  std::vector<Moment> generations;
  for (const auto& [series, last_revision, parallel_from] : lineage()) {
    for (auto base = series.bases.begin(); base != series.bases.end(); ++base) {
      if (base->last > last_revision) break;
      if (!generations.empty())
        generations.back().revision = std::min(generations.back().revision, base->last);
      const int64_t last =
          std::min(IntervalAtOrBefore(series, base->last)->end.last, last_revision);
      generations.push_back(
          {.series = &series, .base = *base, .revision = last, .keeps_base = true});
    }
  }
  return generations;
}

}  // namespace pintle::server::archive

#include "server/archive/reader/catalog.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/time_search.h"

namespace pintle::server::archive {
namespace {

Moment MomentIn(const Series& series, int64_t revision) {
  return {&series,
          *std::prev(std::ranges::upper_bound(series.bases, revision, {}, &FileName::last)),
          revision};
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

absl::Status AmbiguousTime(absl::Time time, const std::vector<StateAtTime>& states) {
  std::string text = AmbiguityOf(time) + ". It may mean these states, or one between them:";
  for (const StateAtTime& state : states) {
    absl::StrAppend(&text, "\n  ",
                    state.series == nullptr ? "one before the archive begins"
                                            : absl::StrCat(FlagsFor(*state.series, state.revision),
                                                           " (dated ", TimeText(state.time), ")"));
  }
  return base::WithAdvice(absl::FailedPreconditionError(text),
                          "Choose a revision. `pintle history` shows what each has changed.");
}

absl::Status ShutdownOrWrongClock(absl::Time time, const StateAtTime& state) {
  return base::WithAdvice(
      absl::FailedPreconditionError(
          absl::StrCat(TimeText(time), " is ambiguous: either the cluster was down after ",
                       TimeText(state.time), ", or its clock was behind until then")),
      absl::StrCat("If it was down, use ", FlagsFor(*state.series, state.revision),
                   ". Otherwise, choose a revision with `pintle history`."));
}

absl::Status UndatedWrites(absl::Time time, const StateAtTime& state) {
  return base::WithAdvice(
      absl::FailedPreconditionError(
          absl::StrCat("revisions from ", state.revision + 1, " on may be older than ",
                       TimeText(time), ": the member that archived them did not know their time")),
      absl::StrCat("Use another member's archive, or choose a revision with `pintle history`. For "
                   "the state before them, use ",
                   FlagsFor(*state.series, state.revision), ", or add --accept-data-loss."));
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

absl::Status Catalog::Refresh() { return ListOwnFiles(*files_, cluster_.lineage.back().series); }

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
absl::Status Catalog::NotReached(const Series& series, int64_t revision, absl::Time time) const {
  const Interval* const interval = IntervalAtOrBefore(series, revision);
  if (interval == nullptr) return BeginsLater();
  const FileName& end = interval->end;
  PINTLE_RETURN_IF_ERROR(CheckNothingFollows(series, end));
  std::string text = absl::StrCat("the series ", series.name, " ends with ", PointText(end));
  if (time <= end.time)
    absl::StrAppend(&text, ", but its files do not prove that state for ", TimeText(time));
  return base::WithAdvice(absl::OutOfRangeError(text),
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

absl::StatusOr<std::optional<Moment>> Catalog::FindIn(const Series& series,
                                                      int64_t revision) const {
  const Interval* const interval = IntervalAtOrBefore(series, revision);
  if (interval != nullptr && revision <= interval->end.last) return MomentIn(series, revision);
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
    return Moment{&series, name, revision};
  }
  return std::nullopt;
}

absl::StatusOr<Moment> Catalog::FindRevision(int64_t revision) const {
  for (auto each = lineage().rbegin(); each != lineage().rend(); ++each) {
    PINTLE_ASSIGN_OR_RETURN(std::optional<Moment> moment, FindIn(each->series, revision));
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

absl::StatusOr<Moment> Catalog::FindTime(absl::Time time, absl::Time now, bool accepts_loss) const {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<StateAtTime> states,
                          SearchTime(*files_, cluster_, time, now));
  if (states.size() > 1) return AmbiguousTime(time, states);
  const StateAtTime& state = states.front();
  if (state.series == nullptr) return BeginsLater();
  const Series& series = *state.series;
  if (!state.is_bounded) {
    PINTLE_RETURN_IF_ERROR(WithLastState(state.unreadable, series, state.revision));
    return NotReached(series, state.revision, time);
  }
  if (state.may_be_too_new) return ShutdownOrWrongClock(time, state);
  PINTLE_ASSIGN_OR_RETURN(std::optional<Moment> moment, FindIn(series, state.revision));
  if (!moment) return NotReached(series, state.revision);
  if (state.may_be_too_old && !accepts_loss) return UndatedWrites(time, state);
  // A later base of the same revision may have later users.
  if (moment->base.last == state.revision) {
    const int64_t first = IntervalAtOrBefore(series, state.revision)->base.last;
    for (const FileName& base : series.bases) {
      if (base.last >= first &&
          (base.last < state.revision || (base.last == state.revision && base.time <= time)))
        moment->base = base;
    }
  }
  moment->until = time;
  moment->warning = state.warning;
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
  PINTLE_ASSIGN_OR_RETURN(const std::vector<StateAtTime> states,
                          SearchTime(*files_, cluster_, *when.time, when.now));
  const StateAtTime& state = states.front();
  Moment moment = NearestMoment(state.series == nullptr ? lineage().front().series : *state.series,
                                state.revision);
  if (states.size() > 1) {
    moment.warning = absl::StrCat(
        AmbiguityOf(*when.time), ": beginning with the earliest candidate, after revision ",
        moment.revision, "; the latest is revision ", states.back().revision);
  }
  return moment;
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
  for (const auto& [series, last_revision, parallel_from, reached] : lineage()) {
    for (auto base = series.bases.begin(); base != series.bases.end(); ++base) {
      if (base->last > last_revision) break;
      int64_t last = std::min(IntervalAtOrBefore(series, base->last)->end.last, last_revision);
      if (std::next(base) != series.bases.end()) last = std::min(last, std::next(base)->last);
      generations.push_back(
          {.series = &series, .base = *base, .revision = last, .keeps_base = true});
    }
  }
  return generations;
}

}  // namespace pintle::server::archive

#include "server/archive/reader/catalog.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/format/lineage.h"
#include "server/archive/format/listing.h"

namespace pintle::server::archive {
namespace {

constexpr char kSeeList[] = "`pintle archive list` shows what can be restored.";

absl::Status NotArchived(const std::string& what) {
  return base::WithAdvice(absl::OutOfRangeError(what), kSeeList);
}

// Another timeline may have the same revision.
std::string FlagsFor(const Series& series, int64_t revision) {
  return absl::StrCat("--series ", series.name, " --at ", revision);
}

std::string PointText(const FileName& file) {
  return absl::StrCat("revision ", file.last, " (", TimeText(file.time), ")");
}

absl::StatusOr<Series> ListOneSeries(Bucket& bucket, const std::string& name) {
  PINTLE_ASSIGN_OR_RETURN(ListedFiles bases, ListBases(bucket, name));
  Series series{.name = name, .bases = std::move(bases.files), .strays = std::move(bases.strays)};
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> hours, ListHours(bucket, name));
  for (const std::string& hour : hours) {
    PINTLE_ASSIGN_OR_RETURN(const ListedFiles listed, ListSegments(bucket, name, hour));
    series.segments.insert(series.segments.end(), listed.files.begin(), listed.files.end());
    series.strays.insert(series.strays.end(), listed.strays.begin(), listed.strays.end());
  }
  std::ranges::sort(series.segments, EndsBefore);
  series.intervals = IntervalsOf(series.bases, SpansOf(series.segments));
  return series;
}

absl::Status SeveralClusters(const std::vector<Series>& all) {
  std::string text = "the archive holds several clusters:";
  for (const Series& series : all)
    absl::StrAppend(&text, "\n  ", series.name, ", up to ", PointText(series.newest()));
  return base::WithAdvice(absl::FailedPreconditionError(text), "Choose one with --series.");
}

absl::StatusOr<size_t> IndexOfChoice(const std::vector<Series>& all, const std::string& choice) {
  if (choice.empty()) return all.size() - 1;
  const auto matches = [&](const Series& each) {
    return each.name == choice || each.name.starts_with(choice + "-");
  };
  const auto count = std::ranges::count_if(all, matches);
  if (count == 0) return NotArchived(absl::StrCat("the archive has no series ", choice));
  if (count > 1) return SeveralClusters(all);
  return std::ranges::find_if(all, matches) - all.begin();
}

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

}  // namespace

absl::StatusOr<std::vector<Series>> ListArchive(Bucket& bucket) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListSeries(bucket));
  std::vector<Series> all;
  for (const std::string& name : names) {
    PINTLE_ASSIGN_OR_RETURN(Series series, ListOneSeries(bucket, name));
    if (!series.intervals.empty() || !series.segments.empty()) all.push_back(std::move(series));
  }
  std::ranges::sort(all, {}, [](const Series& each) { return each.newest().time; });
  if (!all.empty()) return all;
  return absl::NotFoundError("there is no archive at this location");
}

absl::StatusOr<Catalog> Catalog::Open(const ArchiveFiles& files, const std::string& choice) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<Series> all, ListArchive(files.bucket()));
  PINTLE_ASSIGN_OR_RETURN(const size_t chosen, IndexOfChoice(all, choice));
  const Series& own = all[chosen];
  if (own.intervals.empty()) {
    return base::WithAdvice(
        absl::DataLossError(absl::StrCat("the archive has no base in ", BaseDirectory(own.name),
                                         ": it is missing, or is still being written")),
        absl::StrCat("--series chooses an earlier series. ", kSeeList));
  }
  Catalog catalog(files);
  PINTLE_ASSIGN_OR_RETURN(const Origin origin, catalog.ReadOrigin(own));
  catalog.lineage_.push_back({own});
  catalog.AddAncestors(all, origin.timeline);
  // An empty cluster that was started by mistake must not hide the one that was lost.
  for (const Series& other : all) {
    if (!choice.empty() || &other == &own || other.intervals.empty()) continue;
    const uint64_t cluster_id = catalog.ReadOrigin(other).value_or(Origin()).cluster_id;
    const uint64_t timeline = *TimelineOfSeries(other.name);
    const auto is_of_it = [&](const Series& each) {
      return !each.intervals.empty() && TimelineOfSeries(each.name) == timeline;
    };
    if (std::ranges::count_if(all, is_of_it) > 1 ||
        !Supersedes(origin, timeline, cluster_id, other.newest().time))
      return SeveralClusters(all);
  }
  return catalog;
}

// A corrupt file must not keep earlier states from being restored.
absl::StatusOr<Origin> Catalog::ReadOrigin(const Series& series) const {
  absl::Status failure;
  for (const FileName& file : {series.bases.back(), series.newest(), series.bases.front()}) {
    absl::StatusOr<Contents> contents = files_->Read(PathOf(series.name, file));
    if (contents.ok()) return std::move(contents->origin);
    failure.Update(contents.status());
  }
  return failure;
}

// Several series of one timeline are told apart by the revision at which it was left.
void Catalog::AddAncestors(const std::vector<Series>& all, const replica::Timeline& timeline) {
  for (const replica::Timeline::Ancestor& ancestor : timeline.ancestors) {
    std::vector<const Series*> found;
    for (const Series& series : all) {
      if (!series.intervals.empty() && TimelineOfSeries(series.name) == ancestor.id)
        found.push_back(&series);
    }
    if (found.size() > 1)
      std::erase_if(
          found, [&](const Series* each) { return each->newest().last < ancestor.last_revision; });
    if (found.size() == 1) lineage_.push_front({*found.front(), ancestor.last_revision});
  }
}

absl::Status Catalog::CheckNothingFollows(const Series& series, const FileName& end) const {
  const FileName* const next = SegmentFrom(series, end.last + 1);
  const auto base = std::ranges::upper_bound(series.bases, end.last, {}, &FileName::last);
  const bool has_base = base != series.bases.end();
  if (next == nullptr && !has_base) return absl::OkStatus();
  if (next == nullptr || (has_base && base->last < next->first)) {
    return base::WithAdvice(
        absl::DataLossError(absl::StrCat("the archive has a gap between ", PointText(end), " and ",
                                         PointText(*base))),
        kSeeList);
  }
  const std::string path = PathOf(series.name, *next);
  const absl::StatusOr<Contents> contents = files_->Read(path);
  const bool is_named = contents.ok() && !contents->previous_path.empty();
  return base::WithAdvice(
      CorruptFile(is_named ? contents->previous_path : "before " + path,
                  absl::StrCat("is missing, so revisions ", end.last + 1, " to ", next->first - 1,
                               " are not there")),
      absl::StrCat("The last state before it is ", FlagsFor(series, end.last), ". ", kSeeList));
}

absl::StatusOr<Moment> Catalog::Find(const When& when) const {
  if (when.revision) return FindRevision(*when.revision);
  if (!when.time) {
    PINTLE_RETURN_IF_ERROR(CheckNothingFollows(series(), series().newest()));
    return MomentIn(series(), series().newest().last);
  }
  for (auto each = lineage_.rbegin(); each != lineage_.rend(); ++each) {
    if (each->series.intervals.front().base.time <= *when.time)
      return FindTime(each->series, *when.time);
  }
  return NotArchived("the archive begins with " + PointText(lineage_.front().series.bases.front()));
}

absl::StatusOr<Moment> Catalog::FindRevision(int64_t revision) const {
  for (auto each = lineage_.rbegin(); each != lineage_.rend(); ++each) {
    const Series& series = each->series;
    const Interval* const interval = IntervalAtOrBefore(series, revision);
    if (interval != nullptr && revision <= interval->end.last) {
      Moment moment = MomentIn(series, revision);
      for (auto earlier = std::next(each); earlier != lineage_.rend(); ++earlier) {
        if (earlier->last_revision < revision && revision <= earlier->series.newest().last)
          moment.warning =
              "an earlier timeline has this revision too: " + FlagsFor(earlier->series, revision);
      }
      return moment;
    }
    // The next base may have it in its history.
    const auto next = std::ranges::upper_bound(series.bases, revision, {}, &FileName::last);
    if (next != series.bases.end()) {
      PINTLE_ASSIGN_OR_RETURN(const Contents base, files_->Read(PathOf(series.name, *next)));
      if (base.first_readable <= revision) return Moment{&series, *next, revision};
    }
    if (interval == nullptr) continue;
    PINTLE_RETURN_IF_ERROR(CheckNothingFollows(series, interval->end));
    return NotArchived(
        absl::StrCat("the series ", series.name, " ends with ", PointText(interval->end)));
  }
  return NotArchived("the archive begins with " + PointText(lineage_.front().series.bases.front()));
}

absl::StatusOr<Moment> Catalog::FindTime(const Series& series, absl::Time time) const {
  int64_t revision = series.bases.front().last;
  bool is_unchanged = false;  // a later file has the same revision
  for (const std::vector<FileName>* files : {&series.bases, &series.segments}) {
    for (const FileName& file : *files)
      revision = file.time <= time ? std::max(revision, file.last) : revision;
  }
  for (const std::vector<FileName>* files : {&series.bases, &series.segments}) {
    for (const FileName& file : *files) is_unchanged |= file.last == revision && file.time >= time;
  }
  const FileName& end = IntervalAtOrBefore(series, revision)->end;
  if (revision > end.last || (revision == end.last && !is_unchanged)) {
    PINTLE_RETURN_IF_ERROR(CheckNothingFollows(series, end));
    return base::WithAdvice(absl::OutOfRangeError(absl::StrCat("the series ", series.name,
                                                               " ends with ", PointText(end))),
                            absl::StrCat("For that state, use ", FlagsFor(series, end.last), "."));
  }
  std::string warning;
  if (!is_unchanged) {
    PINTLE_ASSIGN_OR_RETURN(const Contents next,
                            files_->Read(PathOf(series.name, *SegmentFrom(series, revision + 1))));
    for (const replica::TimeMark& mark : next.marks) {
      if (mark.revision <= revision) continue;
      if (mark.time > time && mark.is_late) {
        warning = absl::StrCat("revisions ", revision + 1, " to ", mark.revision,
                               " are left out, but may be older than ", TimeText(time),
                               ": the member that archived them did not know their time");
      }
      if (mark.time > time) break;
      revision = mark.revision;
    }
  }
  Moment moment = MomentIn(series, revision);
  // A later base of the same revision may have later users.
  for (const FileName& base : series.bases) {
    if (base.time <= time && base.last <= revision) moment.base = base;
  }
  moment.until = time;
  moment.warning = std::move(warning);
  return moment;
}

std::vector<Moment> Catalog::Generations() const {
  std::vector<Moment> generations;
  for (const auto& [series, last_revision] : lineage_) {
    for (auto base = series.bases.begin(); base != series.bases.end(); ++base) {
      if (base->last > last_revision) break;
      int64_t last = std::min(IntervalAtOrBefore(series, base->last)->end.last, last_revision);
      if (std::next(base) != series.bases.end()) last = std::min(last, std::next(base)->last);
      generations.push_back({&series, *base, last});
    }
  }
  return generations;
}

}  // namespace pintle::server::archive

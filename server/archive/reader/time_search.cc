#include "server/archive/reader/time_search.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <span>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "server/archive/format/envelope.h"
#include "server/archive/reader/wrong_clocks.h"

namespace pintle::server::archive {
namespace {

// From a file's name, or from one of its marks.
struct ClockReading {
  size_t part = 0;  // of the lineage
  int64_t revision = 0;
  absl::Time time;
  const FileName* file = nullptr;
  bool is_mark = false;
  bool is_late = false;

  // A revision is written, then archived, and then the cluster may be idle.
  bool operator<(const ClockReading& other) const { return Order() < other.Order(); }
  std::tuple<size_t, int64_t, bool, bool, absl::Time> Order() const {
    return {part, revision, !is_mark, !file->has_records(), time};
  }
};

bool HasGap(const Series& series, int64_t after, int64_t last) {
  for (const FileName& file : series.SegmentsOf(after, last)) {
    if (file.first > after + 1) return true;
    after = std::max(after, file.last);
  }
  return after < last;
}

class TimeSearch {
 public:
  TimeSearch(const ArchiveFiles& files, const ClusterSeries& cluster, absl::Time time)
      : files_(files), parts_(cluster.lineage), time_(time) {
    for (size_t part = 0; part < parts_.size(); ++part) {
      const Series& series = parts_[part].series;
      for (const std::vector<FileName>* names : {&series.segments, &series.bases}) {
        for (const FileName& file : *names) Add({part, file.last, file.time, &file});
      }
    }
    std::stable_sort(readings_.begin(), readings_.end());
  }

  absl::StatusOr<std::vector<StateAtTime>> Run(absl::Time now) {
    constexpr size_t kMaxOpenedFiles = 100;
    while (true) {
      const TimePlaces places = PlaceTime(Times(), time_, now);
      std::vector<ClockReading> around;
      for (const size_t count : places.counts) AddFilesAround(count, around);
      std::erase_if(around, [&](const ClockReading& each) { return opened_.contains(each.file); });
      if (around.empty() || opened_.size() >= kMaxOpenedFiles) return StatesOf(places);
      for (const ClockReading& each : around) PINTLE_RETURN_IF_ERROR(Open(each.part, *each.file));
    }
  }

 private:
  void Add(const ClockReading& reading) {
    // From its beginning on, a time means the next timeline's state.
    if (reading.revision >= parts_[reading.part].parallel_from) {
      const absl::Time replaced = BeginningOfNextTimeline(reading.part);
      if (time_ >= replaced && reading.time > replaced) return;
    }
    readings_.push_back(reading);
  }

  absl::Time BeginningOfNextTimeline(size_t part) const {
    for (const ClusterSeries::Part& later : std::span(parts_).subspan(part + 1)) {
      const Series& series = later.series;
      if (TimelineOfSeries(series.name) == TimelineOfSeries(parts_[part].series.name)) continue;
      const absl::Time base = series.bases.front().time;
      return series.segments.empty() ? base : std::min(base, series.segments.front().time);
    }
    return absl::InfiniteFuture();
  }

  // A late reading is only an upper bound, so earlier times after it are no sign of a wrong clock.
  std::vector<absl::Time> Times() {
    // Nor does it show that a revision has lasted.
    const ClockReading* reached = nullptr;
    for (ClockReading& each : readings_) {
      if (each.time <= time_) {
        reached = &each;
      } else if (each.is_late && reached != nullptr && reached->part == each.part &&
                 reached->revision == each.revision) {
        each.file = nullptr;
      }
    }
    absl::Time earliest = absl::InfiniteFuture();
    for (auto each = readings_.rbegin(); each != readings_.rend(); ++each) {
      if (each->is_late && each->time > earliest) {
        if (earliest <= time_ && each->time > time_) each->file = nullptr;
        // Among the readings of a clock that was ahead, it must not come to look right.
        const bool is_ahead =
            std::min(each->time, std::prev(each)->time) > earliest + kLongestPause;
        if (earliest > time_ && !is_ahead) each->time = earliest;
      }
      earliest = std::min(earliest, each->time);
    }
    std::erase_if(readings_, [](const ClockReading& each) { return each.file == nullptr; });
    std::vector<absl::Time> times;
    times.reserve(readings_.size());
    for (const ClockReading& reading : readings_) times.push_back(reading.time);
    return times;
  }

  // The segments that have the next revision, or a later one up to `through`.
  std::vector<const FileName*> Successors(const ClockReading& reading, int64_t through = 0) const {
    std::vector<const FileName*> found;
    for (const FileName& file : parts_[reading.part].series.segments) {
      if (file.has_records() && file.first <= std::max(reading.revision + 1, through) &&
          reading.revision < file.last)
        found.push_back(&file);
    }
    return found;
  }

  void AddFilesAround(size_t count, std::vector<ClockReading>& around) const {
    if (count < readings_.size()) around.push_back(readings_[count]);
    if (count == 0) return;
    const ClockReading& last = readings_[count - 1];
    around.push_back(last);
    for (const FileName* file : Successors(last, LastUndatedRevision(count)))
      around.push_back({.part = last.part, .file = file});
  }

  // A late mark does not show that its revision is too new: another member's segment may have an
  // exact mark for it, or for a later one. Returns the last revision that may be old enough: the
  // search ends before an exact mark, and with an idle or unopened segment.
  int64_t LastUndatedRevision(size_t count) const {
    int64_t revision = 0;
    for (const ClockReading& next : std::span(readings_).subspan(count)) {
      if (next.part != readings_[count - 1].part) break;
      if (next.file->is_base()) continue;
      if (next.is_mark && !next.is_late) return std::max(revision, next.file->first - 1);
      revision = next.revision;
      if (!next.is_mark && (!next.file->has_records() || !opened_.contains(next.file))) break;
    }
    return revision;
  }

  absl::Status Open(size_t part, const FileName& file) {
    if (opened_.contains(&file)) return absl::OkStatus();
    const absl::StatusOr<Contents> contents = files_.Read(parts_[part].series.Path(file));
    if (!contents.ok()) opened_[&file] = contents.status();
    const auto forget_name = [&] {
      std::erase_if(readings_, [&](const ClockReading& each) { return each.file == &file; });
    };
    if (IsForeignFile(contents.status())) forget_name();
    if (!contents.ok()) return FailureOfLocation(contents.status());
    std::vector<replica::TimeMark> marks = contents->marks;
    std::erase_if(marks, [&](const replica::TimeMark& mark) {
      return mark.revision < file.first || mark.revision > file.last;
    });
    opened_[&file] = marks;
    // Such a name only repeats the highest mark, which need not be the last.
    if (std::ranges::count(marks, file.time, &replica::TimeMark::time) > 0 &&
        marks.back().revision == file.last)
      forget_name();
    const ptrdiff_t sorted = std::ssize(readings_);
    for (const replica::TimeMark& mark : marks)
      Add({part, mark.revision, mark.time, &file, /*is_mark=*/true, mark.is_late});
    std::stable_sort(readings_.begin() + sorted, readings_.end());
    std::inplace_merge(readings_.begin(), readings_.begin() + sorted, readings_.end());
    return absl::OkStatus();
  }

  // Whether the store had left the revision of `last` by then. A copy of that revision or of an
  // earlier one does not show it, since the original may have stayed idle beside it.
  bool Succeeds(const ClockReading& newer, const ClockReading& last) const {
    const ClusterSeries::Part& part = parts_[last.part];
    return TimelineOfSeries(parts_[newer.part].series.name) == TimelineOfSeries(part.series.name) ||
           last.revision < std::max(part.parallel_from, part.last_revision);
  }

  // When a series outside the lineage first shows a later revision. A file from before `last` has
  // writes that a rollback dropped.
  absl::Time LeftElsewhere(const ClockReading& last) const {
    absl::Time time = absl::InfiniteFuture();
    for (const Point& point : parts_[last.part].reached) {
      if (point.revision > last.revision && point.time >= last.time)
        time = std::min(time, point.time);
    }
    return time;
  }

  // Whether a later reading shows the store still at the same revision. A mark does not.
  bool IsIdleAfter(size_t count) const {
    const ClockReading& last = readings_[count - 1];
    const auto& all = parts_[last.part].series.segments;
    const std::span segments(std::ranges::lower_bound(all, last.revision, {}, &FileName::last),
                             std::ranges::upper_bound(all, last.revision, {}, &FileName::last));
    const auto rest = std::span(readings_).subspan(count);
    const auto newer = std::ranges::find_if(rest, [&](const ClockReading& each) {
      return each.part != last.part || each.revision != last.revision;
    });
    absl::Time end = LeftElsewhere(last);
    if (newer != rest.end() && newer->time >= time_ && Succeeds(*newer, last))
      end = std::min(end, newer->time);
    for (const ClockReading& next : std::span(rest.begin(), newer)) {
      if (next.time > end) continue;  // its clock was ahead
      const auto opened = opened_.find(next.file);
      const bool may_be_mark = next.is_mark || (next.file->has_records() &&
                                                (opened == opened_.end() || !opened->second.ok()));
      // A base of a past revision takes its time from that revision's segment.
      const bool is_borrowed =
          next.file->is_base() &&
          std::ranges::count(segments, next.time - absl::Milliseconds(1), &FileName::time) > 0;
      if (next.time >= time_ && !may_be_mark && !is_borrowed) return true;
    }
    return false;
  }

  StateAtTime StateAfter(size_t count) const {
    if (count == 0) return {};
    const ClockReading& last = readings_[count - 1];
    StateAtTime state{&parts_[last.part].series, last.revision, last.time, IsIdleAfter(count)};
    if (state.is_bounded || LeftElsewhere(last) + kHarmlessStep < time_) return state;
    state.is_bounded = last.time == time_;
    absl::Time exact = absl::InfiniteFuture();  // of the next revision
    absl::Time late = absl::InfiniteFuture();
    for (const FileName* file : Successors(last)) {
      const auto opened = opened_.find(file);
      if (opened == opened_.end()) continue;
      state.unreadable.Update(opened->second.status());
      if (!opened->second.ok()) continue;
      state.is_bounded = true;
      const auto mark = std::ranges::upper_bound(*opened->second, last.revision, {},
                                                 &replica::TimeMark::revision);
      if (mark == opened->second->end()) return state;
      absl::Time& earliest = mark->is_late ? late : exact;
      earliest = std::min(earliest, mark->time);
    }
    // An exact time far beyond an upper bound is from a clock that was ahead.
    if (exact <= late + kLongestPause) return state;
    // A lost file may have had the exact time.
    const int64_t undated = LastUndatedRevision(count);
    for (const FileName* file : Successors(last, undated)) {
      if (const auto opened = opened_.find(file); opened != opened_.end())
        state.unreadable.Update(opened->second.status());
    }
    state.is_bounded = last.time == time_ ||
                       (state.unreadable.ok() && !HasGap(*state.series, last.revision, undated));
    state.may_be_too_old = true;
    return state;
  }

  // A first start with a clock that is behind leaves the same files as a shutdown. It is the
  // likelier cause of a pause that is longer than all before it. Those files then belong at the
  // pause's end.
  bool MayHaveBegunBehind(size_t count) const {
    const ClockReading& last = readings_[count - 1];
    const absl::Duration before = last.time - readings_.front().time;
    const absl::Time resumed = readings_[count].time;
    const auto written = std::ranges::find(readings_, last.revision, &ClockReading::revision);
    if (resumed - time_ <= last.time - written->time) return false;  // after the write either way
    return readings_.front().revision < last.revision && resumed - last.time > before &&
           resumed - time_ <= before + kLongestPause;
  }

  std::vector<StateAtTime> StatesOf(const TimePlaces& places) const {
    std::vector<StateAtTime> states;
    for (const size_t count : places.counts) {
      const StateAtTime state = StateAfter(count);
      if (states.empty() || states.back().series != state.series ||
          states.back().revision != state.revision)
        states.push_back(state);
    }
    std::string& warning = states.front().warning;
    const size_t count = *places.counts.begin();
    if (places.is_contradicted) {
      warning = absl::StrCat("a wrong clock has dated some of the archive's files; without those, ",
                             TimeText(time_), " means revision ", states.front().revision);
    } else if (count > 0 && count < readings_.size() &&
               readings_[count].time - readings_[count - 1].time > kLongestPause) {
      warning = absl::StrCat(
          "the archive has no times between ", TimeText(readings_[count - 1].time), " and ",
          TimeText(readings_[count].time), "; if a clock jumped then, use a revision");
      states.front().may_be_too_new = MayHaveBegunBehind(count);
    }
    return states;
  }

  const ArchiveFiles& files_;
  const std::vector<ClusterSeries::Part>& parts_;
  const absl::Time time_;
  std::vector<ClockReading> readings_;  // sorted
  std::map<const FileName*, absl::StatusOr<std::vector<replica::TimeMark>>> opened_;
};

}  // namespace

absl::StatusOr<std::vector<StateAtTime>> SearchTime(const ArchiveFiles& files,
                                                    const ClusterSeries& cluster, absl::Time time,
                                                    absl::Time now) {
  return TimeSearch(files, cluster, time).Run(now);
}

}  // namespace pintle::server::archive

#include "server/archive/reader/time_search.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <tuple>

#include "base/check.h"
#include "base/status_macros.h"
#include "server/archive/reader/format1.h"

namespace pintle::server::archive {
namespace {

struct DatedReading : Reading {
  absl::Time corrected{};  // by the last offset of its epoch's clock
  absl::Time earliest{};
  absl::Time latest{};
  bool is_doubtful = false;

  bool has_offset() const { return epoch_number != 0 && !is_late; }
  bool SharesEpochWith(const Reading& other) const {
    return epoch_number != 0 && epoch_number == other.epoch_number;
  }
};

// Elapsed time never jumps, so a change of `time - elapsed` within an epoch is a step of the clock.
// A time that the clocks disagreed on takes the offset of one that they agreed on.
void CorrectSteps(std::vector<DatedReading>& readings) {
  constexpr int kMaxDriftDivisor = 2000;  // NTP slews a clock by at most 500 ppm
  struct Anchor {
    const DatedReading* reading = nullptr;
    absl::Duration steps{};  // from there to the end of the epoch
  };
  std::map<uint64_t, Anchor> anchors;
  for (const DatedReading& each : readings) {
    if (each.has_offset() && each.error == absl::ZeroDuration())
      anchors[each.epoch_number] = {&each};
  }
  for (auto each = readings.rbegin(); each != readings.rend(); ++each) {
    each->corrected = each->time;
    const auto found = anchors.find(each->epoch_number);
    if (!each->has_offset() || found == anchors.end()) continue;
    Anchor& anchor = found->second;
    const absl::Duration between = anchor.reading->elapsed - each->elapsed;
    const absl::Duration step = anchor.reading->time - between - each->time;
    if (each->error > absl::ZeroDuration()) {
      each->time += step;
      each->error = absl::ZeroDuration();
    } else {
      if (absl::AbsDuration(step) > kHarmlessStep + between / kMaxDriftDivisor)
        anchor.steps += step;
      anchor.reading = &*each;
    }
    each->corrected = each->time;
    if (absl::AbsDuration(anchor.steps) > kHarmlessStep) each->corrected += anchor.steps;
  }
}

void SetInterval(DatedReading& reading, absl::Time future) {
  std::tie(reading.earliest, reading.latest) = std::minmax(reading.time, reading.corrected);
  if (reading.latest > future) {  // that one cannot be right, so its epoch explains no step
    reading.latest = reading.earliest;
    reading.epoch_number = 0;
  }
  reading.earliest -= reading.error;
  reading.latest += reading.error;
  if (reading.earliest > future)
    std::tie(reading.earliest, reading.latest) = std::pair(absl::InfinitePast(), future);
  reading.is_doubtful = reading.earliest < reading.latest;
  if (reading.is_late) reading.earliest = absl::InfinitePast();
}

// If time goes back from one epoch to the next, the clock was ahead before or behind afterwards.
// Nothing says which, so the earlier readings lose their lower bound, and the later their upper.
void WidenContradictions(std::vector<DatedReading>& readings) {
  std::vector<absl::Time> reached(readings.size(), absl::InfinitePast());  // by earlier epochs
  absl::Time bound = absl::InfinitePast();
  for (size_t i = 1; i < readings.size(); ++i) {
    bound = std::max(bound, readings[i - 1].earliest);
    reached[i] = readings[i].SharesEpochWith(readings[i - 1]) ? reached[i - 1] : bound;
  }
  absl::Time limit = absl::InfiniteFuture();  // by later epochs
  bound = absl::InfiniteFuture();
  for (size_t i = readings.size(); i-- > 0;) {
    DatedReading& each = readings[i];
    if (i + 1 < readings.size() && !each.SharesEpochWith(readings[i + 1])) limit = bound;
    bound = std::min(bound, each.latest);
    const bool may_be_ahead = each.earliest > limit + kHarmlessStep;
    const bool may_be_behind = each.latest < reached[i] - kHarmlessStep;
    if (may_be_ahead) each.earliest = absl::InfinitePast();
    if (may_be_behind) each.latest = absl::InfiniteFuture();
    each.is_doubtful |= may_be_ahead || may_be_behind;
  }
}

// A clock that is wrong for longer than its error contradicts only some readings. A jump forward of
// the size of the step back shows where it became wrong, or right again.
void WidenToMatchingJumps(std::vector<DatedReading>& readings) {
  std::map<size_t, absl::Duration> jumps;  // to the reading with that index, in either direction
  const DatedReading* previous = nullptr;
  for (size_t i = 0; i < readings.size(); ++i) {
    const DatedReading& each = readings[i];
    if (each.is_late || each.error > absl::ZeroDuration()) continue;
    if (previous != nullptr && !each.SharesEpochWith(*previous)) {
      const absl::Duration jump = each.corrected - previous->corrected;
      // Without an elapsed time, a smaller one may be the pause between two files.
      if (absl::AbsDuration(jump) > (each.has_offset() ? kHarmlessStep : kLongestPause))
        jumps[i] = jump;
    } else if (previous != nullptr && each.corrected == each.time &&
               previous->corrected != previous->time) {
      jumps[i] = previous->corrected - previous->time;  // a step that its epoch does not undo
    }
    previous = &each;
  }
  for (auto step = jumps.begin(); step != jumps.end(); ++step) {
    if (step->second > absl::ZeroDuration()) continue;
    const auto matches = [&](const auto& jump) {
      const absl::Duration pauses = jump.second + step->second;
      return pauses >= step->second / 10 && pauses <= kLongestPause;
    };
    const auto before = std::find_if(std::make_reverse_iterator(step), jumps.rend(), matches);
    const auto after = std::find_if(step, jumps.end(), matches);
    const size_t end = after == jumps.end() ? step->first : after->first;
    for (size_t i = before == jumps.rend() ? step->first : before->first; i < end; ++i) {
      if (i < step->first) readings[i].earliest -= before->second;
      if (i >= step->first) readings[i].latest += after->second;
      readings[i].is_doubtful = true;
    }
  }
}

// A step that its epoch does not undo may have spoiled a right clock. So an earlier offset counts
// for the times that it has shown, for those that the step has skipped, and for a while after it.
void WidenAfterLastingSteps(std::vector<DatedReading>& readings, absl::Time time) {
  std::map<uint64_t, bool> is_undone;  // by epoch: its first offset is also its last
  absl::Duration ahead;                // how far the later readings may be
  absl::Duration behind;
  for (size_t i = 1; i < readings.size(); ++i) {
    const DatedReading& last = readings[i - 1];
    DatedReading& each = readings[i];
    const absl::Duration step = last.corrected - last.time;
    if (last.has_offset() && last.SharesEpochWith(each) &&
        !is_undone.emplace(last.epoch_number, step == absl::ZeroDuration()).first->second) {
      absl::Time until = last.time + (each.elapsed - last.elapsed);
      if (each.corrected - each.time != step) until = std::max(until + kLongestPause, each.time);
      if (last.time <= time && time < until) {
        ahead = std::max(ahead, step);
        behind = std::max(behind, -step);
      }
    }
    if (ahead + behind == absl::ZeroDuration()) continue;
    each.earliest = std::min(each.earliest, each.corrected - ahead);
    each.latest = std::max(each.latest, each.corrected + behind);
    each.is_doubtful = true;
  }
}

// A first start with a clock that is behind leaves the same files as a shutdown. It is the likelier
// cause of a pause that is longer than all before it. Those files then belong at the pause's end.
void NotePause(const DatedReading& first, const DatedReading& before, const DatedReading& after,
               absl::Time written, absl::Time time, Placement& placement) {
  const absl::Duration pause = after.earliest - before.latest;
  if (pause <= kLongestPause || after.SharesEpochWith(before)) return;
  placement.is_in_pause = true;
  placement.may_be_too_new = first.revision < before.revision &&
                             pause > before.latest - first.time && time - pause < written &&
                             time - pause >= first.time - kLongestPause;
}

void AddCandidates(const std::vector<DatedReading>& readings, absl::Time time,
                   Placement& placement) {
  constexpr size_t kMaxCandidates = 10;
  const int64_t low = placement.low.value_or(readings.front().revision);
  const int64_t high = placement.high.value_or(readings.back().revision);
  for (size_t i = 0; i < readings.size(); ++i) {
    const DatedReading& each = readings[i];
    if (each.revision < low || each.revision > high) continue;
    placement.is_doubtful |= each.is_doubtful && each.earliest <= time && time <= each.latest;
    const DatedReading& next = readings[std::min(i + 1, readings.size() - 1)];
    const bool is_shown = (each.time <= time && time < next.time) ||
                          (each.corrected <= time && time < next.corrected);
    if (each.revision == low || each.revision == high ||
        (is_shown && placement.candidates.size() < kMaxCandidates))
      placement.candidates.emplace(each.revision, each.time);
  }
}

// An idle original goes on writing files of the state at which a clone has forked from it.
Reading ReadingOfName(const FileName& file, const replica::EpochChain& chain) {
  const replica::Epoch* const next = chain.Find(file.epoch_number + 1);
  const bool is_after_fork = next != nullptr && next->reason == replica::Epoch::Reason::kElection &&
                             next->parent_end == file.end() && next->began < file.time;
  return {file.last,         file.time,    file.is_late || is_after_fork,
          file.epoch_number, file.elapsed, file.error};
}

// A mark dates a step from one revision to another, so the store was at both then.
void AddOpenedFile(const FileName& file, const absl::StatusOr<Contents>& contents,
                   const replica::EpochChain& chain, std::vector<Reading>& readings) {
  if (IsForeignFile(contents.status())) return;
  if (const NamedTime named = WeighNamedTime(file, contents); named != NamedTime::kNothing) {
    readings.push_back(ReadingOfName(file, chain));
    readings.back().is_late |= named == NamedTime::kUpperBound;
  }
  if (!contents.ok()) return;
  int64_t previous = file.first - 1;
  for (Reading mark : contents->marks) {
    if (mark.revision <= previous || mark.revision > file.last) continue;
    if (mark.is_late) mark.epoch_number = file.epoch_number;
    readings.push_back(mark);
    std::swap(mark.revision, previous);
    if (!mark.is_late) readings.push_back(mark);
  }
}

// Whether the file's contents may narrow the bounds. The name of an idle one usually says all.
bool MayDecide(const FileName& file, const Placement& placement) {
  const auto candidate = placement.candidates.lower_bound(file.first - 1);
  const bool is_near = candidate != placement.candidates.end() && candidate->first <= file.last;
  return (is_near && file.has_records()) ||
         MayHaveFalseBound(file, placement.low_time, placement.high_time, is_near);
}

}  // namespace

Placement PlaceTime(std::vector<Reading> unsorted, absl::Time time, absl::Time now) {
  if (unsorted.empty()) return {};
  std::ranges::sort(unsorted, {}, [](const Reading& each) {
    return std::tie(each.revision, each.epoch_number, each.elapsed, each.time);
  });
  std::vector<DatedReading> readings;
  readings.reserve(unsorted.size());
  for (const Reading& each : unsorted) readings.push_back({each});
  CorrectSteps(readings);
  // If the time itself lies in the future, the reader's own clock may be behind.
  const absl::Time future = time > now ? absl::InfiniteFuture() : now + kLongestPause;
  for (DatedReading& each : readings) SetInterval(each, future);
  WidenContradictions(readings);
  WidenToMatchingJumps(readings);
  WidenAfterLastingSteps(readings, time);

  const auto before = std::find_if(readings.rbegin(), readings.rend(),
                                   [&](const auto& each) { return each.latest <= time; });
  const auto after =
      std::ranges::find_if(readings, [&](const auto& each) { return each.earliest >= time; });
  Placement placement;
  if (before != readings.rend()) {
    placement.low = before->revision;
    placement.low_time = before->time;
  }
  if (after != readings.end()) {
    // A write is dated before it commits, so a reading of the revision before it may be later.
    placement.high = std::max(after->revision, placement.low.value_or(0));
    placement.high_time = after->time;
  }
  // The date of the archive's end means that end, even if it is only an upper bound.
  const bool is_end = before == readings.rbegin() && before->time == time;
  if (is_end) placement.high = placement.low;
  AddCandidates(readings, time, placement);
  PINTLE_CHECK(!placement.low || placement.candidates.begin()->first == placement.low,
               "the lower bound is the first candidate");
  if (placement.is_exact() && !is_end) {
    const absl::Time written = placement.candidates.at(*placement.low);
    NotePause(readings.front(), *before, *after, written, time, placement);
  }
  return placement;
}

absl::StatusOr<Placement> SearchTime(const ArchiveFiles& files, const Series& series,
                                     const replica::EpochChain& chain, absl::Time time,
                                     absl::Time now) {
  constexpr size_t kMaxOpenedFiles = 100;
  const std::vector<FileName>& segments = series.segments;
  std::vector<Reading> settled;  // of the bases and the opened segments
  for (const FileName& base : series.bases) {
    if (!HasCopiedTime(base, segments)) settled.push_back(ReadingOfName(base, chain));
  }
  std::map<const FileName*, absl::Status> opened;
  while (true) {
    std::vector<Reading> readings = settled;
    for (const FileName& file : segments) {
      if (!opened.contains(&file)) readings.push_back(ReadingOfName(file, chain));
    }
    Placement placement = PlaceTime(std::move(readings), time, now);
    if (!placement.low && !placement.is_doubtful) return placement;
    const size_t known = opened.size();
    for (const FileName& file : segments) {
      if (opened.contains(&file) || opened.size() >= kMaxOpenedFiles || !MayDecide(file, placement))
        continue;
      const absl::StatusOr<Contents> contents = files.Read(series.Path(file));
      PINTLE_RETURN_IF_ERROR(FailureOfLocation(opened[&file] = contents.status()));
      AddOpenedFile(file, contents, chain, settled);
    }
    if (opened.size() > known) continue;
    for (const auto& [file, status] : opened) {
      if (file->last > placement.low && file->first <= placement.high.value_or(INT64_MAX))
        placement.unreadable.Update(status);
    }
    return placement;
  }
}

}  // namespace pintle::server::archive

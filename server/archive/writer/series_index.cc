#include "server/archive/writer/series_index.h"

#include <algorithm>

#include "base/status_macros.h"

namespace pintle::server::archive {

void SeriesIndex::Hour::Add(const std::vector<FileName>& segments, int64_t base_revision,
                            absl::Duration max_step) {
  if (std::exchange(counted_after, base_revision) != base_revision) bytes = 0;
  for (const FileName& segment : segments) {
    spans.push_back({segment.first, segment});
    ExtendSteadyRuns(runs, segment, max_step);
    oldest = std::min(oldest.value_or(segment), segment, EndsBefore);
    int64_t& newest = newest_revisions[segment.writer];
    newest = std::max(newest, segment.last);
    if (segment.last > base_revision) bytes += segment.bytes;
  }
  spans = MergeSpans(std::move(spans));
}

absl::Status SeriesIndex::Refresh(Bucket& bucket, absl::Time now, Depth depth) {
  SeriesIndex next = *this;
  PINTLE_RETURN_IF_ERROR(next.Update(bucket, now, depth));
  if (next.Intervals().size() > std::max<size_t>(Intervals().size(), 1))
    PINTLE_RETURN_IF_ERROR(next.DropRemovedBases(bucket));
  *this = std::move(next);
  refreshed_head_ = Head().value_or(FileName());
  ++refreshes_;
  return absl::OkStatus();
}

absl::Status SeriesIndex::Update(Bucket& bucket, absl::Time now, Depth depth) {
  updated_.clear();
  // Bases first: one that is newer than all listed segments would look like a gap.
  PINTLE_ASSIGN_OR_RETURN(ListedFiles listed, ListBases(bucket, series_));
  DropIgnored(listed.files);
  std::set<std::string> stale;
  for (const FileName& base : listed.files) {
    if (refreshes_ > 0 && !std::ranges::binary_search(bases(), base, EndsBefore))
      stale.insert(HourOf(base.time));
  }
  bases_ = std::move(listed);
  if (depth == Depth::kBrief && refreshes_ > 0 && stale.empty() &&
      HourOf(refreshed_head_.time) == HourOf(now)) {
    const size_t spans = Spans().size();
    PINTLE_RETURN_IF_ERROR(UpdateHour(bucket, HourOf(now)));
    if (EndsBefore(refreshed_head_, Head().value_or(FileName())) && Spans().size() <= spans)
      return absl::OkStatus();
  }
  return UpdateHours(bucket, now, depth, std::move(stale));
}

absl::Status SeriesIndex::UpdateHours(Bucket& bucket, absl::Time now, Depth depth,
                                      std::set<std::string> stale) {
  constexpr size_t kFewHours = 4;
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> listed, ListHours(bucket, series_));
  std::erase_if(listed, [](const std::string& name) { return !IsHour(name); });
  const auto is_gone = [&](const auto& name) { return !std::ranges::binary_search(listed, name); };
  std::erase_if(hours_, [&](const auto& hour) { return is_gone(hour.first); });
  std::erase_if(unlisted_, is_gone);
  if (listed.empty()) return absl::OkStatus();
  std::vector<std::string> added;
  for (const std::string& name : listed) {
    if (hours_.try_emplace(name).second) added.push_back(name);
  }
  if (added.size() <= kFewHours) {
    stale.insert(added.begin(), added.end());
  } else {
    unlisted_.insert(added.begin(), added.end());
    stale.insert(added.end() - 2, added.end());
    const auto list_hour = [&](const std::string& name) -> absl::StatusOr<std::optional<FileName>> {
      PINTLE_RETURN_IF_ERROR(UpdateHour(bucket, name));
      if (hours_[name].spans.empty()) return std::nullopt;
      return hours_[name].spans.back().end;
    };
    PINTLE_RETURN_IF_ERROR(VisitNewestHours(listed, bases(), now, list_hour));
  }
  AddGrowingHours(now, stale);
  if (depth == Depth::kOlder) AddOlderHours(stale);
  // Newest first, so that a segment which arrives meanwhile leaves no hole.
  for (auto name = stale.rbegin(); name != stale.rend(); ++name) {
    if (hours_.contains(*name)) PINTLE_RETURN_IF_ERROR(UpdateHour(bucket, *name));
  }
  return absl::OkStatus();
}

absl::Status SeriesIndex::UpdateHour(Bucket& bucket, const std::string& name) {
  if (!updated_.insert(name).second) return absl::OkStatus();
  PINTLE_ASSIGN_OR_RETURN(ListedFiles segments, ListSegments(bucket, series_, name));
  DropIgnored(segments.files);
  for (const FileName& segment : segments.files) NoteRecent(segment, /*is_own=*/false);
  hours_[name] = {};
  hours_[name].Add(segments.files, BaseRevision(), max_step_);
  unlisted_.erase(name);
  return absl::OkStatus();
}

// Another member's retention may have removed a base and its segments between two listings.
absl::Status SeriesIndex::DropRemovedBases(Bucket& bucket) {
  PINTLE_ASSIGN_OR_RETURN(const ListedFiles listed, ListBases(bucket, series_));
  std::erase_if(bases_.files, [&](const FileName& base) {
    return !std::ranges::binary_search(listed.files, base, EndsBefore);
  });
  return absl::OkStatus();
}

// A backlog continues in the hour in which the archive had stopped, however long ago that was. A
// clock that is behind continues in hours that exist already.
void SeriesIndex::AddGrowingHours(absl::Time now, std::set<std::string>& stale) const {
  stale.insert({HourOf(now), hours_.rbegin()->first, HourOf(refreshed_head_.time),
                HourOf(refreshed_head_.time + absl::Hours(1))});
  const std::vector<Span> spans = Spans();
  for (size_t i = spans.size() - std::min(spans.size(), Report::kMaxListed); i < spans.size(); ++i)
    stale.insert(HourOf(spans[i].end.time));
}

void SeriesIndex::AddOlderHours(std::set<std::string>& stale) const {
  constexpr int64_t kHoursAtOnce = 24;  // no segment is written meanwhile
  stale.insert(std::prev(unlisted_.end(), std::min<int64_t>(std::ssize(unlisted_), kHoursAtOnce)),
               unlisted_.end());
  stale.insert(std::next(hours_.begin(), static_cast<int64_t>(refreshes_ % hours_.size()))->first);
}

void SeriesIndex::NoteRecent(const FileName& segment, bool is_own) {
  constexpr size_t kMaxRecent = 128;
  if (segment.has_records()) recent_.try_emplace(segment, !is_own);
  if (recent_.size() > kMaxRecent) recent_.erase(recent_.begin());
}

std::vector<FileName> SeriesIndex::TakeOthersFiles() {
  std::vector<FileName> files;
  for (auto& [file, is_pending] : recent_) {
    if (std::exchange(is_pending, false)) files.push_back(file);
  }
  DropIgnored(files);
  return files;
}

void SeriesIndex::Add(const FileName& file) {
  ignored_.erase(PathOf(series_, file));
  if (file.is_base()) {
    bases_.files.insert(std::ranges::upper_bound(bases_.files, file, EndsBefore), file);
    return;
  }
  last_added_ = PathOf(series_, file);
  NoteRecent(file, /*is_own=*/true);
  hours_[HourOf(file.time)].Add({file}, BaseRevision(), max_step_);
}

absl::Status SeriesIndex::Ignore(Bucket& bucket, const FileName& file) {
  ignored_.insert(PathOf(series_, file));
  DropIgnored(bases_.files);
  updated_.clear();
  return file.is_base() ? absl::OkStatus() : UpdateHour(bucket, HourOf(file.time));
}

void SeriesIndex::DropIgnored(std::vector<FileName>& files) const {
  if (ignored_.empty()) return;
  std::erase_if(files, [this](const FileName& file) { return IsIgnored(file); });
}

// Whether no other hour lies between its two sides.
bool SeriesIndex::IsHoleListed(const Span& before, const Span& after) const {
  auto hour = hours_.find(HourOf(before.end.time));
  for (int i = 0; i < 2 && hour != hours_.end() && !unlisted_.contains(hour->first); ++i, ++hour) {
    if (std::ranges::count(hour->second.spans, after.first, &Span::first) > 0)
      return std::ranges::any_of(hour->second.runs, [&](const SteadyRun& run) {
        return run.first.first == after.first && run.first.time >= before.end.time;
      });
  }
  return false;
}

std::vector<Span> SeriesIndex::Spans() const {
  std::vector<Span> spans;
  for (const auto& [name, hour] : hours_)
    spans.insert(spans.end(), hour.spans.begin(), hour.spans.end());
  spans = MergeSpans(std::move(spans));
  if (is_complete() || spans.empty()) return spans;
  spans.front().first = 1;
  for (size_t i = 1; i < spans.size(); ++i) {
    if (!IsHoleListed(spans[i - 1], spans[i])) spans[i].first = spans[i - 1].end.last + 1;
  }
  return MergeSpans(std::move(spans));
}

std::optional<FileName> SeriesIndex::Head() const {
  const std::vector<Span> spans = Spans();
  if (!spans.empty() && spans.back().end.last >= BaseRevision()) return spans.back().end;
  if (bases().empty()) return std::nullopt;
  return bases().back();
}

const FileName& SeriesIndex::CurrentBase(absl::Time now) const {
  return *std::ranges::min_element(bases(), {}, [&](const FileName& base) {
    return std::pair(-base.last, absl::AbsDuration(now - base.time));
  });
}

absl::Duration SeriesIndex::ProvenAge(const FileName& file) const {
  std::vector<SteadyRun> runs;
  for (const auto& [name, hour] : hours_)
    runs.insert(runs.end(), hour.runs.begin(), hour.runs.end());
  return RunningTimeSince(file, std::move(runs), max_step_);
}

std::map<uint64_t, int64_t> SeriesIndex::NewestRevisions() const {
  std::map<uint64_t, int64_t> newest;
  for (const auto& [name, hour] : hours_) {
    for (const auto& [writer, revision] : hour.newest_revisions)
      newest[writer] = std::max(newest[writer], revision);
  }
  return newest;
}

std::vector<Interval> SeriesIndex::Intervals(const FileName* planned) const {
  std::vector<FileName> all = bases();
  if (planned != nullptr) all.push_back(*planned);
  return IntervalsOf(std::move(all), Spans());
}

uint64_t SeriesIndex::BytesSinceBase() const {
  uint64_t bytes = 0;
  for (const auto& [name, hour] : hours_)
    bytes += hour.counted_after == BaseRevision() ? hour.bytes : 0;
  return bytes;
}

std::vector<std::string> SeriesIndex::HoursBefore(const FileName& file) const {
  std::vector<std::string> names;
  for (const auto& [name, hour] : hours_) {
    if (hour.oldest && EndsBefore(*hour.oldest, file)) names.push_back(name);
  }
  return names;
}

}  // namespace pintle::server::archive

#include "server/archive/writer/series_index.h"

#include <algorithm>

#include "base/status_macros.h"

namespace pintle::server::archive {

void SeriesIndex::Hour::Add(const std::vector<FileName>& segments, int64_t base_revision) {
  if (std::exchange(counted_after, base_revision) != base_revision) bytes = 0;
  for (const FileName& segment : segments) {
    spans.push_back({segment.first, segment});
    oldest = std::min(oldest.value_or(segment), segment, EndsBefore);
    int64_t& newest = newest_revisions[segment.writer];
    newest = std::max(newest, segment.last);
    if (segment.last > base_revision) bytes += segment.bytes;
  }
  spans = MergeSpans(std::move(spans));
}

absl::Status SeriesIndex::Refresh(Bucket& bucket, absl::Time now) {
  // Bases first: one that is newer than all listed segments would look like a gap.
  PINTLE_ASSIGN_OR_RETURN(ListedFiles bases, ListBases(bucket, series_));
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> listed, ListHours(bucket, series_));
  const std::set<std::string> stale = StaleHours(listed, now);
  DropIgnored(bases.files);
  const int64_t base_revision = bases.files.empty() ? 0 : bases.files.back().last;
  std::map<std::string, Hour> hours;
  for (const std::string& name : listed) {
    if (!stale.contains(name) && hours_.contains(name)) {
      hours[name] = hours_[name];
      continue;
    }
    PINTLE_ASSIGN_OR_RETURN(ListedFiles segments, ListSegments(bucket, series_, name));
    DropIgnored(segments.files);
    NoteOthersFiles(segments.files, now);
    hours[name].Add(segments.files, base_revision);
  }
  bases_ = std::move(bases);
  hours_ = std::move(hours);
  return absl::OkStatus();
}

void SeriesIndex::NoteOthersFiles(const std::vector<FileName>& listed, absl::Time now) {
  const auto is_old = [&](const FileName& file) { return now - file.time > absl::Minutes(10); };
  std::erase_if(recent_, is_old);
  for (const FileName& file : listed) {
    if (!is_old(file) && file.has_records() && recent_.insert(file).second)
      others_files_.push_back(file);
  }
  if (others_files_.size() > Report::kMaxListed)
    others_files_.erase(others_files_.begin(), others_files_.end() - Report::kMaxListed);
}

// A backlog continues in the hour in which the archive had stopped, however long ago that was.
std::set<std::string> SeriesIndex::StaleHours(const std::vector<std::string>& listed,
                                              absl::Time now) {
  if (listed.empty()) return {};
  std::set<std::string> stale = {HourOf(now), listed.back(), listed[++refreshes_ % listed.size()]};
  const std::vector<Span> spans = Spans();
  for (size_t i = spans.size() - std::min(spans.size(), Report::kMaxListed); i < spans.size(); ++i)
    stale.insert(HourOf(spans[i].end.time));
  return stale;
}

void SeriesIndex::Add(const FileName& file) {
  if (file.has_records()) recent_.insert(file);
  if (!file.is_base()) return hours_[HourOf(file.time)].Add({file}, BaseRevision());
  bases_.files.insert(std::ranges::upper_bound(bases_.files, file, EndsBefore), file);
}

void SeriesIndex::Ignore(const FileName& file) {
  ignored_.insert(PathOf(series_, file));
  if (!file.is_base()) hours_.erase(HourOf(file.time));
  DropIgnored(bases_.files);
}

void SeriesIndex::DropIgnored(std::vector<FileName>& files) const {
  if (ignored_.empty()) return;
  std::erase_if(files,
                [this](const FileName& file) { return ignored_.contains(PathOf(series_, file)); });
}

std::vector<Span> SeriesIndex::Spans() const {
  std::vector<Span> spans;
  for (const auto& [name, hour] : hours_)
    spans.insert(spans.end(), hour.spans.begin(), hour.spans.end());
  return MergeSpans(std::move(spans));
}

std::optional<FileName> SeriesIndex::NewestSegment() const {
  const std::vector<Span> spans = Spans();
  if (spans.empty()) return std::nullopt;
  return spans.back().end;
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

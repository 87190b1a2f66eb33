#include "server/archive/writer/series_index.h"

#include <algorithm>
#include <functional>

#include "base/check.h"
#include "base/status_macros.h"

namespace pintle::server::archive {
namespace {

void AddToEpochs(const Span& span, std::map<uint64_t, Span>& epochs) {
  Span& all = epochs.try_emplace(span.end.epoch_id, span).first->second;
  all = {std::max(std::min(all.first, span.first), int64_t{1}),
         std::max(all.end, span.end, EndsBefore)};
}

// Whether a member that is behind could find the file in its history later.
bool MayContinueChain(const FileName& file, const replica::EpochChain& chain) {
  if (file.epoch_number > chain.epochs.back().number) return true;
  return file.epoch_id == chain.epochs.back().id && !IsWithin(file, chain);
}

std::string NameOfCounter(uint32_t counter) {
  return DirectoryOf(FileName{.epoch_number = 1, .directory = counter});
}

}  // namespace

bool IsOwnFile(const FileName& file, const replica::EpochChain& chain) {
  if (chain.empty()) return !file.has_epoch();
  const replica::Epoch& oldest = chain.epochs.front();
  return file.epoch_number < oldest.number ? file.last <= oldest.parent_end.revision
                                           : IsWithin(file, chain);
}

absl::Status SeriesIndex::List(Depth depth) {
  listed_.reset();
  Listed listed;
  // Bases first: one that is newer than all listed segments would look like a gap.
  PINTLE_ASSIGN_OR_RETURN(listed.bases, ListBases(bucket_, series_));
  bool has_end = false;
  if (depth == Depth::kBrief) {
    PINTLE_ASSIGN_OR_RETURN(has_end, ListOpenDirectory(listed));
  }
  if (!has_end) PINTLE_RETURN_IF_ERROR(ListNewest(listed));
  if (depth == Depth::kOlder) ListOlder(listed);
  listed_ = std::move(listed);
  ++listings_;
  return absl::OkStatus();
}

bool SeriesIndex::HasUnlistedSegments() const {
  const std::string open = NameOfCounter(OpenDirectory());
  const auto known = directories_.find(open);
  return ListSegments(bucket_, series_, open).value_or(ListedFiles()).files.size() >
         (known == directories_.end() ? 0 : known->second.files);
}

absl::StatusOr<std::optional<FileName>> SeriesIndex::ListOnce(const std::string& directory,
                                                              Listed& listed) {
  if (!listed.segments.contains(directory)) {
    PINTLE_ASSIGN_OR_RETURN(ListedFiles segments, ListSegments(bucket_, series_, directory));
    listed.segments[directory] = std::move(segments.files);
  }
  if (listed.segments[directory].empty()) return std::nullopt;
  return listed.segments[directory].back();
}

// True: the log has grown there without a hole, and so needs no other listing.
absl::StatusOr<bool> SeriesIndex::ListOpenDirectory(Listed& listed) {
  const std::string open = NameOfCounter(last_counter_);
  const auto known = directories_.find(open);
  if (known == directories_.end() || DirectoryOf(listed_head_) != open ||
      listed.bases.files.size() > bases().size())
    return false;
  PINTLE_ASSIGN_OR_RETURN(const std::optional<FileName> last, ListOnce(open, listed));
  const std::vector<FileName>& segments = listed.segments[open];
  return last && EndsBefore(listed_head_, *last) && segments.size() < kFilesPerDirectory &&
         SpansOf(segments).size() <= known->second.spans.size();
}

absl::Status SeriesIndex::ListNewest(Listed& listed) {
  constexpr size_t kFewDirectories = 4;
  PINTLE_ASSIGN_OR_RETURN(std::vector<std::string> log, ListLogDirectories(bucket_, series_));
  std::erase_if(log, [](const std::string& name) { return !ParseCounter(name) && !IsHour(name); });
  listed.log = log;
  if (log.empty()) return absl::OkStatus();
  const auto list = [&](const std::string& name) { return ListOnce(name, listed); };
  // Newest first, so that a segment which arrives meanwhile leaves no hole.
  std::vector<std::string> added(log.rbegin(), log.rend());
  std::erase_if(added, [&](const std::string& name) { return directories_.contains(name); });
  // The log ends in the last two counters. If it has only the hours of format 1, a wrong clock may
  // have put its end into any of them, so all are listed once.
  if (added.size() > kFewDirectories && directories_.empty() && ParseCounter(log.back()))
    added.resize(2);
  for (const std::string& name : added) PINTLE_RETURN_IF_ERROR(list(name).status());
  PINTLE_RETURN_IF_ERROR(list(log.back()).status());
  // Until its next look, another writer may not know that a directory has been begun.
  if (log.size() > 1 && listed.segments[log.back()].size() < kFilesPerDirectory / 16)
    PINTLE_RETURN_IF_ERROR(list(log[log.size() - 2]).status());
  const std::string previous_end = DirectoryOf(listed_head_);
  return std::ranges::count(log, previous_end) > 0 ? list(previous_end).status() : absl::OkStatus();
}

// The writer can go on without these, so a failure only postpones them.
void SeriesIndex::ListOlder(Listed& listed) {
  constexpr size_t kDirectoriesAtOnce = 24;  // no segment is written meanwhile
  const std::vector<std::string>& log = *listed.log;
  size_t count = 0;
  for (auto name = log.rbegin(); name != log.rend() && count < kDirectoriesAtOnce; ++name) {
    if (directories_.contains(*name) && !unlisted_.contains(*name)) continue;
    ++count;
    if (!ListOnce(*name, listed).ok()) return;
  }
  if (!log.empty()) ListOnce(log[listings_ % log.size()], listed).IgnoreError();
}

bool SeriesIndex::Classify(const replica::EpochChain& chain, bool is_current) {
  PINTLE_CHECK(!chain.empty(), "only a chain tells whose files they are");
  if (!listed_) return true;
  std::set<uint64_t> forked;
  for (const Span& epoch : ForeignEpochs()) forked.insert(epoch.end.epoch_id);
  const auto is_undecided = [&](const std::vector<FileName>& files) {
    return !is_current && std::ranges::any_of(files, [&](const FileName& file) {
      return MayContinueChain(file, chain) && !IsIgnored(file) && !forked.contains(file.epoch_id);
    });
  };
  if (is_undecided(listed_->bases.files)) return false;
  for (const auto& [name, segments] : listed_->segments) {
    if (is_undecided(segments)) return false;
  }
  const size_t intervals = std::max<size_t>(Intervals().size(), 1);
  chain_ = chain;
  Summarize();
  if (Intervals().size() > intervals) DropRemovedBases();
  return true;
}

void SeriesIndex::Summarize() {
  bases_ = listed_->bases;
  foreign_bases_.clear();
  for (const FileName& base : bases_.files) {
    if (!IsIgnored(base) && !IsOwnFile(base, chain_))
      AddToEpochs({base.last + 1, base}, foreign_bases_);
  }
  const auto is_foreign = [&](const FileName& file) { return !IsOwnFile(file, chain_); };
  std::erase_if(bases_.with_pieces, is_foreign);
  std::erase_if(bases_.files,
                [&](const auto& base) { return is_foreign(base) || IsIgnored(base); });
  if (listed_->log) {
    const std::set<std::string> log(listed_->log->begin(), listed_->log->end());
    std::erase_if(directories_, [&](const auto& each) { return !log.contains(each.first); });
    std::erase_if(unlisted_, [&](const std::string& name) { return !log.contains(name); });
    last_counter_ = 0;
    for (const std::string& name : log) {
      if (directories_.try_emplace(name).second) unlisted_.insert(name);
      last_counter_ = std::max(last_counter_, ParseCounter(name).value_or(0));
    }
  }
  for (const auto& [name, segments] : listed_->segments) {
    Directory& directory = directories_[name] = {};
    unlisted_.erase(name);
    directory.files = segments.size();
    for (const FileName& segment : segments) {
      if (IsIgnored(segment)) continue;
      is_foreign(segment) ? AddToEpochs({segment.first, segment}, directory.foreign)
                          : AddSegment(segment, /*is_added=*/false);
    }
  }
  listed_head_ = Head().value_or(FileName());
}

void SeriesIndex::AddSegment(const FileName& segment, bool is_added) {
  constexpr size_t kMaxRecent = 128;
  Directory& directory = directories_[DirectoryOf(segment)];
  directory.spans.push_back({segment.first, segment});
  directory.spans = MergeSpans(std::move(directory.spans));
  if (!segment.has_epoch()) ExtendSteadyRuns(directory.runs, segment, max_step_);
  absl::Duration& elapsed = directory.elapsed[segment.epoch_number];
  elapsed = std::max(elapsed, segment.elapsed);
  directory.oldest = std::min(directory.oldest.value_or(segment), segment, EndsBefore);
  int64_t& newest = directory.newest_revisions[segment.writer];
  newest = std::max(newest, segment.last);
  if (std::exchange(directory.counted_after, BaseRevision()) != BaseRevision()) directory.bytes = 0;
  if (segment.last > BaseRevision()) directory.bytes += segment.bytes;
  if (segment.has_records()) recent_.try_emplace(segment, !is_added);
  if (recent_.size() > kMaxRecent) recent_.erase(recent_.begin());
}

// Another member's retention may have removed a base and its segments between two listings.
void SeriesIndex::DropRemovedBases() {
  const absl::StatusOr<ListedFiles> present = ListBases(bucket_, series_);
  std::erase_if(listed_->bases.files, [&](const FileName& base) {
    return present.ok() && !std::ranges::binary_search(present->files, base, EndsBefore);
  });
  Summarize();
}

std::vector<FileName> SeriesIndex::TakeOthersFiles() {
  std::vector<FileName> files;
  for (auto& [file, is_pending] : recent_) {
    if (std::exchange(is_pending, false) && !IsIgnored(file)) files.push_back(file);
  }
  return files;
}

void SeriesIndex::Add(const FileName& file) {
  PINTLE_CHECK(file.has_epoch(), "a member writes only files with an epoch");
  listed_.reset();
  ignored_.erase(PathOf(series_, file));
  if (file.is_base()) {
    bases_.files.insert(std::ranges::upper_bound(bases_.files, file, EndsBefore), file);
    return;
  }
  PINTLE_CHECK(file.directory >= last_counter_, "the log grows at its end");
  last_counter_ = std::max(last_counter_, file.directory);
  last_added_ = PathOf(series_, file);
  AddSegment(file, /*is_added=*/true);
  ++directories_[DirectoryOf(file)].files;
}

void SeriesIndex::Ignore(const FileName& file) {
  ignored_.insert(PathOf(series_, file));
  if (listed_) Summarize();
}

uint32_t SeriesIndex::OpenDirectory() const {
  if (last_counter_ == 0) return 1;
  const bool is_full = directories_.at(NameOfCounter(last_counter_)).files >= kFilesPerDirectory;
  return last_counter_ + (is_full && ParseCounter(NameOfCounter(last_counter_ + 1)) ? 1 : 0);
}

std::vector<Span> SeriesIndex::ForeignEpochs() const {
  Epochs epochs = foreign_bases_;
  for (const auto& [name, directory] : directories_) {
    for (const auto& [id, span] : directory.foreign) AddToEpochs(span, epochs);
  }
  std::vector<Span> spans;
  for (const auto& [id, span] : epochs) spans.push_back(span);
  std::ranges::stable_sort(spans, std::greater(),
                           [](const Span& span) { return span.end.epoch_number; });
  return spans;
}

std::vector<Span> SeriesIndex::Spans() const {
  std::vector<Span> spans;
  for (const auto& [name, directory] : directories_)
    spans.insert(spans.end(), directory.spans.begin(), directory.spans.end());
  spans = MergeSpans(std::move(spans));
  if (is_complete() || spans.empty()) return spans;
  // The unlisted directories may fill a hole, unless a writer has begun a base to get past it.
  spans.front().first = 1;
  for (size_t i = 1; i < spans.size(); ++i) {
    const auto is_begun = [&](const FileName& base) { return base.last + 1 == spans[i].first; };
    if (!spans[i].end.has_epoch() || (std::ranges::none_of(bases(), is_begun) &&
                                      std::ranges::none_of(bases_with_pieces(), is_begun)))
      spans[i].first = spans[i - 1].end.last + 1;
  }
  return MergeSpans(std::move(spans));
}

std::optional<FileName> SeriesIndex::Head() const {
  const std::vector<Span> spans = Spans();
  if (!spans.empty() && spans.back().end.last >= BaseRevision() &&
      (bases().empty() || spans.back().end.epoch_number >= bases().back().epoch_number))
    return spans.back().end;
  if (bases().empty()) return std::nullopt;
  return bases().back();
}

absl::Duration SeriesIndex::ProvenAge(const FileName& file) const {
  if (!file.has_epoch()) {
    std::vector<SteadyRun> runs;
    for (const auto& [name, directory] : directories_)
      runs.insert(runs.end(), directory.runs.begin(), directory.runs.end());
    // Under release 1.3.0, the first epoch's elapsed time could count from an election long before
    // the epoch began. So only the time since the first base with an epoch is added.
    const auto next = std::ranges::find_if(bases(), &FileName::has_epoch);
    return RunningTimeSince(file, std::move(runs), max_step_) +
           (next == bases().end() ? absl::ZeroDuration() : ProvenAge(*next));
  }
  std::map<uint64_t, absl::Duration> epochs = {{file.epoch_number, file.elapsed}};
  for (const auto& [name, directory] : directories_) {
    for (const auto& [number, elapsed] : directory.elapsed) {
      if (number >= file.epoch_number) epochs[number] = std::max(epochs[number], elapsed);
    }
  }
  absl::Duration age = -file.elapsed;
  for (const auto& [number, elapsed] : epochs) age += elapsed;
  return age;
}

std::map<uint64_t, int64_t> SeriesIndex::NewestRevisions() const {
  std::map<uint64_t, int64_t> newest;
  for (const auto& [name, directory] : directories_) {
    for (const auto& [writer, revision] : directory.newest_revisions)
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
  for (const auto& [name, directory] : directories_)
    bytes += directory.counted_after == BaseRevision() ? directory.bytes : 0;
  return bytes;
}

std::vector<std::string> SeriesIndex::DirectoriesBefore(const FileName& file) const {
  std::vector<std::string> names;
  for (const auto& [name, directory] : directories_) {
    if (directory.oldest && EndsBefore(*directory.oldest, file)) names.push_back(name);
  }
  return names;
}

}  // namespace pintle::server::archive

#include "server/archive/writer/previous_release/format1.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/hash64.h"
#include "base/status_macros.h"

namespace pintle::server::archive::writer::previous_release {
namespace {

// The end is missed if the clock went back and no base followed, so only a listing of all hours is
// a proof.
absl::Status VisitNewestHours(const std::vector<std::string>& hours,
                              const std::vector<FileName>& bases, absl::Time now,
                              ListHour list_hour) {
  FileName newest;
  const auto visit_first_with_segments = [&](auto hour, auto end) -> absl::Status {
    for (; hour != end; ++hour) {
      PINTLE_ASSIGN_OR_RETURN(const std::optional<FileName> last, list_hour(*hour));
      newest = std::max(newest, last.value_or(newest), EndsBefore);
      if (last) break;
    }
    return absl::OkStatus();
  };
  const auto after = [&](absl::Time time) { return std::ranges::upper_bound(hours, HourOf(time)); };
  PINTLE_RETURN_IF_ERROR(visit_first_with_segments(hours.rbegin(), hours.rend()));
  PINTLE_RETURN_IF_ERROR(
      visit_first_with_segments(std::make_reverse_iterator(after(now)), hours.rend()));
  // Of two bases with one revision, either may be the later one.
  for (size_t i = bases.size() - std::min<size_t>(bases.size(), 2); i < bases.size(); ++i) {
    if (bases[i].last < bases.back().last) continue;
    PINTLE_RETURN_IF_ERROR(
        visit_first_with_segments(after(bases[i].time - absl::Hours(1)), hours.end()));
  }
  for (FileName followed; EndsBefore(followed, newest);) {
    followed = newest;
    PINTLE_RETURN_IF_ERROR(visit_first_with_segments(after(followed.time), hours.end()));
  }
  return absl::OkStatus();
}

}  // namespace

int64_t LastRevision(const replica::EpochChain& chain) {
  if (chain.empty()) return INT64_MAX;
  return chain.Find(1) == nullptr ? 0 : chain.Find(1)->parent_end.revision;
}

// Without the term and the day, a location that seems empty, as before it is mounted, would get the
// name of a series from before a rollback or a lost key.
uint64_t SeedOfSeries(const Origin& origin, uint64_t term, absl::Time now) {
  PINTLE_CHECK(!origin.data_dirs.empty(), "a series begins once a data directory is published");
  const int64_t day = (now - absl::UnixEpoch()) / absl::Hours(24);
  return base::Hash64(absl::StrCat(term, " ", day), origin.data_dirs.front());
}

void Date(const replica::LocalMarks& marks, const replica::EpochChain& chain, absl::Time now,
          bool is_current, FileName& name, Contents& contents) {
  if (name.has_records()) {
    contents.marks = marks.Marks(name.first, name.last, now);
    contents.authors = marks.Authors(name.first, name.last);
    // With a time from after the rise, release 1.2.0 would answer for the times until then.
    for (replica::TimeMark& mark : contents.marks) {
      if (mark.is_late && chain.Find(1) != nullptr)
        mark.time = std::min(mark.time, chain.Find(1)->began);
    }
    name.time = std::ranges::max(contents.marks, {}, &replica::TimeMark::time).time;
  } else if (name.is_base()) {
    // Writes may have been applied between the quorum's confirmation and the freeze.
    name.time = marks.Marks(name.last, name.last, now)[0].time;
  }
  if (is_current && chain.empty()) name.time = std::max(name.time, now);
}

absl::Status ListNewestHours(const std::vector<std::string>& hours,
                             const std::vector<FileName>& bases, const std::vector<Span>& known,
                             absl::Time now, ListHour list_hour) {
  if (known.empty()) return VisitNewestHours(hours, bases, now, list_hour);
  // A backlog continues in the hour in which the archive had stopped, however long ago that was. A
  // clock that is behind continues in hours that exist already.
  std::set<std::string> growing = {HourOf(now), hours.back(),
                                   HourOf(known.back().end.time + absl::Hours(1))};
  for (size_t i = known.size() - std::min(known.size(), Report::kMaxListed); i < known.size(); ++i)
    growing.insert(HourOf(known[i].end.time));
  if (!bases.empty() && bases.back().last >= known.back().end.last)
    growing.insert(HourOf(bases.back().time));
  // Newest first, so that a segment which arrives meanwhile leaves no hole.
  for (auto hour = growing.rbegin(); hour != growing.rend(); ++hour) {
    if (std::ranges::binary_search(hours, *hour)) PINTLE_RETURN_IF_ERROR(list_hour(*hour).status());
  }
  return absl::OkStatus();
}

const FileName& CurrentBase(const std::vector<FileName>& bases, absl::Time now) {
  return *std::ranges::min_element(bases, {}, [&](const FileName& base) {
    return std::pair(-base.last, absl::AbsDuration(now - base.time));
  });
}

bool HasClockGoneBack(const FileName& head, const FileName& current_base, absl::Time limit) {
  return HourOf(head.time) > HourOf(limit) &&
         (current_base.last < head.last || current_base.time > limit);
}

bool GoBackToHead(const FileName& head, const replica::ArchiveFeed& feed,
                  replica::HeldStore& store) {
  if (head.last >= store.revision) return false;
  const std::optional<replica::HeldStore> source =
      head.last < store.compacted ? feed.HeldAfter(head.last) : store;
  if (!source || !source->is_whole) return false;
  store = {source->content, source->compacted, head.last};
  return true;
}

absl::Status WriteGuard(ArchiveFiles& files, const std::string& series, const Origin& origin) {
  PINTLE_CHECK(!origin.epochs.empty(), "the guard has an envelope that release 1.2.0 rejects");
  return files.Write(GuardPath(series), {.origin = origin}).status();
}

}  // namespace pintle::server::archive::writer::previous_release

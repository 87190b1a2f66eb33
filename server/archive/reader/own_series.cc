#include "server/archive/reader/own_series.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/status_macros.h"
#include "server/archive/format/listing.h"

namespace pintle::server::archive {
namespace {

bool HasGoneOnFrom(const TimelinePoint& point, const replica::Timeline& timeline,
                   int64_t revision) {
  const std::vector<replica::Timeline::Ancestor>& all = timeline.ancestors;
  const auto restored = std::ranges::find_if(all, [&](const replica::Timeline::Ancestor& each) {
    return each.id == point.timeline && each.last_revision == point.revision;
  });
  return restored != all.end() &&
         WritesOnlyIn(timeline.LineageAt(revision), {restored, all.end()}).writes > 0;
}

absl::StatusOr<bool> MayBeOwnSeries(const ArchiveFiles& files, const std::string& series,
                                    const std::vector<uint64_t>& settings_ids,
                                    const std::optional<TimelinePoint>& begun_at) {
  const auto is_own = [&](uint64_t id) { return std::ranges::count(settings_ids, id) > 0; };
  PINTLE_ASSIGN_OR_RETURN(std::optional<FileName> newest,
                          FindNewestSegment(files.bucket(), series));
  if (!newest) {
    PINTLE_ASSIGN_OR_RETURN(const ListedFiles bases, ListBases(files.bucket(), series));
    if (bases.files.empty()) return false;
    newest = bases.files.back();
  }
  // A first timeline has its cluster's ID, so this needs neither the key nor an intact file.
  if (is_own(TimelineOfSeries(series).value_or(0))) return !begun_at;
  PINTLE_ASSIGN_OR_RETURN(const Contents contents, files.Read(PathOf(series, *newest)));
  const Origin& origin = contents.origin;
  if (begun_at && !HasGoneOnFrom(*begun_at, origin.timeline, newest->last)) return false;
  return is_own(origin.cluster_id) || origin.settings_ids.empty() ||
         std::ranges::any_of(origin.settings_ids, is_own);
}

}  // namespace

absl::StatusOr<std::optional<std::string>> FindOwnSeries(
    const ArchiveFiles& files, const std::vector<uint64_t>& settings_ids,
    const std::optional<TimelinePoint>& begun_at) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> all, ListSeries(files.bucket()));
  absl::Status unreadable;
  for (const std::string& series : all) {
    const absl::StatusOr<bool> is_own = MayBeOwnSeries(files, series, settings_ids, begun_at);
    if (is_own.value_or(false)) return series;
    unreadable.Update(is_own.status());
  }
  PINTLE_RETURN_IF_ERROR(unreadable);
  return std::nullopt;
}

}  // namespace pintle::server::archive

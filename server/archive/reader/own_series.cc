#include "server/archive/reader/own_series.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/status_macros.h"
#include "server/archive/format/listing.h"

namespace pintle::server::archive {
namespace {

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
  const auto ends_there = [&](const replica::Timeline::Ancestor& ancestor) {
    return ancestor.id == begun_at->timeline && ancestor.last_revision == begun_at->revision;
  };
  if (begun_at && (newest->last <= begun_at->revision ||
                   std::ranges::none_of(origin.timeline.ancestors, ends_there)))
    return false;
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

#include "server/archive/reader/own_series.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/status_macros.h"
#include "server/archive/format/listing.h"

namespace pintle::server::archive {
namespace {

// Whether the series has writes after a restore of that state. It has reached `revision`.
bool HasGoneOnFrom(const BackupState& backup, const SourceCluster& series, int64_t revision) {
  const replica::Relation relation = Compare(series.epochs, backup.epochs);
  if (relation.common_epoch != 0) {
    const replica::Epoch* const next = series.epochs.Find(relation.common_epoch + 1);
    return relation.common.revision == backup.epochs.end.revision && next != nullptr &&
           next->reason == replica::Epoch::Reason::kRestore &&
           WritesAfter(relation, series.epochs) > 0;
  }
  // The backup is of an earlier release, or the restore is older than the chain.
  bool has_writes = false;
  for (const replica::Timeline::Ancestor& each : series.timeline.LineageAt(revision)) {
    if (each.id == backup.timeline && each.last_revision == backup.revision) return has_writes;
    has_writes |= each.last_revision > each.first_revision;
  }
  return false;
}

absl::StatusOr<bool> MayBeOwnSeries(const ArchiveFiles& files, const std::string& series,
                                    const std::vector<uint64_t>& settings_ids,
                                    const std::optional<BackupState>& begun_at) {
  const auto is_own = [&](uint64_t id) { return std::ranges::count(settings_ids, id) > 0; };
  PINTLE_ASSIGN_OR_RETURN(const std::optional<FileName> newest,
                          FindNewestFile(files.bucket(), series));
  if (!newest) return false;
  // A first timeline has its cluster's ID, so this needs neither the key nor an intact file.
  if (is_own(TimelineOfSeries(series).value_or(0))) return !begun_at;
  PINTLE_ASSIGN_OR_RETURN(const Contents contents, files.Read(PathOf(series, *newest)));
  const SourceCluster& origin = contents.origin;
  if (begun_at && !HasGoneOnFrom(*begun_at, origin, newest->last)) return false;
  return is_own(origin.cluster_id) || origin.settings_ids.empty() ||
         std::ranges::any_of(origin.settings_ids, is_own);
}

}  // namespace

absl::StatusOr<std::optional<std::string>> FindOwnSeries(
    const ArchiveFiles& files, const std::vector<uint64_t>& settings_ids,
    const std::optional<BackupState>& begun_at) {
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

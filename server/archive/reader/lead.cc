#include "server/archive/reader/lead.h"

#include <optional>
#include <tuple>
#include <utility>

#include "base/status_macros.h"
#include "server/archive/format/lineage.h"
#include "server/archive/format/listing.h"
#include "server/archive/reader/archived_users.h"
#include "server/archive/reader/catalog.h"

namespace pintle::server::archive {
namespace {

// Without listing the whole series, which may be another cluster's. nullopt: it has no base.
absl::StatusOr<std::optional<Contents>> RecentContents(const ArchiveFiles& files,
                                                       const std::string& series) {
  PINTLE_ASSIGN_OR_RETURN(ListedFiles listed, ListBases(files.bucket(), series));
  if (listed.files.empty()) return std::nullopt;
  PINTLE_ASSIGN_OR_RETURN(const std::optional<FileName> segment,
                          FindNewestSegment(files.bucket(), series));
  if (segment) listed.files.push_back(*segment);
  absl::Status failure;
  for (; !listed.files.empty(); listed.files.pop_back()) {
    absl::StatusOr<Contents> contents = files.Read(PathOf(series, listed.files.back()));
    if (contents.ok()) return *std::move(contents);
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(contents.status()));
    failure.Update(contents.status());
  }
  return failure;
}

// nullopt: the series does not continue the survivor's past.
absl::StatusOr<std::optional<Lead>> LeadOfSeries(const ArchiveFiles& files,
                                                 const std::string& series,
                                                 const Survivor& survivor) {
  const replica::Timeline::Ancestor& own = survivor.lineage.front();
  PINTLE_ASSIGN_OR_RETURN(const std::optional<Contents> recent, RecentContents(files, series));
  if (!recent) return std::nullopt;
  const Origin& origin = recent->origin;
  if (!origin.SharesDataWith({.data_dirs = survivor.data_dirs}) ||
      (origin.timeline.id != own.id && !DescendsFrom(origin, own.id)))
    return std::nullopt;
  PINTLE_ASSIGN_OR_RETURN(const Catalog catalog, Catalog::Open(files, series));
  PINTLE_RETURN_IF_ERROR(catalog.rest());
  const FileName& end = catalog.series().newest();
  // The end of the survivor's log counts as committed, as it does in a recovery.
  const std::vector<replica::Timeline::Ancestor> kept = {
      {own.id, own.first_revision, own.last_revision}};
  Lead lead{series, PointOf(end), own.last_revision,
            WritesOnlyIn(origin.timeline.LineageAt(end.last), kept)};
  const int64_t last = catalog.series().last_file().last;
  if (WritesOnlyIn(origin.timeline.LineageAt(last), kept).writes > lead.count.writes)
    lead.unrestorable_revision = last;
  lead.has_later_users =
      survivor.auth_revision != 0 && AuthRevisionOf(recent->auth) > survivor.auth_revision;
  return lead;
}

bool IsLarger(const Lead& a, const Lead& b) {
  return std::tie(a.count.writes, a.unrestorable_revision, a.has_later_users) >
         std::tie(b.count.writes, b.unrestorable_revision, b.has_later_users);
}

}  // namespace

absl::StatusOr<Lead> FindLead(const ArchiveFiles& files, const Survivor& survivor) {
  PINTLE_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListSeries(files.bucket()));
  absl::StatusOr<Lead> largest = absl::NotFoundError("it has no base of this cluster");
  for (const std::string& series : names) {
    const bool is_own_timeline = TimelineOfSeries(series) == survivor.lineage.front().id;
    // A rolled-back machine leaves another history behind. The catalog joins those that agree.
    if (is_own_timeline && !survivor.series.empty() && series != survivor.series) continue;
    const absl::StatusOr<std::optional<Lead>> found = LeadOfSeries(files, series, survivor);
    PINTLE_RETURN_IF_ERROR(FailureOfLocation(found.status()));
    if (!found.ok() && is_own_timeline && !largest.ok()) largest = found.status();
    const std::optional<Lead> lead = found.value_or(std::nullopt);
    if (lead && (!largest.ok() || IsLarger(*lead, *largest))) largest = *lead;
  }
  return largest;
}

}  // namespace pintle::server::archive

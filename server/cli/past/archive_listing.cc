#include "server/cli/past/archive_listing.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/cli/core/terminal.h"

namespace pintle::server::cli {

std::string ArchiveTable(const std::vector<archive::Series>& all) {
  TableRows rows = {{"SERIES", "FROM", "TO", "REVISIONS"}};
  std::string notes;
  for (const archive::Series& series : all) {
    for (const archive::Interval& interval : series.intervals) {
      if (&interval != &series.intervals.front()) rows.push_back({series.name, "(gap)"});
      rows.push_back({series.name, archive::TimeText(interval.base.time),
                      archive::TimeText(interval.end.time),
                      absl::StrCat(interval.base.last, " to ", interval.end.last)});
    }
    if (series.intervals.empty()) rows.push_back({series.name, "(no base)"});
    if (!series.segments.empty() && series.segments.back().last > series.newest().last) {
      absl::StrAppend(
          &notes, series.name, " has later writes, up to revision ", series.segments.back().last,
          ", that cannot be restored: a file is missing, or a base is being written.\n");
    }
  }
  return Aligned(rows) + notes;
}

}  // namespace pintle::server::cli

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

nlohmann::json ArchiveListJson(const std::vector<archive::Series>& all) {
  nlohmann::json list = nlohmann::json::array();
  for (const archive::Series& series : all) {
    list.push_back({{"name", series.name}, {"intervals", nlohmann::json::array()}});
    for (const archive::Interval& each : series.intervals) {
      list.back()["intervals"].push_back({{"from", archive::TimeText(each.base.time)},
                                          {"to", archive::TimeText(each.end.time)},
                                          {"fromRevision", each.base.last},
                                          {"toRevision", each.end.last}});
    }
  }
  return list;
}

}  // namespace pintle::server::cli

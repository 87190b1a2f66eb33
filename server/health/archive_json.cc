#include "server/health/archive_json.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace pintle::server::health {
namespace {

nlohmann::json PointJson(const std::optional<archive::Point>& point) {
  if (!point) return nullptr;
  return {{"revision", point->revision}, {"unixMilliseconds", absl::ToUnixMillis(point->time)}};
}

std::optional<archive::Point> ParsePoint(const nlohmann::json& object, const char* name) {
  if (!object.contains(name) || object.at(name).is_null()) return std::nullopt;
  const nlohmann::json& point = object.at(name);
  return archive::Point{point.at("revision").get<int64_t>(),
                        absl::FromUnixMillis(point.at("unixMilliseconds").get<int64_t>())};
}

}  // namespace

nlohmann::json ArchiveJson(const archive::Report& report) {
  nlohmann::json gaps = nlohmann::json::array();
  for (const archive::Gap& gap : report.gaps)
    gaps.push_back({{"from", PointJson(gap.from)}, {"to", PointJson(gap.to)}});
  nlohmann::json object = {{"location", report.location},
                           {"series", report.series},
                           {"encrypted", report.is_encrypted},
                           {"writingBase", report.is_writing_base},
                           {"stuck", report.is_stuck},
                           {"oldest", PointJson(report.oldest)},
                           {"newest", PointJson(report.newest)},
                           {"gaps", gaps},
                           {"otherSeries", report.others},
                           {"error", report.error},
                           {"retentionError", report.retention_error}};
  if (report.leaves_machine.has_value()) object["leavesMachine"] = *report.leaves_machine;
  return object;
}

archive::Report ParseArchive(const nlohmann::json& object) {
  archive::Report report{.location = object.value("location", ""),
                         .series = object.value("series", ""),
                         .is_encrypted = object.value("encrypted", false),
                         .is_writing_base = object.value("writingBase", false),
                         .is_stuck = object.value("stuck", false),
                         .oldest = ParsePoint(object, "oldest"),
                         .newest = ParsePoint(object, "newest"),
                         .others = object.value("otherSeries", std::vector<std::string>()),
                         .error = object.value("error", ""),
                         .retention_error = object.value("retentionError", "")};
  if (object.contains("leavesMachine"))
    report.leaves_machine = object.at("leavesMachine").get<bool>();
  for (const nlohmann::json& gap : object.value("gaps", nlohmann::json::array())) {
    const std::optional<archive::Point> from = ParsePoint(gap, "from");
    const std::optional<archive::Point> to = ParsePoint(gap, "to");
    if (from && to) report.gaps.push_back({*from, *to});
  }
  return report;
}

}  // namespace pintle::server::health

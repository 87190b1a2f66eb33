#include "server/metrics/archive_metrics.h"

#include <optional>

namespace pintle::server::metrics {

void AddArchive(const archive::Report& report, uint64_t held_bytes, Page& page) {
  const auto seconds = [](const std::optional<archive::Point>& point) {
    return point ? absl::ToDoubleSeconds(point->time - absl::UnixEpoch()) : 0;
  };
  page.Gauge("pintle_archive_newest_restorable_timestamp_seconds",
             "The newest time that the archive can restore, as far as this member knows; 0: none.",
             seconds(report.newest));
  page.Gauge("pintle_archive_oldest_restorable_timestamp_seconds",
             "The oldest time that the archive can restore; 0: none.", seconds(report.oldest));
  page.Gauge("pintle_archive_gaps", "Number of gaps between those times, counted up to eight.",
             static_cast<double>(report.gaps.size()));
  page.Gauge("pintle_archive_held_bytes",
             "Upper bound of the disk space that compacted but unarchived records keep in use.",
             static_cast<double>(held_bytes));
  page.Counter("pintle_archive_written_bytes_total", "Bytes that this member has archived.",
               static_cast<double>(report.written_bytes));
  page.Counter("pintle_archive_failures_total", "Failed attempts to list or update the archive.",
               static_cast<double>(report.failures));
}

}  // namespace pintle::server::metrics

#include "server/health/trial_rules.h"

#include <algorithm>

namespace pintle::server::health {

bool IsWorthTrying(const Survey& survey) {
  const bool is_corrupt = std::ranges::any_of(survey.members, [](const MemberReport& each) {
    return each.facts && each.facts->alarms.contains("CORRUPT");
  });
  return survey.HasQuorum() && !is_corrupt;
}

bool ClaimsToServe(const MemberReport& report) {
  return report.responds && !report.member.promotes_itself && !report.is_repairing() &&
         (!report.facts || report.facts->has_leader);
}

// An attempt with less time would only replace the reason with a timeout.
bool ShouldRetry(const absl::Status& status, absl::Duration time_left) {
  return absl::IsUnavailable(status) && time_left > absl::Seconds(1);
}

bool HasSyncedOrStalled(const MemberReport& report, uint64_t index) {
  const replica::WriteProgress* progress = report.progress();
  return progress == nullptr || progress->synced_index >= index || progress->sync_stalls() ||
         (report.facts && report.facts->disk_full) || !ClaimsToServe(report);
}

}  // namespace pintle::server::health

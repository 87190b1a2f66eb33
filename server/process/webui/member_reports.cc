#include "server/process/webui/member_reports.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "base/bounded_json.h"
#include "base/monotonic_clock.h"
#include "server/activity/printable.h"
#include "server/metrics/metrics.h"

namespace pintle::server::webui {
namespace {

constexpr size_t kMaxReportBytes = size_t{1} << 20;
// An older report or failure is from before the last viewer left.
constexpr absl::Duration kReportLasts = absl::Seconds(6);

}  // namespace

void MemberReports::Refresh() {
  const std::vector<replica::ClusterMember> members = member_.members();
  const absl::Time now = base::MonotonicNow();
  std::vector<uint64_t> due;
  {
    const base::MutexLock lock(mutex_);
    std::erase_if(peers_, [&](const auto& entry) {
      return std::ranges::count(members, entry.first, &replica::ClusterMember::id) == 0;
    });
    for (const replica::ClusterMember& each : members) {
      if (each.id == member_.identity().member_id) continue;
      Peer& peer = peers_[each.id];
      peer.report.name =
          each.name.empty() ? metrics::HexId(each.id) : activity::Printable(each.name);
      if (peer.is_awaited || now - peer.asked < kPause) continue;
      if (now - peer.asked > kReportLasts) peer.report.error.clear();
      peer.asked = now;
      peer.is_awaited = true;
      due.push_back(each.id);
    }
  }
  for (const uint64_t id : due)
    ask_(id, kPatience, [this, id](const auto& response) { Note(id, response); });
}

void MemberReports::Note(uint64_t id, const absl::StatusOr<std::string>& response) {
  const bool fits = response.ok() && response->size() <= kMaxReportBytes;
  auto json = std::make_shared<const nlohmann::json>(base::ParseJson(fits ? *response : ""));
  const base::MutexLock lock(mutex_);
  const auto peer = peers_.find(id);
  if (peer == peers_.end()) return;
  peer->second.is_awaited = false;
  Report& report = peer->second.report;
  if (json->is_object()) {
    report = {report.name, std::move(json), base::MonotonicNow()};
  } else if (response.ok()) {
    report.error = "it is starting";
  } else {
    report.error = "it does not respond";
  }
}

bool MemberReports::is_waiting() const {
  const base::MutexLock lock(mutex_);
  return std::ranges::any_of(peers_, [](const auto& entry) {
    return entry.second.is_awaited && entry.second.report.error.empty();
  });
}

std::map<uint64_t, MemberReports::Report> MemberReports::Read() const {
  std::map<uint64_t, Report> reports;
  const base::MutexLock lock(mutex_);
  for (const auto& [id, peer] : peers_) {
    Report& report = reports[id] = peer.report;
    if (report.error.empty() && base::MonotonicNow() - report.time > kReportLasts)
      report.error = "it has not responded yet";
  }
  return reports;
}

}  // namespace pintle::server::webui

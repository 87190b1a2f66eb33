#include "server/replica/integrity/integrity_host.h"

namespace pintle::server::replica {

std::vector<raft::MemberId> IntegrityHost::Voters() const { return deps_.cluster.voters(); }
std::vector<kv::Alarm> IntegrityHost::Alarms() const { return deps_.store.view()->Alarms(); }
bool IntegrityHost::DiskIsFull() const { return deps_.disk_space.full(); }
bool IntegrityHost::QuotaKeepsAlarm() const { return deps_.quota.KeepsAlarm(); }

std::optional<ContentCheck::Progress> IntegrityHost::CheckProgress() const {
  return deps_.content_check.progress();
}

void IntegrityHost::Broadcast(const pintlepb::PeerRequest& request) {
  const std::shared_ptr<const MemberList> list = deps_.cluster.list();
  for (const ClusterMember& member : list->members) {
    if (member.id == deps_.options.member_id) continue;
    deps_.transport.Ask(raft::MemberId(member.id), request, Integrity::kReportEvery,
                        [](const pintlepb::PeerResponse*) {});
  }
}

void IntegrityHost::ReportCorruption(const absl::Status& why) {
  deps_.repair.ReportDivergence(why);
}
void IntegrityHost::Raise(const kv::Alarm& alarm) { deps_.alarms.Raise(alarm); }
void IntegrityHost::Clear(const kv::Alarm& alarm) { deps_.alarms.Clear(alarm); }

void IntegrityHost::ProposeCheck() {
  deps_.proposer.ProposeInternal(RequestKind::kHashCheck, "",
                                 [](const absl::StatusOr<Applied>&) {});
}

void IntegrityHost::ContentCompared() {
  deps_.counters.content_compared_ns = absl::ToUnixNanos(deps_.clock.Now());
}

}  // namespace pintle::server::replica

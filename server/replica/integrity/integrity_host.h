// IntegrityHost: connects Integrity, which only decides, to the rest of the member.
//
// Threads: any. It has no state.
#pragma once

#include <optional>
#include <vector>

#include "server/replica/clock.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/cluster/peer_memory.h"
#include "server/replica/core/member_options.h"
#include "server/replica/core/proposer.h"
#include "server/replica/counters.h"
#include "server/replica/integrity/integrity.h"
#include "server/replica/space/alarm_proposer.h"
#include "server/replica/space/disk_space.h"
#include "server/replica/space/quota.h"
#include "server/replica/store/store_repair.h"

namespace pintle::server::replica {

class IntegrityHost final : public Integrity::Host {
 public:
  struct Dependencies {
    const MemberOptions& options;
    const Clock& clock;
    MemberCounters& counters;
    PeerTransport& transport;
    const kv::Store& store;
    const Cluster& cluster;
    PeerMemory& peer_memory;
    const DiskSpace& disk_space;
    const Quota& quota;
    const ContentCheck& content_check;
    StoreRepair& repair;
    AlarmProposer& alarms;
    Proposer& proposer;
  };
  explicit IntegrityHost(const Dependencies& dependencies) : deps_(dependencies) {}

  std::vector<raft::MemberId> Voters() const override;
  std::vector<kv::Alarm> Alarms() const override;
  bool DiskIsFull() const override;
  bool QuotaKeepsAlarm() const override;
  bool AvoidsLeadership() const override { return deps_.options.avoid_leadership; }
  std::optional<ContentCheck::Progress> CheckProgress() const override;
  void AddMemoryLimits(pintlepb::MemberStatus& status) override { deps_.peer_memory.AddTo(status); }
  void NoteMemoryLimits(const pintlepb::MemberStatus& status) override {
    deps_.peer_memory.Heard(status);
  }
  void Broadcast(const pintlepb::PeerRequest& request) override;
  void ReportCorruption(const absl::Status& why) override;
  void Raise(const kv::Alarm& alarm) override;
  void Clear(const kv::Alarm& alarm) override;
  void ProposeCheck() override;
  void ContentCompared() override;

 private:
  const Dependencies deps_;
};

}  // namespace pintle::server::replica

// ClusterClock: the time that a leader stamps into the log (docs/decisions/0041-time.md).
//
// Every member measures the voters' wall clocks against its own monotonic clock, so a new leader
// knows their median at once. A step of one clock, its own included, does not move that median.
//
// Thread: the main loop; exceptions are marked.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/mutex.h"
#include "raft/random.h"
#include "raft/raw_node.h"
#include "raft/stamper.h"
#include "server/replica/clock.h"
#include "server/replica/cluster/cluster.h"
#include "server/replica/lineage/stamp.h"
#include "server/replica/peers/peer_transport.h"
#include "server/replica/time/median_clock.h"

namespace pintlepb {
class ClockReading;
}

namespace pintle::server::replica {

class ClusterClock final : public raft::Stamper {
 public:
  struct Dependencies {
    uint64_t self;
    const Clock& clock;
    raft::Random& random;
    PeerTransport& transport;
    const Cluster& cluster;
  };
  explicit ClusterClock(const Dependencies& dependencies) : deps_(dependencies) {}
  // Before all else. The node is made later, because it needs this stamper.
  void SetNode(raft::RawNode& node) { node_ = &node; }

  raft::Payload FirstStamp() override;
  raft::Payload NextStamp() override;

  void Tick();
  // A leader appends a stamp, although no proposal follows.
  void StampNow();
  // Measures a peer's clock.
  void Ask(uint64_t peer);
  void AskUnmeasured();
  // Any thread. For a peer that asks.
  void Read(pintlepb::ClockReading& reading) const;
  // Any thread. The leader's clock; on a follower, it is behind by one message's delay. nullopt:
  // this member has not heard the leader of its newest epoch.
  std::optional<Stamp> Now() const;

 private:
  struct Measured {
    ClockOffset offset;
    absl::Time at;
  };
  // A leader's clock, which runs with this member's monotonic clock.
  struct Running {
    uint64_t epoch = 0;
    absl::Time began;
    MedianOffset median;

    Stamp At(absl::Time now) const;
  };

  void AskAll();
  // True: this member's wall clock has been stepped.
  bool MeasureOwn();
  bool Note(uint64_t member, const ClockOffset& offset);
  void Take(uint64_t peer, absl::Time asked, const pintlepb::ClockReading& reading);
  void UpdateMedian();
  raft::Payload TakeStamp(absl::Time now);

  const Dependencies deps_;
  raft::RawNode* node_ = nullptr;
  std::map<uint64_t, Measured> measured_;  // with this member; a peer that is down keeps its last
  std::optional<MedianOffset> median_;
  std::optional<absl::Time> majority_lost_;
  uint64_t epoch_ = 0;  // of its last stamp
  int retries_ = 0;     // in this round
  absl::Time next_round_ = absl::InfinitePast();
  absl::Time next_stamp_ = absl::InfinitePast();

  mutable base::Mutex mutex_;
  bool leads_ ABSL_GUARDED_BY(mutex_) = false;
  Running leader_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace pintle::server::replica

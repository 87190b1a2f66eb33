// MemberCounters: what a member counts for /metrics, beside its status: etcd's series by their
// meaning.
//
// Owner: Member. Each is added to by the thread that does the thing, mostly the apply thread; read
// by any.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string_view>
#include <utility>

#include "base/counters.h"
#include "kv/command.h"
#include "kv/types.h"
#include "server/replica/damage_report.h"
#include "server/replica/local_member.h"
#include "server/replica/snapshot_counts.h"

namespace pintle::server::replica {

// What is known of the other members, by id.
class PeerCounts {
 public:
  using Times = base::Histogram<16>;
  struct Peer {
    std::shared_ptr<Times> round_trips;  // of heartbeats, a leader's; null: none yet
    bool reachable = true;               // nothing is known against it
    uint64_t losses = 0;                 // how often it became unreachable
  };

  void RoundTrip(uint64_t id, absl::Duration took) {
    const std::lock_guard lock(mutex_);
    std::shared_ptr<Times>& times = peers_[id].round_trips;
    if (times == nullptr) times = std::make_shared<Times>(0.0001, 2);
    times->Observe(took);
  }
  void Lost(uint64_t id) {
    const std::lock_guard lock(mutex_);
    Peer& peer = peers_[id];
    if (std::exchange(peer.reachable, false)) ++peer.losses;
  }
  void Found(uint64_t id) {
    const std::lock_guard lock(mutex_);
    peers_[id].reachable = true;
  }
  std::map<uint64_t, Peer> Read() const {
    const std::lock_guard lock(mutex_);
    return peers_;
  }

 private:
  mutable std::mutex mutex_;
  // Grows by one for each member that there ever was since the start.
  std::map<uint64_t, Peer> peers_;
};

// What was applied, by kind of request.
class ApplyTimes {
 public:
  static constexpr size_t kEdges = 20;
  using Times = base::Histogram<kEdges>;
  static constexpr size_t kKinds = 20;

  void Observe(RequestKind kind, bool success, double seconds, uint64_t times) {
    times_[Index(kind)][success ? 1 : 0].Observe(seconds, times);
  }
  static size_t Index(RequestKind kind);
  // As etcd names the kind in its label "op".
  static std::string_view NameOf(size_t index);
  const Times& At(size_t index, bool success) const { return times_[index][success ? 1 : 0]; }

 private:
  struct Edged : Times {
    Edged() : Times(0.0001, 2) {}
  };
  std::array<std::array<Edged, 2>, kKinds> times_;
};

struct MemberCounters {
  // The apply thread.
  base::Counter puts;       // in transactions too, as all of these
  base::Counter deletes;    // requests; of a revoked lease: keys
  base::Counter ranges;     // of writes: their ranges, comparisons and previous values
  base::Counter txns;       // with more than one operation
  base::Counter put_bytes;  // of keys and values
  base::Counter leases_granted;
  base::Counter leases_revoked;
  base::Counter leases_expired;  // those of them that this member has revoked as the leader
  base::Counter slow_applies;    // above Delays::slow_apply
  base::Histogram<24> lease_ttls{1, 2};
  base::Histogram<14> store_writes{0.001, 2};
  ApplyTimes applies;
  base::Histogram<14> index_compactions_ms{0.5, 2};
  base::Histogram<13> compaction_slices_ms{1, 2};
  base::Histogram<14> compactions_ms{100, 2};
  std::atomic<int64_t> compaction_ended_ns{0};  // by the member's clock; 0: none has
  base::Counter compacted_records;
  std::atomic<bool> installing{false};  // a snapshot that has come
  std::atomic<bool> apply_waits_for_repair{false};
  // The replica thread.
  base::Counter late_heartbeats;  // of a leader, behind their time by more than one interval
  base::Counter reads_failed;     // linearizable ones, not confirmed in time
  base::Counter reads_repeated;   // new leaders that were seen while such reads waited
  std::atomic<int64_t> content_compared_ns{0};  // by the member's clock; 0: never
  PeerCounts peers;
  // The snapshot thread.
  SnapshotCounts snapshots_sent;
  SnapshotCounts snapshots_received;
  base::Counter snapshot_bytes_received;
  base::Histogram<14> snapshot_syncs{0.001, 2};
  base::Counter repaired_records;       // unreadable ones, for which a copy was found
  base::Counter repair_bytes_received;  // from peers
  std::atomic<int64_t> scrubbed_ns{0};  // the last scrub's end, by the member's clock; 0: never
  // Any.
  PublishedDamage damage;
  base::Counter leases_renewed;
  std::atomic<bool> disk_full{false};
  std::atomic<bool> defragmenting{false};
  base::Histogram<13> defragmentations{0.1, 2};
  std::atomic<int64_t> frozen_stores{0};  // being read: backups, snapshots, checks
  base::Histogram<17> frozen_for{0.01, 2};
  base::Histogram<15> content_hashes{0.01, 2};  // Hash
  base::Histogram<15> key_hashes{0.01, 2};      // HashKV

  // What one command led to that was not refused. `responds`: it came through this member.
  void Count(const kv::Command& command, const kv::CommandResult& result, size_t events,
             bool responds);
  void CountPuts(std::span<const kv::Event> batch);
};

}  // namespace pintle::server::replica

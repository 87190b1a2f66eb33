// SnapshotReceiver: a follower's side of snapshots. The pieces go, checked, straight into a new
// store beside the one that counts; when the last is there and everything is durable, the new store
// is offered for installation.
//
// One transfer at a time: a newer one ends the one before, and none begins while a store that has
// arrived is being installed. Whatever goes wrong (a damaged stream, a full disk) ends the transfer
// with `failed`, and nothing has happened to the store that counts.
//
// Thread: the snapshot worker's. Source: thesis §5.1.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "kv/backend.h"
#include "kv/record/snapshot.h"
#include "raft/message.h"
#include "raft/types.h"
#include "server/replica/clock.h"
#include "server/replica/counters.h"
#include "server/replica/snapshots/background_writer.h"

namespace pintle::server::replica {

// A whole store, durable, that does not count yet.
struct ReceivedStore {
  std::unique_ptr<kv::Backend> backend;
  raft::SnapshotMeta meta;
  bool empty = false;  // no snapshot: a new store, to be filled
};

class SnapshotReceiver {
 public:
  // Without a piece for so long, what has come is dropped.
  static constexpr uint32_t kForgetTicks = 300;
  // A transfer that filled the disk would fill it again at once, and leave the WAL no space. So the
  // next ones are rejected for a time that grows with the bytes that were wasted. The leader
  // does not hold them back: once the transfer is dropped, the disk is not reported as full.
  static constexpr uint64_t kBytesPerPauseTick = uint64_t{256} << 10;
  static constexpr uint64_t kMaxPauseTicks = 1000;

  class Output {
   public:
    virtual ~Output() = default;
    // An empty backend in a new directory, which DropNewStore removes.
    virtual absl::StatusOr<std::unique_ptr<kv::Backend>> OpenNewStore() = 0;
    virtual void DropNewStore() = 0;
    virtual void Respond(raft::MemberId leader, raft::InstallSnapshotResponse response) = 0;
    // Installed() reports the outcome.
    virtual void Install(ReceivedStore received) = 0;
  };
  SnapshotReceiver(Output& output, const Clock& clock, MemberCounters& counters)
      : output_(output), clock_(clock), counters_(counters) {}

  // From now on, another thread writes the new store. The simulator has none.
  void WriteInBackground() { in_background_ = true; }

  void Take(raft::MemberId from, const raft::InstallSnapshot& piece);
  // An empty store is to take the place of the one that counts, whatever that holds. Nothing
  // happens while another store is being installed.
  void StartAnew();
  void Installed(const absl::Status& result);
  void Tick();       // as often as the sender's
  void TickPause();  // once per background tick

  bool busy() const { return transfer_ != nullptr || pause_ticks_ > 0; }

 private:
  struct Transfer {
    raft::MemberId from;
    uint64_t id = 0;
    std::unique_ptr<kv::Backend> backend;
    std::unique_ptr<BackgroundWriter> writer;    // into *backend; or null
    std::unique_ptr<kv::SnapshotReader> reader;  // into *writer, or else *backend
    uint64_t next_offset = 0;
    uint32_t silent_ticks = 0;
    bool installing = false;
  };
  absl::Status Begin(raft::MemberId from, uint64_t id);
  absl::Status Feed(const raft::InstallSnapshot& piece);
  absl::Status Complete(const raft::SnapshotMeta& meta);
  void Fail(const absl::Status& why);
  void Drop();

  Output& output_;
  const Clock& clock_;
  MemberCounters& counters_;
  bool in_background_ = false;
  uint64_t pause_ticks_ = 0;
  std::unique_ptr<Transfer> transfer_;
};

}  // namespace pintle::server::replica

// SnapshotTrial: finds out whether a voter of an earlier release can send a whole snapshot, while
// this member keeps serving. That release has no other way to tell that its store is readable.
//
// The member asks for a snapshot as if it had lost its store, and discards the chunks. It cannot
// install them, because its own store moves past the snapshot meanwhile.
//
// Threads: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <span>
#include <vector>

#include "raft/message.h"
#include "server/replica/core/loop_mailbox.h"
#include "server/replica/core/raft_status.h"

namespace pintle::server::replica {

class SnapshotTrial {
 public:
  SnapshotTrial(const PublishedRaftStatus& raft_status, LoopMailbox& loop_mailbox)
      : raft_status_(raft_status), loop_mailbox_(loop_mailbox) {}

  // Begins or continues with the one of `voters` that leads, or else with the first. If this member
  // leads, it transfers leadership to that one.
  void Run(const std::vector<raft::MemberId>& voters);
  void End();
  bool running() const { return sender_.load(std::memory_order_relaxed) != 0 && !passed_; }
  bool passed() const { return passed_; }

  // While it is running: adds the request to Raft's outgoing messages.
  void Request(std::span<raft::Message> messages) const;
  // For a chunk that the store does not need. Outside a trial, the response ends the transfer.
  raft::InstallSnapshotResponse Discard(raft::MemberId from, const raft::InstallSnapshot& chunk);

 private:
  const PublishedRaftStatus& raft_status_;
  LoopMailbox& loop_mailbox_;
  std::atomic<uint64_t> sender_ = 0;
  std::atomic<bool> passed_ = false;
};

}  // namespace pintle::server::replica

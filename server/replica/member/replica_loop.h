// ReplicaLoop: the threads of a member.
//
//   loop       driver: raft, the tick, all deadlines; apply, as long as it is quick; and what else
//              lives on that loop: peers' connections, clients'. It takes all that is ready, does
//              what follows from it, and only then waits: one wake-up does a whole burst
//   log        log writer: one write and one sync for what has queued up
//   store      store writer: what is applied already, to segments
//   apply      apply worker: entries that take long, tasks between two batches, compaction
//   snapshot   snapshot worker: pieces that are sent and received
//
// Each of the last four waits for its queue and calls the Step of member.h. Owner: ReplicaNode. The
// member and the loop outlive it. Stop() ends all but the loop; what still waits is the member's to
// answer.
#pragma once

#include <chrono>
#include <memory>
#include <thread>

#include "net/io/event_loop.h"
#include "server/replica/member/member.h"

namespace pintle::server::replica {

class ReplicaLoop {
 public:
  // `tick`: one heartbeat interval.
  ReplicaLoop(Member& member, std::chrono::milliseconds tick, net::EventLoop& loop)
      : member_(member), tick_(tick), loop_(loop) {}
  ~ReplicaLoop() { Stop(); }

  // Once; the loop too.
  void Start();
  void Stop();

 private:
  using Steady = std::chrono::steady_clock;

  bool Turn();
  void TickWhenDue();
  void WakeWhenDue();
  void RunApply();
  void RunSnapshots();

  Member& member_;
  const std::chrono::milliseconds tick_;
  net::EventLoop& loop_;
  std::thread log_thread_;
  std::thread store_thread_;
  std::thread apply_thread_;
  std::thread snapshot_thread_;

  // The loop's.
  Steady::time_point next_tick_, next_background_tick_;
  Steady::time_point due_;  // the next turn at the latest
  std::unique_ptr<net::Executor::Timer> timer_;
  bool stopped_ = false;
};

}  // namespace pintle::server::replica

// HandshakeQueue: runs steps of TLS handshakes on a worker, so that thousands of clients can
// reconnect at once without holding up those that are connected. Any thread.
//
// A new client sends all its requests at once, which costs its loop far more than the handshake.
// So the worker stays only a few steps ahead of the loops, and the backlog waits here.
//
// The newest and the oldest step take turns. A load balancer's health check must not wait behind
// the backlog: it would mark a working member as down, and send its clients to the others too.
#pragma once

#include <deque>
#include <memory>
#include <mutex>

#include "absl/functional/any_invocable.h"
#include "net/io/executor.h"

namespace pintle::net {

class HandshakeQueue : public std::enable_shared_from_this<HandshakeQueue> {
 public:
  static constexpr int kMaxStepsAhead = 4;
  using Finish = absl::AnyInvocable<void()>;
  using Step = absl::AnyInvocable<Finish()>;

  // `worker` stops before a loop is destroyed, and is destroyed after all loops have stopped.
  explicit HandshakeQueue(Executor& worker) : worker_(worker) {}

  // `step` runs on the worker, unless `connection` has expired, and its result runs on `loop`.
  // The handshake timeout bounds the queue: no step stays longer than the oldest live one.
  void Add(std::weak_ptr<void> connection, Executor& loop, Step step);

 private:
  struct Entry {
    std::weak_ptr<void> connection;
    Executor* loop = nullptr;
    Step step;
  };

  void StartSteps();  // under mutex_
  void Run(Entry entry);
  void EndStep();

  Executor& worker_;
  std::mutex mutex_;
  std::deque<Entry> waiting_;
  int running_ = 0;  // on the worker or on a loop
  bool takes_newest_ = false;
};

}  // namespace pintle::net

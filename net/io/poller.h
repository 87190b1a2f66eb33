// Poller: tells one loop's connections when their sockets are ready. Private to net/.
//
// Asio tries every read at once, so a connection that waits for its next request would pay for a
// second recv that finds nothing. Here a socket is read only after the kernel has reported data.
// Edge-triggered (epoll(7)). Thread: the loop's.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/ring.h"

namespace pintle::net {

class Pollable {
 public:
  // What has changed since the last call. It may be a false alarm.
  struct Events {
    bool readable = false;
    bool writable = false;
    // The end, an error or an urgent mark is waiting. A read stops there, and no event follows.
    bool short_reads = false;
    bool failed = false;  // by a reset or a timeout; never a false alarm
  };

  virtual ~Pollable() = default;
  virtual void OnReady(Events events) = 0;
};

class Poller {
 public:
  Poller();
  ~Poller();
  Poller(const Poller&) = delete;
  Poller& operator=(const Poller&) = delete;

  // Gets new input whenever Dispatch has more to do than has_more tells.
  int descriptor() const { return epoll_; }

  // Keeps `target` alive until Remove. False: the kernel has no room for it.
  [[nodiscard]] bool Add(int socket, std::shared_ptr<Pollable> target);
  void Remove(int socket);
  void Clear();
  // Reports from now on when the socket becomes writable.
  [[nodiscard]] bool WatchWrites(int socket) const;
  // For a socket with data left: it gets another turn, after the others.
  void Again(int socket);

  // Gives the ready sockets one turn each, or as many as fit into `limit`.
  void Dispatch(std::chrono::nanoseconds limit);
  bool has_more() const { return left_events_ || !queue_.empty(); }

 private:
  struct Slot {
    std::shared_ptr<Pollable> target;
    uint32_t events = 0;
    bool queued = false;
  };

  const int epoll_;
  std::vector<Slot> slots_;  // by descriptor
  base::Ring<int> queue_;
  bool left_events_ = false;  // in the kernel, which does not report them again
};

}  // namespace pintle::net

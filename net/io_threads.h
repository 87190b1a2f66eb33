// What is behind net::IoThreads. Private to net/.
#pragma once

#include <memory>
#include <vector>

#include "net/io/backlog.h"
#include "net/io/event_loop.h"
#include "net/server.h"

namespace pintle::net {

struct IoThreads::Impl {
  // Shared with the connections, which may outlive the threads by a turn.
  std::shared_ptr<Backlogs> backlogs = std::make_shared<Backlogs>();
  std::vector<std::unique_ptr<EventLoop>> own;
  std::vector<EventLoop*> loops;  // those, or another's
};

EventLoop& LoopOf(Executor& executor);

}  // namespace pintle::net

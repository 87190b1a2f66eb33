// What is behind net::IoThreads. Private to net/.
#pragma once

#include <memory>
#include <vector>

#include "net/io/event_loop.h"
#include "net/server.h"

namespace pintle::net {

struct IoThreads::Impl {
  std::vector<std::unique_ptr<EventLoop>> own;
  std::vector<EventLoop*> loops;  // those, or another's
};

EventLoop& LoopOf(Executor& executor);

}  // namespace pintle::net

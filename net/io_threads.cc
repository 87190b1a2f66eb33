#include "net/io_threads.h"

#include <algorithm>

#include "base/check.h"
#include "base/counters.h"

namespace pintle::net {

IoThreads::IoThreads(int count) : impl_(std::make_unique<Impl>()) {
  for (int i = 0; i < std::max(count, 1); ++i) {
    impl_->own.push_back(std::make_unique<EventLoop>());
    impl_->loops.push_back(impl_->own.back().get());
  }
  for (const std::unique_ptr<EventLoop>& loop : impl_->own) {
    loop->Post(base::TakeOwnShard);
    loop->Start();
  }
}

IoThreads::IoThreads(EventLoop& loop) : impl_(std::make_unique<Impl>()) {
  impl_->loops.push_back(&loop);
}

IoThreads::~IoThreads() { Stop(); }

int IoThreads::count() const { return static_cast<int>(impl_->loops.size()); }

Executor& IoThreads::executor(int i) { return *impl_->loops.at(static_cast<size_t>(i)); }

void IoThreads::Stop() {
  for (const std::unique_ptr<EventLoop>& loop : impl_->own) loop->Stop();
  for (const std::unique_ptr<EventLoop>& loop : impl_->own) loop->DropWork();
}

EventLoop& LoopOf(Executor& executor) {
  auto* loop = dynamic_cast<EventLoop*>(&executor.loop());
  PINTLE_CHECK(loop != nullptr, "clients and servers run on an executor of IoThreads");
  return *loop;
}

}  // namespace pintle::net

#include "net/io/event_loop.h"

#include <sys/eventfd.h>

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/error_code.hpp>
#include <asio/post.hpp>
#include <future>
#include <utility>

#include "base/check.h"

namespace pintle::net {
namespace {

// Of what is ready, in one turn: somebody waits for its end.
constexpr int kMostHandlers = 256;
constexpr std::chrono::microseconds kMostTime(5000);
constexpr size_t kMaxSpareCapacity = 1024;

}  // namespace

class EventLoop::LoopTimer final : public Executor::Timer, public base::Pooled<LoopTimer> {
 public:
  explicit LoopTimer(std::shared_ptr<TimerQueue> queue) : queue_(std::move(queue)) {}
  ~LoopTimer() override {
    if (queue_ == nullptr) return;  // has fired
    TimerMap::node_type node;       // its work is destroyed after the lock is given back
    std::lock_guard lock(queue_->mutex);
    node = queue_->entries.extract(at_);
  }

  void Fired() { queue_.reset(); }

  std::shared_ptr<TimerQueue> queue_;
  TimerMap::iterator at_;
};

EventLoop::EventLoop() {
  asio::error_code error;
  poller_ready_.assign(poller_.descriptor(), error);
  PINTLE_CHECK(!error, "cannot watch an epoll instance");
  wake_.assign(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), error);
  PINTLE_CHECK(!error, "cannot create an eventfd");
}

EventLoop::~EventLoop() {
  Stop();
  DropWork();
  poller_.Clear();
  DropTasks();
  poller_ready_.release();
}

void EventLoop::Post(absl::AnyInvocable<void()> work) {
  bool wake = false;
  {
    std::lock_guard lock(mutex_);
    if (stopped_) return;
    wake = posted_.empty();
    posted_.push_back(std::move(work));
  }
  if (wake) Wake(kPosted);
}

// Asio would wake the loop while it holds its lock, for which the loop then has to wait again.
void EventLoop::Wake(Signal signal) {
  if (OnThread()) return asio::post(io_, [this, signal] { RunSignaled(signal); });
  if (signals_.fetch_or(signal) == kWaiting) (void)eventfd_write(wake_.native_handle(), 1);
}

void EventLoop::WaitForWake() {
  wake_.async_read_some(asio::buffer(&wake_count_, sizeof wake_count_),
                        [this](const asio::error_code& error, size_t /*bytes*/) {
                          PINTLE_CHECK(!error, "cannot read an eventfd");
                          RunSignaled(signals_.exchange(0));
                          WaitForWake();
                        });
}

// What has come while the loop was busy takes its turn behind Asio's other handlers.
void EventLoop::TakeSignals() {
  if (signals_.load(std::memory_order_relaxed) == 0) return;
  if (const unsigned signals = signals_.exchange(0) & ~kWaiting; signals != 0)
    asio::post(io_, [this, signals] { RunSignaled(signals); });
}

void EventLoop::RunSignaled(unsigned signals) {
  signals_.fetch_and(~kWaiting);
  if ((signals & kTasks) != 0) RunTasks();
  if ((signals & kPosted) != 0) RunPosted();
}

void EventLoop::RunPosted() {
  std::vector<absl::AnyInvocable<void()>> batch = std::exchange(spare_, {});
  {
    std::lock_guard lock(mutex_);
    batch.swap(posted_);
  }
  Turn turn(*this);
  for (absl::AnyInvocable<void()>& work : batch) {
    work();
    work = nullptr;  // what it holds goes now, not when the whole batch is done
  }
  batch.clear();
  if (batch.capacity() <= kMaxSpareCapacity) spare_ = std::move(batch);
}

void EventLoop::PostTask(std::unique_ptr<Task> task) {
  if (stopped_) return;
  Task* const added = task.release();
  Task* newest = tasks_.load(std::memory_order_relaxed);
  do {
    added->next_ = newest;
  } while (!tasks_.compare_exchange_weak(newest, added, std::memory_order_release,
                                         std::memory_order_relaxed));
  if (newest == nullptr) Wake(kTasks);
}

void EventLoop::RunTasks() {
  Task* oldest = nullptr;
  for (Task* task = tasks_.exchange(nullptr, std::memory_order_acquire); task != nullptr;)
    task = std::exchange(task->next_, std::exchange(oldest, task));
  const Turn turn(*this);
  while (oldest != nullptr) std::unique_ptr<Task>(std::exchange(oldest, oldest->next_))->Run();
}

void EventLoop::DropTasks() {
  Task* task = tasks_.exchange(nullptr, std::memory_order_acquire);
  while (task != nullptr) delete std::exchange(task, task->next_);
}

void EventLoop::PollSoon() {
  if (poll_posted_) return;
  if (poller_.has_more()) {
    poll_posted_ = true;
    asio::post(io_, [this] {
      poll_posted_ = false;
      Poll();
    });
  } else if (!std::exchange(poll_armed_, true)) {
    poller_ready_.async_wait(asio::posix::descriptor_base::wait_read,
                             [this](const asio::error_code&) {
                               poll_armed_ = false;
                               Poll();
                             });
  }
}

void EventLoop::Poll() {
  signals_.fetch_and(~kWaiting);  // no other thread needs to wake it during a long turn
  {
    const Turn turn(*this);
    poller_.Dispatch(kMostTime / 2);
  }
  PollSoon();
}

void EventLoop::RequestFlush(std::shared_ptr<Flushable> flushable) {
  to_flush_.push_back(std::move(flushable));
  if (turn_depth_ > 0 || flush_posted_) return;
  flush_posted_ = true;
  asio::post(io_, [this] { FlushAll(); });
}

void EventLoop::FlushAll() {
  flush_posted_ = false;
  if (to_flush_.empty()) return;
  std::vector<std::shared_ptr<Flushable>> batch = std::move(flushed_);
  batch.swap(to_flush_);
  ++turn_depth_;  // what asks to be flushed meanwhile waits for the next round: others get their
                  // turn first
  for (const std::shared_ptr<Flushable>& flushable : batch) flushable->Flush();
  --turn_depth_;
  batch.clear();
  flushed_ = std::move(batch);
  if (to_flush_.empty() || flush_posted_) return;
  flush_posted_ = true;
  asio::post(io_, [this] { FlushAll(); });
}

std::unique_ptr<Executor::Timer> EventLoop::After(absl::Duration delay,
                                                  absl::AnyInvocable<void()> work) {
  const absl::Duration bounded =
      std::clamp(delay, absl::ZeroDuration(), absl::Hours(24 * 3650));  // keeps the sum in range
  const Clock::time_point at = Clock::now() + absl::ToChronoNanoseconds(bounded);
  auto timer = std::make_unique<LoopTimer>(timers_);
  {
    std::lock_guard lock(timers_->mutex);
    timer->at_ = timers_->entries.emplace(at, TimerEntry{std::move(work), timer.get()});
  }
  if (OnThread()) {
    ArmTimer(at);
  } else {
    Post([this, at] { ArmTimer(at); });
  }
  return timer;
}

void EventLoop::ArmTimer(Clock::time_point at) {
  if (at >= armed_for_) return;
  armed_for_ = at;
  timer_.expires_at(at);
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) OnTimer();
  });
}

void EventLoop::OnTimer() {
  armed_for_ = Clock::time_point::max();
  Turn turn(*this);
  const Clock::time_point now = Clock::now();
  while (true) {
    TimerMap::node_type due;
    {
      std::lock_guard lock(timers_->mutex);
      if (timers_->entries.empty()) return;
      const auto first = timers_->entries.begin();
      if (first->first > now) {
        ArmTimer(first->first);
        return;
      }
      due = timers_->entries.extract(first);
      due.mapped().owner->Fired();
    }
    due.mapped().work();
  }
}

// Waits for a handler, unless another thread has just posted something.
void EventLoop::RunOne() {
  if (unsigned none = 0; signals_.compare_exchange_strong(none, kWaiting)) io_.run_one();
  TakeSignals();
}

void EventLoop::Run() {
  thread_id_ = std::this_thread::get_id();
  WaitForWake();  // which also keeps Asio from running out of work
  while (before_waiting_ == nullptr && !stopped_) RunOne();
  for (bool more = false; !stopped_;) {
    more ? TakeSignals() : RunOne();
    const Clock::time_point until = Clock::now() + kMostTime;
    for (int i = 0; i < kMostHandlers && io_.poll_one() > 0 && Clock::now() < until; ++i)
      TakeSignals();
    // The second call mostly finds nothing, and the loop can wait without asking the kernel first.
    more = RunBeforeWaiting();
    more = more && RunBeforeWaiting();
  }
}

bool EventLoop::RunBeforeWaiting() {
  const Turn turn(*this);
  return before_waiting_();
}

void EventLoop::Start() {
  running_ = true;
  thread_ = std::thread([this] { Run(); });
}

void EventLoop::Stop() {
  {
    std::lock_guard lock(mutex_);
    stopped_ = true;
  }
  io_.stop();
  if (thread_.joinable()) thread_.join();
  running_ = false;
}

void EventLoop::Do(absl::FunctionRef<void()> work) {
  if (!running_ || OnThread()) return work();
  std::promise<void> done;
  const std::future<void> ended = done.get_future();
  // Broken, and so ended, when the loop stops first.
  Post([work, done = std::move(done)]() mutable {
    work();
    done.set_value();
  });
  ended.wait();
}

void EventLoop::DropWork() {
  std::vector<absl::AnyInvocable<void()>> posted;
  {
    std::lock_guard lock(mutex_);
    stopped_ = true;
    posted.swap(posted_);
  }
  posted.clear();
  DropTasks();
  locals_.clear();  // closing a connection asks for a flush, which is dropped below
  std::vector<std::shared_ptr<Flushable>> to_flush;
  to_flush.swap(to_flush_);
}

}  // namespace pintle::net

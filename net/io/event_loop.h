// EventLoop: one thread's Asio loop, with what connections share on it. Private to net/, but for
// the loop that a member and its connections share (server/replica/member/replica_node.h).
//
// Post is cheap: work collects in a vector and the loop is woken once per burst. Connections that
// want to send are noted and flushed once, when the turn that made them want it ends, so that
// replies made in one turn leave in one write. Owner: IoThreads, or ReplicaNode. Everything but
// Post, PostTask, Do, After and OnThread belongs to the loop's thread.
#pragma once

#include <array>
#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <typeindex>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/pool.h"
#include "net/io/executor.h"
#include "net/io/poller.h"

namespace pintle::net {

// Something to flush at the end of the turn.
class Flushable {
 public:
  virtual ~Flushable() = default;
  virtual void Flush() = 0;
};

// State of which each loop has its own (EventLoop::Local).
class LoopLocal {
 public:
  virtual ~LoopLocal() = default;
};

class EventLoop final : public Executor {
 public:
  static constexpr size_t kReadBufferBytes = size_t{64} << 10;

  EventLoop();
  ~EventLoop() override;
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  void Post(absl::AnyInvocable<void()> work) override;
  void PostTask(std::unique_ptr<Task> task) override;
  [[nodiscard]] std::unique_ptr<Timer> After(absl::Duration delay,
                                             absl::AnyInvocable<void()> work) override;
  bool OnThread() const override { return std::this_thread::get_id() == thread_id_.load(); }

  // Called whenever what was ready is done, before the loop waits again; then what wanted flushing
  // is flushed. True: it has done something, and is called again before the loop waits. Before
  // Start.
  using BeforeWaiting = std::function<bool()>;
  void SetBeforeWaiting(BeforeWaiting work) { before_waiting_ = std::move(work); }

  void Start();
  // The thread ends when it is done with what it does; what was posted is not run any more. Not on
  // the loop's own thread.
  void Stop();
  bool stopped() const { return stopped_.load(); }
  void DropWork();  // after Stop: destroys what was posted, and every LoopLocal

  // This loop's T, a LoopLocal that is made on first use. It may hold sockets and timers.
  template <typename T>
  T& Local() {
    std::unique_ptr<LoopLocal>& local = locals_[typeid(T)];
    if (local == nullptr) local = std::make_unique<T>(*this);
    return static_cast<T&>(*local);
  }

  // Runs `work` on the loop's thread, and returns when it is done; here and now before Start and
  // after Stop.
  void Do(absl::FunctionRef<void()> work);

  asio::io_context& io() { return io_; }
  std::array<char, kReadBufferBytes>& read_buffer() { return read_buffer_; }
  std::string& write_buffer() { return write_buffer_; }
  void RequestFlush(std::shared_ptr<Flushable> flushable);
  // Call PollSoon after Poller::Add and Poller::Again.
  Poller& poller() { return poller_; }
  void PollSoon();

  // One turn of the loop: whatever wanted flushing is flushed when the outermost ends.
  class Turn {
   public:
    explicit Turn(EventLoop& loop) : loop_(loop) { ++loop_.turn_depth_; }
    ~Turn() {
      if (--loop_.turn_depth_ == 0) loop_.FlushAll();
    }
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

   private:
    EventLoop& loop_;
  };

 private:
  using Clock = std::chrono::steady_clock;
  class LoopTimer;
  struct TimerEntry {
    absl::AnyInvocable<void()> work;
    LoopTimer* owner = nullptr;
  };
  using TimerMap =
      std::multimap<Clock::time_point, TimerEntry, std::less<>,
                    base::PoolAllocator<std::pair<const Clock::time_point, TimerEntry>>>;
  // Our own queue before one Asio timer: a deadline per call must not cost a kernel timer, and most
  // are cancelled.
  struct TimerQueue {
    std::mutex mutex;
    TimerMap entries;
  };

  // Bits of signals_.
  enum Signal : unsigned { kPosted = 1, kTasks = 2, kWaiting = 4 };

  void Wake(Signal signal);
  void WaitForWake();
  void TakeSignals();
  void RunSignaled(unsigned signals);
  void RunOne();
  void Run();
  bool RunBeforeWaiting();
  void RunPosted();
  void RunTasks();
  void DropTasks();
  void Poll();
  void FlushAll();
  void ArmTimer(Clock::time_point at);
  void OnTimer();

  // std::mutex, not Abseil's: ThreadSanitizer cannot see into the packaged Abseil.
  std::mutex mutex_;  // guards posted_
  std::vector<absl::AnyInvocable<void()>> posted_;
  std::vector<absl::AnyInvocable<void()>> spare_;  // empty; the loop reuses its capacity
  std::atomic<Task*> tasks_ = nullptr;             // the newest first
  std::atomic<unsigned> signals_ = 0;
  uint64_t wake_count_ = 0;  // is read from wake_, and ignored
  BeforeWaiting before_waiting_;
  std::thread thread_;
  std::atomic<bool> running_ = false;
  std::atomic<bool> stopped_ = false;
  std::atomic<std::thread::id> thread_id_;

  std::shared_ptr<TimerQueue> timers_ = std::make_shared<TimerQueue>();
  Clock::time_point armed_for_ = Clock::time_point::max();

  std::map<std::type_index, std::unique_ptr<LoopLocal>> locals_;

  int turn_depth_ = 0;
  bool flush_posted_ = false;
  std::vector<std::shared_ptr<Flushable>> to_flush_;
  std::vector<std::shared_ptr<Flushable>> flushed_;  // empty; its capacity is reused
  Poller poller_;
  bool poll_posted_ = false;
  bool poll_armed_ = false;
  std::array<char, kReadBufferBytes> read_buffer_;
  std::string write_buffer_;

  asio::io_context io_{
      1};  // destroyed first but for the next three: its handlers may still touch the members above
  asio::steady_timer timer_{io_};
  asio::posix::stream_descriptor wake_{io_};          // an eventfd
  asio::posix::stream_descriptor poller_ready_{io_};  // borrows the poller's descriptor
};

}  // namespace pintle::net

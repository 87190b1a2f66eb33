#include "server/replica/member/replica_loop.h"

#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "server/replica/core/background_tick.h"
#include "server/storage/background_thread.h"

namespace pintle::server::replica {
namespace {

// A full disk is looked at again this often.
constexpr auto kRoomWait = std::chrono::milliseconds(500);
constexpr auto kShortSlice = std::chrono::microseconds(100);
// A compaction takes 1 in 20 of a core, with pauses no longer than this, unless writes outrun it.
constexpr int kCompactionShare = 20;
constexpr auto kLongestPause = std::chrono::milliseconds(100);
constexpr int kMostTicksAtOnce = 3;  // after a stall: catching up on all of them would only elect

// Members' clock and the queues' are the same one, counted from different moments.
std::chrono::steady_clock::time_point AtSteady(absl::Time time) {
  return std::chrono::steady_clock::time_point(absl::ToChronoNanoseconds(time - absl::UnixEpoch()));
}

// How long a thread wants the core at a time. Who asks for little is let in earlier when it wakes
// up: the log's writes are short, and everybody waits for them. Linux knows it since 6.12; before,
// and where it is forbidden, nothing changes.
void AskForSlices(std::chrono::nanoseconds slice) {
  struct {  // linux/sched/types.h, as of its first version
    uint32_t size, policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t runtime, deadline, period;
  } attributes{};
  constexpr int kThisThread = 0;
  if (syscall(SYS_sched_getattr, kThisThread, &attributes, sizeof attributes, 0) != 0) return;
  attributes.runtime = static_cast<uint64_t>(slice.count());
  (void)syscall(SYS_sched_setattr, kThisThread, &attributes, 0);
}

template <typename Work>
std::thread NamedThread(const char* name, Work work) {
  return std::thread([name, work] {
    pthread_setname_np(pthread_self(), name);
    work();
  });
}

template <typename Writer>
void RunWriter(Writer& writer) {
  for (;;) {
    const auto again = std::chrono::steady_clock::now() + kRoomWait;
    if (!writer.queue().Wait(writer.waits_for_room() ? std::optional(again) : std::nullopt)) return;
    writer.Step();
  }
}

}  // namespace

void ReplicaLoop::Start() {
  const Steady::time_point now = Steady::now();
  next_tick_ = now + tick_;
  next_background_tick_ = now + kBackgroundTick;
  member_.apply_worker().SetQuickHere(true);
  member_.snapshots().WriteInBackground();
  member_.driver().events().SetWake([this] {
    if (!loop_.OnThread()) loop_.Post([] {});  // the turn follows
  });
  loop_.SetBeforeWaiting([this] { return Turn(); });
  log_thread_ = NamedThread("log", [this] {
    AskForSlices(kShortSlice);
    RunWriter(member_.log_writer());
  });
  store_thread_ = NamedThread("store", [this] { RunWriter(member_.store_writer()); });
  apply_thread_ = NamedThread("apply", [this] { RunApply(); });
  snapshot_thread_ = std::thread([this] {
    storage::WorkInBackground("snapshot");
    RunSnapshots();
  });
  loop_.Start();
  loop_.Post([] { pthread_setname_np(pthread_self(), "loop"); });
}

// Apply before the store: what it leaves is written. It can be only what was committed.
void ReplicaLoop::Stop() {
  if (!log_thread_.joinable()) return;
  loop_.Do([this] {
    stopped_ = true;
    timer_.reset();
  });
  member_.snapshots().queue().Close();
  snapshot_thread_.join();
  member_.log_writer().queue().Close();
  log_thread_.join();
  member_.apply_worker().queue().Close();
  apply_thread_.join();
  member_.store_writer().queue().Push({});
  member_.store_writer().queue().Close();
  store_thread_.join();
}

// False: there was nothing to do.
bool ReplicaLoop::Turn() {
  Driver& driver = member_.driver();
  if (stopped_ || (driver.events().empty() && Steady::now() < due_)) return false;
  driver.TakeEvents();
  TickWhenDue();
  driver.DispatchAll();
  WakeWhenDue();
  return true;
}

void ReplicaLoop::TickWhenDue() {
  // One reading of the clock keeps equal intervals in step, so that they share a wake-up.
  const Steady::time_point now = Steady::now();
  const auto run = [&](Steady::time_point& next, Steady::duration every, void (Driver::*tick)()) {
    for (int i = 0; i < kMostTicksAtOnce && now >= next; ++i) {
      next += every;
      (member_.driver().*tick)();
    }
    if (now >= next) next = now + every;
  };
  run(next_tick_, tick_, &Driver::Tick);
  run(next_background_tick_, kBackgroundTick, &Driver::TickBackground);
}

void ReplicaLoop::WakeWhenDue() {
  const std::optional<absl::Time> deadline = member_.driver().deadline();
  Steady::time_point due = std::min(next_tick_, next_background_tick_);
  if (deadline) due = std::min(due, AtSteady(*deadline));
  if (due == due_ && timer_ != nullptr) return;
  due_ = due;
  timer_ = loop_.After(absl::FromChrono(due - Steady::now()), [] {});
}

void ReplicaLoop::RunApply() {
  ApplyWorker& worker = member_.apply_worker();
  Steady::time_point next_slice = Steady::now();
  for (bool more = true;;) {
    if (!worker.queue().Wait(more ? std::optional(next_slice) : std::nullopt)) return;
    const Steady::time_point begun = Steady::now();
    const bool compact = !more || begun >= next_slice;
    more = worker.Step(compact);
    if (!compact) continue;
    const Steady::time_point now = Steady::now();
    next_slice =
        now + std::min<Steady::duration>((now - begun) * (kCompactionShare - 1), kLongestPause);
  }
}

void ReplicaLoop::RunSnapshots() {
  SnapshotWorker& worker = member_.snapshots();
  while (worker.queue().Wait()) worker.Step();
}

}  // namespace pintle::server::replica

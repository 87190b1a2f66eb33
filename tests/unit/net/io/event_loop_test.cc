// Executor, as IoThreads makes it.
#include "net/io/event_loop.h"

#include <gtest/gtest.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <atomic>
#include <random>
#include <thread>

#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

TEST(EventLoop, RunsPostedWorkInOrderOfEachPoster) {
  IoThreads threads(1);
  Executor& executor = threads.executor(0);
  constexpr int kPosters = 4, kEach = 10000;
  std::vector<int> next(kPosters, 0);
  bool in_order = true;
  BlockingCounter left(kPosters * kEach);
  std::vector<std::thread> posters;
  for (int p = 0; p < kPosters; ++p) {
    posters.emplace_back([&, p] {
      for (int i = 0; i < kEach; ++i) {
        executor.Post([&, p, i] {
          in_order = in_order && next[static_cast<size_t>(p)]++ == i && executor.OnThread();
          left.DecrementCount();
        });
      }
    });
  }
  for (std::thread& poster : posters) poster.join();
  left.Wait();
  EXPECT_TRUE(in_order);
  EXPECT_FALSE(executor.OnThread());
}

// Nothing else would wake the loop, so a lost wake-up hangs this test.
TEST(EventLoop, WakesForEachPostAroundTheMomentItWaits) {
  for (const bool has_own_turn : {false, true}) {
    EventLoop loop;
    std::minstd_rand turns(1), pauses(2);
    if (has_own_turn) loop.SetBeforeWaiting([&] { return turns() % 2 == 0; });
    loop.Start();
    std::atomic<int> ran = 0;
    for (int i = 0; i < 5000; ++i) {
      loop.Post([&ran, i] { ran = i + 1; });
      while (ran <= i) std::this_thread::yield();
      for (auto spins = pauses() % 2000; spins > 0; --spins) (void)ran.load();
    }
    loop.Stop();
    EXPECT_EQ(ran, 5000);
  }
}

// More than one epoll_wait returns, and no later event tells of the rest.
TEST(EventLoop, ServesEverySocketOfOneBurst) {
  struct Reader final : Pollable {
    explicit Reader(BlockingCounter& its_left) : left(its_left) {}
    void OnReady(Events) override { left.DecrementCount(); }
    BlockingCounter& left;
  };
  constexpr int kSockets = 300;
  BlockingCounter left(kSockets);
  std::vector<int> sockets;
  EventLoop loop;
  for (int i = 0; i < kSockets; ++i) {
    sockets.push_back(eventfd(1, EFD_CLOEXEC));
    ASSERT_TRUE(loop.poller().Add(sockets.back(), std::make_shared<Reader>(left)));
  }
  loop.PollSoon();
  loop.Start();
  left.Wait();
  loop.Stop();
  for (const int socket : sockets) close(socket);
}

TEST(EventLoop, RunsTasksInOrderOfEachPoster) {
  struct Counted final : Executor::Task {
    Counted(int& its_next, int its_number, BlockingCounter& its_left)
        : next(its_next), number(its_number), left(its_left) {}
    void Run() override {
      EXPECT_EQ(next++, number);
      left.DecrementCount();
    }
    int& next;
    int number;
    BlockingCounter& left;
  };
  constexpr int kPosters = 4, kEach = 10000;
  std::vector<int> next(kPosters, 0);
  BlockingCounter left(kPosters * kEach);
  IoThreads threads(1);
  std::vector<std::jthread> posters;
  posters.reserve(kPosters);
  for (int& own : next) {
    posters.emplace_back([&] {
      for (int i = 0; i < kEach; ++i) {
        threads.executor(0).PostTask(std::make_unique<Counted>(own, i, left));
        if (i % 16 == 0) std::this_thread::yield();  // lets the loop fall asleep
      }
    });
  }
  left.Wait();
}

TEST(EventLoop, TimersFireInOrderAndCancel) {
  IoThreads threads(1);
  Executor& executor = threads.executor(0);
  std::vector<int> fired;
  Notification last;
  std::unique_ptr<Executor::Timer> late, early, cancelled, self_destroying;
  RunOn(executor, [&] {
    late = executor.After(absl::Milliseconds(60), [&] {
      fired.push_back(2);
      last.Notify();
    });
    early = executor.After(absl::Milliseconds(5), [&] {
      fired.push_back(1);
      cancelled.reset();
    });
    cancelled = executor.After(absl::Milliseconds(30), [&] { fired.push_back(99); });
    self_destroying = executor.After(absl::ZeroDuration(), [&] {
      fired.push_back(0);
      self_destroying.reset();
    });
  });
  last.WaitForNotification();
  RunOn(executor, [&] {
    EXPECT_EQ(fired, (std::vector<int>{0, 1, 2}));
    late.reset();
    early.reset();
  });
}

TEST(EventLoop, TimerFromAnotherThreadAndInfiniteDelay) {
  IoThreads threads(1);
  Notification fired;
  const auto never = threads.executor(0).After(absl::InfiniteDuration(), [] { ADD_FAILURE(); });
  const auto soon = threads.executor(0).After(absl::Milliseconds(1), [&fired] { fired.Notify(); });
  fired.WaitForNotification();
  RunOn(threads.executor(0), [] {});  // the timer is done with its callback
}

TEST(EventLoop, StopDropsWorkAndDestroysIt) {
  const auto witness = std::make_shared<int>(0);
  IoThreads threads(2);
  threads.Stop();
  threads.executor(1).Post([witness] { ADD_FAILURE(); });
  EXPECT_EQ(witness.use_count(), 1);
  threads.Stop();  // twice is fine
}

}  // namespace
}  // namespace pintle::net

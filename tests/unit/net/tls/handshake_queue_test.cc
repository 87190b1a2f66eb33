#include "net/tls/handshake_queue.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <latch>
#include <random>
#include <thread>
#include <vector>

#include "net/server.h"
#include "tests/unit/net/test_support.h"

namespace pintle::net {
namespace {

TEST(HandshakeQueue, WaitsForTheLoopAndStarvesNeitherEnd) {
  ManualExecutor worker, loop;
  const auto queue = std::make_shared<HandshakeQueue>(worker);
  const auto open = std::make_shared<int>();
  std::vector<int> order;
  for (int number = 0; number < 100; ++number) {
    queue->Add(open, loop, [&, number]() -> HandshakeQueue::Finish {
      order.push_back(number);
      return [] {};
    });
  }
  worker.RunPosted();
  EXPECT_THAT(order, ::testing::ElementsAre(0, 1, 2, 3));
  order.clear();
  loop.RunPosted();
  worker.RunPosted();
  EXPECT_THAT(order, ::testing::ElementsAre(99, 4, 98, 5));
}

TEST(HandshakeQueue, KeepsNothingOfEndedConnectionsWhileTheLoopIsBusy) {
  ManualExecutor worker, loop;
  const auto queue = std::make_shared<HandshakeQueue>(worker);
  const auto held = std::make_shared<int>();
  for (int i = 0; i < 100; ++i) {
    const auto connection = std::make_shared<int>();
    queue->Add(connection, loop, [held]() -> HandshakeQueue::Finish { return [] {}; });
  }
  EXPECT_EQ(held.use_count(), 1 + HandshakeQueue::kMaxStepsAhead + 1);
}

TEST(HandshakeQueue, RunsEveryStepOfSeveralThreadsOnce) {
  constexpr int kLoops = 3, kSteps = 3000;
  IoThreads threads(kLoops + 1);
  Executor& worker = threads.executor(kLoops);
  const auto queue = std::make_shared<HandshakeQueue>(worker);
  const auto open = std::make_shared<int>();
  std::vector<int> runs(size_t{kLoops} * kSteps);
  std::latch left(std::ssize(runs));
  const auto add_steps = [&](int number) {
    Executor& loop = threads.executor(number);
    std::mt19937 random(number);
    for (int step = number * kSteps; step < (number + 1) * kSteps; ++step) {
      if (random() % 4 == 0) queue->Add({}, loop, nullptr);  // would crash if it ran
      if (random() % 16 == 0) std::this_thread::yield();
      queue->Add(open, loop, [&, step]() -> HandshakeQueue::Finish {
        EXPECT_TRUE(worker.OnThread());
        return [&, step] {
          EXPECT_TRUE(loop.OnThread());
          ++runs[step];
          left.count_down();
        };
      });
    }
  };
  std::vector<std::jthread> clients;
  for (int number = 0; number < kLoops; ++number) clients.emplace_back(add_steps, number);
  clients.clear();
  left.wait();
  threads.Stop();
  EXPECT_THAT(runs, ::testing::Each(1));
}

}  // namespace
}  // namespace pintle::net

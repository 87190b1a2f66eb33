// IntakeQueue, with more threads than shards.
#include "server/replica/core/intake_queue.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cstddef>
#include <thread>
#include <utility>
#include <vector>

namespace pintle::server::replica {
namespace {

constexpr size_t kProducers = base::kShards + 2;

// The consumer drains only when it is woken: a lost wake-up leaves items behind.
TEST(IntakeQueue, LosesNoItemAndNoWakeUpAndKeepsEachThreadsOrder) {
  constexpr int kEach = 5000;
  IntakeQueue<std::pair<size_t, int>> queue;
  std::atomic<bool> woken = false;
  std::atomic<size_t> running = kProducers;
  std::vector<std::jthread> producers;
  producers.reserve(kProducers);
  for (size_t producer = 0; producer < kProducers; ++producer) {
    producers.emplace_back([&, producer] {
      for (int i = 0; i < kEach; ++i) {
        std::pair item(producer, i);
        if (queue.Push(item) == Intake::kFirst) woken = true;
        if (i % 16 == 0) std::this_thread::yield();
      }
      --running;
    });
  }
  std::vector<int> next(kProducers);
  while (running > 0 || woken) {
    if (woken.exchange(false))
      queue.Drain([&](const auto& item) { EXPECT_EQ(item.second, next[item.first]++); });
    std::this_thread::yield();
  }
  EXPECT_EQ(next, std::vector<int>(kProducers, kEach));
}

TEST(IntakeQueue, WhatRacesWithCloseIsEitherTakenOrRejected) {
  for (int round = 0; round < 50; ++round) {
    IntakeQueue<int> queue;
    std::atomic<int> accepted = 0;
    int taken = 0;
    {
      std::vector<std::jthread> producers;
      producers.reserve(4);
      for (int i = 0; i < 4; ++i) {
        producers.emplace_back([&] {
          for (int item = 0; queue.Push(item) != Intake::kClosed; ++accepted)
            std::this_thread::yield();
        });
      }
      while (accepted < round) std::this_thread::yield();
      queue.Close([&](int) { ++taken; });
    }
    EXPECT_EQ(taken, accepted);
  }
}

}  // namespace
}  // namespace pintle::server::replica

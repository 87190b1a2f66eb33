// What shares or reuses memory, against plain strings and containers, and across threads.
#include <gtest/gtest.h>

#include <array>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/pool.h"
#include "base/read_mostly.h"
#include "base/ring.h"
#include "base/sanitizer.h"
#include "base/shared_bytes.h"

namespace pintle::base {
namespace {

template <typename Work>
void OnFourThreads(const Work& work) {
  std::vector<std::jthread> threads;
  threads.reserve(4);
  for (unsigned seed = 0; seed < 4; ++seed) threads.emplace_back(work, std::mt19937(seed));
}

struct PooledPair final : Pooled<PooledPair> {
  SharedBytes shared;
  std::string copy;
};

// Each thread puts its values into random slots, and checks and releases what it finds there.
TEST(SharedMemory, KeepsItsContentsUntilTheLastThreadLetsGo) {
  std::mutex mutex;
  std::array<std::unique_ptr<PooledPair>, 200> slots;
  OnFourThreads([&](std::mt19937 random) {
    ByteArena arena;
    for (int step = 0; step < 10'000; ++step) {
      const std::string head = std::to_string(random());
      const std::string tail(random() % (step % 50 == 0 ? 10'000 : 300), static_cast<char>(step));
      const SharedBytes whole = arena.Join({head, tail});
      const size_t skipped = random() % head.size();
      auto pair = std::make_unique<PooledPair>();
      pair->shared = whole.Slice(whole->substr(skipped));
      pair->copy = (head + tail).substr(skipped);
      {
        const std::lock_guard lock(mutex);
        pair.swap(slots[random() % slots.size()]);
      }
      if (pair == nullptr) continue;
      ASSERT_EQ(*pair->shared, pair->copy);
    }
  });
}

TEST(SharedMemoryDeathTest, HidesNothingFromAddressSanitizer) {
  if (!kAddressSanitizer) GTEST_SKIP() << "needs the asan preset";
  const auto read = [](const void* address) { return *static_cast<const volatile char*>(address); };
  ByteArena arena;
  const SharedBytes neighbour = arena.Join({"neighbour"});
  const void* released = arena.Join({"released"})->data();
  EXPECT_DEATH(read(released), "heap-use-after-free");
  EXPECT_DEATH(read(neighbour->data() + neighbour->size()), "heap-buffer-overflow");
  released = neighbour.Slice(neighbour->substr(1))->data();
  EXPECT_DEATH(read(released), "heap-use-after-free");
  released = std::make_unique<PooledPair>().get();
  EXPECT_DEATH(read(released), "heap-use-after-free");
}

TEST(ReadMostly, ReadersNeverSeeHalfAWrite) {
  ReadMostly<std::pair<int, int>> pair;
  OnFourThreads([&](std::mt19937 random) {
    for (int write = 0; write < 2000; ++write) {
      pair.Write([](auto& both) { both.second = ++both.first; });
      for (auto reads = random() % 8; reads > 0; --reads)
        ASSERT_TRUE(pair.Read([](const auto& both) { return both.first == both.second; }));
    }
  });
  EXPECT_EQ(pair.Read([](const auto& both) { return both.first; }), 8000);
}

TEST(Ring, AgreesWithADequeWhileItGrowsAndShrinks) {
  std::mt19937 random(1);
  Ring<std::string> ring;
  std::deque<std::string> plain;
  for (int step = 0; step < 100'000; ++step) {
    const bool grows = step % 30'000 < 10'000;
    if (plain.empty() || random() % 10 < (grows ? 8U : 3U)) {
      ring.push_back(plain.emplace_back(std::to_string(step)));
    } else if (random() % 4 == 0) {
      ring.pop_back();
      plain.pop_back();
    } else {
      ring.pop_front();
      plain.pop_front();
    }
    ASSERT_EQ(ring.size(), plain.size());
    if (plain.empty()) continue;
    const size_t index = random() % plain.size();
    ASSERT_EQ(ring[index], plain[index]);
  }
}

}  // namespace
}  // namespace pintle::base

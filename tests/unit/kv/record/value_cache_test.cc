// ValueCache: what stays in memory, and what goes first.
#include "kv/record/value_cache.h"

#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace pintle::kv {
namespace {

constexpr size_t kPairBytes = 1000;
constexpr size_t kBudgetBytes = size_t{32} << 20;

EncodedKeyValue Pair() { return base::SharedBytes(std::string(kPairBytes, 'x')); }

void Put(ValueCache& cache, Revision revision, EncodedKeyValue pair, Revision outdated = {}) {
  ValueCache::Written written{revision, std::move(pair), outdated, kPairBytes};
  cache.Put({&written, 1});
}

void Erase(ValueCache& cache, Revision revision) {
  const DeadRecord dead{revision.main, static_cast<uint32_t>(revision.sub), 0, 0};
  cache.Erase({&dead, 1});
}

// So many pairs of one key, each in the place of the one before.
void Rewrite(ValueCache& cache, int64_t times) {
  for (int64_t main = 1; main <= times; ++main) Put(cache, {main, 0}, Pair(), {main - 1, 0});
}

TEST(ValueCache, StaysWithinItsBudget) {
  ValueCache cache(kBudgetBytes);
  for (int64_t main = 1; main <= 100'000; ++main) Put(cache, {main, 0}, Pair());
  EXPECT_LE(cache.bytes(), kBudgetBytes);
  EXPECT_GT(cache.bytes(), kBudgetBytes * 9 / 10);
  EXPECT_NE(cache.Get({100'000, 0}), nullptr);
  EXPECT_EQ(cache.Get({1, 0}), nullptr);
}

TEST(ValueCache, GetAllFindsWhatGetFinds) {
  std::mt19937 random(1);
  ValueCache cache(kBudgetBytes / 32);
  // The large sub-revision collides with the next main one.
  const auto any = [&] {
    return Revision{1 + static_cast<int64_t>(random() % 1000), random() % 4 == 0 ? 1 << 20 : 0};
  };
  for (int round = 0; round < 300; ++round) {
    for (int i = 0; i < 20; ++i) Put(cache, any(), Pair());
    const RecordSlot offered{any(), Pair()};
    cache.Offer({&offered, 1});
    const Revision erased = any();
    Erase(cache, erased);
    EXPECT_EQ(cache.Get(erased), nullptr);
    std::vector<Revision> revisions(random() % 200);
    for (Revision& revision : revisions) revision = any();
    // Reading an offered pair admits it, which may evict another.
    cache.Get(offered.revision);
    std::vector<EncodedKeyValue> pairs(revisions.size());
    cache.GetAll(revisions, pairs);
    for (size_t i = 0; i < revisions.size(); ++i) ASSERT_EQ(pairs[i], cache.Get(revisions[i]));
  }
}

TEST(ValueCache, OfOutdatedPairsOnlyTheLastFewStay) {
  ValueCache cache(kBudgetBytes);
  Rewrite(cache, 20'000);
  EXPECT_LE(cache.bytes(), ValueCache::kMostOutdatedBytes * 11 / 10);
  EXPECT_NE(cache.Get({20'000, 0}), nullptr);
  EXPECT_NE(cache.Get({19'000, 0}), nullptr) << "watchers ask for it";
  EXPECT_EQ(cache.Get({1000, 0}), nullptr);
}

TEST(ValueCache, OutdatedPairsDoNotPushOutTheOthers) {
  ValueCache cache(kBudgetBytes);
  const Revision calm{1'000'000, 0};
  Put(cache, calm, Pair());
  Rewrite(cache, 100'000);
  EXPECT_NE(cache.Get(calm), nullptr);
}

TEST(ValueCache, HandsOverOnlyAFewSmallPairsThatItEvicts) {
  for (const size_t bytes : {kPairBytes, ValueCache::kMaxEvictedPairBytes + 1}) {
    ValueCache cache(size_t{1} << 20);
    const base::SharedBytes pair(std::string(bytes, 'x'));
    std::vector<ValueCache::Written> batch;
    for (int64_t main = 1; main <= 5000; ++main) batch.push_back({{main, 0}, pair, {}});
    std::vector<EncodedKeyValue> evicted;
    cache.Put(batch, &evicted);
    EXPECT_EQ(evicted.size(), bytes == kPairBytes ? ValueCache::kMaxEvicted : 0);
    evicted.clear();
    Erase(cache, {5000, 0});
    EXPECT_TRUE(evicted.empty());
  }
}

// Returns the number of hits.
int64_t ReadThrough(ValueCache& cache, int64_t first, int64_t count) {
  int64_t hits = 0;
  for (int64_t main = first; main < first + count; ++main) {
    if (cache.Get({main, 0}) != nullptr) {
      ++hits;
    } else {
      cache.Offer(std::array{RecordSlot{{main, 0}, Pair()}});
    }
  }
  return hits;
}

TEST(ValueCache, RepeatedScansOfTwiceItsSizeStillHit) {
  constexpr int64_t kScanned = 2 * kBudgetBytes / kPairBytes;
  ValueCache cache(kBudgetBytes);
  for (int round = 0; round < 3; ++round) ReadThrough(cache, 1, kScanned);
  EXPECT_GT(ReadThrough(cache, 1, kScanned), kScanned / 3);
  EXPECT_LE(cache.bytes(), kBudgetBytes);
}

TEST(ValueCache, AFullCacheAdmitsWhatIsUsedAgain) {
  ValueCache cache(kBudgetBytes);
  ReadThrough(cache, 1, 100'000);
  EXPECT_EQ(ReadThrough(cache, 200'000, 16), 0);
  EXPECT_EQ(ReadThrough(cache, 200'000, 16), 16) << "at once";
  for (int round = 0; round < 40; ++round) ReadThrough(cache, 300'000, 2000);
  EXPECT_GT(ReadThrough(cache, 300'000, 2000), 1900) << "after a while";
}

// The simple version is no cache at all: a hit must be the value of that revision.
TEST(ValueCache, ThreadsGetOnlyWhatWasStoredAndNotErased) {
  constexpr int kThreads = 4;
  constexpr size_t kSmallBudget = size_t{64} << 10;
  ValueCache cache(kSmallBudget);
  const auto run = [&](int thread) {
    std::mt19937 random(thread);
    std::vector<bool> stored(300);
    for (int step = 0; step < 20'000; ++step) {
      const size_t index = random() % stored.size();
      const Revision revision{static_cast<int64_t>(index) + 1, thread};
      const auto value = base::SharedBytes(std::to_string(index * kThreads + thread));
      const auto action = random() % 8;
      if (action == 0) Erase(cache, revision);
      if (action == 1) Put(cache, revision, value);
      if (action == 2 || action == 3) cache.Offer(std::array{RecordSlot{revision, value}});
      if (action <= 3) {
        stored[index] = action != 0;
      } else if (const EncodedKeyValue hit = cache.Get(revision)) {
        ASSERT_TRUE(stored[index]);
        ASSERT_EQ(*hit, *value);
      }
    }
  };
  std::vector<std::thread> threads;
  threads.reserve(kThreads);
  for (int i = 0; i < kThreads; ++i) threads.emplace_back(run, i);
  for (std::thread& thread : threads) thread.join();
  EXPECT_LE(cache.bytes(), kSmallBudget);
}

}  // namespace
}  // namespace pintle::kv

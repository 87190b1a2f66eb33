// ValueCache: what stays in memory, and what goes first.
#include "kv/record/value_cache.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace pintle::kv {
namespace {

constexpr size_t kPairBytes = 1000;
constexpr size_t kBudgetBytes = size_t{32} << 20;

EncodedKeyValue Pair() { return std::make_shared<const std::string>(kPairBytes, 'x'); }

// So many pairs of one key, each in the place of the one before.
void Rewrite(ValueCache& cache, int64_t times) {
  for (int64_t main = 1; main <= times; ++main) {
    if (main > 1) cache.Outdate({main - 1, 0}, kPairBytes);
    cache.Put({main, 0}, Pair());
  }
}

TEST(ValueCache, StaysWithinItsBudget) {
  ValueCache cache(kBudgetBytes);
  for (int64_t main = 1; main <= 100'000; ++main) cache.Put({main, 0}, Pair());
  EXPECT_LE(cache.bytes(), kBudgetBytes);
  EXPECT_GT(cache.bytes(), kBudgetBytes * 9 / 10);
  EXPECT_NE(cache.Get({100'000, 0}), nullptr);
  EXPECT_EQ(cache.Get({1, 0}), nullptr);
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
  cache.Put(calm, Pair());
  Rewrite(cache, 100'000);
  EXPECT_NE(cache.Get(calm), nullptr);
}

}  // namespace
}  // namespace pintle::kv

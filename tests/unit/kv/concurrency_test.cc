// Readers on their own threads while the apply thread writes, publishes and compacts. What they see
// is checked; under ThreadSanitizer, so is how.
#include <gtest/gtest.h>

#include <atomic>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "kv/errors.h"
#include "tests/unit/kv/store_fixture.h"

namespace pintle::kv::testing {
namespace {

class ConcurrencyTest : public StoreTest {
 protected:
  // Every revision puts the same value under all keys of its batch: a view must never show a
  // mixture.
  static constexpr int kKeys = 20;
  static constexpr int kBatches = 300;

  TxnRequest Batch(int number) const {
    TxnRequest txn;
    for (int i = 0; i < kKeys; ++i) {
      txn.success.push_back(PutOf("k" + std::to_string(100 + i), std::to_string(number)));
    }
    return txn;
  }

  static void ExpectWhole(const RangeResult& result) {
    ASSERT_EQ(result.count, kKeys);
    KeyValueView first;
    ASSERT_TRUE(ParseKeyValue(*result.kvs[0], first));
    for (const auto& encoded : result.kvs) {
      KeyValueView pair;
      ASSERT_TRUE(ParseKeyValue(*encoded, pair));
      ASSERT_EQ(pair.value, first.value);
      ASSERT_EQ(pair.mod_revision, first.mod_revision);
    }
  }

  void Read() {
    while (!done_) {
      const auto view = store_->view();
      auto result = view->Range(RangeOf({"k", "l"}));
      // This thread stood still while compaction after compaction came, as happens on busy cores.
      if (absl::IsUnavailable(result.status())) continue;
      ASSERT_TRUE(result.ok()) << result.status();
      ASSERT_NO_FATAL_FAILURE(ExpectWhole(*result));
      const int64_t old = std::max<int64_t>(view->revision() - 20, 2);
      result = view->Range(RangeOf({"k", "l"}, old));
      if (result.ok()) {
        ASSERT_NO_FATAL_FAILURE(ExpectWhole(*result));
      } else {
        ASSERT_EQ(result.status(), ErrCompacted());
      }
      RangeRequest page = RangeOf({"k", "l"});
      page.limit = 5;
      result = view->Range(page);
      if (absl::IsUnavailable(result.status())) continue;
      ASSERT_TRUE(result.ok()) << result.status();
      page.revision = result->revision;
      page.range.key = "k110";
      // By a fresh view, as requests do: an overtaken one answers for a newer revision than its
      // own.
      result = store_->view()->Range(page);
      ASSERT_TRUE(result.ok() || result.status() == ErrCompacted()) << result.status();
      if (result.ok()) {
        ASSERT_EQ(result->count, kKeys - 10);
      }
      auto history = view->Events(All(), old, 1 << 20);
      if (history.ok()) {
        ASSERT_EQ(history->events.size() % kKeys, 0u);
        ASSERT_EQ(history->next, view->revision() + 1);
      } else {
        ASSERT_EQ(history.status(), ErrCompacted());
      }
      ++reads_;
    }
  }

  std::atomic<bool> done_ = false;
  std::atomic<int> reads_ = 0;
};

TEST_F(ConcurrencyTest, ReadersSeeWholeRevisions) {
  options_.value_cache_bytes = 60'000;  // misses and evictions
  options_.compaction_slice = 50;
  Reopen();
  Do(Batch(0));
  std::vector<std::thread> readers;
  for (int i = 0; i < 3; ++i) readers.emplace_back([this] { Read(); });
  for (int i = 1; i < kBatches || reads_ < 50; ++i) {
    Do(Batch(i));
    if (i % 10 == 0) Do(CompactRequest{store_->view()->revision() - i % 30});
    auto more = store_->CompactSlice();
    ASSERT_TRUE(more.ok());
    if (::testing::Test::HasFailure()) break;
  }
  done_ = true;
  for (std::thread& reader : readers) reader.join();
}

// A read that a compaction has overtaken continues on a newer view.
TEST_F(ConcurrencyTest, NoReadIsAheadOfTheNextView) {
  options_.value_cache_bytes = 0;
  Reopen();
  Put("k", "1");
  const auto overtaken = store_->view();
  Put("k", "2");
  Compact(3);
  CompactAll();
  std::thread reader([&] {
    for (; !done_; ++reads_) {
      const int64_t before = store_->view()->revision();
      const int64_t read = overtaken->Range(RangeOf({"k"})).value().revision;
      ASSERT_LE(read, store_->view()->revision());
      ASSERT_GE(read, before);
    }
  });
  for (int i = 0; (i < 5000 || reads_ < 5000) && !HasFailure(); ++i) Put("other", "");
  done_ = true;
  reader.join();
}

// An update changes a leaf that older views share. The simple version is a list of all changes.
TEST_F(ConcurrencyTest, AViewKeepsItsRevisionWhileKeysAreUpdatedInPlace) {
  constexpr size_t kManyKeys = 300;
  const auto name = [](size_t key) { return "k" + std::to_string(1000 + key); };
  using ModRevisions = std::vector<int64_t>;  // by key; 0: deleted
  std::mt19937 random(1);
  std::vector<Command> commands;
  std::vector<ModRevisions> states(2, ModRevisions(kManyKeys));  // by revision
  while (commands.size() < 4000) {
    const size_t key = random() % (random() % 2 == 0 ? 4 : kManyKeys);
    ModRevisions next = states.back();
    const bool deletes = next[key] != 0 && random() % 10 == 0;
    commands.push_back(deletes ? Command(DeleteRangeRequest{{name(key), ""}})
                               : PutOf(name(key), "v"));
    next[key] = deletes ? 0 : static_cast<int64_t>(states.size());
    states.push_back(std::move(next));
  }

  const auto check = [&](const ReadView& view) {
    RangeRequest request = RangeOf({"k", "l"});
    request.keys_only = true;
    const auto result = view.Range(request);
    ASSERT_TRUE(result.ok()) << result.status();
    ModRevisions found(kManyKeys);
    for (const EncodedKeyValue& encoded : result->kvs) {
      KeyValueView pair;
      ASSERT_TRUE(ParseKeyValue(*encoded, pair));
      found.at(std::stoul(std::string(pair.key.substr(1))) - 1000) = pair.mod_revision;
    }
    ASSERT_EQ(found, states.at(static_cast<size_t>(result->revision)));
    ASSERT_EQ(result->revision, view.revision());
    ++reads_;
  };
  std::vector<std::thread> readers;
  readers.reserve(3);
  for (const int repeats : {1, 5, 40}) {
    readers.emplace_back([&, repeats] {
      while (!done_) {
        const auto view = store_->view();
        for (int i = 0; i < repeats; ++i) check(*view);
      }
    });
  }
  for (size_t i = 0; i < commands.size(); ++i) {
    const auto before = store_->view();
    Do(commands[i]);
    if (i % 50 == 0) check(*before);
  }
  done_ = true;
  for (std::thread& reader : readers) reader.join();
}

}  // namespace
}  // namespace pintle::kv::testing

// Reads of many records at once, against reads of single keys from a map in memory.
#include <gtest/gtest.h>

#include <atomic>
#include <mutex>
#include <random>
#include <thread>

#include "absl/strings/str_cat.h"
#include "kv/errors.h"
#include "kv/record/gap.h"
#include "kv/store.h"
#include "server/storage/store/write_behind.h"
#include "tests/unit/base/rounds.h"
#include "tests/unit/server/storage/segment_fixture.h"

namespace pintle::server::storage {
namespace {

class RecordReadsTest : public SegmentTest {
 protected:
  static constexpr size_t kKeys = 300;

  void SetUp() override {
    SegmentStoreOptions options = Options();
    options.segment_bytes = 200'000;  // several reads' worth
    store_ = SegmentStore::Open(options).value();
  }

  static std::string Key(size_t number) { return absl::StrCat("/key-", 1000 + number); }

  // Blocks with one record and with many, compressed and not.
  static kv::Command AnyWrite(std::mt19937& random) {
    const std::string key = Key(random() % kKeys);
    if (random() % 8 == 0) return kv::DeleteRangeRequest{{key, key + "~"}};
    std::string value;
    const bool compresses = random() % 3 != 0;
    for (const size_t size = random() % (2 << random() % 13); value.size() < size;) {
      if (compresses) absl::StrAppend(&value, "word-", random() % 50);
      if (!compresses) value.push_back(static_cast<char>(random()));
    }
    return kv::PutRequest{key, value};
  }

  static void Run(kv::Store& store, const kv::Command& command) {
    ASSERT_TRUE(store.Apply(command).result.ok());
    ASSERT_TRUE(store.Write(store.sequence() + 1, 1).ok());
    store.Publish();
    while (store.CompactSlice().value()) continue;
  }

  // False: a compaction has overtaken it.
  static bool CompareOnce(const kv::ReadView& view, const kv::ReadView& model,
                          std::mt19937& random) {
    const int64_t revision = std::max<int64_t>(1, view.revision() - random() % 2 * (random() % 50));
    std::vector<std::string> keys;
    for (size_t i = 0, one_in = 1 + random() % 10; i < kKeys; ++i) {
      if (random() % one_in == 0) keys.push_back(Key(i));
    }
    const size_t max_bytes = random() % 2 == 0 ? SIZE_MAX : 1 + random() % 50'000;
    const auto found =
        view.Find(std::vector<std::string_view>(keys.begin(), keys.end()), revision, max_bytes);
    if (kv::IsCompacted(found.status())) return false;
    EXPECT_TRUE(found.ok()) << found.status();
    size_t count = 0;
    for (size_t bytes = 0; found.ok() && count < keys.size() && bytes < max_bytes; ++count) {
      const auto one = model.Range({.range = {keys[count], {}}, .revision = revision}).value();
      const std::string_view expected = one.kvs.empty() ? "" : *one.kvs.front();
      EXPECT_TRUE(count < found->size() && *(*found)[count] == expected) << keys[count];
      bytes += expected.size();
    }
    EXPECT_TRUE(found.ok() && found->size() == count);
    return true;
  }
};

// One thread applies and compacts, one writes and rewrites, and two read.
TEST_F(RecordReadsTest, ConcurrentReadersFindWhatSingleReadsFind) {
  WriteBehind queue(std::move(store_), [](size_t) {});
  const auto store = kv::Store::Open(queue, {.value_cache_bytes = 100'000}).value();
  const auto model = kv::Store::Open(model_, {}).value();
  std::atomic<int> comparisons = 0;
  std::vector<std::jthread> threads;
  threads.emplace_back([&](const std::stop_token& stop) {
    for (RewritePass pass; !stop.stop_requested(); std::this_thread::yield()) {
      ASSERT_TRUE(queue.WriteNext().ok());
      if (!queue.RewriteNext(pass).value()) pass = {.thorough = true};
      queue.RemoveRetired();
    }
  });
  for (const int seed : {2, 3}) {
    threads.emplace_back([&, seed](const std::stop_token& stop) {
      for (std::mt19937 random(seed); !stop.stop_requested();) {
        const auto view = store->view();  // first: the model is never behind
        comparisons += CompareOnce(*view, *model->view(), random) ? 1 : 0;
      }
    });
  }
  std::mt19937 random(1);
  for (int step = 1; step <= base::Rounds(4000) && !HasFailure(); ++step) {
    while (queue.waiting_bytes() > 100'000 || (comparisons < step / 20 && !HasFailure()))
      std::this_thread::yield();
    const kv::Command write = AnyWrite(random);
    Run(*model, write);
    Run(*store, write);
    if (step % 400 == 0) Run(*store, kv::CompactRequest{store->applied_revision() - 10});
  }
}

TEST_F(RecordReadsTest, ARangeReadsAdjacentBlocksTogetherAndNoneTwice) {
  const auto store = kv::Store::Open(*store_, {.value_cache_bytes = 0}).value();
  for (size_t i = 0; i < 40; ++i)
    Run(*store, kv::PutRequest{Key(i * 7 % 40), std::string(5000, 'v')});
  ASSERT_TRUE(store_->Flush().ok());
  ASSERT_TRUE(store->view()->Range({.range = {Key(0), {}}}).ok());  // opens the segment
  const uint64_t reads = files_.reads();
  EXPECT_EQ(store->view()->Range({.range = {Key(0), Key(40)}}).value().kvs.size(), 40U);
  EXPECT_EQ(files_.reads(), reads + 1);
}

TEST_F(RecordReadsTest, ADamagedBlockFailsOnlyTheReadsThatNeedIt) {
  Write(20, 5000);
  const std::string path = SegmentPaths().front();
  std::string bytes = files_.ReadWhole(path).value();
  bytes[10 * 5000 + 2500] ^= 1;
  files_.Plant(path, bytes);
  const auto read = [this](int64_t left_out) {
    std::vector<kv::RecordSlot> slots;
    for (int64_t main = 2; main < 22; ++main) {
      if (main != left_out) slots.push_back({{main, 0}});
    }
    absl::Status status = store_->GetRecords(slots);
    for (const kv::RecordSlot& slot : slots) {
      const std::string key = kv::RecordKey(slot.revision, slot.tombstone);
      EXPECT_TRUE(!status.ok() || model_.Get(key).value_or("?") == *slot.value);
    }
    return status;
  };
  EXPECT_TRUE(read(/*left_out=*/12).ok());
  EXPECT_FALSE(store_->TakeNoticed());
  EXPECT_TRUE(kv::IsUnreadable(read(/*left_out=*/11)));
  EXPECT_TRUE(store_->TakeNoticed());
}

}  // namespace
}  // namespace pintle::server::storage

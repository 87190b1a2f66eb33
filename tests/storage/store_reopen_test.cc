// WriteBehind on LevelDB, while its tables are rewritten and it is reopened under its readers.
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <random>
#include <string>
#include <thread>

#include "base/status_macros.h"
#include "server/storage/store/leveldb_backend.h"
#include "server/storage/store/write_behind.h"
#include "tests/storage/memory_file_system.h"

namespace pintle::server::storage {
namespace {

// Batch n adds key n, so every read must find the keys from 1 on without a gap.
class StoreReopenTest : public ::testing::Test {
 protected:
  static std::string KeyOf(uint64_t n) { return "k" + std::to_string(100000 + n); }
  static absl::StatusOr<uint64_t> CountKeys(const kv::BackendReader& reader) {
    uint64_t count = 0;
    PINTLE_RETURN_IF_ERROR(reader.Scan("k", "l", [&](std::string_view key, std::string_view) {
      EXPECT_EQ(key, KeyOf(++count));
      return key == KeyOf(count);
    }));
    return count;
  }

  absl::StatusOr<WriteBehind::Opened> Open() {
    PINTLE_ASSIGN_OR_RETURN(std::unique_ptr<LeveldbBackend> backend,
                            LeveldbBackend::Open({.directory = "/s",
                                                  .files = &files_,
                                                  .max_open_files = 0,
                                                  .max_manifest_growth_bytes = 1000}));
    PINTLE_ASSIGN_OR_RETURN(const uint64_t count, CountKeys(*backend));
    ++openings_;
    backend_ = backend.get();
    return WriteBehind::Opened{std::move(backend), kv::Sequence(count)};
  }
  void AddTable() {
    kv::BackendBatch batch;
    batch.sequence = kv::Sequence(written_ + 1);
    batch.Put(KeyOf(written_ + 1), "value");
    ASSERT_TRUE(store_.Apply(batch).ok());
    ++written_;
    ASSERT_TRUE(store_.Flush().ok());
  }
  void ReadOnce(bool from_snapshot) {
    const uint64_t before = written_;
    const auto count = from_snapshot ? CountKeys(*store_.NewSnapshot()) : CountKeys(store_);
    ASSERT_TRUE(count.ok()) << count.status();
    ASSERT_GE(*count, before);
  }

  MemoryFileSystem files_;
  int openings_ = 0;
  LeveldbBackend* backend_ = nullptr;
  std::atomic<uint64_t> written_ = 0;
  WriteBehind store_{Open().value(), {.reopen = [this] { return Open(); }}};
};

TEST_F(StoreReopenTest, ALongManifestIsRewrittenOnceNoSnapshotIsOpen) {
  auto snapshot = store_.NewSnapshot();
  while (!backend_->needs_reopening()) AddTable();
  ASSERT_TRUE(store_.ReopenIfNeeded().ok());
  EXPECT_EQ(openings_, 1);
  const std::string manifest = files_.ReadWhole("/s/CURRENT").value();
  snapshot.reset();
  ASSERT_TRUE(store_.ReopenIfNeeded().ok());
  EXPECT_FALSE(files_.Exists("/s/" + manifest.substr(0, manifest.size() - 1)));
  EXPECT_FALSE(backend_->needs_reopening());
  EXPECT_EQ(CountKeys(store_).value(), written_);
}

TEST_F(StoreReopenTest, AScanOfARetiredBackendStopsAtARemovedTable) {
  while (written_ < 200) AddTable();  // more than stay open
  backend_->Retire();
  const auto names = files_.List("/s");
  for (size_t i = 10; i < 20; ++i) ASSERT_TRUE(files_.Remove("/s/" + names->at(i)).ok());
  EXPECT_FALSE(CountKeys(store_).ok());
}

TEST_F(StoreReopenTest, ConcurrentReadersMissNothing) {
  const auto read = [this](const std::stop_token& stop, uint32_t seed) {
    for (std::mt19937 random(seed); !stop.stop_requested();) {
      ReadOnce(/*from_snapshot=*/random() % 2 == 0);
      std::this_thread::sleep_for(std::chrono::microseconds(random() % (1 + written_ * 100)));
    }
  };
  const std::jthread first(read, 1);
  const std::jthread second(read, 2);
  for (RewriteCursor cursor; openings_ < 20 && !HasFailure();) {
    AddTable();
    ASSERT_TRUE(store_.RewriteNext(cursor).ok());
    if (cursor.done) cursor = {};
    ASSERT_TRUE(store_.ReopenIfNeeded().ok());
  }
}

}  // namespace
}  // namespace pintle::server::storage

// The bytes that the store writes for compactions and defragmentations (docs/decisions/0025).
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "server/storage/store/leveldb_backend.h"
#include "server/storage/store/leveldb_tables.h"
#include "tests/storage/memory_file_system.h"

namespace pintle::server::storage {
namespace {

class DiskWritesTest : public ::testing::Test {
 protected:
  static constexpr size_t kValueBytes = 2000;
  static constexpr uint64_t kSpaceBytes = uint64_t{1} << 40;

  DiskWritesTest() { Open(); }

  void Open(size_t write_buffer_bytes = size_t{64} << 10) {
    backend_.reset();
    backend_ = LeveldbBackend::Open({.directory = "/store",
                                     .files = &files_,
                                     .write_buffer_bytes = write_buffer_bytes,
                                     .flush_on_close = false,
                                     .wait_for_background = true})
                   .value();
  }
  // As long as a record's key, which is longer than a RewriteCursor.
  static std::string RecordAt(uint64_t revision) {
    return "k" + std::to_string(10'000'000 + revision) + std::string(8, '\0');
  }
  // The values do not compress.
  void Append(int count) {
    for (int i = 0; i < count; ++i) {
      std::string value = "<" + std::to_string(++revision_) + ">";
      while (value.size() < kValueBytes) value.push_back(static_cast<char>(random_()));
      kv::BackendBatch batch;
      batch.Put(RecordAt(revision_), value);
      batch.sequence = kv::Sequence(revision_);
      ASSERT_TRUE(backend_->Apply(batch).ok());
      live_[RecordAt(revision_)] = value;
    }
  }
  // Deletes records of any age, as a compaction does.
  void DeleteScattered(int attempts) {
    kv::BackendBatch batch;
    for (int i = 0; i < attempts; ++i) {
      auto record = live_.extract(RecordAt(1 + random_() % revision_));
      if (record.empty()) continue;
      batch.Delete(record.key());
      deleted_.insert(record.mapped().substr(0, kMarkBytes));
    }
    ASSERT_TRUE(backend_->Apply(batch).ok());
  }
  std::map<std::string, std::string> Stored() {
    std::map<std::string, std::string> stored;
    const auto add = [&](auto key, auto value) { return stored.emplace(key, value).second; };
    EXPECT_TRUE(backend_->Scan("", "l", add).ok());
    return stored;
  }
  size_t CountInFiles(const std::set<std::string>& marks) {
    size_t count = 0;
    const auto names = files_.List("/store");
    for (const std::string& name : names.value()) {
      const std::string bytes = files_.ReadWhole("/store/" + name).value();
      for (size_t at = bytes.find('<'); at != std::string::npos; at = bytes.find('<', at + 1))
        count += marks.count(bytes.substr(at, kMarkBytes));
    }
    return count;
  }
  // Removing a file gives no space back, so the space used is what was written.
  void StartCounting() { files_.SetRoom(kSpaceBytes); }
  uint64_t BytesWritten() { return kSpaceBytes - files_.FreeBytes("/store").value(); }

  static constexpr size_t kMarkBytes = 16;

  MemoryFileSystem files_;
  std::unique_ptr<LeveldbBackend> backend_;
  std::mt19937_64 random_{1};
  uint64_t revision_ = 0;
  std::map<std::string, std::string> live_;
  std::set<std::string> deleted_;  // the first bytes of each value
};

TEST_F(DiskWritesTest, RecordsAreWrittenOnceDespiteCompactions) {
  Append(500);
  StartCounting();
  for (int round = 0; round < 50; ++round) {
    Append(25);
    DeleteScattered(20);
  }
  EXPECT_LT(BytesWritten(), kValueBytes * 50 * 25 * 3 / 2);
  EXPECT_TRUE(Stored() == live_);
}

TEST_F(DiskWritesTest, ADefragmentationWritesTheLiveDataOnce) {
  Append(3000);
  for (int pass = 0; pass < 2; ++pass) {
    DeleteScattered(500);
    StartCounting();
    for (RewriteCursor cursor; !cursor.done;) ASSERT_TRUE(backend_->RewriteNext(cursor).ok());
    EXPECT_LT(BytesWritten(), live_.size() * kValueBytes * 3 / 2) << "pass " << pass;
    EXPECT_EQ(CountInFiles(deleted_), 0U);
  }
  EXPECT_TRUE(Stored() == live_);
}

TEST_F(DiskWritesTest, ADefragmentationSkipsNoDeletedValue) {
  Append(2500);
  for (int pass = 0; pass < 6; ++pass) {
    auto snapshot = backend_->NewSnapshot();
    DeleteScattered(pass % 3 == 0 ? 3 : 100);
    // Leaves each value in one table with its deletion.
    for (RewriteCursor cursor; pass % 2 == 0 && !cursor.done;)
      ASSERT_TRUE(backend_->RewriteNext(cursor).ok());
    snapshot.reset();
    const std::set<std::string> deleted_before = deleted_;
    ASSERT_GT(CountInFiles(deleted_before), 0U);
    for (RewriteCursor cursor; !cursor.done;) {
      ASSERT_TRUE(backend_->RewriteNext(cursor).ok());
      if (random_() % 4 == 0) Open();
      if (pass >= 3) DeleteScattered(2);
      Append(3);
    }
    EXPECT_EQ(CountInFiles(deleted_before), 0U) << "pass " << pass;
  }
  EXPECT_TRUE(Stored() == live_);
}

// The sizes are LevelDB's: it merges level 2 by itself once that holds 100 MiB.
TEST_F(DiskWritesTest, ACompactionDuringADefragmentationRewritesNothingAgain) {
  Open(size_t{4} << 20);
  std::string value(size_t{64} << 10, '\0');
  for (char& byte : value) byte = static_cast<char>(random_());
  const auto append_mebibytes = [&](int count) {
    for (int i = 0; i < count; ++i) {
      kv::BackendBatch batch;
      for (int j = 0; j < 16; ++j) batch.Put(RecordAt(++revision_), value);
      ASSERT_TRUE(backend_->Apply(batch).ok());
    }
  };
  append_mebibytes(200);
  const uint64_t compacted = revision_;
  RewriteCursor cursor;
  for (int step = 0; step < 21; ++step) ASSERT_TRUE(backend_->RewriteNext(cursor).ok());
  kv::BackendBatch deletions;
  for (uint64_t revision = 100; revision <= compacted; revision += 100)
    deletions.Delete(RecordAt(revision));
  ASSERT_TRUE(backend_->Apply(deletions).ok());
  ASSERT_FALSE(cursor.done);
  ASSERT_TRUE(backend_->RewriteNext(cursor).ok());

  StartCounting();
  append_mebibytes(20);
  ASSERT_TRUE(backend_->Flush().ok());
  EXPECT_LT(BytesWritten(), uint64_t{25} << 20);
  for (uint64_t revision = 1; revision <= revision_; ++revision) {
    const bool deleted = revision <= compacted && revision % 100 == 0;
    EXPECT_TRUE(backend_->Get(RecordAt(revision)).value_or("") == (deleted ? "" : value))
        << revision;
  }
}

TEST_F(DiskWritesTest, ACrashLeavesAPrefixOfPutsAndDeletions) {
  Append(200);
  ASSERT_TRUE(backend_->Flush().ok());
  for (int round = 0; round < 20; ++round) {
    std::vector<std::map<std::string, std::string>> prefixes = {live_};
    for (int batch = 0; batch < 10; ++batch) {
      random_() % 3 == 0 ? DeleteScattered(3) : Append(1);
      prefixes.push_back(live_);
    }
    const uint64_t durable = backend_->durable_sequence().value();
    backend_.reset();
    files_.Crash();
    Open();
    const auto expected = live_;
    live_ = Stored();
    ASSERT_TRUE(std::ranges::find(prefixes, live_) != prefixes.end()) << "round " << round;
    if (expected.contains(RecordAt(durable))) {
      EXPECT_TRUE(live_.contains(RecordAt(durable)));
    }
  }
}

TEST(LeveldbTablesTest, PassesOnlyNewTablesOfOneLevel) {
  LeveldbTables tables;
  tables.Apply({.added = {{1, {3, "a", "c"}}, {2, {3, "d", "k"}}}});
  tables.MarkAllOld();
  EXPECT_EQ(tables.NextToRewrite("j"), "k");
  EXPECT_EQ(tables.KeysInOldTables("b", "e"), (std::vector<std::string>{"b", "d"}));
  tables.Apply({.removed = {2}, .added = {{3, {3, "d", "g"}}, {4, {3, "h", "k"}}}});
  EXPECT_EQ(tables.NextToRewrite("j"), "c");
  EXPECT_EQ(tables.KeysInOldTables("b", "e"), std::vector<std::string>{"b"});
  tables.Apply({.added = {{5, {1, "b", "e"}}}});
  EXPECT_EQ(tables.NextToRewrite("j"), "e") << "its deletions have not met their values";
  tables.Apply({.removed = {1, 5}, .added = {{1, {4, "a", "c"}}}});
  EXPECT_EQ(tables.NextToRewrite("d"), "c") << "a moved table stays old";
  EXPECT_EQ(tables.NextToRewrite("a"), std::nullopt);
}

TEST(LeveldbTablesTest, FindsTheKeyAboveTablesThatOverlapDeeperOnes) {
  LeveldbTables tables;
  tables.Apply({.added = {{1, {4, "a", "d"}}, {2, {3, "e", "g"}}, {3, {2, "h", "k"}}}});
  tables.Apply({.added = {{4, {4, "m", "z"}}}});  // state, not records
  EXPECT_EQ(tables.KeyAboveOverlaps(2, "a", "l"), std::nullopt);
  EXPECT_EQ(tables.KeyAboveOverlaps(3, "a", "l"), std::nullopt);
  tables.Apply({.added = {{5, {2, "b", "c"}}, {6, {3, "a", "b"}}}});
  EXPECT_EQ(tables.KeyAboveOverlaps(2, "c", "l"), "g");
  EXPECT_EQ(tables.KeyAboveOverlaps(2, "d", "l"), std::nullopt);
  EXPECT_EQ(tables.KeyAboveOverlaps(3, "a", "l"), "d");
  EXPECT_EQ(tables.KeyAboveOverlaps(4, "a", "l"), std::nullopt);
}

}  // namespace
}  // namespace pintle::server::storage

#include "server/convert/conversion/leveldb_store.h"

#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <string>

#include "kv/record/record.h"
#include "tests/unit/server/convert/conversion/contents.h"
#include "tests/unit/server/convert/conversion/leveldb_writer.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::conversion {
namespace {

// Three tables, each added by an edit of its own.
class LeveldbStoreTest : public ::testing::Test {
 protected:
  void SetUp() override {
    LeveldbWriter writer(disk_, "/store");
    for (const char* key : {"a", "b", "c"}) {
      last_edit_at_ = disk_.ReadWhole(kManifest)->size();
      previous_files_ = FilesIn(disk_, "/store");
      writer.AddTable({{key, all_[key] = std::string("value of ") + key}});
    }
    disk_.Crash();
  }

  absl::StatusOr<Entries> Read() {
    storage::OverlayFileSystem overlay(disk_);
    PINTLE_ASSIGN_OR_RETURN(const auto store, LeveldbStore::Open(overlay, "/store"));
    return EntriesOf(*store);
  }

  static constexpr char kManifest[] = "/store/MANIFEST-000002";
  storage::MemoryFileSystem disk_;
  Entries all_;
  Entries previous_files_;  // before the last flush
  size_t last_edit_at_ = 0;
};

TEST_F(LeveldbStoreTest, ChangesNoFileOnceItIsOpened) {
  const Entries before = FilesIn(disk_, "/store");
  storage::OverlayFileSystem overlay(disk_);
  auto store = *LeveldbStore::Open(overlay, "/store");
  auto frozen = store->NewSnapshot();
  kv::BackendBatch batch;
  batch.Delete("a");
  ASSERT_TRUE(store->Apply(batch).ok());
  ASSERT_TRUE(store->Flush().ok());
  EXPECT_TRUE(absl::IsNotFound(store->Get("a").status()));
  EXPECT_EQ(*frozen->Get("a"), "value of a");
  EXPECT_EQ(*EntriesOf(*frozen), all_);
  frozen.reset();
  store.reset();
  EXPECT_EQ(FilesIn(disk_, "/store"), before);
}

// `pintle rollback` and `pintle inspect` may compact while they load a store.
TEST_F(LeveldbStoreTest, RemovesDeadRecords) {
  storage::OverlayFileSystem overlay(disk_);
  const auto store = *LeveldbStore::Open(overlay, "/store");
  kv::BackendBatch put;
  put.Put(kv::RecordKey({7, 1}, /*tombstone=*/false), "old");
  ASSERT_TRUE(store->Apply(put).ok());
  kv::BackendBatch compaction;
  compaction.dead = std::make_shared<std::deque<kv::DeadRecord>>(1, kv::DeadRecord{7, 1});
  ASSERT_TRUE(store->Apply(compaction).ok());
  EXPECT_EQ(*EntriesOf(*store), all_);
}

TEST_F(LeveldbStoreTest, ReportsAnyMissingFileAsDataLoss) {
  for (const auto& [path, bytes] : FilesIn(disk_, "/store")) {
    ASSERT_TRUE(disk_.Remove(path).ok());
    EXPECT_TRUE(absl::IsDataLoss(Read().status())) << path;
    disk_.Plant(path, bytes);
  }
}

TEST_F(LeveldbStoreTest, NeverReturnsAFlippedBit) {
  for (const auto& [path, bytes] : FilesIn(disk_, "/store")) {
    for (size_t at = 0; at < bytes.size(); ++at) {
      std::string flipped = bytes;
      flipped[at] ^= 4;
      disk_.Plant(path, flipped);
      const absl::StatusOr<Entries> read = Read();
      EXPECT_TRUE(read.ok() ? *read == all_ : absl::IsDataLoss(read.status())) << path << " " << at;
    }
    disk_.Plant(path, bytes);
  }
}

TEST_F(LeveldbStoreTest, IgnoresATornLastEditAndItsLog) {
  const Entries files = FilesIn(disk_, "/store");
  for (const auto& [path, bytes] : files) {
    if (path.ends_with(".log")) disk_.Plant(path, std::string(100, 'x'));
  }
  for (const auto& [path, bytes] : previous_files_) disk_.Plant(path, bytes);
  all_.erase("c");
  const std::string& manifest = files.at(kManifest);
  for (size_t size = last_edit_at_; size < manifest.size() - 1; ++size) {
    disk_.Plant(kManifest, manifest.substr(0, size) + std::string(manifest.size() - size, 'x'));
    EXPECT_EQ(Read().value_or(Entries()), all_) << size;
  }
}

// LevelDB itself would accept both.
TEST_F(LeveldbStoreTest, RejectsAZeroedOrRepeatedEdit) {
  const std::string manifest = *disk_.ReadWhole(kManifest);
  const std::string last_edit = manifest.substr(last_edit_at_);
  for (const auto& [path, bytes] : previous_files_) disk_.Plant(path, bytes);
  for (const std::string& extra : {std::string(last_edit.size(), '\0'), last_edit}) {
    disk_.Plant(kManifest, manifest.substr(0, last_edit_at_).append(extra).append(last_edit));
    EXPECT_TRUE(absl::IsDataLoss(Read().status()));
  }
}

}  // namespace
}  // namespace pintle::server::conversion

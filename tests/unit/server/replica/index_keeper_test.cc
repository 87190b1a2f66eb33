#include "server/replica/store/index_keeper.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "kv/index/index_file.h"
#include "kv/record/memory_backend.h"
#include "kv/store.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::replica {
namespace {

constexpr char kFolder[] = "/store";
constexpr int kKeys = 5000;
constexpr uint64_t kMuchRoom = uint64_t{1} << 40;

class IndexKeeperTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(files_.MakeFolder(kFolder).ok());
    files_.SetRoom(kMuchRoom);
  }

  void Apply(const kv::Command& command) {
    (void)store_->Apply(command);
    ASSERT_TRUE(store_->Write(++sequence_, 1).ok());
    store_->Publish();
  }
  void Put(int count) {
    for (int i = 0; i < count; ++i)
      Apply(kv::PutRequest{.key = "key" + std::to_string(next_++ % kKeys)});
  }
  void Compact() {
    Apply(kv::CompactRequest{store_->view()->revision()});
    while (*store_->CompactSlice()) {
    }
  }
  // So many looks, and all that follows from them.
  void Look(int times = 1) {
    for (int i = 0; i < times; ++i) {
      now_ += absl::Seconds(5);
      while (keeper_->Due(now_)) keeper_->Step(Now());
    }
  }
  IndexKeeper::Moment Now() {
    return {.now = now_,
            .view = store_->view(),
            .index = store_->IndexFile(),
            .folder = kFolder,
            .flush = [this] { return flushed_; }};
  }
  // As a member does it.
  void CompactWithUpdate(int64_t revision) {
    Apply(kv::CompactRequest{revision});
    keeper_->BeforeCompaction(Now());
    while (*store_->CompactSlice()) {
    }
  }
  // Of the file; 0: there is none.
  int64_t Revision() {
    const kv::ByteSource bytes = IndexKeeper::FileIn(files_, kFolder);
    if (!bytes) return 0;
    kv::IndexFileReader reader(bytes);
    return reader.ReadRevision().ok() ? reader.ReadKeys(INT64_MAX).value_or(-1) : -1;
  }

  storage::MemoryFileSystem files_;
  kv::MemoryBackend backend_;
  std::unique_ptr<kv::Store> store_ = *kv::Store::Open(backend_, {});
  kv::Sequence sequence_;
  int next_ = 0;
  absl::Time now_ = absl::UnixEpoch();
  absl::Status flushed_;
  const IndexKeeper::Options options_{.least_keys = 100};
  std::unique_ptr<IndexKeeper> keeper_ = std::make_unique<IndexKeeper>(files_, options_);
};

TEST_F(IndexKeeperTest, FewKeysNeedNoFile) {
  Put(99);
  Look(3);
  EXPECT_EQ(Revision(), 0);
  Put(1);
  Look(3);
  EXPECT_EQ(Revision(), 101);
}

TEST_F(IndexKeeperTest, WaitsForACalmMomentButNotForEver) {
  for (int i = 0; i < 50; ++i) {
    Put(100);
    Look();
    ASSERT_EQ(Revision(), 0);
  }
  Look();
  EXPECT_EQ(Revision(), store_->view()->revision());

  const int64_t first = Revision();
  for (int i = 0; i < 130; ++i) {  // more than ten minutes
    Put(200);
    Look();
  }
  EXPECT_GT(Revision(), first);
}

TEST_F(IndexKeeperTest, MakesItAgainWhenItHelpsLittle) {
  Put(1000);
  Look(2);
  ASSERT_EQ(Revision(), 1001);
  Put(99);
  Look(2);
  EXPECT_EQ(Revision(), 1001) << "a start reads a few records beside it";
  keeper_ = std::make_unique<IndexKeeper>(files_, options_);
  Look(2);
  EXPECT_EQ(Revision(), 1001) << "and so after a start";
  Put(20);
  Look(2);
  EXPECT_EQ(Revision(), 1120);
  Put(1);
  Compact();
  Look(2);
  EXPECT_EQ(Revision(), 1121) << "a compaction has passed the old one";
}

TEST_F(IndexKeeperTest, ACompactionCostsAnUpdateUntilThoseAreAsLargeAsTheFile) {
  Put(kKeys);
  Look(2);
  const uint64_t whole = *files_.FileSize("/store/index");
  size_t most_files = 0;
  for (int i = 0; i < 60; ++i) {
    Put(100);
    Apply(kv::CompactRequest{store_->view()->revision()});
    Look();
    while (*store_->CompactSlice()) {
    }
    if (i < 10) {
      ASSERT_EQ(Revision(), store_->view()->revision());
      EXPECT_LT(*files_.FileSize("/store/index." + std::to_string(i + 1)), whole / 20);
    }
    Look();
    ASSERT_EQ(Revision(), store_->view()->revision());
    most_files = std::max(most_files, files_.List(kFolder)->size());
  }
  EXPECT_LT(files_.List(kFolder)->size(), most_files);
}

TEST_F(IndexKeeperTest, CompactionsThatLagByOneNeverPassTheFile) {
  Put(kKeys);
  Look(2);
  for (int i = 0; i < 10; ++i) {
    const int64_t previous = store_->view()->revision();
    Put(10);
    ASSERT_GE(Revision(), previous);
    CompactWithUpdate(previous);
  }
}

TEST_F(IndexKeeperTest, ACompactionDuringAWriteStillGetsItsUpdate) {
  // Keys with nothing in common, so that the file takes several steps.
  const auto long_key = [](int i) { return std::to_string(i) + std::string(10'000, 'k'); };
  for (int i = 0; i < 1500; ++i) Apply(kv::PutRequest{.key = long_key(i)});
  keeper_->Step(Now());
  keeper_->Step(Now());
  ASSERT_TRUE(files_.FileSize("/store/index.tmp").ok());
  Apply(kv::DeleteRangeRequest{.range = {long_key(7), ""}});
  Put(1);
  CompactWithUpdate(store_->view()->revision());
  ASSERT_EQ(Revision(), 0);
  Look();
  EXPECT_EQ(Revision(), store_->view()->revision());
  EXPECT_TRUE(files_.FileSize("/store/index.1").ok()) << "not a second whole file";

  const auto reopened = *kv::Store::Open({std::shared_ptr<kv::Backend>(), &backend_}, {},
                                         IndexKeeper::FileIn(files_, kFolder));
  EXPECT_EQ(reopened->view()->Range({.range = {long_key(7), ""}})->count, 0);
  EXPECT_EQ(reopened->size_bytes(), store_->size_bytes());
}

TEST_F(IndexKeeperTest, GivesUpWhatFailsAndLeavesNothing) {
  Put(100);
  files_.SetRoom(1000);
  Look(2);
  EXPECT_EQ(Revision(), 0) << "not the last room";
  files_.SetRoom(kMuchRoom);
  flushed_ = absl::ResourceExhaustedError("no room for the store");
  Look(2);
  EXPECT_EQ(*files_.List(kFolder), std::vector<std::string>());
  flushed_ = absl::OkStatus();
  Look(2);
  EXPECT_EQ(Revision(), 101);
  EXPECT_EQ(*files_.List(kFolder), std::vector<std::string>{"index"});
}

}  // namespace
}  // namespace pintle::server::replica

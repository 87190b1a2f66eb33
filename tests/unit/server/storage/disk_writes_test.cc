// The bytes and files that the store's rewrites cost (docs/decisions/0025-disk-writes.md).
#include "tests/unit/server/storage/segment_fixture.h"

namespace pintle::server::storage {
namespace {

class DiskWritesTest : public SegmentTest {
 protected:
  // Of segments: at this size, the manifest's pages would outweigh them.
  uint64_t BytesWritten() {
    for (const std::string& path : SegmentPaths()) sizes_[path] = files_.FileSize(path).value();
    uint64_t bytes = 0;
    for (const auto& [path, size] : sizes_) bytes += size;
    return bytes;
  }
  void RunCountedPass(bool thorough) {
    BytesWritten();
    for (RewritePass pass{.thorough = thorough}; store_->RewriteNext(pass).value();) BytesWritten();
  }

  std::map<std::string, uint64_t> sizes_;
};

TEST_F(DiskWritesTest, ASegmentWithoutLiveRecordsIsUnlinkedWithoutARewrite) {
  Write(300);
  const uint64_t written = BytesWritten();
  ASSERT_TRUE(Apply(batches_.Compaction(100)).ok());
  EXPECT_EQ(SegmentFileBytes(), 0U);
  EXPECT_EQ(BytesWritten(), written);
}

TEST_F(DiskWritesTest, ASegmentIsWrittenInLargePiecesOnlyAfterLargeBatches) {
  std::vector<uint64_t> writes;
  std::vector<std::string> contents;
  for (const ptrdiff_t records_per_batch : {2, 500}) {
    MemoryFileSystem files;
    const auto store = SegmentStore::Open({.directory = "/store", .files = &files}).value();
    const kv::BackendBatch all = BatchMaker(1).Records(3000, 1000);
    for (auto op = all.ops.begin(); all.ops.end() - op > 1; op += records_per_batch)
      ASSERT_TRUE(store->Apply({.ops = {op, op + records_per_batch}}).ok());
    const uint64_t before = files.writes();
    ASSERT_TRUE(store->Flush().ok());
    writes.push_back(files.writes() - before);
    contents.push_back(files.ReadWhole("/store/000001.ldb").value());
    EXPECT_EQ(PairsOf(*store)->size(), 3000U);
  }
  EXPECT_GE(writes[0], contents[0].size() >> 16);
  EXPECT_LE(writes[1], 6U);
  EXPECT_TRUE(contents[0] == contents[1]);
}

TEST_F(DiskWritesTest, ARecordThatDiesInMemoryIsNeverWritten) {
  ASSERT_TRUE(Apply(batches_.Records(10, 200)).ok() && Apply(batches_.Compaction(100)).ok());
  ASSERT_TRUE(store_->Flush().ok());
  EXPECT_EQ(BytesWritten(), 0U);
}

TEST_F(DiskWritesTest, ADefragmentationWritesOnlySegmentsWithGarbageAndThoseOnce) {
  Write(300);
  ASSERT_TRUE(Apply(batches_.Compaction(30)).ok());
  const uint64_t live_among_garbage = batches_.live_bytes();
  Write(1000);
  const uint64_t before = BytesWritten();
  RunCountedPass(/*thorough=*/true);
  EXPECT_LT(BytesWritten() - before, live_among_garbage * 11 / 10);
  EXPECT_EQ(store_->usage().segments.garbage_bytes, 0U);
  EXPECT_EQ(store_->usage().segments.live_bytes, batches_.live_bytes());
  EXPECT_TRUE(EqualsModel());
}

TEST_F(DiskWritesTest, APassLeavesLittleGarbageAndFewFiles) {
  for (int round = 0; round < 60; ++round) {
    Write(static_cast<int>(batches_.Below(100)));
    ASSERT_TRUE(Apply(batches_.Compaction(batches_.Below(30))).ok());
    ASSERT_TRUE(RunPass(/*thorough=*/false).ok());
    const uint64_t live = batches_.live_bytes();
    ASSERT_LE(store_->usage().segments.garbage_bytes, live / 2);
    ASSERT_LE(SegmentPaths().size(), 3 * live / kSegmentBytes + 8);
  }
  EXPECT_TRUE(EqualsModel());
}

TEST_F(DiskWritesTest, SmallSegmentsAreMergedAtALogarithmicCost) {
  for (int i = 0; i < 1000; ++i) {
    Write(1);
    if (store_->usage().segments.too_many_files) RunCountedPass(/*thorough=*/false);
    ASSERT_LE(SegmentPaths().size(), 2 * batches_.live_bytes() / kSegmentBytes + 16);
  }
  EXPECT_LT(BytesWritten(), 6 * batches_.live_bytes());
  EXPECT_TRUE(EqualsModel());
}

TEST_F(DiskWritesTest, CopiesLittleOfWhatAReaderHoldsAndNothingIfSpaceIsShort) {
  Write(2000);
  const uint64_t before = SegmentFileBytes();
  auto reader = store_->NewSnapshot();
  ASSERT_TRUE(Apply(batches_.Compaction(50)).ok() && store_->Flush().ok());
  files_.SetRoom(10 * kSegmentBytes);
  ASSERT_TRUE(RunPass(/*thorough=*/true).ok());
  EXPECT_EQ(SegmentFileBytes(), before);
  EXPECT_GT(reader->pinned_bytes(), before / 3);
  files_.SetRoom(MemoryFileSystem::kNever);
  ASSERT_TRUE(RunPass(/*thorough=*/true).ok());
  EXPECT_LT(SegmentFileBytes(), before + batches_.live_bytes() / 4 + 4 * kSegmentBytes);
  for (int round = 0; round < 4; ++round) {
    reader = store_->NewSnapshot();  // there is always one
    ASSERT_TRUE(RunPass(/*thorough=*/true).ok());
  }
  EXPECT_EQ(store_->usage().segments.garbage_bytes, 0U);
}

TEST_F(DiskWritesTest, AThoroughPassEndsUnderLoad) {
  Write(500);
  ASSERT_TRUE(Apply(batches_.Compaction(10)).ok());
  const size_t segments = SegmentPaths().size();
  size_t steps = 0;
  for (RewritePass pass{.thorough = true}; store_->RewriteNext(pass).value(); ++steps) {
    ASSERT_LE(steps, segments);
    Write(50);
    ASSERT_TRUE(Apply(batches_.Compaction(10)).ok());
  }
}

}  // namespace
}  // namespace pintle::server::storage

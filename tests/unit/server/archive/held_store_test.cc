#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "kv/record/gap.h"
#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "server/archive/writer/segment_writer.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::server::archive {
namespace {

// Its only record has revision 2.
struct DamagedStore : kv::MemoryBackend {
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    const std::string key = kv::FirstRecordKey(2);
    if (key < first || key >= last) return absl::OkStatus();
    if (!is_repaired) return kv::UnreadableError("a bad block", {.span = {{2, 0}, {2, 0}}});
    visit(key, kv::EncodeKeyValue(kv::KeyValue{"key", "value", 2, 2, 1, kv::LeaseId()}));
    return absl::OkStatus();
  }

  bool is_repaired = false;
};

class HeldStoreTest : public ::testing::Test {
 protected:
  void SetUp() override {
    chain_.Begin({.id = 1, .start = {1, 1}});
    chain_.end = {2, 2};
    kv::BackendBatch batch;
    batch.Put(kv::ServerKey(replica::kEpochsMeta), EncodeEpochChain(chain_));
    ASSERT_TRUE(damaged_->Apply(batch).ok());
    feed_.Hold({damaged_, /*compacted=*/1, /*revision=*/2});
  }
  absl::Status Write(const std::shared_ptr<const kv::BackendReader>& current) {
    Capture capture;
    capture.origin.epochs = chain_;
    capture.store = {current, /*compacted=*/2, /*revision=*/2};
    return writer_.WriteAfter("series", 1, {.last = 1}, capture, /*is_wanted=*/false).status();
  }

  const std::shared_ptr<DamagedStore> damaged_ = std::make_shared<DamagedStore>();
  replica::EpochChain chain_;
  MemoryBucket::Files written_;
  ArchiveFiles files_{std::make_shared<MemoryBucket>(written_), {}};
  replica::ArchiveFeed feed_;
  Indexer indexer_{files_, {}};
  SegmentWriter writer_{files_, feed_, indexer_, /*segment_bytes=*/1 << 20};
};

TEST_F(HeldStoreTest, WaitsForTheRepairOfALiveRecord) {
  EXPECT_TRUE(kv::IsUnreadable(Write(damaged_)));
  damaged_->is_repaired = true;
  EXPECT_TRUE(Write(damaged_).ok());
  EXPECT_EQ(written_.size(), 1U);
}

TEST_F(HeldStoreTest, IsDroppedWhenItsUnreadableRecordIsCompacted) {
  EXPECT_TRUE(kv::IsUnreadable(Write(std::make_shared<kv::MemoryBackend>())));
  EXPECT_EQ(feed_.held_count(), 0U);
}

}  // namespace
}  // namespace pintle::server::archive

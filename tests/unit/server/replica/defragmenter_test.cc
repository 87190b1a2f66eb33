#include "server/replica/space/defragmenter.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "server/replica/errors.h"
#include "server/replica/space/frozen_readers.h"
#include "tests/unit/server/storage/segment_fixture.h"

namespace pintle::server::replica {
namespace {

// Every look at it takes `step`.
class SlowClock final : public Clock {
 public:
  absl::Time Now() const override { return now += step; }

  mutable absl::Time now = absl::UnixEpoch();
  absl::Duration step;
};

class DefragmenterTest : public storage::SegmentTest {
 protected:
  using Progress = Defragmenter::Progress;
  static constexpr uint64_t kMinGarbageBytes = 1000;

  void SetUp() override {
    SegmentTest::SetUp();
    Write(500);
    queue_.emplace(std::move(store_), [](size_t) {});
  }
  void Compact(uint64_t percent) {
    ASSERT_TRUE(queue_->Apply(batches_.Compaction(percent)).ok() && queue_->WriteNext().ok());
  }
  void Request(int64_t compact_revision = -1) {
    defragmenter_.Request(compact_revision,
                          [this](const absl::Status& status) { response_ = status; });
    defragmenter_.Admit(/*finished_compaction=*/-1);
  }
  Progress Step(bool idle = true) { return defragmenter_.Step(*queue_, idle).value(); }
  Progress Run() {
    Progress progress = Progress::kMore;
    while (progress == Progress::kMore) progress = Step();
    if (progress == Progress::kDone) defragmenter_.Finish();
    return progress;
  }
  uint64_t garbage_bytes() { return queue_->usage().segments.garbage_bytes; }

  SlowClock clock_;
  MemberCounters counters_;
  std::optional<storage::WriteBehind> queue_;
  Defragmenter defragmenter_{clock_, counters_, kMinGarbageBytes};
  std::optional<absl::Status> response_;
};

TEST_F(DefragmenterTest, IsDueAtTwoThirdsOfTheLiveDataOrOnAFullDisk) {
  Compact(36);
  EXPECT_EQ(Run(), Progress::kWait);
  EXPECT_FALSE(defragmenter_.wants_step());
  Compact(12);
  EXPECT_EQ(Run(), Progress::kDone);
  EXPECT_LE(garbage_bytes(), batches_.live_bytes() / 2);
  EXPECT_FALSE(defragmenter_.wants_step());
  counters_.disk_full = true;
  EXPECT_TRUE(defragmenter_.wants_step());
  EXPECT_EQ(Run(), Progress::kDone);
  EXPECT_EQ(garbage_bytes(), 0U);
}

TEST_F(DefragmenterTest, KeepsUpWithWritersThatLeaveItNoIdleTime) {
  ASSERT_EQ(Step(), Progress::kWait);
  clock_.step = absl::Seconds(1);
  Compact(60);
  ASSERT_EQ(Step(), Progress::kMore);
  clock_.step = absl::ZeroDuration();  // the pause after that step never ends
  for (int round = 0; round < 100; ++round) {
    for (int i = 0; i < 10; ++i) {
      ASSERT_TRUE(queue_->Apply(batches_.Records(10, 200)).ok() && queue_->WriteNext().ok());
      clock_.now -= absl::Seconds(1);
      Step(/*idle=*/false);
    }
    Compact(10);
  }
  EXPECT_LT(SegmentFileBytes(), 2 * batches_.live_bytes() + 16 * kMinGarbageBytes);
}

TEST_F(DefragmenterTest, ARequestWaitsForItsCompaction) {
  Request(/*compact_revision=*/5);
  EXPECT_EQ(Run(), Progress::kWait);
  ASSERT_TRUE(queue_->Apply(batches_.Compaction(5)).ok());
  defragmenter_.Admit(5);
  EXPECT_EQ(Run(), Progress::kDone);
  EXPECT_EQ(response_, absl::OkStatus());
  EXPECT_EQ(queue_->usage().segments.live_bytes, batches_.live_bytes());
  EXPECT_EQ(garbage_bytes(), 0U);
}

TEST_F(DefragmenterTest, ARequestMakesAnAutomaticPassThorough) {
  Compact(45);
  ASSERT_EQ(Step(), Progress::kMore);
  Request();
  EXPECT_EQ(Run(), Progress::kDone);
  EXPECT_EQ(response_, absl::OkStatus());
  EXPECT_EQ(garbage_bytes(), 0U);
}

TEST_F(DefragmenterTest, RespondsAlthoughABackupStaysOpen) {
  auto backup = queue_->NewSnapshot();
  ++counters_.frozen_stores;
  Compact(50);
  Request();
  EXPECT_EQ(Run(), Progress::kWait);
  clock_.now += Defragmenter::kWaitForReaders;
  EXPECT_EQ(Run(), Progress::kDone);
  EXPECT_EQ(response_, absl::OkStatus());
  EXPECT_TRUE(defragmenter_.wants_step()) << "the pass goes on";
  backup.reset();
  clock_.now += absl::Seconds(1);
  EXPECT_EQ(Run(), Progress::kDone);
  EXPECT_FALSE(defragmenter_.wants_step());
  EXPECT_LT(SegmentFileBytes(), batches_.live_bytes() * 11 / 10);
}

TEST_F(DefragmenterTest, ARequestGetsTheSpaceThatIsFreedAfterItsFirstPass) {
  Compact(50);
  ASSERT_TRUE(queue_->Flush().ok());
  files_.SetRoom(0);
  Request();
  for (int pass = 0; pass < 5; ++pass) {
    EXPECT_EQ(Run(), Progress::kDone);
    clock_.now += Defragmenter::kWaitForSpace / 5;
  }
  EXPECT_EQ(response_, std::nullopt);
  files_.SetRoom(storage::MemoryFileSystem::kNever);
  EXPECT_TRUE(defragmenter_.wants_step());
  EXPECT_EQ(Run(), Progress::kDone);
  EXPECT_EQ(response_, absl::OkStatus());
  EXPECT_EQ(garbage_bytes(), 0U);
}

TEST_F(DefragmenterTest, FailsARequestWithoutAFreeByteAndTriesAgainLater) {
  Compact(50);
  files_.SetRoom(0);
  Request();
  EXPECT_EQ(Run(), Progress::kDone);
  clock_.now += Defragmenter::kWaitForSpace;
  EXPECT_EQ(Run(), Progress::kDone);
  EXPECT_TRUE(absl::IsResourceExhausted(response_.value()));
  files_.SetRoom(storage::MemoryFileSystem::kNever);
  EXPECT_EQ(Run(), Progress::kWait);
  clock_.now += Defragmenter::kRetryAfter;
  EXPECT_EQ(Run(), Progress::kDone);
  EXPECT_TRUE(defragmenter_.result().ok());
}

TEST_F(DefragmenterTest, ARequestWaitsForABackupOnlyOnceOnAFullDisk) {
  const auto backup = queue_->NewSnapshot();
  ++counters_.frozen_stores;
  ASSERT_TRUE(queue_->Apply(batches_.Records(20, 200)).ok() && queue_->Flush().ok());
  Compact(50);
  ASSERT_TRUE(queue_->Flush().ok());
  files_.SetRoom(0);
  Request();
  EXPECT_EQ(Run(), Progress::kWait);
  clock_.now += Defragmenter::kWaitForReaders;
  EXPECT_EQ(Run(), Progress::kDone);
  EXPECT_TRUE(absl::IsResourceExhausted(response_.value()));
}

TEST_F(DefragmenterTest, FailsRequestsWhenClosed) {
  Request();
  defragmenter_.Close();
  EXPECT_EQ(response_, ErrStopped());
}

class FrozenReadersTest : public DefragmenterTest {
 protected:
  void Look(absl::Duration later, bool disk_nearly_full = false) {
    readers_.EndHoarders(clock_.now += later, batches_.live_bytes(), disk_nearly_full);
    queue_->RemoveRetired();
  }
  static bool WasEnded(const kv::BackendReader& reader) {
    return absl::IsAborted(reader.Get(kv::StateKey()).status());
  }

  FrozenReaders readers_{kMinGarbageBytes};
};

TEST_F(FrozenReadersTest, EndsAStalledReaderOnlyIfItPinsMuch) {
  const auto stalled = readers_.Track(queue_->NewSnapshot());
  const auto reading = readers_.Track(queue_->NewSnapshot());
  Look(absl::ZeroDuration());
  Look(FrozenReaders::kStalledAfter);
  EXPECT_EQ(stalled->pinned_bytes(), 0U);
  Compact(100);
  EXPECT_GT(stalled->pinned_bytes(), 0U);
  EXPECT_FALSE(WasEnded(*reading));
  Look(absl::Seconds(1));
  EXPECT_TRUE(WasEnded(*stalled));
  EXPECT_FALSE(WasEnded(*reading));
}

TEST_F(FrozenReadersTest, EndsEveryReaderThatPinsGarbageOnANearlyFullDisk) {
  const auto older = readers_.Track(queue_->NewSnapshot());
  Compact(100);
  const auto newer = readers_.Track(queue_->NewSnapshot());
  Look(absl::ZeroDuration(), /*disk_nearly_full=*/true);
  EXPECT_TRUE(WasEnded(*older));
  EXPECT_FALSE(WasEnded(*newer));
  EXPECT_EQ(SegmentFileBytes(), 0U);
  readers_.StoreReplaced();
  Look(absl::ZeroDuration(), /*disk_nearly_full=*/true);
  EXPECT_TRUE(WasEnded(*newer));
}

}  // namespace
}  // namespace pintle::server::replica

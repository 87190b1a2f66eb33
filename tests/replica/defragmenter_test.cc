#include "server/replica/space/defragmenter.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>

#include "kv/record/memory_backend.h"
#include "server/replica/errors.h"

namespace pintle::server::replica {
namespace {

class DefragmenterTest : public ::testing::Test {
 protected:
  DefragmenterTest() { defragmenter_.EstimateGarbage(/*table_bytes=*/50, /*live_bytes=*/0); }

  using Progress = Defragmenter::Progress;

  void Request() {
    defragmenter_.Request([this](const absl::Status& status) { response_ = status; });
  }
  void EndPass() {
    ASSERT_EQ(defragmenter_.Step(store_).value(), Progress::kDone);
    defragmenter_.Finish();
  }

  SteadyClock clock_;
  MemberCounters counters_;
  storage::WriteBehind store_{{std::make_unique<kv::MemoryBackend>(), {}}, {}};
  Defragmenter defragmenter_{clock_, counters_, /*min_garbage_bytes=*/100};
  std::optional<absl::Status> response_;
};

TEST_F(DefragmenterTest, IsDueAtAQuarterOfTheLiveSizeOrOnAFullDisk) {
  EXPECT_FALSE(defragmenter_.Due(0));
  counters_.compacted_bytes.Add(50);
  EXPECT_TRUE(defragmenter_.Due(400));
  EXPECT_FALSE(defragmenter_.Due(404));
  counters_.disk_full = true;
  EXPECT_TRUE(defragmenter_.Due(404));
  defragmenter_.Begin();
  EndPass();
  EXPECT_FALSE(defragmenter_.Due(0));
}

TEST_F(DefragmenterTest, WaitsForOlderSnapshotsOnly) {
  auto snapshot = store_.NewSnapshot();
  defragmenter_.Begin();
  EXPECT_EQ(defragmenter_.Step(store_).value(), Progress::kWait);
  snapshot = store_.NewSnapshot();
  EndPass();
}

TEST_F(DefragmenterTest, ARequestDuringAPassWaitsForTheNext) {
  defragmenter_.Begin();
  Request();
  EndPass();
  EXPECT_FALSE(response_.has_value());
  ASSERT_TRUE(defragmenter_.Due(0));
  defragmenter_.Begin();
  EndPass();
  EXPECT_EQ(response_, absl::OkStatus());
}

TEST_F(DefragmenterTest, FailsRequestsWhenClosed) {
  Request();
  defragmenter_.Begin();
  defragmenter_.Close();
  EXPECT_EQ(response_, ErrStopped());
}

}  // namespace
}  // namespace pintle::server::replica

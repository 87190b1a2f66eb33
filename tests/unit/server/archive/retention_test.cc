#include "server/archive/writer/retention.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::server::archive {
namespace {

absl::Time Day(double day) { return absl::FromUnixSeconds(1'800'000'000) + absl::Hours(24 * day); }

// A base each day, and a segment each hour up to the day `written`. Every six hours, an election
// begins an epoch.
int64_t KeptRevision(double written, double now) {
  MemoryBucket::Files stored;
  MemoryBucket bucket(stored);
  SeriesIndex index(bucket, "1-00000001", absl::Hours(1));
  for (int hour = 1; hour <= 24 * written; ++hour) {
    const int64_t revision = hour / 24 + 1;
    const auto epoch = static_cast<uint64_t>((hour - 1) / 6 + 1);
    FileName file{
        revision, revision, Day(now), 1, 0, epoch, epoch, 1, absl::Hours((hour - 1) % 6 + 1)};
    index.Add(file);
    file.first = 0;
    if (hour % 24 == 0) index.Add(file);
  }
  const FileName* kept = OldestKeptBase(index, absl::Hours(7 * 24));
  return kept == nullptr ? 0 : kept->last;
}

TEST(Retention, KeepsTheBaseThatTheOldestKeptTimeNeeds) {
  EXPECT_EQ(KeptRevision(6.5, 6.5), 0);
  EXPECT_EQ(KeptRevision(9.5, 9.5), 3);
  EXPECT_EQ(KeptRevision(9.01, 9.01), 2);  // a restore of day 2.0 may still be running
}

TEST(Retention, AClockThatJumpsAheadDoesNotEmptyTheArchive) {
  EXPECT_EQ(KeptRevision(9.5, 1000), 3);
}

class RetentionOfFiles : public testing::Test {
 protected:
  void Fill(const std::string& series, double day) {
    for (const int64_t revision : {1, 5}) {
      const FileName base{0, revision, Day(day) + absl::Seconds(revision), 1};
      ASSERT_TRUE(files_.Write(PiecePath(series, base, 0), {}).ok());
      ASSERT_TRUE(files_.Write(PathOf(series, base), {.pieces = 1}).ok());
    }
    for (const int64_t first : {2, 4, 6})
      stored_[PathOf(series,
                     {first, first + (first == 4 ? 2 : 1), Day(day) + absl::Seconds(first), 1})];
  }

  absl::Status Prune(const std::vector<SeriesFinder::Other>& others) {
    PINTLE_RETURN_IF_ERROR(index_.List(SeriesIndex::Depth::kNewest));
    // The files have format 1, and precede the first epoch.
    replica::EpochChain chain{.end = {9, 7}};
    chain.Begin({.id = 1, .start = {10, 7}});
    EXPECT_TRUE(index_.Classify(chain, /*is_current=*/true));
    Retention retention(files_);
    retention.PlanBefore(index_.bases().back(), index_, chain, {}, others);
    while (retention.has_work()) PINTLE_RETURN_IF_ERROR(retention.Step());
    return absl::OkStatus();
  }

  int64_t FilesOf(const std::string& series) const {
    return std::ranges::count_if(stored_,
                                 [&](const auto& file) { return file.first.starts_with(series); });
  }

  MemoryBucket::Files stored_;
  ArchiveFiles files_{std::make_shared<MemoryBucket>(stored_), {}};
  SeriesIndex index_{files_.bucket(), "1-00000001", absl::Minutes(2)};
};

TEST_F(RetentionOfFiles, RemovesSupersededSeriesButNoOtherCluster) {
  for (const char* series : {"2-00000001", "3-00000001"}) Fill(series, 0);
  Fill("1-00000001", 1);
  ASSERT_EQ(Prune({{"2-00000001", Day(0), true, true}, {"3-00000001", Day(0), true, false}}),
            absl::OkStatus());
  EXPECT_EQ(FilesOf("1-"), 4);  // the base, its piece, and the two segments that reach beyond it
  EXPECT_EQ(FilesOf("2-"), 0);
  EXPECT_EQ(FilesOf("3-"), 7);
}

TEST_F(RetentionOfFiles, KeepsAnEndedSeriesThatACloneHasJoinedSinceItWasListed) {
  Fill("1-00000001", 1);
  for (const char* series : {"1-00000002", "1-00000003"}) Fill(series, 0);
  const FileName of_clone{
      .first = 8, .last = 8, .time = Day(9), .epoch_number = 1, .epoch_id = 9, .directory = 1};
  stored_[PathOf("1-00000002", of_clone)];
  ASSERT_EQ(Prune({{"1-00000002", Day(0), true, true}, {"1-00000003", Day(0), true, true}}),
            absl::OkStatus());
  EXPECT_EQ(FilesOf("1-00000002"), 8);
  EXPECT_EQ(FilesOf("1-00000003"), 0);
}

TEST_F(RetentionOfFiles, RemovesNothingIfTheKeptBaseIsCorrupt) {
  Fill("1-00000001", 1);
  stored_[PiecePath("1-00000001", {0, 5, Day(1) + absl::Seconds(5), 1}, 0)].pop_back();
  EXPECT_TRUE(absl::IsDataLoss(Prune({})));
  EXPECT_EQ(FilesOf("1-"), 7);
}

}  // namespace
}  // namespace pintle::server::archive

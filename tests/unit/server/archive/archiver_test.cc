#include "server/archive/writer/archiver.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/unit/server/archive/archiver_fixture.h"

namespace pintle::server::archive {
namespace {

TEST_F(ArchiverTest, StartsWithFewRequestsOnAWeeksArchive) {
  FillDays(7, absl::Minutes(10));  // a full hour's 720 segments take one listing too
  const std::string series = report().series;
  stored_[series + "/log/lost+found/x"];
  Start(0);
  Start(1);
  writes_ = false;
  Pass(absl::Minutes(5), absl::Seconds(1));
  for (const size_t place : {0, 1}) {
    RecordProperty(place == 0 ? "leader" : "follower", machines_[place].bucket->requests);
    EXPECT_LE(machines_[place].bucket->requests, 30);
    EXPECT_EQ(report(place).series, series);
    EXPECT_EQ(report(place).oldest->revision, 2);
    EXPECT_EQ(report(place).newest->revision, revision_);
  }
  EXPECT_FALSE(has_reported_gap_);
}

TEST_F(ArchiverTest, WritesABaseOnceItFindsAnOlderSegmentMissing) {
  FillDays(1, absl::Minutes(10));
  const std::string directory = ListLogDirectories(bucket_, report().series)->rbegin()[5];
  stored_.erase(stored_.lower_bound(report().series + "/log/" + directory));
  Start(0);
  Pass(absl::Minutes(15));
  EXPECT_EQ(report().gaps.size(), 1U);
  EXPECT_EQ(report().newest->revision, revision_);
}

TEST_F(ArchiverTest, WritesAnIdleSegmentEachMinuteAfterOneFromTheFuture) {
  writes_ = false;
  Machine& leader = Start(0, absl::Hours(1000));
  Pass(absl::Minutes(2));
  leader.error = {};
  Pass(absl::Minutes(2));
  leader.bucket->put_paths.clear();
  Pass(absl::Minutes(5), absl::Seconds(5));
  EXPECT_EQ(leader.bucket->put_paths.size(), 5U);
}

TEST_F(ArchiverTest, ReportsNoGapWhenABaseIsDueBeforeASegment) {
  options_.retention = absl::Seconds(6);
  Start(0);
  Start(1);
  Pass(absl::Minutes(2), absl::Seconds(1));
  EXPECT_FALSE(has_reported_gap_);
  EXPECT_GT(report().oldest->revision, 60);
}

TEST_F(ArchiverTest, AllMembersAndAttemptsBeginTheSameSeries) {
  for (const size_t place : {0, 1}) Start(place).bucket->memory.fault = MemoryBucket::Fault::kFull;
  Pass(absl::Minutes(3));
  for (Machine& machine : machines_) machine.bucket->memory.fault = MemoryBucket::Fault::kNone;
  Pass(absl::Minutes(1));
  ASSERT_NE(report().series, "");
  for (const Machine& machine : machines_) {
    EXPECT_GT(machine.bucket->put_paths.size(), 1U);
    for (const std::string& path : machine.bucket->put_paths)
      EXPECT_TRUE(path.starts_with(report().series)) << path;
  }
}

TEST_F(ArchiverTest, ReusesNoOldNameWhileTheLocationSeemsEmpty) {
  Start(0);
  Work(0);
  const std::string hidden = report().series;
  stored_.clear();
  Start(0);
  Work(0);
  EXPECT_TRUE(report().newest);
  EXPECT_NE(report().series, hidden);
}

TEST_F(ArchiverTest, FilesExpireWhileTheLocationIsFull) {
  options_.retention = absl::Minutes(30);  // and as much as a margin
  options_.base_interval = absl::Minutes(10);
  const absl::Duration tick = options_.look_interval = absl::Minutes(5);
  Machine& leader = Start(0);
  Pass(absl::Minutes(50), tick);
  const std::vector<FileName> before = Bases();
  leader.bucket->memory.fault = MemoryBucket::Fault::kFull;
  leader.error = absl::Hours(9000);
  Pass(absl::Minutes(15), tick);
  EXPECT_EQ(Bases().front().last, before[0].last);
  Pass(absl::Minutes(20), tick);
  EXPECT_EQ(Bases().front().last, before[1].last);
}

TEST_F(ArchiverTest, LetsAllSeriesOfAnEarlierTimelineExpire) {
  options_.retention = absl::Minutes(10);
  BeginTwoSeries();
  machines_.clear();
  timeline_ = {.id = 2, .began = now_, .ancestors = timeline_.LineageAt(revision_)};
  Start(0);
  Pass(absl::Minutes(15));
  EXPECT_EQ(ListSeries(bucket_)->size(), 3U);
  Pass(absl::Minutes(20));
  EXPECT_EQ(ListSeries(bucket_)->size(), 1U);
}

TEST_F(ArchiverTest, ConvergesOnOneSeriesAndLetsTheOtherExpire) {
  options_.retention = absl::Minutes(10);
  BeginTwoSeries();
  Pass(absl::Minutes(3), absl::Seconds(5));
  EXPECT_EQ(ListSeries(bucket_)->size(), 2U);
  EXPECT_EQ(report(0).series, report(1).series);
  EXPECT_TRUE(report().others.empty());
  Pass(absl::Minutes(45));
  EXPECT_EQ(ListSeries(bucket_)->size(), 1U);
}

TEST_F(ArchiverTest, StepsOverCorruptFilesAndWritesABase) {
  for (const char* part : {"/log/", ".pieces/", "/base/"}) {
    SCOPED_TRACE(part);
    stored_.clear();
    Start(0);
    Pass(absl::Minutes(20));
    const std::string series = report().series;
    for (auto& [path, bytes] : stored_) {
      if (path.find(part) != std::string::npos) bytes.pop_back();
    }
    stored_[series + "/log/20990101T00/copy.partial"];
    const int64_t before = revision_;
    Start(0);
    Pass(absl::Minutes(1));
    EXPECT_EQ(report().series, series);
    EXPECT_EQ(report().failures, 0U);
    EXPECT_EQ(report().newest->revision, revision_);
    EXPECT_GE(Bases().back().last, before);
  }
}

TEST_F(ArchiverTest, RetentionFollowsTheTimeThatHasPassedWhateverTheClockSays) {
  options_.retention = absl::Minutes(30);  // and as much as a margin
  options_.base_interval = absl::Minutes(10);
  const absl::Duration tick = options_.look_interval = absl::Minutes(5);
  // The clock's error in hours, for 25 minutes each.
  const std::vector<std::vector<int>> errors = {
      {0, 0, 0, 0}, {0, 0, 9000, 0},    {0, 0, -9000, 0},  {9000, 0, 0, 0}, {-9000, 0, 0, 0},
      {0, 0, 2, 2}, {0, 0, -900, -900}, {0, 50, 100, 150}, {0, -1, 1, 0}};
  for (size_t round = 0; round < 2 * errors.size(); ++round) {
    SCOPED_TRACE(round);
    stored_.clear();
    const int64_t first = revision_ + 1;
    for (size_t phase = 0; phase < 7; ++phase) {
      if (phase == 0 || round % 2 == 0) Start(0);
      machines_[0].error = absl::Hours(errors[round / 2][std::min<size_t>(phase, 3)]);
      for (int ticks = 0; ticks < 5; ++ticks) {  // one revision each
        Pass(tick, tick);
        ASSERT_LE(Bases().front().last, std::max(first, revision_ - 12));
      }
    }
    // The last tick of an epoch leaves no file, and so does not count.
    EXPECT_GE(Bases().front().last, revision_ - 19);
    EXPECT_FALSE(has_reported_gap_);
  }
}

TEST_F(ArchiverTest, BeginsADirectoryBeforeAListingNeedsTwoRequests) {
  Start(0);
  Start(1);
  Pass(absl::Minutes(80), absl::Seconds(5));
  const std::string series = report().series;
  ASSERT_EQ(*ListLogDirectories(bucket_, series),
            (std::vector<std::string>{"00000001", "00000002"}));
  EXPECT_EQ(ListSegments(bucket_, series, "00000001")->files.size(),
            SeriesIndex::kFilesPerDirectory);
  EXPECT_EQ(machines_[1].bucket->put_paths.size(), 0U);
}

TEST_F(ArchiverTest, ACloneLeavesTheOriginalsSeries) {
  options_.retention = absl::Minutes(2);
  for (const bool is_busy : {false, true}) {
    SCOPED_TRACE(is_busy);
    stored_.clear();
    machines_.clear();
    writes_ = true;
    Start(0);
    Pass(absl::Minutes(10), absl::Seconds(5));
    const std::string series = report().series;
    clone_ = original_;
    writes_ = is_busy;
    const uint64_t index = original_.end.index;
    Start(kClone, -absl::Hours(1));
    Work(kClone);
    ASSERT_EQ(report(kClone).series, series);
    for (int minute = 0; minute < 20; ++minute) {
      Pass(absl::Minutes(1), absl::Seconds(5));
      ASSERT_EQ(report().series, series);
      ASSERT_TRUE(Restores(series, original_));
      ASSERT_TRUE(Restores(report(kClone).series, clone_));
    }
    EXPECT_NE(report(kClone).series, series);
    EXPECT_EQ(original_.end.index, is_busy ? index + 240 : index + 1);
    EXPECT_LE(Bases().size(), 4U);
    Start(0);
    Work(0);
    EXPECT_EQ(report().series, series);
    Start(0);
    Work(0);
    Start(0).bucket->unreadable = series;  // the clone's files too
    Pass(absl::Minutes(3), absl::Seconds(5));
    EXPECT_EQ(report().series, series);
    EXPECT_FALSE(has_reported_gap_);
  }
}

TEST_F(ArchiverTest, ACloneWithAShortRetentionRemovesNothingOfAnIdleOriginal) {
  for (const bool lists_for_free : {false, true}) {
    SCOPED_TRACE(lists_for_free);
    stored_.clear();
    machines_.clear();
    options_ = {.lists_for_free = lists_for_free};
    clone_settings_ = lists_for_free ? 1 : 2;
    writes_ = true;
    Start(0);
    Pass(absl::Seconds(75), absl::Seconds(1));
    clone_ = original_;
    writes_ = false;
    const MemoryBucket::Files before = stored_;
    options_.retention = absl::Seconds(2);
    Start(kClone);
    Pass(absl::Seconds(lists_for_free ? 12 : 70), absl::Seconds(1));
    EXPECT_NE(report(kClone).series, report().series);
    Pass(absl::Seconds(30), absl::Seconds(1));
    for (const auto& [path, bytes] : before) EXPECT_TRUE(stored_.contains(path)) << path;
    EXPECT_LE(ListBases(bucket_, report(kClone).series)->files.size(), 8U);
  }
}

TEST_F(ArchiverTest, KeepsWhatAStoppedCloneNeeds) {
  options_.retention = absl::Minutes(2);
  Start(0);
  Pass(absl::Minutes(10), absl::Seconds(5));
  clone_ = original_;
  Start(kClone);
  Work(kClone);
  Pass(absl::Seconds(10), absl::Seconds(5));
  machines_.pop_back();
  clone_.writes = false;
  for (int starts = 0; starts < 2; ++starts, Start(0)) {
    Pass(absl::Minutes(15), absl::Seconds(5));
    EXPECT_TRUE(Restores(report().series, clone_));
    EXPECT_GT(report().oldest->revision, revision_ - 100);
  }
  EXPECT_FALSE(has_reported_gap_);
}

TEST_F(ArchiverTest, ARolledBackDiskBeginsAnotherSeriesWhateverItsClockSays) {
  options_.retention = absl::Minutes(2);
  Start(0);
  Pass(absl::Minutes(3));
  clone_ = original_;
  clone_.writes = false;
  Start(0);
  Pass(absl::Minutes(3));
  const std::string series = report().series;
  machines_.clear();
  writes_ = false;
  clone_.writes = true;
  Start(kClone, -absl::Hours(1));
  Pass(absl::Minutes(30));
  EXPECT_NE(report(kClone).series, series);
  EXPECT_TRUE(Restores(series, original_));
}

TEST_F(ArchiverTest, AnotherClustersUnreadableSeriesDoesNotStopIt) {
  for (const bool is_listed : {true, false}) {
    SCOPED_TRACE(is_listed);
    stored_.clear();
    Start(0);
    Pass(absl::Minutes(2));
    const std::string old = report().series;
    original_ = {};
    data_dirs_ = {data_dirs_.back() + 1};
    std::string series;
    for (const absl::Duration patience : {absl::Minutes(2), absl::Seconds(5)}) {
      TallyingBucket& bucket = *Start(0).bucket;
      (is_listed ? bucket.unreadable : bucket.unlistable) = old;
      Pass(patience, absl::Seconds(5));
      ASSERT_TRUE(report().newest);
      EXPECT_EQ(report().newest->revision, revision_);
      if (series.empty()) series = report().series;
      EXPECT_EQ(report().series, series);
    }
  }
}

TEST_F(ArchiverTest, ItsOwnUnreadableFilesNeitherStopNorDriveItAway) {
  Start(0);
  Pass(absl::Minutes(2));
  const std::string series = report().series;
  Start(0).bucket->unreadable = series;
  Pass(absl::Minutes(20), absl::Seconds(5));
  EXPECT_EQ(report().series, series);
  EXPECT_EQ(report().newest->revision, revision_);
  EXPECT_EQ(Bases().size(), 2U);
}

TEST_F(ArchiverTest, GarbageWithALaterNameDoesNotDriveItAway) {
  Start(0);
  Pass(absl::Minutes(2));
  const std::string series = report().series;
  FileName garbage = **FindNewestSegment(bucket_, series);
  garbage.last = garbage.index = 1'000'000;
  stored_[PathOf(series, garbage)] = "garbage";
  for (int starts = 0; starts < 2; ++starts, Start(0)) {
    Pass(absl::Minutes(2), absl::Seconds(5));
    EXPECT_EQ(report().series, series);
    EXPECT_EQ(report().newest->revision, revision_);
  }
}

}  // namespace
}  // namespace pintle::server::archive

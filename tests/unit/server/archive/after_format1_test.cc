// An archiver whose series was written by release 1.2.0, or by release 1.3.0 at feature level 5.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "kv/auth/auth_record.h"
#include "kv/store.h"
#include "server/archive/reader/format1.h"
#include "server/archive/reader/replay.h"
#include "server/archive/writer/slices.h"
#include "server/replica/time/journal.h"
#include "tests/unit/server/archive/archiver_fixture.h"

namespace pintle::server::archive {
namespace {

class AfterFormat1 : public ArchiverTest {
 protected:
  static constexpr char kOld[] = "1-00000001";

  static replica::HeldStore StoreOf(int64_t compacted, int64_t revision) {
    const auto store = std::make_shared<OneKeyStore>();
    store->compacted = compacted;
    store->revision = revision;
    return {store, compacted, revision};
  }

  // A write and a segment each minute, and a base every ten, as the earlier release wrote them.
  void WriteFormat1(int minutes, const std::string& series = kOld, absl::Duration error = {}) {
    for (int minute = 0; minute < minutes; ++minute) {
      if (minute % 10 == 0) WriteBase(series, now_ + error);
      now_ += absl::Minutes(1);
      Write(1);
      const replica::HeldStore store = StoreOf(0, revision_);
      Contents segment{.origin = {1, timeline_, data_dirs_},
                       .witness = ReadWitness(store, revision_).value() + witness_error_,
                       .marks = {{revision_, now_ + error}}};
      ASSERT_TRUE(AddRevisions(store, revision_ - 1, SIZE_MAX, segment).ok());
      ASSERT_TRUE(
          files_.Write(PathOf(series, {revision_, revision_, now_ + error, 1}), segment).ok());
    }
  }

  void WriteBase(const std::string& series, absl::Time time) {
    const FileName name{0, revision_, time, 1};
    Contents piece{.origin = {1, timeline_, data_dirs_}};
    std::string cursor;
    ASSERT_TRUE(AddPiece(StoreOf(0, revision_), cursor, SIZE_MAX, piece).ok());
    ASSERT_TRUE(files_.Write(PiecePath(series, name, 0), piece).ok());
    ASSERT_TRUE(files_.Write(PathOf(series, name), {.origin = piece.origin, .pieces = 1}).ok());
  }

  void Write(int64_t revisions) {
    original_.end = {original_.end.index + revisions, revision_ + revisions};
  }

  // The first leader begins the first epoch, and with it the journal.
  Machine& Upgrade(bool adds_role = false) {
    kv::MemoryBackend backend;
    const std::unique_ptr<kv::Store> store = kv::Store::Open(backend, {}).value();
    replica::JournalWriter journal(*store);
    journal.AddStamp({.revision = revision_, .time = now_, .epoch_number = 1});
    if (adds_role) journal.AddChange(revision_ + 1, 1, kv::auth::RoleKey("role"), "value");
    journal.Flush();
    EXPECT_TRUE(store->Write(kv::Sequence(1), /*term=*/1).ok());
    const auto copy = [&](std::string_view key, std::string_view value) {
      state_.Put(key, std::string(value));
      return true;
    };
    EXPECT_TRUE(backend.Scan(kv::ServerKey("journal/"), kv::ServerKey("journal0"), copy).ok());
    return Start(0);
  }

  // The revisions of the records that a restore gives, from the oldest base.
  std::vector<int64_t> RevisionsUpTo(int64_t revision) {
    const Catalog catalog = Catalog::Open(files_, report().series).value();
    std::vector<int64_t> found;
    const auto add = [&](const Change& change) {
      found.push_back(change.id.revision.main);
      return absl::OkStatus();
    };
    const Moment moment{.series = &catalog.series(),
                        .base = catalog.series().bases.front(),
                        .revision = revision,
                        .keeps_base = true};
    EXPECT_EQ(Replay(files_, moment, {.parallel_reads = 0}, add).status(), absl::OkStatus());
    return found;
  }

  void ExpectNothingMissing() {
    EXPECT_EQ(report().series, kOld);
    EXPECT_EQ(report().failures, 0U);
    EXPECT_FALSE(has_reported_gap_);
    EXPECT_TRUE(Bases().back().has_epoch());
    std::vector<int64_t> all(revision_ - 1);
    std::iota(all.begin(), all.end(), 2);
    EXPECT_EQ(RevisionsUpTo(revision_), all);
    for (const std::string& path : machines_[0].bucket->put_paths)
      EXPECT_FALSE(files_.Read(path).value().origin.epochs.empty()) << path;
  }

  int64_t FirstRevisionWithEpoch() {
    return ListSegments(bucket_, report().series, "00000001")->files.at(0).first;
  }

  ArchiveFiles files_{std::make_shared<MemoryBucket>(stored_), {}};
  uint64_t witness_error_ = 0;
};

TEST_F(AfterFormat1, ContinuesTheSeriesAndBeginsABase) {
  WriteFormat1(5);
  Upgrade();
  Pass(absl::Minutes(3));
  ExpectNothingMissing();
}

TEST_F(AfterFormat1, ArchivesTheWritesThatTheEarlierReleaseHasLeft) {
  options_.file_bytes = 100;  // they take one segment all the same
  WriteFormat1(5);
  Write(7);
  Upgrade();
  Pass(absl::Minutes(3));
  ExpectNothingMissing();
  EXPECT_EQ(RevisionsUpTo(9).back(), 9);
}

TEST_F(AfterFormat1, ArchivesWhatACompactionRemovedBeforeTheFirstEpoch) {
  WriteFormat1(5);
  Write(6);
  replica::ArchiveFeed& feed = *Upgrade().feed;
  feed.Hold(StoreOf(0, 8));
  feed.Hold(StoreOf(8, 11));
  kept_revisions_ = 2;
  Pass(absl::Minutes(3));
  ExpectNothingMissing();
  EXPECT_EQ(feed.held_count(), 0U);
}

TEST_F(AfterFormat1, GivesUpTooManyWritesAsAGap) {
  options_.file_bytes = 10;
  WriteFormat1(5);
  Write(20);
  Upgrade();
  Pass(absl::Minutes(3));
  ASSERT_EQ(report().gaps.size(), 1U);
  EXPECT_EQ(report().gaps[0].from.revision, 6);
  EXPECT_EQ(report().newest->revision, revision_);
}

TEST_F(AfterFormat1, WritesABaseOfTheLastRevisionIfItsWitnessIsCompacted) {
  WriteFormat1(5);
  Upgrade();
  Write(kept_revisions_);
  writes_ = false;
  Pass(absl::Minutes(3));
  EXPECT_EQ(Bases().back().last, 6);
  ExpectNothingMissing();
}

TEST(Format1, TheSegmentWithTheFirstEpochIsUnverifiedWithoutAWitness) {
  Contents segment;
  segment.origin.epochs.epochs = {{.id = 1, .parent_end = {9, 6}}};
  FileName name{.first = 7, .last = 8, .epoch_number = 1};
  EXPECT_TRUE(IsUnverifiedContinuation(name, segment));
  name.first = 8;
  EXPECT_FALSE(IsUnverifiedContinuation(name, segment));
  name.first = 7;
  segment.previous_witness = 1;
  EXPECT_FALSE(IsUnverifiedContinuation(name, segment));
}

TEST_F(AfterFormat1, NeverAppendsToAFileThatNothingVerifies) {
  WriteFormat1(5);
  Upgrade(/*adds_role=*/true);  // so that the store cannot give the base of the last revision
  Write(kept_revisions_);
  writes_ = false;
  for (int starts = 0; starts < 2; ++starts, Start(0)) {
    Pass(absl::Minutes(3));
    EXPECT_EQ(report().series, kOld);
    EXPECT_EQ(report().gaps.size(), 1U);
    EXPECT_EQ(FirstRevisionWithEpoch(), revision_ + 1);
  }
}

TEST_F(AfterFormat1, LeavesTheSeriesOfAnotherHistory) {
  for (const std::string kind : {"other witness", "other data directories", "ahead"}) {
    SCOPED_TRACE(kind);
    stored_.clear();
    original_ = {};
    witness_error_ = kind == "other witness" ? 1 : 0;
    WriteFormat1(5);
    if (kind == "other data directories") data_dirs_ = {9};
    if (kind == "ahead") revision_ -= 3;
    const MemoryBucket::Files before = stored_;
    options_.retention = absl::Minutes(1);
    Start(0);
    Pass(absl::Minutes(20));
    EXPECT_NE(report().series, kOld);
    EXPECT_EQ(report().newest->revision, revision_);
    for (const auto& [path, bytes] : before) EXPECT_TRUE(stored_.contains(path)) << path;
  }
}

TEST_F(AfterFormat1, FindsTheEndOfTheLogInAnEarlierHour) {
  for (const int hours : {0, 1, 2, 3, 4, 5, -8}) WriteFormat1(2, kOld, absl::Hours(hours));
  Upgrade();
  Pass(absl::Minutes(3));
  ExpectNothingMissing();
  EXPECT_EQ(FirstRevisionWithEpoch(), 16);
}

TEST_F(AfterFormat1, DoesNotReturnToTheSeriesThatARollbackHasAbandoned) {
  constexpr char kCurrent[] = "1-00000002";
  WriteFormat1(15);
  revision_ -= 2;
  WriteFormat1(2, kCurrent);  // both series now end with the same revision
  kept_revisions_ = 0;
  Upgrade();
  Work(0);
  EXPECT_EQ(report().series, kCurrent);
}

TEST_F(AfterFormat1, RetentionRemovesTheOldFilesOnceTheyHaveExpired) {
  options_.retention = absl::Minutes(10);  // and as much as a margin
  WriteFormat1(15);
  Upgrade();
  Pass(absl::Minutes(10));
  EXPECT_EQ(Bases().front().last, 1);
  Pass(absl::Minutes(8));
  EXPECT_EQ(Bases().front().last, 11);
  Pass(absl::Minutes(10));
  EXPECT_TRUE(Bases().front().has_epoch());
  EXPECT_EQ(*ListLogDirectories(bucket_, kOld), std::vector<std::string>{"00000001"});
  EXPECT_FALSE(has_reported_gap_);
}

TEST_F(AfterFormat1, RetentionClearsAFullLocationBeforeTheFirstBase) {
  options_.retention = absl::Minutes(10);
  WriteFormat1(25);
  Upgrade().bucket->memory.fault = MemoryBucket::Fault::kFull;
  Pass(absl::Minutes(20));
  EXPECT_EQ(Bases().front().last, 11);
}

TEST_F(AfterFormat1, RetentionRemovesAnEarlierTimelineWithItsGuard) {
  options_.retention = absl::Minutes(10);
  WriteFormat1(5);
  stored_[GuardPath(kOld)];
  timeline_ = {.id = 2, .began = now_, .ancestors = timeline_.LineageAt(revision_)};
  Start(0);
  Pass(absl::Minutes(15));
  EXPECT_EQ(ListSeries(bucket_)->size(), 2U);
  Pass(absl::Minutes(20));
  EXPECT_EQ(*ListSeries(bucket_), std::vector{report().series});
}

}  // namespace
}  // namespace pintle::server::archive

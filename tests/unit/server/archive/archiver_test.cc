#include "server/archive/writer/archiver.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::server::archive {
namespace {

// Each revision in (compacted, revision] has written the same key.
struct OneKeyStore : kv::MemoryBackend {
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    for (int64_t each = std::max<int64_t>(compacted + 1, 2); each <= revision; ++each) {
      const std::string key = kv::FirstRecordKey(each);
      if (key < first || key >= last) continue;
      if (!visit(key,
                 kv::EncodeKeyValue(kv::KeyValue{"key", "v", 2, each, each - 1, kv::LeaseId()})))
        break;
    }
    return absl::OkStatus();
  }

  int64_t compacted = 0;
  int64_t revision = 1;
};

struct TallyingBucket final : Bucket {
  explicit TallyingBucket(MemoryBucket::Files& files) : memory(files) {}

  absl::Status Put(const std::string& path, std::string_view bytes) override {
    put_paths.push_back(path);
    return Counted().Put(path, bytes);
  }
  absl::StatusOr<std::string> Get(const std::string& path) override { return Counted().Get(path); }
  absl::Status Remove(const std::string& path) override { return Counted().Remove(path); }
  absl::StatusOr<Listing> List(const std::string& path) override { return Counted().List(path); }
  bool LeavesMachine() override { return true; }
  Bucket& Counted() {
    ++requests;
    return memory;
  }

  MemoryBucket memory;
  int requests = 0;
  std::vector<std::string> put_paths;
};

class ArchiverTest : public testing::Test {
 protected:
  struct Machine final : replica::Clock {
    absl::Time Now() const override { return *true_time; }
    absl::Time WallTime() const override { return *true_time + error; }

    const absl::Time* true_time = nullptr;
    absl::Duration error;
    std::shared_ptr<TallyingBucket> bucket;
    std::optional<Archiver> archiver;
  };

  // Machine 0 leads.
  Machine& Start(size_t place, absl::Duration clock_error = {}) {
    if (machines_.size() <= place) machines_.resize(place + 1);
    Machine& machine = machines_[place];
    machine.true_time = &now_;
    machine.error = clock_error;
    machine.bucket = std::make_shared<TallyingBucket>(stored_);
    machine.archiver.emplace(options_, machine.bucket, Keys(),
                             std::make_shared<replica::ArchiveFeed>(), machine);
    return machine;
  }

  void Pass(absl::Duration duration, absl::Duration tick = absl::Minutes(1)) {
    for (const absl::Time end = now_ + duration; now_ < end; now_ += tick) {
      if (writes_) ++revision_;
      for (size_t place = 0; place < machines_.size(); ++place) Work(place);
    }
  }

  void Work(size_t place) {
    Machine& machine = machines_[place];
    if (!machine.archiver) return;
    const auto store = std::make_shared<OneKeyStore>();
    store->revision = revision_;
    store->compacted = std::max<int64_t>(revision_ - kept_revisions_, 0);
    Capture capture{.store = {store, store->compacted, revision_},
                    .origin = {1, timeline_, data_dirs_},
                    .status = {.member_id = place + 1, .leader_id = 1, .is_leader = place == 0},
                    .time = machine.WallTime(),
                    .is_current = true};
    capture.status.raft_term = term_;
    for (int steps = 0; machine.archiver->IsDue(place == 0); ++steps) {
      ASSERT_LT(steps, 1000);
      machine.archiver->Step(capture);
      has_reported_gap_ |= !machine.archiver->report().gaps.empty();
    }
  }

  // The files of its first and last minutes have contents, and so have the bases.
  void FillDays(int days, absl::Duration tick) {
    Start(0);
    Pass(tick, tick);
    const std::string series = report().series;
    ArchiveFiles files(std::make_shared<MemoryBucket>(stored_), {});
    const Contents contents{.origin = {1, timeline_, data_dirs_}, .pieces = 1};
    for (int half = 0; half < 2 * days; ++half) {
      const FileName base{0, revision_, now_, 1};
      ASSERT_TRUE(files.Write(PiecePath(series, base, 0), contents).ok());
      ASSERT_TRUE(files.Write(PathOf(series, base), contents).ok());
      for (const absl::Time end = now_ + absl::Hours(12); now_ < end; now_ += tick) {
        ++revision_;
        const std::string path = PathOf(series, {revision_, revision_, now_, 1});
        stored_[path];
        if (end - now_ <= 10 * tick) files.Write(path, contents).IgnoreError();
      }
    }
  }

  // A member joins while the first uploads are under way.
  void BeginTwoSeries() {
    Start(1);
    Pass(absl::Minutes(3));
    MemoryBucket::Files delayed = std::exchange(stored_, {});
    data_dirs_ = {6, 7, 8};
    Start(0);
    Work(0);
    stored_.merge(delayed);
  }

  Report report(size_t place = 0) const { return machines_[place].archiver->report(); }
  std::vector<FileName> Bases() { return ListBases(bucket_, report().series)->files; }

  absl::Time now_ = absl::FromUnixSeconds(1'800'000'600);
  int64_t revision_ = 1;
  int64_t kept_revisions_ = 30;
  bool writes_ = true;
  bool has_reported_gap_ = false;
  uint64_t term_ = 1;
  std::vector<uint64_t> data_dirs_ = {7, 8};
  replica::Timeline timeline_ = replica::FirstTimeline(1);
  ArchiverOptions options_;
  MemoryBucket::Files stored_;
  MemoryBucket bucket_{stored_};
  std::deque<Machine> machines_;
};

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
  stored_.erase(stored_.lower_bound(report().series + "/log/" + HourOf(now_ - absl::Hours(5))));
  Start(0);
  Pass(absl::Minutes(15));
  EXPECT_EQ(report().gaps.size(), 1U);
  EXPECT_EQ(report().newest->revision, revision_);
}

TEST_F(ArchiverTest, FindsTheEndOfTheLogInAnEarlierHour) {
  const absl::Duration tick = options_.look_interval = absl::Minutes(10);
  FillDays(1, tick);
  Start(0, -absl::Hours(8));
  const Machine& follower = Start(1);
  Pass(absl::Hours(3), tick);
  EXPECT_EQ(follower.bucket->put_paths.size(), 0U);
  const size_t bases = Bases().size();
  Start(0);
  Pass(15 * tick, tick);
  EXPECT_EQ(Bases().size(), bases);
  EXPECT_FALSE(has_reported_gap_);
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

TEST_F(ArchiverTest, DoesNotReturnToTheSeriesThatARollbackHasAbandoned) {
  options_.base_interval = absl::Minutes(2);
  Start(0);
  Pass(absl::Minutes(5));
  const std::string abandoned = report().series;
  revision_ -= 2;
  Start(0);
  Pass(absl::Minutes(2));  // both series now end with the same revision
  const std::string current = report().series;
  ASSERT_NE(current, abandoned);
  kept_revisions_ = 0;
  Start(0);
  Work(0);
  EXPECT_EQ(report().series, current);
}

TEST_F(ArchiverTest, ReusesNoOldNameWhileTheLocationSeemsEmpty) {
  Start(0);
  Work(0);
  for (const bool is_same_day : {true, false}) {
    const std::string hidden = report().series;
    stored_.clear();
    if (is_same_day) {
      ++term_;
    } else {
      now_ += absl::Hours(24);
    }
    Start(0);
    Work(0);
    EXPECT_TRUE(report().newest);
    EXPECT_NE(report().series, hidden);
  }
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
    EXPECT_GE(Bases().front().last, revision_ - 16);
    EXPECT_FALSE(has_reported_gap_);
  }
}

}  // namespace
}  // namespace pintle::server::archive

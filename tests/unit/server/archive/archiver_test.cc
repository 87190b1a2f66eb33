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
  absl::StatusOr<std::string> Get(const std::string& path) override {
    if (IsBeneath(path, unreadable)) return absl::UnavailableError("status 403");
    return Counted().Get(path);
  }
  absl::Status Remove(const std::string& path) override { return Counted().Remove(path); }
  absl::StatusOr<Listing> List(const std::string& path) override {
    if (IsBeneath(path, unlistable)) return absl::UnavailableError("status 403");
    return Counted().List(path);
  }
  static bool IsBeneath(const std::string& path, const std::string& prefix) {
    return !prefix.empty() && path.starts_with(prefix);
  }
  bool LeavesMachine() override { return true; }
  Bucket& Counted() {
    ++requests;
    return memory;
  }

  MemoryBucket memory;
  std::string unreadable;
  std::string unlistable;
  int requests = 0;
  std::vector<std::string> put_paths;
};

// In format 2, unless a test clears `has_epochs_`.
class ArchiverTest : public testing::Test {
 protected:
  struct History {
    replica::EpochChain chain;
    replica::Position end{1, 1};
    absl::Time began;  // of its last epoch
    bool writes = true;
  };
  struct Machine final : replica::Clock {
    absl::Time Now() const override { return *true_time; }
    absl::Time WallTime() const override { return *true_time + error; }

    const absl::Time* true_time = nullptr;
    absl::Duration error;
    History* history = nullptr;
    bool leads = false;
    std::shared_ptr<TallyingBucket> bucket;
    std::optional<Archiver> archiver;
  };
  static constexpr size_t kClone = 2;

  // Machine 0 leads, and 1 follows it. kClone leads `clone_`, with the ID of machine 0.
  Machine& Start(size_t place, absl::Duration clock_error = {}) {
    if (machines_.size() <= place) machines_.resize(place + 1);
    Machine& machine = machines_[place];
    machine.true_time = &now_;
    machine.error = clock_error;
    machine.history = place == kClone ? &clone_ : &original_;
    machine.leads = place != 1;
    if (machine.leads || original_.chain.empty()) Elect(*machine.history, machine.WallTime());
    machine.bucket = std::make_shared<TallyingBucket>(stored_);
    machine.archiver.emplace(options_, machine.bucket, Keys(),
                             std::make_shared<replica::ArchiveFeed>(), machine);
    return machine;
  }

  void Elect(History& history, absl::Time wall_time) {
    if (!has_epochs_) return;
    history.chain.end = history.end;
    ++history.end.index;
    history.chain.Begin({.id = ++last_epoch_, .start = history.end, .began = wall_time});
    history.began = now_;
  }

  void Pass(absl::Duration duration, absl::Duration tick = absl::Minutes(1)) {
    for (const absl::Time end = now_ + duration; now_ < end; now_ += tick) {
      for (History* history : {&original_, &clone_}) {
        if (history->writes) history->end = {history->end.index + 1, history->end.revision + 1};
      }
      for (size_t place = 0; place < machines_.size(); ++place) Work(place);
    }
  }

  Capture CaptureOf(const Machine& machine) const {
    const History& history = *machine.history;
    const auto store = std::make_shared<OneKeyStore>();
    store->revision = history.end.revision;
    store->compacted = std::max<int64_t>(store->revision - kept_revisions_, 0);
    Capture capture{.store = {store, store->compacted, store->revision},
                    .origin = {1, timeline_, data_dirs_},
                    .status = {.member_id = machine.leads ? 1U : 2U,
                               .leader_id = 1,
                               .is_leader = machine.leads},
                    .time = machine.WallTime(),
                    .is_current = true};
    capture.status.raft_term = term_;
    capture.origin.settings_ids = {machine.history == &clone_ ? clone_settings_ : 1};
    if (history.chain.empty()) return capture;
    capture.origin.epochs = {history.chain.epochs, history.end};
    capture.clock = {history.chain.epochs.back().id, now_ - history.began, capture.time};
    return capture;
  }

  void Work(size_t place) {
    Machine& machine = machines_[place];
    for (int steps = 0; machine.archiver && machine.archiver->IsDue(machine.leads); ++steps) {
      ASSERT_LT(steps, 1000);
      machine.archiver->Step(CaptureOf(machine));
      if (machine.archiver->TakeStampRequest()) ++machine.history->end.index;
      has_reported_gap_ |= !machine.archiver->report().gaps.empty();
    }
  }

  // The files of its first and last minutes have contents, and so have the bases.
  void FillDays(int days, absl::Duration tick) {
    Start(0);
    Pass(tick, tick);
    const std::string series = report().series;
    ArchiveFiles files(std::make_shared<MemoryBucket>(stored_), {});
    const auto name = [&](int64_t first) {
      if (!has_epochs_) return FileName{first, revision_, now_, 1};
      const replica::Epoch& epoch = original_.chain.epochs.back();
      FileName file{first,
                    revision_,
                    now_,
                    1,
                    0,
                    epoch.number,
                    epoch.id,
                    original_.end.index,
                    now_ - original_.began};
      file.directory = static_cast<uint32_t>(revision_ / 7 + 1);
      return file;
    };
    const auto contents = [&] {
      return Contents{.origin = CaptureOf(machines_[0]).origin, .pieces = 1};
    };
    for (int half = 0; half < 2 * days; ++half) {
      ASSERT_TRUE(files.Write(PiecePath(series, name(0), 0), contents()).ok());
      ASSERT_TRUE(files.Write(PathOf(series, name(0)), contents()).ok());
      for (const absl::Time end = now_ + absl::Hours(12); now_ < end; now_ += tick) {
        original_.end = {original_.end.index + 1, revision_ + 1};
        const std::string path = PathOf(series, name(revision_));
        stored_[path];
        if (end - now_ <= 10 * tick) files.Write(path, contents()).IgnoreError();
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

  // Whether that series has a base of the history, and its segments from there to its end.
  bool Restores(const std::string& series, const History& history) {
    const replica::EpochChain chain{history.chain.epochs, history.end};
    SeriesIndex index(bucket_, series, absl::Minutes(1));
    return index.List(now_, SeriesIndex::Depth::kOlder).ok() && index.Classify(chain, true) &&
           !index.Intervals().empty() && index.Intervals().back().end.last == history.end.revision;
  }

  Report report(size_t place = 0) const { return machines_[place].archiver->report(); }
  std::vector<FileName> Bases() { return ListBases(bucket_, report().series)->files; }

  absl::Time now_ = absl::FromUnixSeconds(1'800'000'600);
  bool has_epochs_ = true;
  uint64_t last_epoch_ = 0;
  History original_;
  History clone_;
  int64_t& revision_ = original_.end.revision;
  int64_t kept_revisions_ = 30;
  bool& writes_ = original_.writes;
  bool has_reported_gap_ = false;
  uint64_t term_ = 1;
  uint64_t clone_settings_ = 1;
  std::vector<uint64_t> data_dirs_ = {7, 8};
  replica::Timeline timeline_ = replica::FirstTimeline(1);
  ArchiverOptions options_;
  MemoryBucket::Files stored_;
  MemoryBucket bucket_{stored_};
  std::deque<Machine> machines_;
};

class ArchiverOfFormat1 : public ArchiverTest {
 protected:
  ArchiverOfFormat1() { has_epochs_ = false; }
};

class ArchiverOfEachFormat : public ArchiverTest, public testing::WithParamInterface<int> {
 protected:
  ArchiverOfEachFormat() { has_epochs_ = GetParam() == 2; }
};
INSTANTIATE_TEST_SUITE_P(Format, ArchiverOfEachFormat, testing::Values(1, 2),
                         testing::PrintToStringParamName());

TEST_P(ArchiverOfEachFormat, StartsWithFewRequestsOnAWeeksArchive) {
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

TEST_P(ArchiverOfEachFormat, WritesABaseOnceItFindsAnOlderSegmentMissing) {
  FillDays(1, absl::Minutes(10));
  const std::string directory = ListLogDirectories(bucket_, report().series)->rbegin()[5];
  stored_.erase(stored_.lower_bound(report().series + "/log/" + directory));
  Start(0);
  Pass(absl::Minutes(15));
  EXPECT_EQ(report().gaps.size(), 1U);
  EXPECT_EQ(report().newest->revision, revision_);
}

TEST_F(ArchiverOfFormat1, FindsTheEndOfTheLogInAnEarlierHour) {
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

TEST_P(ArchiverOfEachFormat, WritesAnIdleSegmentEachMinuteAfterOneFromTheFuture) {
  writes_ = false;
  Machine& leader = Start(0, absl::Hours(1000));
  Pass(absl::Minutes(2));
  leader.error = {};
  Pass(absl::Minutes(2));
  leader.bucket->put_paths.clear();
  Pass(absl::Minutes(5), absl::Seconds(5));
  EXPECT_EQ(leader.bucket->put_paths.size(), 5U);
}

TEST_P(ArchiverOfEachFormat, ReportsNoGapWhenABaseIsDueBeforeASegment) {
  options_.retention = absl::Seconds(6);
  Start(0);
  Start(1);
  Pass(absl::Minutes(2), absl::Seconds(1));
  EXPECT_FALSE(has_reported_gap_);
  EXPECT_GT(report().oldest->revision, 60);
}

TEST_P(ArchiverOfEachFormat, AllMembersAndAttemptsBeginTheSameSeries) {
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

TEST_F(ArchiverOfFormat1, DoesNotReturnToTheSeriesThatARollbackHasAbandoned) {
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

TEST_F(ArchiverOfFormat1, ReusesNoOldNameWhileTheLocationSeemsEmpty) {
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

TEST_P(ArchiverOfEachFormat, FilesExpireWhileTheLocationIsFull) {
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

TEST_P(ArchiverOfEachFormat, LetsAllSeriesOfAnEarlierTimelineExpire) {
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

TEST_P(ArchiverOfEachFormat, ConvergesOnOneSeriesAndLetsTheOtherExpire) {
  options_.retention = absl::Minutes(10);
  BeginTwoSeries();
  Pass(absl::Minutes(3), absl::Seconds(5));
  EXPECT_EQ(ListSeries(bucket_)->size(), 2U);
  EXPECT_EQ(report(0).series, report(1).series);
  EXPECT_TRUE(report().others.empty());
  Pass(absl::Minutes(45));
  EXPECT_EQ(ListSeries(bucket_)->size(), 1U);
}

TEST_P(ArchiverOfEachFormat, StepsOverCorruptFilesAndWritesABase) {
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

TEST_P(ArchiverOfEachFormat, RetentionFollowsTheTimeThatHasPassedWhateverTheClockSays) {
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
    EXPECT_GE(Bases().front().last, revision_ - (has_epochs_ ? 19 : 16));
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
  EXPECT_FALSE(ListBases(bucket_, series)->has_guard);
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

TEST_P(ArchiverOfEachFormat, AnotherClustersUnreadableSeriesDoesNotStopIt) {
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

TEST_F(ArchiverOfFormat1, ContinuesItsSeriesAcrossTheRise) {
  options_.retention = absl::Minutes(10);
  for (const bool restarts : {false, true}) {
    SCOPED_TRACE(restarts);
    stored_.clear();
    original_ = {};
    has_epochs_ = false;
    Start(0);
    Pass(absl::Minutes(15));
    const std::string series = report().series;
    const int64_t risen = revision_ += 2;
    has_epochs_ = true;
    Elect(original_, now_);
    if (restarts) Start(0);
    machines_[0].bucket->put_paths.clear();
    Pass(absl::Minutes(1));
    EXPECT_EQ(report().series, series);
    EXPECT_EQ(machines_[0].bucket->put_paths.at(0), GuardPath(series));
    const std::string hour = ListLogDirectories(bucket_, series)->rbegin()[1];
    EXPECT_EQ(ListSegments(bucket_, series, hour)->files.back().last, risen);
    EXPECT_EQ(ListSegments(bucket_, series, "00000001")->files.front().first, risen + 1);
    EXPECT_FALSE(Bases().back().is_format1());
    EXPECT_TRUE(Bases().front().is_format1());
    Pass(absl::Minutes(25));
    EXPECT_EQ(ListLogDirectories(bucket_, series)->size(), 1U);
    EXPECT_FALSE(Bases().front().is_format1());
    EXPECT_TRUE(ListBases(bucket_, series)->has_guard);
    EXPECT_FALSE(has_reported_gap_);
  }
}

}  // namespace
}  // namespace pintle::server::archive

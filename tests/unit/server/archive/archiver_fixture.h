// ArchiverTest: the archivers of a cluster and of its clone, on a clock that the test moves.
#pragma once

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
#include "server/archive/writer/archiver.h"
#include "tests/unit/server/archive/memory_bucket.h"

namespace pintle::server::archive {

// Each revision in (compacted, revision] has written the same key.
struct OneKeyStore : kv::MemoryBackend {
  absl::Status Scan(
      std::string_view first, std::string_view last,
      const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    if (first >= kv::kFirstStateKey) return kv::MemoryBackend::Scan(first, last, visit);
    const int64_t wanted = kv::ParseRecordKey(first).value_or(kv::RecordId()).revision.main;
    for (int64_t each = std::max({compacted + 1, wanted, int64_t{2}}); each <= revision; ++each) {
      const std::string key = kv::FirstRecordKey(each);
      if (key >= last) break;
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
    std::shared_ptr<replica::ArchiveFeed> feed;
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
    machine.feed = std::make_shared<replica::ArchiveFeed>();
    machine.archiver.emplace(options_, machine.bucket, Keys(), machine.feed, machine);
    return machine;
  }

  void Elect(History& history, absl::Time wall_time) {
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
    EXPECT_TRUE(store->Apply(state_).ok());
    store->revision = history.end.revision;
    store->compacted = std::max<int64_t>(store->revision - kept_revisions_, 0);
    Capture capture{.store = {store, store->compacted, store->revision},
                    .origin = {1, timeline_, data_dirs_},
                    .status = {.member_id = machine.leads ? 1U : 2U,
                               .leader_id = 1,
                               .is_leader = machine.leads},
                    .time = machine.WallTime(),
                    .is_current = true};
    capture.origin.settings_ids = {machine.history == &clone_ ? clone_settings_ : 1};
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
    return index.List(SeriesIndex::Depth::kOlder).ok() && index.Classify(chain, true) &&
           !index.Intervals().empty() && index.Intervals().back().end.last == history.end.revision;
  }

  Report report(size_t place = 0) const { return machines_[place].archiver->report(); }
  std::vector<FileName> Bases() { return ListBases(bucket_, report().series)->files; }

  absl::Time now_ = absl::FromUnixSeconds(1'800'000'600);
  uint64_t last_epoch_ = 0;
  History original_;
  History clone_;
  int64_t& revision_ = original_.end.revision;
  int64_t kept_revisions_ = 30;
  bool& writes_ = original_.writes;
  bool has_reported_gap_ = false;
  uint64_t clone_settings_ = 1;
  std::vector<uint64_t> data_dirs_ = {7, 8};
  replica::Timeline timeline_ = replica::FirstTimeline(1);
  kv::BackendBatch state_;  // what each store has besides its records
  ArchiverOptions options_;
  MemoryBucket::Files stored_;
  MemoryBucket bucket_{stored_};
  std::deque<Machine> machines_;
};

}  // namespace pintle::server::archive

// Catching up through the key index gives what a scan of the whole history gives, at a cost that
// does not depend on the other keys.
#include "watch/catch_up.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/unit/base/rounds.h"
#include "tests/unit/watch/apply_loop.h"
#include "tests/unit/watch/damaged_records.h"
#include "watch/large_revision.h"

namespace pintle::watch::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

kv::KeyRange Prefix(const std::string& name) { return {name + "/", name + "0"}; }

// Phases of different density: most changes go to one prefix, which changes from time to time.
class RandomHistory {
 public:
  explicit RandomHistory(uint32_t seed) : random_(seed) {}

  size_t Below(size_t bound) { return random_() % bound; }

  void Write(ApplyLoop& loop) {
    if (Below(60) == 0) busy_ = Below(kPrefixes);
    if (Below(100) == 0) {
      const kv::KeyRange range = Prefix(AnyPrefix());
      return loop.Delete(std::string(range.key), std::string(range.end));
    }
    if (Below(10) == 0) return loop.Delete(Key(AnyPrefix()));
    kv::TxnRequest txn;
    const size_t first = Below(2000);
    for (size_t i = 0, count = Below(4) == 0 ? 100 : 1; i < count; ++i) {
      const std::string prefix = Below(30) == 0 ? AnyPrefix() : absl::StrCat("p", busy_);
      txn.success.emplace_back(kv::PutRequest{.key = absl::StrCat(prefix, "/", first + i),
                                              .value = std::string(Below(200), 'v')});
    }
    loop.Apply({txn});
  }

  kv::ChangeFilter Filter() {
    kv::ChangeFilter filter{.range = Prefix(AnyPrefix())};
    if (Below(5) == 0) filter.range = {Key(AnyPrefix()), ""};
    if (Below(5) == 0) filter.range = {Key(AnyPrefix()), std::string(1, '\0')};
    if (Below(5) == 0) filter.range = {Key(AnyPrefix()), Key(AnyPrefix())};
    filter.puts = Below(6) != 0;
    filter.deletes = Below(6) != 0;
    return filter;
  }

 private:
  static constexpr size_t kPrefixes = 6;

  std::string AnyPrefix() { return absl::StrCat("p", Below(kPrefixes)); }
  std::string Key(const std::string& prefix) { return absl::StrCat(prefix, "/", Below(2000)); }

  std::mt19937 random_;
  size_t busy_ = 0;
};

std::string Describe(const kv::Event& event) {
  return absl::StrCat(static_cast<int>(event.type), " ", event.revision.main, ".",
                      event.revision.sub, " ", event.create_revision, " ", event.previous.main, ".",
                      event.previous.sub, " ", std::string(event.key), " ", std::string(*event.kv));
}

std::vector<std::string> ListAndRead(const kv::ReadView& view, const kv::ChangeFilter& filter,
                                     int64_t from, size_t limit, int64_t& next) {
  const kv::ReadView::ChangeList list = view.Changes(filter, from, limit);
  EXPECT_LE(list.revisions.size(), limit);
  next = list.next;
  std::vector<std::string> events;
  events.reserve(list.revisions.size());
  const std::vector<kv::Event> read = view.EventsAt(filter, list.revisions).value();
  for (const kv::Event& event : read) {
    EXPECT_LE(event.kv->size(), list.max_record_bytes);
    events.push_back(Describe(event));
  }
  return events;
}

void ExpectListEqualsScan(const kv::ReadView& view, RandomHistory& random) {
  const kv::ChangeFilter filter = random.Filter();
  const int64_t base = std::max<int64_t>(view.compact_revision(), 0);
  const int64_t from = base + 1 + static_cast<int64_t>(random.Below(view.revision() - base + 1));
  const size_t limit = size_t{1} << random.Below(14);
  int64_t next = 0;
  const std::vector<std::string> listed = ListAndRead(view, filter, from, limit, next);
  std::vector<std::string> scanned;
  size_t with_next = 0;
  const kv::ReadView::History history = view.Events(filter.range, from, SIZE_MAX).value();
  for (const kv::Event& event : history.events) {
    if (!filter.Matches(event)) continue;
    if (event.revision.main < next) scanned.push_back(Describe(event));
    if (event.revision.main <= next) ++with_next;
  }
  EXPECT_EQ(listed, scanned);
  EXPECT_TRUE(next == view.revision() + 1 || with_next > limit) << "it stopped early";
}

TEST(CatchUpTest, IndexListsWhatAScanFinds) {
  for (uint32_t seed = 0; seed < uint32_t{base::Rounds(4)}; ++seed) {
    RandomHistory random(seed);
    ApplyLoop loop;
    for (int round = 0; round < 12; ++round) {
      for (int i = 0; i < 60; ++i) random.Write(loop);
      if (round % 4 == 2) loop.Compact(loop.revision() - 20);
      if (round % 5 == 3) loop.Install(loop.Save());  // builds the index from the records
      for (int i = 0; i < 15; ++i) ExpectListEqualsScan(*loop.store().view(), random);
    }
  }
}

// Up to the first error. Counts the parts of large revisions, and checks their size.
absl::Status ReadParts(Subscription& subscription, std::vector<std::string>& texts, int& parts) {
  const auto take = [&](const Batch& batch) {
    for (const Delivered& each : batch.events) texts.push_back(Text(each));
    if (!batch.partial) return false;
    ++parts;
    EXPECT_LE(batch.events.size(), 4U);
    return true;
  };
  for (Batch batch{.more = true}; batch.more;) {
    batch = subscription.Next(1000);
    if (!batch.error.ok()) return batch.error;
    EXPECT_TRUE(!take(batch) || subscription.synced_revision() == -1);
    if (batch.large == nullptr) continue;
    for (LargeRevision large = *batch.large; take(large.Next(1000));) continue;
  }
  return absl::OkStatus();
}

SubscribeOptions WithPrevious(const kv::ChangeFilter& filter, LargeRevisions large) {
  return {.range = filter.range,
          .start_revision = 2,
          .want_puts = filter.puts,
          .want_deletes = filter.deletes,
          .prev_kv = true,
          .large_revisions = large,
          .reads_previous = large == LargeRevisions::kWhole};
}

TEST(CatchUpTest, LargeRevisionsInPartsEqualWholeOnesWhileTheyAreWritten) {
  for (const size_t window_bytes : {size_t{0}, size_t{100} << 10, size_t{64} << 20}) {
    ApplyLoop loop({.window_bytes = window_bytes, .large_revision_bytes = 2000});
    std::atomic<bool> written = false;
    std::atomic<int> all_parts = 0;
    RandomHistory random(static_cast<uint32_t>(window_bytes));
    const auto read = [&](const kv::ChangeFilter& filter, LargeRevisions large) {
      Watcher watcher(loop.hub(), WithPrevious(filter, large));
      std::vector<std::string> texts;
      int parts = 0;
      for (bool last = false; !last; std::this_thread::yield()) {
        last = written;
        EXPECT_TRUE(ReadParts(watcher.subscription(), texts, parts).ok());
      }
      EXPECT_EQ(texts, Watcher(loop.hub(), WithPrevious(filter, LargeRevisions::kWhole)).Drain());
      all_parts += parts;
    };
    std::vector<std::jthread> readers;
    for (const auto large : {LargeRevisions::kInParts, LargeRevisions::kAsReader}) {
      readers.emplace_back(read, kv::ChangeFilter{.range = {"p", "q"}}, large);
      readers.emplace_back(read, random.Filter(), large);
    }
    for (int i = 0; i < 200; ++i) random.Write(loop);
    loop.Delete("p", "q");
    written = true;
    readers.clear();
    EXPECT_GT(all_parts, 100);
  }
}

TEST(CatchUpTest, ALargeRevisionOutsideTheWindowOutlastsCompactions) {
  ApplyLoop loop({.window_bytes = 0, .large_revision_bytes = 2000});
  for (int i = 0; i < 300; ++i) loop.Put(absl::StrCat("k", i % 200), absl::StrCat(i));
  loop.Delete("k", "l");
  SubscribeOptions options{.range = {"k", "l"}, .start_revision = loop.revision(), .prev_kv = true};
  loop.Put("other", "");
  const std::vector<std::string> expected = Watcher(loop.hub(), options).Drain();
  ASSERT_EQ(expected.size(), 200U);
  options.large_revisions = LargeRevisions::kAsReader;
  const Batch batch = Watcher(loop.hub(), options).subscription().Next(1000);
  ASSERT_NE(batch.large, nullptr);
  const auto read = [&] {
    std::vector<std::string> texts;
    LargeRevision large = *batch.large;
    for (Batch part{.partial = true}; part.partial;) {
      part = large.Next(1000);
      for (const Delivered& each : part.events) texts.push_back(Text(each));
    }
    EXPECT_EQ(texts, expected);
  };
  loop.Apply({kv::CompactRequest{loop.revision()}});
  read();  // nothing is removed yet
  for (int i = 0; i < 2; ++i) {
    loop.Put("k1", "again");
    const std::jthread meanwhile(read);
    loop.Compact(loop.revision());
    read();
  }
}

TEST(CatchUpTest, ReadsOnlyTheStartOfALargeRevisionOfFewEvents) {
  ApplyLoop loop;
  kv::TxnRequest txn;
  for (int i = 0; i < 20; ++i)
    txn.success.emplace_back(
        kv::PutRequest{.key = absl::StrCat("k", i), .value = std::string(1000, 'v')});
  loop.Apply({txn});
  HubCore core({}, [&loop] { return loop.store().view(); });
  core.window.With([&loop](EventWindow& window) { window.Reset(loop.revision()); });
  const auto missed = CatchUp(core, {.range = {"k", "l"}}, 2000).Read(loop.revision(), 1000);
  ASSERT_TRUE(missed.ok());
  EXPECT_EQ(missed->events.size(), 2U);
  EXPECT_TRUE(missed->cut);
  EXPECT_EQ(missed->next, loop.revision());
}

TEST(CatchUpTest, StopsOnlyAtDamageThatItNeedsAndContinuesAfterTheRepair) {
  RandomHistory random(1);
  ApplyLoop loop({.large_revision_bytes = 2000});
  for (int i = 0; i < 200; ++i) random.Write(loop);
  for (int round = 0; round < 30; ++round) {
    const auto backend = std::make_shared<DamagedRecords>();
    loop.MoveTo(backend);
    const kv::ChangeFilter filter = random.Filter();
    backend->names_keys = round % 2 == 0;
    for (const kv::Event& event : loop.history()) {
      const bool may_be_damaged = round % 3 == 0 || !filter.range.Contains(event.key);
      if (may_be_damaged && random.Below(50) == 0) backend->unreadable.insert(event.revision);
    }
    const bool needs_one = std::ranges::any_of(loop.history(), [&](const kv::Event& event) {
      return filter.Matches(event) && (backend->unreadable.contains(event.revision) ||
                                       backend->unreadable.contains(event.previous));
    });
    Watcher watcher(loop.hub(), WithPrevious(filter, LargeRevisions::kInParts));
    std::vector<std::string> texts;
    int parts = 0;
    EXPECT_EQ(absl::IsDataLoss(ReadParts(watcher.subscription(), texts, parts)), needs_one);
    EXPECT_EQ(watcher.synced(), needs_one ? -1 : loop.revision());
    backend->unreadable.clear();
    EXPECT_TRUE(ReadParts(watcher.subscription(), texts, parts).ok());
    EXPECT_EQ(texts, Watcher(loop.hub(), WithPrevious(filter, LargeRevisions::kWhole)).Drain());
  }
}

struct Reading {
  kv::ChangeFilter filter;
  int64_t start = 0;
  int64_t through = 0;  // it claims to have everything up to here
  std::vector<kv::Revision> events{};
};

// Until it is live, or has been compacted.
Reading ReadFromThePast(ApplyLoop& loop, RandomHistory& random) {
  const auto view = loop.store().view();
  const int64_t base = std::max<int64_t>(view->compact_revision(), 1);
  Reading reading{.filter = random.Filter(),
                  .start = base + static_cast<int64_t>(random.Below(view->revision() - base + 1))};
  Watcher watcher(loop.hub(), {.range = reading.filter.range,
                               .start_revision = reading.start,
                               .want_puts = reading.filter.puts,
                               .want_deletes = reading.filter.deletes,
                               .prev_kv = random.Below(2) == 0,
                               .reads_previous = random.Below(2) == 0});
  const size_t max_bytes = size_t{1} << random.Below(18);
  for (Batch batch{.more = true}; batch.more;) {
    batch = watcher.subscription().Next(max_bytes);
    EXPECT_TRUE(batch.error.ok()) << batch.error;
    if (batch.compacted) {
      EXPECT_GT(batch.compact_revision, std::max(reading.start, reading.through + 1));
    }
    if (batch.events.empty()) continue;
    EXPECT_GT(batch.events.front().event->revision.main, reading.through) << "a split revision";
    for (const Delivered& each : batch.events) reading.events.push_back(each.event->revision);
    reading.through = reading.events.back().main;
  }
  reading.through = std::max(reading.through, watcher.synced());
  return reading;
}

TEST(CatchUpTest, SubscriptionsGetTheWholeHistoryWhileItIsWrittenAndCompacted) {
  for (const size_t window_bytes : {size_t{0}, size_t{1} << 20, size_t{64} << 20}) {
    ApplyLoop loop({.window_bytes = window_bytes});
    const Watcher keeps_the_window(loop.hub(), {.range = {"other", ""}});
    RandomHistory random(static_cast<uint32_t>(window_bytes >> 20));
    for (int i = 0; i < 500; ++i) random.Write(loop);
    std::vector<std::vector<Reading>> readings(3);
    std::atomic<bool> written = false;
    {
      std::vector<std::jthread> readers;
      readers.reserve(readings.size());
      for (uint32_t i = 0; i < readings.size(); ++i) {
        readers.emplace_back([&, i] {
          RandomHistory own(100 + i);
          while (readings[i].size() < 30 || (!written && readings[i].size() < 300))
            readings[i].push_back(ReadFromThePast(loop, own));
        });
      }
      for (int i = 1; i <= 600; ++i) {
        random.Write(loop);
        if (i % 100 == 0) loop.Compact(loop.revision() - 400);
      }
      written = true;
    }
    for (const std::vector<Reading>& of_thread : readings) {
      for (const Reading& reading : of_thread) {
        std::vector<kv::Revision> expected;
        for (const kv::Event& event : loop.history()) {
          const int64_t revision = event.revision.main;
          if (revision < reading.start || revision > reading.through) continue;
          if (reading.filter.Matches(event)) expected.push_back(event.revision);
        }
        ASSERT_TRUE(reading.events == expected) << "from " << reading.start;
      }
    }
  }
}

// 20,000 changes of the prefix "busy", and one of "rare" in each of the 200 revisions.
void WriteBusyHistory(ApplyLoop& loop) {
  for (int revision = 0; revision < 200; ++revision) {
    kv::TxnRequest txn;
    for (int i = 0; i < 100; ++i) {
      txn.success.emplace_back(kv::PutRequest{.key = absl::StrCat("busy/", revision, "/", i),
                                              .value = std::string(100, 'v')});
    }
    txn.success.emplace_back(kv::PutRequest{.key = "rare/key", .value = ""});
    loop.Apply({txn});
  }
}

// A piece has a bounded cost, so their number stands for the work.
int PiecesUntilLive(Hub& hub, SubscribeOptions options, size_t expected_events) {
  options.start_revision = 2;
  Watcher watcher(hub, std::move(options));
  int pieces = 0;
  size_t events = 0;
  for (Batch batch{.more = true}; batch.more; ++pieces) {
    batch = watcher.subscription().Next(128 << 10);
    events += batch.events.size();
  }
  EXPECT_EQ(events, expected_events);
  return pieces;
}

TEST(CatchUpTest, ChangesOfOtherKeysAreNotRead) {
  for (const size_t window_bytes : {size_t{0}, size_t{64} << 20}) {
    ApplyLoop loop({.window_bytes = window_bytes});
    const Watcher keeps_the_window(loop.hub(), {.range = {"other", ""}});
    WriteBusyHistory(loop);
    EXPECT_EQ(PiecesUntilLive(loop.hub(), {.range = Prefix("quiet")}, 0), 1);
    EXPECT_EQ(PiecesUntilLive(loop.hub(), {.range = Prefix("busy"), .want_puts = false}, 0), 1);
    EXPECT_EQ(PiecesUntilLive(loop.hub(), {.range = Prefix("rare")}, 200), 2);
    EXPECT_EQ(PiecesUntilLive(loop.hub(), {.range = {"rare/key", ""}}, 200), 2);
  }
}

TEST(CatchUpTest, DenseHistoryIsScanned) {
  ApplyLoop loop({.window_bytes = 0});
  WriteBusyHistory(loop);
  EXPECT_LT(PiecesUntilLive(loop.hub(), {.range = Prefix("busy")}, 20'000), 30);
}

TEST(CatchUpTest, RevisionWithMoreChangesThanAListHoldsComesWhole) {
  ApplyLoop loop({.window_bytes = 0});
  WriteBusyHistory(loop);
  loop.Delete("busy/", "busy0");
  loop.Put("other", "");
  EXPECT_LE(PiecesUntilLive(loop.hub(), {.range = Prefix("busy"), .want_puts = false}, 20'000), 3);
}

TEST(CatchUpTest, ListIsNotUsedBeyondAStoreThatWasSetBack) {
  ApplyLoop loop({.window_bytes = 0});
  for (const char* value : {"0", "1"}) loop.Put("a", value);
  const ApplyLoop::Saved older = loop.Save();
  for (const char* value : {"2", "3"}) loop.Put("a", value);
  Watcher watcher(loop.hub(), {.range = {"a", ""}, .start_revision = 2});
  EXPECT_THAT(watcher.subscription().Next(1).events, SizeIs(1));
  loop.GoBackTo(older);
  EXPECT_THAT(watcher.Drain(), ElementsAre("PUT a=1 @3"));
  loop.Replay(2);
  EXPECT_THAT(watcher.Drain(), ElementsAre("PUT a=2 @4", "PUT a=3 @5"));
}

// A stream asks behind() and then calls Next() on Raft's loop.
TEST(CatchUpTest, HistoryIsReadOnlyAfterBehindHasSaidSo) {
  for (const size_t window_bytes : {size_t{0}, size_t{64} << 20}) {  // evicted; inbox overflows
    ApplyLoop loop({.window_bytes = window_bytes});
    Watcher watcher(loop.hub(), {.range = Prefix(window_bytes == 0 ? "rare" : "busy")});
    EXPECT_FALSE(watcher.subscription().behind());
    WriteBusyHistory(loop);
    const Batch batch = watcher.subscription().Next(1 << 20);
    EXPECT_THAT(batch.events, IsEmpty());
    EXPECT_TRUE(batch.more);
    EXPECT_TRUE(watcher.subscription().behind());
    EXPECT_THAT(watcher.Drain(), SizeIs(window_bytes == 0 ? 200 : 20'000));
    EXPECT_FALSE(watcher.subscription().behind());
  }
}

}  // namespace
}  // namespace pintle::watch::testing

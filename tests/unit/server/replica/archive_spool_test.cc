// The spool beside a real store, on a disk that crashes and fills up.
#include "server/replica/snapshots/archive_spool.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "kv/record/memory_backend.h"
#include "kv/record/record.h"
#include "kv/store.h"
#include "server/replica/lineage/epoch_chain.h"
#include "server/replica/time/journal.h"
#include "tests/unit/server/replica/virtual_member.h"
#include "tests/unit/server/storage/memory_file_system.h"

namespace pintle::server::replica {
namespace {

class ArchiveSpoolTest : public ::testing::Test {
 protected:
  static constexpr char kSpool[] = "/d/member/spool";

  ArchiveSpoolTest() {
    EXPECT_TRUE(files_.MakeFolder("/d").ok() && files_.MakeFolder("/d/member").ok());
    store_->PutMeta(kEpochsMeta, "some");
    Restart();
  }

  // The store loses nothing, which is the worst case: its compactions are durable at once.
  void Restart(bool has_archive = true) {
    spool_.reset();
    snapshot_mailbox_.queue().TakeAll();
    feed_ = has_archive ? std::make_unique<ArchiveFeed>() : nullptr;
    files_.Crash();
    spool_.emplace(ArchiveSpool::Dependencies{clock_, files_, kSpool, apply_mailbox_,
                                              snapshot_mailbox_, feed_.get(),
                                              [this] { return is_store_usable_; }});
    if (has_archive) Hold();
  }

  void Apply(const kv::Command& command) {
    ASSERT_TRUE(store_->Apply(command).result.ok());
    journal_.Flush();
    ASSERT_TRUE(store_->Write(kv::Sequence(++index_), 1).ok());
    store_->Publish();
  }

  int64_t revision() const { return store_->applied_revision(); }
  static std::string AuthorOfRevision(int64_t revision) {
    return absl::StrCat(revision, std::string(300, 'a'));  // so that the journal has many chunks
  }

  void Put(size_t value_bytes = 10, kv::LeaseId lease = {}) {
    journal_.AddStamp({.revision = revision(), .time = absl::FromUnixSeconds(revision())});
    journal_.AddAuthor(revision(), AuthorOfRevision(revision() + 1));
    Apply(kv::PutRequest{.key = "key", .value = std::string(value_bytes, 'v'), .lease = lease});
    written_[revision()] = backend_.Get(kv::RecordKey({revision(), 0}, false)).value();
  }

  // As Applier and StoreFreezer do.
  void Compact() {
    journal_.DropThrough(store_->view()->compact_revision());
    Apply(kv::CompactRequest{.revision = revision()});
    Hold();
  }
  HeldStore Freeze() const {
    return {store_->NewSnapshot(), store_->finished_compaction(), revision()};
  }
  void Hold() {
    if (store_->compacted() || !feed_->NeedsHold(store_->view()->compact_revision())) return;
    feed_->Hold(Freeze());
    spool_->Schedule();
  }

  bool TryToFinishCompaction() {
    while (!store_->compacted()) {
      if (!spool_->AllowsCompaction(store_->finished_compaction(),
                                    store_->view()->compact_revision()))
        return false;
      EXPECT_TRUE(store_->CompactSlice().ok());
    }
    return true;
  }

  bool StepSpool() {
    std::vector<SnapshotMailbox::Event> events = snapshot_mailbox_.queue().TakeAll();
    for (const auto& event : events) std::get<SnapshotMailbox::Task>(event)();
    return !events.empty();
  }
  void Settle() {
    for (int i = 0; i < 10; ++i) spool_->Tick();
    while (StepSpool()) continue;
    EXPECT_TRUE(TryToFinishCompaction());
  }

  // Reads the next revision as the archiver would. False: it is lost.
  bool ArchiveNext() {
    const int64_t next = archived_ + 1;
    const std::optional<HeldStore> source =
        archived_ < store_->finished_compaction() ? feed_->HeldAfter(archived_) : Freeze();
    if (!source) return false;
    EXPECT_EQ(source->content->Get(kv::RecordKey({next, 0}, false)).value_or(""), written_[next]);
    EXPECT_EQ(kv::ParseState(source->content->Get(kv::StateKey()).value())->revision,
              source->revision);
    const JournalSlice slice = ReadJournal(*source->content, archived_, next, {}).value();
    if (slice.marks.at(0).is_late) {
      ++lost_times_;
    } else {
      EXPECT_EQ(slice.marks.at(0).time, absl::FromUnixSeconds(archived_));
      EXPECT_EQ(slice.authors.at(0).user, AuthorOfRevision(next));
    }
    feed_->Release(archived_ = next);
    return true;
  }
  bool ArchiveAll() {
    while (archived_ < revision()) {
      if (!ArchiveNext()) return false;
    }
    return true;
  }
  size_t Parts() { return files_.List(kSpool).value_or(std::vector<std::string>()).size(); }

  StandingClock clock_;
  storage::MemoryFileSystem files_;
  kv::MemoryBackend backend_;
  const std::unique_ptr<kv::Store> store_ = kv::Store::Open(backend_, {}).value();
  JournalWriter journal_{*store_};
  ApplyMailbox apply_mailbox_;
  SnapshotMailbox snapshot_mailbox_;
  std::unique_ptr<ArchiveFeed> feed_;
  std::optional<ArchiveSpool> spool_;
  bool is_store_usable_ = true;
  uint64_t index_ = 0;
  std::map<int64_t, std::string> written_;
  int64_t archived_ = 1;
  int lost_times_ = 0;
};

TEST_F(ArchiveSpoolTest, LosesNoRevisionToCompactionsAndCrashesInAnyOrder) {
  std::mt19937 random(7);
  for (int step = 0; step < 4000; ++step) {
    const auto dice = random() % 100;
    const bool is_outage = step / 500 % 2 == 0;
    if (dice < 45) {
      Put(random() % 200 == 0 ? 3 << 20 : 10);
      if (dice < 20) Compact();
    } else if (dice < 60) {
      StepSpool();
    } else if (dice < 75) {
      TryToFinishCompaction();
    } else if (dice < 77) {
      Restart();
    } else {
      for (int i = 0; i < 5 && !is_outage && archived_ < revision(); ++i)
        ASSERT_TRUE(ArchiveNext()) << "step " << step;
    }
  }
  EXPECT_TRUE(ArchiveAll());
  Settle();
  EXPECT_EQ(Parts(), 0U);
}

TEST_F(ArchiveSpoolTest, KeepsTheTimesOfManyCompactionsInFewParts) {
  for (int i = 0; i < 600; ++i) {
    Put();
    Compact();
    Settle();
    ASSERT_FALSE(feed_->InMemoryAfter(0));
  }
  EXPECT_EQ(Parts(), 3U);
  Restart();
  EXPECT_TRUE(ArchiveAll());
  EXPECT_EQ(lost_times_, 0);
}

TEST_F(ArchiveSpoolTest, WritesNothingWhileTheArchiveIsAhead) {
  Put();
  ASSERT_TRUE(ArchiveAll());
  Compact();
  EXPECT_TRUE(TryToFinishCompaction());
  EXPECT_FALSE(StepSpool());
}

TEST_F(ArchiveSpoolTest, DelaysACompactionForALimitedTimeAndStillLosesNoRevision) {
  for (size_t i = 0; i < 3 * ArchiveFeed::kMaxHeld; ++i) {
    Put();
    Compact();
    if (i != 10) continue;
    EXPECT_FALSE(TryToFinishCompaction());
    clock_.Advance(ArchiveSpool::kMaxCompactionDelay);
    spool_->Tick();
    EXPECT_FALSE(apply_mailbox_.queue().empty());
    EXPECT_TRUE(TryToFinishCompaction());
  }
  EXPECT_EQ(feed_->held_count(), ArchiveFeed::kMaxHeld);
  Settle();
  Restart();
  EXPECT_TRUE(ArchiveAll());
}

TEST_F(ArchiveSpoolTest, HasTheLeasesThatItsRecordsNameUntilTheyAreRevoked) {
  const kv::LeaseId named(1), other(2);
  const auto has = [&](kv::LeaseId id) {
    Compact();
    Settle();
    return feed_->HeldAfter(1).value().content->Get(kv::LeaseKey(id)).ok();
  };
  for (const kv::LeaseId id : {named, other})
    Apply(kv::LeaseGrantRequest{.id = id, .ttl_seconds = 60});
  Put(10, named);
  EXPECT_TRUE(has(named));
  Put();
  EXPECT_FALSE(has(other));
  Apply(kv::LeaseRevokeRequest{.id = named});
  Put();
  EXPECT_FALSE(has(named));
}

TEST_F(ArchiveSpoolTest, GivesWayToAFullDiskAndThenKeepsStoresInMemory) {
  Put();
  Compact();
  Settle();
  files_.SetRoom(ArchiveSpool::kReservedBytes / 2);
  Settle();
  EXPECT_EQ(Parts(), 0U);
  EXPECT_FALSE(ArchiveNext());
  archived_ = revision();
  for (const uint64_t room : {ArchiveSpool::kReservedBytes / 2, ArchiveSpool::kMaxBytes}) {
    files_.SetRoom(room);
    Put();
    Compact();
    Settle();
  }
  EXPECT_EQ(Parts(), 1U);
  EXPECT_TRUE(ArchiveAll());
}

TEST_F(ArchiveSpoolTest, IsRemovedWithTheArchiveOrWithACorruptStore) {
  for (const bool has_archive : {true, false}) {
    Put();
    Compact();
    Settle();
    ASSERT_EQ(Parts(), 1U);
    is_store_usable_ = !has_archive;
    has_archive ? Settle() : Restart(/*has_archive=*/false);
    EXPECT_EQ(Parts(), 0U);
    is_store_usable_ = true;
  }
}

}  // namespace
}  // namespace pintle::server::replica

// The readers on archives with bad files, several series and wrong clocks, against a model.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/advice.h"
#include "base/status_macros.h"
#include "kv/auth/auth_record.h"
#include "server/archive/reader/archived_changes.h"
#include "server/archive/reader/leaves.h"
#include "server/archive/reader/replay.h"
#include "tests/unit/base/rounds.h"
#include "tests/unit/server/archive/model_archive.h"

namespace pintle::server::archive {
namespace {

using testing::HasSubstr;

// Returns the revisions whose bytes are left.
std::set<int64_t> WriteDamagedFiles(ModelArchive& archive) {
  constexpr int64_t kLast = ModelArchive::kLast;
  if (archive.Between(0, 1) == 1) archive.BeginEpoch(1, 1);
  const auto survives = [&](const std::string& path, int64_t odds) {
    if (archive.Between(0, 20) == 0) archive.stored[path + ".partial"] = "stray";
    if (archive.Between(0, odds) > 0) return true;
    archive.Damage(path);
    return false;
  };
  std::set<int64_t> logged;
  for (int64_t last = 1; last < kLast;) {
    const int64_t first =
        std::max<int64_t>(2, last + 1 - archive.Between(0, 1) * archive.Between(0, 8));
    last = std::min(kLast, last + archive.Between(0, 5));
    if (!survives(archive.Segment(first, last), 8)) continue;
    for (int64_t revision = first; revision <= last; ++revision) logged.insert(revision);
  }
  std::set<int64_t> restorable;
  for (int64_t last = 1, compacted = 1; last <= kLast; last += archive.Between(0, 25)) {
    compacted = archive.Between(compacted, last);
    if (!survives(archive.Base(last, compacted)[archive.Between(0, 3)], 2)) continue;
    for (int64_t revision = compacted; revision <= last || logged.contains(revision); ++revision)
      restorable.insert(revision);
  }
  archive.Segment(kLast + 1, kLast);
  return restorable;
}

TEST(DamagedArchive, RestoresExactlyTheStatesWhoseBytesExist) {
  for (int seed = 0; seed < base::Rounds(40) && !HasFailure(); ++seed) {
    ModelArchive archive(seed);
    archive.threads = seed == 0 ? 4 : 0;
    archive.keeps_catalog = true;
    const std::set<int64_t> restorable = WriteDamagedFiles(archive);
    const auto expected = [&](int64_t revision) {
      return restorable.contains(revision) ? revision : 0;
    };
    EXPECT_EQ(archive.Restore().value_or(0), expected(ModelArchive::kLast)) << seed;
    for (int64_t revision = 1; revision <= ModelArchive::kLast; ++revision) {
      SCOPED_TRACE(absl::StrCat("seed ", seed, ", revision ", revision));
      EXPECT_EQ(archive.Restore({revision}).value_or(0), expected(revision))
          << archive.Outcome({revision});
      const When when{.time = ModelArchive::TrueTime(revision) + absl::Seconds(5)};
      EXPECT_EQ(archive.Restore(when).value_or(revision), revision);
    }
  }
}

TEST(DamagedArchive, SkipsAForeignEndButNotACorruptOne) {
  ModelArchive archive;
  archive.Chain(1, 5);
  archive.series = ModelArchive::kTwo;
  const std::string foreign = archive.Segment(20, 30);
  const std::string copy = ModelArchive::kOne + foreign.substr(foreign.find('/'));
  archive.stored[copy] = archive.stored.extract(foreign).mapped();
  EXPECT_EQ(archive.Outcome(), "5");
  EXPECT_THAT(archive.warnings, HasSubstr(copy));
  archive.series = ModelArchive::kOne;
  archive.stored[archive.Segment(6, 6)].pop_back();
  EXPECT_THAT(archive.Outcome(), HasSubstr("--at 5"));
}

TEST(DamagedArchive, TakesALostChangeOfUsersFromALaterBase) {
  ModelArchive archive;
  archive.Base(1);
  Contents users{.index = 5, .auth = kv::auth::EncodeSwitch({true, 4}), .has_users = true};
  AppendEntry(users.entries, kv::auth::UserKey("root"), "user");
  archive.stored[archive.Segment(2, 1, users)].pop_back();
  EXPECT_EQ(archive.Outcome(), "1");
  EXPECT_THAT(archive.warnings, HasSubstr("users and roles"));
  archive.Segment(2, 3, {.index = 7, .auth = users.auth});
  EXPECT_THAT(archive.Outcome(), HasSubstr("changed users or roles"));
  archive.Base(9, 9, users);
  EXPECT_EQ(archive.Outcome({3}), "3");
  EXPECT_EQ(archive.replayed.auth[kv::auth::UserKey("root")], "user");
}

Contents WithOnlyUser(const std::string& name, uint64_t index) {
  Contents users{.index = index, .auth = kv::auth::EncodeSwitch({true, index}), .has_users = true};
  AppendEntry(users.entries, kv::auth::UserKey(name), "user");
  return users;
}

TEST(DamagedArchive, TakesNewerUsersFromASegmentOfABasesRevisionUnlessItIsACopys) {
  for (int variant = 0; variant < 8; ++variant) {
    SCOPED_TRACE(variant);
    const bool is_of_copy = (variant & 1) != 0;
    const bool is_idle = (variant & 2) != 0;
    const bool needs_later_base = (variant & 4) != 0;
    ModelArchive archive;
    const Contents late = WithOnlyUser("late", 5);
    Contents base = WithOnlyUser("early", 4);
    const std::string segment = archive.Segment(is_idle ? 4 : 2, 3, late);
    base.witness = archive.files.Read(segment)->witness + (is_of_copy ? 1 : 0);
    archive.clock_errors[0] = absl::Seconds(1);
    const std::string piece = archive.Base(3, 1, base).front();
    if (!is_of_copy) archive.Segment(4, 3, {.index = 7, .auth = late.auth});
    const std::string user = kv::auth::UserKey(is_of_copy ? "early" : "late");
    EXPECT_EQ(archive.Outcome(), "3");
    EXPECT_TRUE(archive.replayed.auth.contains(user));
    if (needs_later_base) {
      archive.stored.erase(piece);
      archive.Base(9, 1, WithOnlyUser("future", 9));
    }
    EXPECT_EQ(archive.Outcome({3}), "3");
    EXPECT_TRUE(archive.replayed.auth.contains(user));
  }
}

TEST(DamagedArchive, NoticesAMissingSegmentThatChangedOnlyUsers) {
  ModelArchive archive;
  archive.BeginEpoch(1, 1);
  archive.Base(3, 1, WithOnlyUser("early", ModelArchive::IndexOf(3)));
  const Contents late = WithOnlyUser("late", ModelArchive::IndexOf(3) + 1);
  const std::string idle = archive.Segment(4, 3, late);
  archive.Segment(4, 5,
                  {.index = ModelArchive::IndexOf(5), .auth = late.auth, .previous_path = idle});
  for (const bool is_missing : {false, true}) {
    ASSERT_EQ(archive.Outcome({.time = ModelArchive::TrueTime(3) + absl::Seconds(5)}), "3");
    EXPECT_EQ(archive.replayed.auth_may_be_outdated, is_missing);
    archive.stored.erase(idle);
  }
}

TEST(DamagedArchive, ReadsFewOfTheSegmentsOfAnIdleCluster) {
  ModelArchive archive;
  archive.BeginEpoch(1, 1);
  archive.writer = 1;
  const auto idle_at = [&](int64_t revision) {
    for (int minute = 1; minute <= 30; ++minute) {
      archive.clock_errors[revision] = absl::Milliseconds(minute);
      archive.Segment(revision + 1, revision);
    }
  };
  archive.Base(3);
  idle_at(3);
  archive.Segment(4, 5);
  idle_at(5);
  ASSERT_GT(archive.stored.size(), 60U);
  EXPECT_EQ(archive.Outcome(), "5");
  EXPECT_EQ(archive.bucket->reads, 7);  // the origin, four files of the base, and two segments
}

TEST(DamagedArchive, TakesOnlyTheKeysFromALaterBase) {
  ModelArchive archive;
  archive.Damage(archive.Base(1, 1, WithOnlyUser("early", 1)).front());
  const std::string lease = kv::LeaseKey(kv::LeaseId(5));
  Contents leases;
  AppendEntry(leases.entries, lease, "lease");
  archive.Segment(2, 4, leases);
  archive.Base(9, 1, WithOnlyUser("late", 9));
  EXPECT_EQ(archive.Outcome({3}), "3");
  EXPECT_TRUE(archive.replayed.auth.contains(kv::auth::UserKey("early")));
  EXPECT_FALSE(archive.replayed.auth.contains(kv::auth::UserKey("late")));
  EXPECT_TRUE(archive.replayed.leases.contains(lease));
  EXPECT_EQ(archive.Outcome({7}), "7");
  EXPECT_THAT(archive.warnings, HasSubstr("leases are those of revision 9"));
}

TEST(WrongClock, HidesNoChangeOfUsers) {
  ModelArchive archive;
  archive.Chain(1, 4);
  archive.clock_errors[0] = absl::Hours(72);
  archive.Base(4, 1, WithOnlyUser("early", 4));
  archive.clock_errors[0] = {};
  archive.Segment(5, 4, WithOnlyUser("late", 5));
  EXPECT_EQ(archive.Outcome(), "4");
  EXPECT_TRUE(archive.replayed.auth.contains(kv::auth::UserKey("late")));
}

std::vector<std::string> ListedNames(ModelArchive& archive) {
  std::vector<std::string> names;
  for (const auto all = ListArchive(archive.files, /*needs_origins=*/false);
       const Series& each : *all)
    names.push_back(each.name);
  std::ranges::sort(names);
  return names;
}

// The original has come to revision 8 when it is cloned. Returns the leaf's name.
std::string WriteCloneIntoTheSeries(ModelArchive& archive) {
  archive.BeginEpoch(1, 1);
  archive.Chain(1, 8);
  archive.BeginEpoch(0xc, 8);
  for (int64_t revision = 9; revision <= 20; ++revision) archive.Segment(revision, revision);
  return absl::StrCat(ModelArchive::kOne, ".000000000000000c");
}

TEST(Leaves, ACloneChangesNothingThatTheOriginalsNameRestores) {
  for (const int64_t end : {8, 12, 30}) {
    ModelArchive archive;
    const std::string leaf = WriteCloneIntoTheSeries(archive);
    const std::vector<ModelArchive::State> of_clone = archive.states;
    archive.origin.epochs = archive.origin.epochs.Until(1, {});
    archive.Diverge(8);
    archive.clock_errors[8] = absl::Seconds(end == 8 ? 30 : 0);
    archive.Segment(9, end, {.index = ModelArchive::IndexOf(8) + 1});
    EXPECT_EQ(archive.Outcome({}, ModelArchive::kOne), absl::StrCat(end));
    EXPECT_THAT(archive.Outcome({end + 1}, ModelArchive::kOne), HasSubstr("ends with"));
    EXPECT_THAT(archive.Outcome(), HasSubstr("several clusters"));
    EXPECT_THAT(ListedNames(archive), testing::ElementsAre(ModelArchive::kOne, leaf));
    const std::vector<ModelArchive::State> of_original = std::exchange(archive.states, of_clone);
    EXPECT_EQ(archive.Outcome({}, leaf), "20");

    // The clone leaves for a series of its own, which reaches back through its leaf.
    archive.BeginEpoch(0xc, 8);
    archive.series = ModelArchive::kTwo;
    archive.Segment(21, 20);
    archive.Base(20, /*compacted=*/20);
    EXPECT_THAT(ListedNames(archive), testing::ElementsAre(ModelArchive::kOne, ModelArchive::kTwo));
    EXPECT_EQ(archive.Outcome({10}, ModelArchive::kTwo), "10");
    archive.states = of_original;
    EXPECT_EQ(archive.Outcome({}, ModelArchive::kOne), absl::StrCat(end));
  }
}

TEST(Leaves, AMissingFileJustBeforeAForkHidesNoEarlierState) {
  ModelArchive archive;
  archive.BeginEpoch(1, 1);
  archive.Chain(1, 5);
  const SourceCluster shared = archive.origin;
  for (const int64_t revision : {7, 8}) archive.Segment(revision, revision);
  archive.Base(9, 9);
  archive.origin = shared;
  archive.BeginEpoch(2, 6);
  archive.Segment(7, 7);
  EXPECT_EQ(archive.Outcome({.revision = 3}, ModelArchive::kOne), "3");
}

std::set<int64_t> KeptForClones(ModelArchive& archive) {
  return Catalog::Open(archive.files, ModelArchive::kOne)->series().kept_for_clones;
}

TEST(Leaves, AMissingFileBeforeAnIdleCloneIsAFaultAndHidesNoEarlierState) {
  for (const bool clone_has_base : {false, true}) {
    ModelArchive archive;
    archive.origin.retention = absl::Milliseconds(1);
    archive.BeginEpoch(1, 1);
    archive.Chain(1, 5);
    const uint64_t after_fork = ModelArchive::IndexOf(6) + 1;
    archive.Base(6, /*compacted=*/6, {.index = after_fork});
    archive.BeginEpoch(2, 6);
    archive.Segment(7, 6, {.index = after_fork});
    if (clone_has_base) archive.Base(6, /*compacted=*/6, {.index = after_fork});
    EXPECT_EQ(archive.Outcome({.revision = 3}, ModelArchive::kOne), "3");
    EXPECT_THAT(KeptForClones(archive), testing::IsEmpty());
  }
}

TEST(Leaves, LostSegmentsAfterAForkAreAFaultUntilTheyWouldHaveExpired) {
  for (const int retention_seconds : {0, 60, 3600}) {
    ModelArchive archive;
    archive.origin.retention = absl::Seconds(retention_seconds);
    archive.BeginEpoch(1, 1);
    const SourceCluster original = archive.origin;
    archive.Chain(2, 4);
    archive.BeginEpoch(4, 4);
    archive.Segment(5, 5);
    archive.origin = original;
    archive.Chain(20, 28);
    archive.Base(28);
    EXPECT_EQ(KeptForClones(archive).contains(4), retention_seconds == 60);
  }
}

TEST(Leaves, WhatRetentionKeepsForClonesIsRestoredAndNoFault) {
  ModelArchive archive;
  archive.origin.retention = absl::Milliseconds(1);
  archive.BeginEpoch(1, 1);
  const SourceCluster original = archive.origin;
  for (const int64_t fork : {4, 12}) {
    archive.Chain(fork - 2, fork);
    archive.BeginEpoch(fork, fork);
    archive.Segment(fork + 30, fork + 30);  // It was killed before its base was finished.
    archive.origin = original;
  }
  archive.Chain(26, 28);
  EXPECT_THAT(KeptForClones(archive), testing::ElementsAre(4));
  archive.Base(28);
  EXPECT_THAT(KeptForClones(archive), testing::ElementsAre(4, 12));
  for (const int64_t revision : {3, 11, 27})
    EXPECT_EQ(archive.Outcome({.revision = revision}, ModelArchive::kOne), absl::StrCat(revision));
}

TEST(Leaves, AnUnreadableLastEpochFailsAndGivesNoOlderState) {
  ModelArchive archive;
  archive.BeginEpoch(1, 1);
  archive.Chain(1, 8);
  archive.BeginEpoch(2, 8);
  const std::string last = archive.Segment(9, 9);
  archive.stored[last].back() ^= 1;
  EXPECT_THAT(archive.Outcome(), HasSubstr(last));
  EXPECT_EQ(archive.Outcome({8}), "8");
}

TEST(Leaves, ASeriesOutlastsTheChainOfItsFilesAndTheRiseOfTheLevel) {
  ModelArchive archive;
  archive.Chain(1, 5);
  for (int64_t revision = 6; revision <= 30; ++revision) {
    for (uint64_t i = 0; i < 20; ++i) archive.BeginEpoch(100 * revision + i, revision - 1, i);
    archive.Segment(revision, revision);
  }
  EXPECT_THAT(ListedNames(archive), testing::ElementsAre(ModelArchive::kOne));
  archive.bucket->reads = 0;
  ASSERT_TRUE(Catalog::Open(archive.files, "").ok());
  EXPECT_LE(archive.bucket->reads, 5);
  for (const int64_t revision : {3, 6, 29}) {
    EXPECT_EQ(archive.Outcome({revision}), absl::StrCat(revision));
    EXPECT_EQ(archive.replayed.origin.epochs.empty(), revision == 3);
    EXPECT_EQ(archive.Restore({.time = ModelArchive::TrueTime(revision)}).value_or(0), revision);
  }
  EXPECT_EQ(archive.replayed.origin.epochs.end.revision, 29);
  EXPECT_EQ(archive.warnings, "");
}

TEST(SeveralSeries, AreOneClusterOnlyIfTheirChainsShowIt) {
  for (const std::string kind : {"continued", "rolled back", "set up again", "format 1"}) {
    SCOPED_TRACE(kind);
    ModelArchive archive;
    if (kind != "format 1") archive.BeginEpoch(1, 1);
    archive.Chain(1, 3);
    for (int64_t revision = 4; revision <= 8; ++revision) archive.Segment(revision, revision);
    archive.series = ModelArchive::kTwo;
    if (kind == "set up again") archive.origin.epochs = {};
    if (kind == "rolled back") archive.Diverge(6);
    if (kind != "format 1") archive.BeginEpoch(2, kind == "continued" ? 8 : 6);
    archive.Base(12, /*compacted=*/12);
    archive.Segment(13, 20);
    EXPECT_EQ(archive.Restore().value_or(0), kind == "continued" ? 20 : 0);
    EXPECT_EQ(archive.Outcome({}, ModelArchive::kTwo), "20");
    EXPECT_EQ(archive.Restore({7}, ModelArchive::kTwo).ok(), kind == "continued");
    EXPECT_EQ(archive.Restore({.time = ModelArchive::TrueTime(3)}, ModelArchive::kTwo).value_or(0),
              kind == "continued" || kind == "rolled back" ? 3 : 0);
  }
}

TEST(StateAtAPoint, HasTheUsersAndLeasesOfThatPoint) {
  for (int seed = 0; seed < base::Rounds(20) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    ModelArchive archive(seed);
    archive.BeginEpoch(1, 1);
    archive.Base(1, 1, {.index = 1001, .auth = kv::auth::EncodeSwitch({})});
    // Ten seconds after each write, a user and a lease take the place of those before.
    std::vector<replica::StateChange> changes;
    for (int64_t revision = 1; revision < 20; ++revision) {
      const replica::TimeMark at{revision, ModelArchive::TrueTime(revision) + absl::Seconds(10)};
      const uint64_t index = ModelArchive::IndexOf(revision) + 5;
      const kv::LeaseId id(revision);
      changes.push_back({index, at, kv::auth::UserKey(absl::StrCat(revision - 1)), ""});
      changes.push_back({index, at, kv::auth::UserKey(absl::StrCat(revision)), "user"});
      changes.push_back({index, at, kv::LeaseKey(kv::LeaseId(revision + 100)), ""});
      changes.push_back({index, at, kv::LeaseKey(kv::LeaseId(revision - 1)), ""});
      changes.push_back({index, at, kv::LeaseKey(id), kv::EncodeLease({id, 100})});
    }
    for (int64_t last = 1; last < 20;) {
      const int64_t after = std::max<int64_t>(1, last - archive.Between(0, 2));
      last = std::min<int64_t>(20, last + archive.Between(1, 4));
      archive.Segment(after + 1, last,
                      {.changes = {&changes[5 * (after - 1)], changes.data() + 5 * (last - 1)}});
    }
    archive.keeps_catalog = true;
    const auto expect_state = [&](const When& when, int64_t revision) {
      ASSERT_TRUE(archive.Restore(when).ok());
      EXPECT_THAT(archive.replayed.live_leases, testing::ElementsAre(kv::LeaseId(revision)));
      EXPECT_EQ(archive.replayed.auth.size(), 2);  // with the settings
      EXPECT_TRUE(archive.replayed.auth.contains(kv::auth::UserKey(absl::StrCat(revision))));
    };
    for (int64_t revision = 2; revision < 20; ++revision) {
      expect_state({revision}, revision - 1);
      expect_state({.time = ModelArchive::TrueTime(revision) + absl::Seconds(9)}, revision - 1);
      expect_state({.time = ModelArchive::TrueTime(revision) + absl::Seconds(10)}, revision);
    }
  }
}

TEST(StateAtAPoint, PrefersABaseFromBeforeItUnlessItIsTheEnd) {
  ModelArchive archive;
  archive.BeginEpoch(1, 1);
  archive.Chain(1, 5);
  archive.leases = {kv::LeaseId(7)};
  archive.Base(5, 1, {.index = ModelArchive::IndexOf(5) + 1});
  for (const bool is_end : {true, false}) {
    ASSERT_EQ(archive.Outcome({5}), "5");
    EXPECT_EQ(archive.replayed.live_leases.size(), is_end ? 1 : 0);
    archive.Segment(6, 6);
  }
}

TEST(SeveralSeries, AnUnreadableOneLeadsToTheOthers) {
  for (const int hours : {-1, 1}) {
    ModelArchive archive;
    archive.Chain(1, 8);
    archive.series = ModelArchive::kTwo;
    archive.clock_errors[0] = absl::Hours(hours);
    archive.stored[archive.Base(4).back()].back() ^= 1;
    EXPECT_THAT(base::AdviceOf(archive.Restore().status()), HasSubstr("--series")) << hours;
    EXPECT_EQ(archive.Outcome({}, ModelArchive::kOne), "8");
  }
}

TEST(SeveralSeries, ARestoreFollowsItsAncestorWhateverItsClockSays) {
  for (const int64_t restored : {6, 8}) {
    ModelArchive archive;
    archive.Chain(1, 8);
    archive.series = "2-00000001";
    archive.origin.timeline = {.id = 2, .ancestors = {{1, 1, restored}}};
    archive.clock_errors[0] = -absl::Hours(72);
    archive.Chain(restored, 20);
    EXPECT_EQ(archive.Outcome(), "20");
    EXPECT_THAT(archive.Outcome({.time = ModelArchive::TrueTime(3)}, "2"),
                HasSubstr("1-00000001 --at 3 "));
    EXPECT_EQ(Catalog::Open(archive.files, "2")->Dropped().size(), restored == 8 ? 0 : 1);
  }
}

TEST(SeveralSeries, HaveAGapBetweenThemUnlessARestoreHasSkippedIt) {
  for (const std::string kind : {"clone", "restore", "retention", "lost end", "running original"}) {
    SCOPED_TRACE(kind);
    ModelArchive archive;
    archive.BeginEpoch(1, 1);
    archive.Chain(1, kind == "lost end" ? 7 : kind == "running original" ? 18 : 8);
    archive.series = kind == "clone" ? ModelArchive::kTwo : "2-00000001";
    const int64_t first = kind == "restore" || kind == "lost end" ? 20 : 12;
    if (kind != "clone")
      archive.origin.timeline = {.id = 2, .first_revision = first, .ancestors = {{1, 1, 8}}};
    archive.BeginEpoch(2, 8);
    archive.Base(20, /*compacted=*/20);
    archive.Segment(21, 22);
    const Catalog catalog = Catalog::Open(archive.files, archive.series).value();
    const ArchivedChanges changes(archive.files, catalog, /*parallel_reads=*/0);
    const ChangeQuery all{[](std::string_view) { return true; }};
    const auto forward = changes.ReadChanges(all, [](const auto&) { return absl::OkStatus(); });
    const auto backward = changes.ReadBackward(all, false, [](const auto&) { return true; });
    EXPECT_EQ(forward->gaps.size(), kind == "restore" ? 0 : 1);
    EXPECT_EQ(backward->gaps.size(), forward->gaps.size());
    EXPECT_EQ(*catalog.LatestRevisionAt({.time = ModelArchive::TrueTime(15)}, 8), 20);
    EXPECT_EQ(*catalog.LatestRevisionAt({.revision = 15}, 15), 20);
  }
}

TEST(DamagedArchive, KnowsWhichChangesMayBeOlderThanATime) {
  for (const std::string kind : {"gap", "gap without a compaction", "late", "lost file", "whole"}) {
    SCOPED_TRACE(kind);
    ModelArchive archive;
    archive.BeginEpoch(1, 1);
    archive.Chain(3, 8);
    archive.lag = kind == "late" ? 1 : 0;
    if (!kind.starts_with("gap")) archive.Segment(kind == "lost file" ? 11 : 9, 20);
    archive.lag = 0;
    archive.Base(20, /*compacted=*/kind == "gap without a compaction" ? 1 : 20);
    archive.Segment(21, 22);
    const Catalog catalog = Catalog::Open(archive.files, "").value();
    const auto latest_at = [&](int64_t revision) {
      const When when{.time = ModelArchive::TrueTime(revision) + absl::Seconds(5)};
      return catalog.LatestRevisionAt(when, catalog.FindSince(when)->revision).value();
    };
    for (const int64_t revision : {5, 21, 22}) EXPECT_EQ(latest_at(revision), revision);
    EXPECT_EQ(latest_at(15), kind == "whole" || kind == "lost file" ? 15 : 20);
    EXPECT_EQ(*catalog.LatestRevisionAt({.time = ModelArchive::TrueTime(2)}, 0), 3);
    EXPECT_EQ(*catalog.LatestRevisionAt({.revision = 8}, 8), 8);
    EXPECT_EQ(*catalog.LatestRevisionAt({.revision = 15}, 15), kind == "gap" ? 20 : 15);
  }
}

TEST(SeveralSeries, ARestoredCopyDoesNotHideAnIdleOriginal) {
  ModelArchive archive;
  archive.Chain(1, 8);
  archive.clock_errors[0] = absl::Hours(1);
  archive.Segment(9, 8);
  archive.series = "2-00000001";
  archive.origin = {2, {.id = 2, .began = ModelArchive::TrueTime(9), .ancestors = {{1, 1, 8}}}};
  archive.Chain(8, 20);
  EXPECT_THAT(archive.Outcome(), HasSubstr("several clusters"));
}

TEST(SeveralSeries, AnIdleOriginalHasTheTimesBeforeItsCopy) {
  ModelArchive archive;
  archive.Chain(1, 8);
  archive.clock_errors[0] = absl::Seconds(60);
  archive.Segment(9, 8);
  archive.series = "2-00000001";
  archive.origin = {2, {.id = 2, .began = ModelArchive::TrueTime(9), .ancestors = {{1, 1, 8}}}};
  archive.clock_errors[0] = absl::Seconds(20);
  archive.Chain(8, 20);
  EXPECT_EQ(archive.Outcome({.time = ModelArchive::TrueTime(8) + absl::Seconds(10)}, "2"), "8");
}

TEST(SeveralSeries, ATimelineWithoutABaseHidesOnlyItsOwnStates) {
  ModelArchive archive;
  archive.Chain(1, 8);
  archive.series = "2-00000001";
  archive.origin.timeline = {.id = 2, .began = ModelArchive::TrueTime(9), .ancestors = {{1, 1, 6}}};
  archive.Segment(7, 12);
  EXPECT_THAT(archive.Outcome(), HasSubstr("no base"));
  EXPECT_THAT(archive.Outcome({7}), HasSubstr("no base"));
  EXPECT_EQ(archive.Outcome({6}), "6");
  EXPECT_EQ(archive.Outcome({.time = ModelArchive::TrueTime(7)}), "7");
}

TEST(SeveralSeries, ATimeNeverMeansTheOriginalBesideItsCopy) {
  for (const bool has_epochs : {false, true}) {
    for (const int64_t end : {6, 20}) {
      ModelArchive archive;
      if (has_epochs) archive.BeginEpoch(1, 1);
      archive.Chain(1, 18);
      archive.series = "2-00000001";
      archive.origin.cluster_id = 2;
      archive.origin.timeline = {
          .id = 2, .began = ModelArchive::TrueTime(4), .ancestors = {{1, 1, 4}}};
      if (has_epochs) archive.BeginEpoch(2, 4);
      archive.Diverge(4);
      archive.Chain(4, end);
      const std::string outcome = archive.Outcome({.time = ModelArchive::TrueTime(12)}, "2");
      EXPECT_TRUE(end == 6 ? outcome.find("ends with revision 6") != std::string::npos
                           : outcome == "12")
          << outcome;
      EXPECT_EQ(archive.Outcome({.time = ModelArchive::TrueTime(3)}, "2"), "3");
    }
  }
}

TEST(WrongClock, MakesATimeAmbiguousAtWorst) {
  for (int seed = 0; seed < base::Rounds(80) && !HasFailure(); ++seed) {
    ModelArchive archive(seed);
    const int64_t from = archive.Between(5, 30);
    const int64_t to = from + archive.Between(1, 25);
    const bool is_far = seed % 4 < 2;
    const bool has_epochs = seed % 8 < 4;
    if (has_epochs) archive.BeginEpoch(1, 1);
    archive.clock_errors[from] =
        (seed % 2 == 0 ? 1 : -1) * (is_far ? absl::Hours(72) : absl::Minutes(6));
    archive.clock_errors[to] = {};
    archive.Base(1);
    for (int64_t last = 1; last < ModelArchive::kLast;) {
      const int64_t first = last + 1;
      last = std::min(ModelArchive::kLast, last + archive.Between(1, 3));
      archive.Segment(first, last);
    }
    const Catalog catalog = Catalog::Open(archive.files, "").value();
    EXPECT_EQ(archive.Restore().value_or(0), ModelArchive::kLast);
    for (int64_t revision = 1; revision < ModelArchive::kLast; ++revision) {
      SCOPED_TRACE(absl::StrCat("seed ", seed, ", revision ", revision, ", wrong ", from, "-", to));
      const When when{.time = ModelArchive::TrueTime(revision) + absl::Seconds(5)};
      const absl::StatusOr<Moment> moment = catalog.Find(when);
      const Moment since = catalog.FindSince(when).value();
      if (moment.ok()) {
        EXPECT_EQ(moment->revision, revision);
        EXPECT_EQ(since.revision, revision);
        continue;
      }
      EXPECT_TRUE(!has_epochs || (revision >= from - 1 && revision < to)) << moment.status();
      EXPECT_THAT(moment.status().ToString(), HasSubstr("is ambiguous"));
      EXPECT_LE(since.revision, revision);
      EXPECT_THAT(since.warning, HasSubstr("earliest candidate"));
    }
  }
}

TEST(WrongClock, ThatIsStillWrongHidesNoWrite) {
  for (const int hours : {-72, 72}) {
    ModelArchive archive;
    archive.clock_errors[10] = absl::Hours(hours);
    archive.Chain(1, 20);
    const absl::Time now = ModelArchive::TrueTime(21);
    EXPECT_EQ(archive.Outcome(), "20");
    EXPECT_THAT(archive.Outcome({.time = ModelArchive::TrueTime(5), .now = now}),
                HasSubstr(hours > 0 ? "5" : "--at 5 "));
    EXPECT_THAT(archive.Outcome({.time = ModelArchive::TrueTime(15), .now = now}),
                HasSubstr("is ambiguous"));
  }
}

// Revisions 1 to 3 have the right time. The segment after them, up to `last`, has not.
void BeginWithMisdatedSegment(ModelArchive& archive, int64_t last, absl::Duration error) {
  archive.Chain(1, 3);
  archive.clock_errors[0] = error;
  archive.Segment(4, last);
  archive.clock_errors[0] = {};
}

TEST(WrongClock, ThatWasAheadMakesNoGapLookIdle) {
  for (const absl::Duration error : {absl::Minutes(20), absl::Hours(9600)}) {
    ModelArchive archive;
    BeginWithMisdatedSegment(archive, /*last=*/3, error);
    archive.Chain(10, 20);
    const When when{.time = ModelArchive::TrueTime(6), .now = ModelArchive::TrueTime(1000)};
    EXPECT_FALSE(archive.Restore(when).ok()) << archive.Outcome(when);
  }
}

TEST(WrongClock, ThatLooksLikeAShutdownMakesItsEndAmbiguous) {
  ModelArchive archive;
  archive.clock_errors = {{0, -absl::Hours(1)}, {10, {}}};
  archive.Chain(1, 20);
  const Catalog catalog = Catalog::Open(archive.files, "").value();
  const absl::Time time = ModelArchive::TrueTime(5);
  EXPECT_THAT(archive.Outcome({.time = time}), HasSubstr("is ambiguous"));
  EXPECT_EQ(catalog.FindSince({.time = time})->revision, 9);
  EXPECT_THAT(catalog.Find({.time = time - absl::Minutes(30)})->warning, HasSubstr("clock jumped"));
  EXPECT_EQ(catalog.Find({.time = ModelArchive::TrueTime(15)})->warning, "");
}

TEST(LateMarks, HideNoExactTimeOfAnotherSegment) {
  for (int seed = 0; seed < base::Rounds(80) && !HasFailure(); ++seed) {
    ModelArchive archive(seed);
    archive.Chain(1, 2);
    std::set<int64_t> dated;
    for (int64_t last = 2; last < ModelArchive::kLast;) {
      const int64_t first = std::max<int64_t>(3, last + 1 - archive.Between(0, 3));
      last = std::min(ModelArchive::kLast, last + archive.Between(1, 4));
      archive.lag = archive.Between(0, 1) * archive.Between(1, 3);
      archive.Segment(first, last);
      for (int64_t each = first; each <= last && archive.lag == 0; ++each) dated.insert(each);
    }
    archive.keeps_catalog = true;
    for (const int64_t revision : dated) {
      if (revision == ModelArchive::kLast) continue;
      // Without an exact time, the next revision may be older than that.
      EXPECT_EQ(archive.Outcome({.time = ModelArchive::TrueTime(revision) + absl::Seconds(5),
                                 .accepts_loss = !dated.contains(revision + 1)}),
                absl::StrCat(revision))
          << "seed " << seed;
    }
  }
}

TEST(LateMarks, OfARewrittenFileDoNotShowThatALaterRevisionHasLasted) {
  ModelArchive archive;
  archive.Chain(1, 9);
  archive.Base(10);
  archive.lag = 1;
  archive.Segment(11, 11);
  archive.clock_errors[10] = absl::Milliseconds(1800);
  archive.Segment(9, 9);
  EXPECT_THAT(archive.Outcome({.time = ModelArchive::TrueTime(10) + absl::Milliseconds(1400)}),
              HasSubstr("may be older"));
}

TEST(LateMarks, AreRefusedAlsoBesideAClockThatIsAhead) {
  ModelArchive archive;
  archive.Chain(1, 2);
  archive.clock_errors[0] = absl::Hours(72);
  archive.Segment(3, 5);
  archive.clock_errors[0] = {};
  archive.lag = 1;
  archive.Segment(2, 5);
  archive.lag = 0;
  archive.Segment(6, 10);
  const Catalog catalog = Catalog::Open(archive.files, "").value();
  const When when{.time = ModelArchive::TrueTime(4), .now = ModelArchive::TrueTime(1000)};
  EXPECT_THAT(catalog.Find(when).status().ToString(), HasSubstr("is ambiguous"));
}

TEST(LateMarks, DoNotShowThatTheirRevisionHasLasted) {
  ModelArchive archive;
  archive.Chain(1, 2);
  for (archive.lag = 1; archive.lag <= 3; archive.lag += 2) archive.Segment(3, 3);
  archive.lag = 0;
  archive.clock_errors = {{0, {}}, {4, absl::Hours(72)}, {8, {}}};
  for (int64_t revision = 4; revision <= 10; ++revision) archive.Segment(revision, revision);
  const When when{.time = ModelArchive::TrueTime(5), .now = ModelArchive::TrueTime(1000)};
  EXPECT_THAT(archive.Outcome(when), HasSubstr("is ambiguous"));
}

TEST(LateMarks, AreSkippedAlsoBesideACorruptFile) {
  ModelArchive archive;
  archive.Chain(1, 2);
  archive.lag = 3;
  archive.Segment(3, 8);
  archive.lag = 6;
  archive.stored[archive.Segment(3, 5)].back() ^= 1;
  archive.lag = 0;
  archive.Segment(9, 12);
  EXPECT_EQ(archive.Outcome({.time = ModelArchive::TrueTime(10) + absl::Seconds(5)}), "10");
}

TEST(LateMarks, HideNoLossOfTheFileWithTheExactTime) {
  for (int seed = 0; seed < 24; ++seed) {
    ModelArchive archive(seed);
    archive.Chain(1, 2);
    archive.lag = 4;
    archive.Segment(3, 5);
    archive.lag = 0;
    const std::string exact = archive.Segment(archive.Between(3, 6), 10);
    archive.Segment(11, 12);
    const When when{.time = ModelArchive::TrueTime(8) + absl::Seconds(5)};
    ASSERT_EQ(archive.Outcome(when), "8");
    archive.Damage(exact);
    EXPECT_THAT(archive.Outcome(when),
                testing::AnyOf(HasSubstr(exact), HasSubstr("revisions 6 to 10 are not there")))
        << "seed " << seed;
  }
}

TEST(LateMarks, NeedNoFileThatIsKnownToBeTooNew) {
  ModelArchive archive;
  archive.Chain(1, 2);
  archive.lag = 4;
  archive.Segment(3, 5);
  archive.lag = 0;
  archive.Segment(6, 10);
  archive.stored[archive.Segment(6, 9)].back() ^= 1;
  EXPECT_EQ(archive.Outcome({.time = ModelArchive::TrueTime(4), .accepts_loss = true}), "2");
}

TEST(LateMarks, InMoreSegmentsThanAreReadAreRefusedWithoutAnEnd) {
  ModelArchive archive;
  archive.Chain(1, 2);
  archive.lag = 2;
  for (int copy = 0; copy < 4; ++copy) {
    for (int64_t revision = 3; revision < 40; ++revision) archive.Segment(revision, revision);
  }
  const Catalog catalog = Catalog::Open(archive.files, "").value();
  archive.bucket->reads = 0;
  EXPECT_THAT(catalog.Find({.time = ModelArchive::TrueTime(4)}).status().ToString(),
              HasSubstr("revisions from 3 on may be older"));
  EXPECT_LE(archive.bucket->reads, 110);
}

TEST(LateMarks, CostNoReadOfTheIdleTimeAfterThem) {
  ModelArchive archive;
  archive.Chain(1, 2);
  archive.lag = 1;
  archive.Segment(3, 5);
  for (int minute = 1; minute <= 200; ++minute) {
    archive.clock_errors[5] = absl::Minutes(minute);
    archive.Segment(6, 5);
  }
  archive.Segment(6, 6);
  const Catalog catalog = Catalog::Open(archive.files, "").value();
  archive.bucket->reads = 0;
  EXPECT_EQ(catalog.Find({.time = ModelArchive::TrueTime(4), .accepts_loss = true})->revision, 2);
  EXPECT_LE(archive.bucket->reads, 4);
}

TEST(CatalogRefresh, ListsOnlyTheEnd) {
  ModelArchive archive;
  for (int64_t revision = 1; revision <= 42; ++revision)
    archive.clock_errors[revision] = absl::Hours(revision);
  archive.Chain(1, 40);
  Catalog catalog = Catalog::Open(archive.files, "").value();
  for (const int64_t revision : {5, 40, 41, 42}) archive.Segment(revision, revision);
  ASSERT_EQ(catalog.Refresh(), absl::OkStatus());
  EXPECT_EQ(catalog.series().newest().last, 42);
  EXPECT_EQ(catalog.series().SegmentsOf(39, 40).size(), 2);
  EXPECT_EQ(catalog.series().SegmentsOf(4, 5).size(), 1);
}

}  // namespace
}  // namespace pintle::server::archive

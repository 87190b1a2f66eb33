// The users and roles of a restore, where the journal has lost changes of them.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "kv/auth/auth_record.h"
#include "tests/unit/server/archive/model_archive.h"

namespace pintle::server::archive {
namespace {

// There is one role, whose value is the auth revision.
Contents CopyOfRole(int64_t revision, uint64_t auth_revision) {
  Contents copy{.index = ModelArchive::IndexOf(revision),
                .auth = kv::auth::EncodeSwitch({true, auth_revision}),
                .has_users = true};
  AppendEntry(copy.entries, kv::auth::RoleKey("team"), absl::StrCat(auth_revision));
  return copy;
}

// The role changes at random, and the journal loses changes.
class ChangingRole {
 public:
  ChangingRole(ModelArchive& archive, bool is_format1) : archive_(archive) {
    if (!is_format1) archive.BeginEpoch(1, 1);
    archive.Base(1, 1, CopyOfRole(1, current_));
    for (int64_t first = 2, last = 0; last < kEnd; first = last + 1) {
      last = std::min(kEnd, first + archive.Between(0, 4));
      AddSegment(first, last, is_format1);
    }
  }

  static constexpr int64_t kEnd = 30;
  // Just after that write.
  uint64_t AuthRevisionAt(int64_t revision) const { return values_.at(revision); }
  bool has_lost() const { return has_lost_; }

 private:
  void AddSegment(int64_t first, int64_t last, bool is_format1) {
    std::vector<replica::StateChange> changes;
    const bool has_no_journal = is_format1 || archive_.Between(0, 7) == 0;
    archive_.loses_changes = has_no_journal;
    for (int64_t revision = first; revision <= last; ++revision) {
      const bool is_changed = archive_.Between(0, 3) == 0;
      values_[revision] = current_ += is_changed ? 1 : 0;
      if (!is_changed || has_no_journal) continue;
      const uint64_t index = ModelArchive::IndexOf(revision - 1) + 1;
      const replica::TimeMark at{revision - 1, ModelArchive::TrueTime(revision - 1), false, 1};
      changes.push_back({index, at, kv::ServerKey(kv::auth::kAuthMetaName),
                         kv::auth::EncodeSwitch({true, current_})});
      const bool is_too_large = archive_.Between(0, 2) == 0;
      archive_.loses_changes |= is_too_large;
      if (!is_too_large)
        changes.push_back({index, at, kv::auth::RoleKey("team"), absl::StrCat(current_)});
    }
    has_lost_ |= archive_.loses_changes;
    const bool is_part_of_backlog = last < kEnd && archive_.Between(0, 2) == 0;
    Contents contents = is_part_of_backlog ? Contents() : CopyOfRole(last, current_);
    contents.changes = changes;
    archive_.Segment(first, last, contents);
  }

  ModelArchive& archive_;
  uint64_t current_ = 1;
  std::map<int64_t, uint64_t> values_;
  bool has_lost_ = false;
};

TEST(LostChanges, GiveTheRolesOfTheMomentOrADoubt) {
  int doubts = 0;
  int states = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    ModelArchive archive(seed);
    const ChangingRole role(archive, /*is_format1=*/seed % 4 == 0);
    archive.keeps_catalog = true;
    for (int64_t revision = 2; revision <= ChangingRole::kEnd; ++revision, ++states) {
      SCOPED_TRACE(absl::StrCat("seed ", seed, ", revision ", revision));
      ASSERT_EQ(archive.Outcome({revision}), absl::StrCat(revision));
      if (archive.replayed.may_lack_revocation) {
        EXPECT_TRUE(role.has_lost() && revision < ChangingRole::kEnd);
        ++doubts;
        continue;
      }
      EXPECT_EQ(archive.replayed.auth[kv::auth::RoleKey("team")],
                absl::StrCat(role.AuthRevisionAt(revision)));
    }
  }
  EXPECT_GT(doubts, 0);
  EXPECT_LT(doubts, states / 3);
}

TEST(LostChanges, AreTakenFromTheNextCopyIfNothingWasChangedInBetween) {
  ModelArchive archive;
  archive.BeginEpoch(1, 1);
  archive.Base(1, 1, CopyOfRole(1, 4));
  Contents later = CopyOfRole(6, 5);
  later.changes = {{ModelArchive::IndexOf(3) + 1,
                    {3, ModelArchive::TrueTime(3), false, 1},
                    kv::ServerKey(kv::auth::kAuthMetaName),
                    later.auth}};
  archive.loses_changes = true;
  archive.Segment(2, 6, later);
  for (const int64_t revision : {3, 4}) {
    ASSERT_EQ(archive.Outcome({revision}), absl::StrCat(revision));
    EXPECT_FALSE(archive.replayed.may_lack_revocation);
    EXPECT_EQ(archive.replayed.auth[kv::auth::RoleKey("team")], revision == 3 ? "4" : "5");
  }
}

}  // namespace
}  // namespace pintle::server::archive

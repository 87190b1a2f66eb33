// When history is compacted ahead of Kubernetes' interval, on three members in virtual time.
#include "server/replica/space/early_compactor.h"

#include <map>

#include "object/storage_key.h"
#include "server/replica/early_bookmarks.h"
#include "tests/unit/server/replica/filling_cluster.h"

namespace pintle::server::replica {
namespace {

class EarlyCompactorTest : public FillingCluster {
 protected:
  static constexpr int64_t kFirstWrite = 2;

  void SetApiCompacts(bool compacts) {
    for (size_t place = 0; place < 3; ++place)
      cluster_.member(place).whole().SetApiCompacts(compacts);
  }
  bool CompactsEarly(size_t place) { return cluster_.member(place).whole().compacts_early(); }
  void Claim() {
    ASSERT_TRUE(Put(kCompactRevKey, "0").ok());
    cluster_.RunFor(absl::Seconds(2));
  }
  void Skip(absl::Duration time) {
    for (size_t place = 0; place < 3; ++place) cluster_.member(place).PassTime(time);
    cluster_.RunFor(absl::Seconds(2));
  }
  // Adds a percent of the quota each second, and checks that `kept` seconds can be read.
  void Rewrite(int seconds, size_t kept = 30) {
    for (int i = 0; i < seconds; ++i) {
      ASSERT_TRUE(Put("/registry/leases/shop/hot", kPercent).ok()) << percent_used();
      revisions_.push_back(view()->revision());
      cluster_.RunFor(absl::Seconds(1));
      const int64_t oldest =
          revisions_.size() < kept ? kFirstWrite : revisions_[revisions_.size() - kept];
      ASSERT_LE(view()->compact_revision(), oldest);
    }
  }
  bool KeepsAll() {
    Rewrite(80);
    return view()->compact_revision() < 0;
  }

  std::vector<int64_t> revisions_;  // one a second
};

TEST_F(EarlyCompactorTest, CompactsOnlyAsMuchAsItHasTo) {
  Start();
  SetApiCompacts(true);
  Rewrite(60);
  EXPECT_LT(view()->compact_revision(), 0);
  Rewrite(60, /*kept=*/50);
  EXPECT_LE(percent_used(), 67);
}

TEST_F(EarlyCompactorTest, KeepsHistoryThatWouldFreeLittle) {
  Start();
  SetApiCompacts(true);
  FillTo(81, "live/");
  for (int second = 0; second < 80; ++second) {
    ASSERT_TRUE(Put("heartbeat", 10).ok());
    cluster_.RunFor(absl::Seconds(1));
  }
  EXPECT_LT(view()->compact_revision(), 0);
  EXPECT_FALSE(CompactsEarly(0));
}

TEST_F(EarlyCompactorTest, CountsDeletionsAndTheHistoryFromBeforeARestart) {
  Start();
  FillTo(70, "live/");
  FillTo(80, "gone/");
  DeleteAll("gone/");
  ASSERT_TRUE(Put("last", 1).ok());
  cluster_.RunFor(absl::Minutes(1));
  RestartAll();
  SetApiCompacts(true);
  cluster_.RunFor(absl::Seconds(35));
  EXPECT_EQ(percent_used(), 70);
}

TEST_F(EarlyCompactorTest, GivesIdleWatchesTimeForABookmarkOnEveryMember) {
  Start();
  SetApiCompacts(true);
  Rewrite(50);
  cluster_.RunFor(absl::Minutes(1));
  EXPECT_FALSE(CompactsEarly(0));
  FillTo(80, "live/");
  cluster_.RunFor(absl::Seconds(2));
  for (size_t place = 0; place < 3; ++place) EXPECT_TRUE(CompactsEarly(place));
  cluster_.RunFor(kEarlyBookmarkInterval);
  EXPECT_LT(view()->compact_revision(), 0);
  cluster_.RunFor(kEarlyBookmarkInterval);
  EXPECT_LE(percent_used(), 65);
  cluster_.RunFor(absl::Minutes(1));
  CompactAll();
  cluster_.RunFor(absl::Minutes(1));
  EXPECT_FALSE(CompactsEarly(0));
}

// The notes have to tell what a compaction frees without a look at the keys.
TEST_F(EarlyCompactorTest, FreesEnoughWithEveryCompactionOfRandomWrites) {
  Start();
  SetApiCompacts(true);
  FillTo(55, "live/");
  SeededRandom random(5);
  int compactions = 0;
  for (int step = 0; step < 400; ++step) {
    const std::string key = "hot/" + std::to_string(random.Below(10));
    const int64_t compacted = view()->compact_revision(), before = size_bytes();
    if (random.OneIn(5)) DeleteAll(key);
    ASSERT_TRUE(Put(key, random.Below(kPercent)).ok());
    const int64_t written = std::max(before, size_bytes());
    cluster_.RunFor(absl::Seconds(1));
    if (view()->compact_revision() == compacted) continue;
    ++compactions;
    EXPECT_GE(written - size_bytes() + int64_t{kPercent} * 5 / 4, (kQuota - written) / 8) << step;
  }
  EXPECT_GT(compactions, 10);
  EXPECT_LE(percent_used(), 85);
}

TEST_F(EarlyCompactorTest, KeepsTheLastThirtySeconds) {
  Start();
  Claim();
  FillTo(60, "live/");
  Rewrite(60);
  EXPECT_GE(percent_used(), 90);
  cluster_.RunFor(absl::Seconds(42));
  EXPECT_LE(percent_used(), 65);
}

TEST_F(EarlyCompactorTest, KeepsAllWhereNoApiServerCompacts) {
  Start();
  AddKubernetes();
  EXPECT_TRUE(KeepsAll());
}

TEST_F(EarlyCompactorTest, KeepsAllOnceTheApiServerHasStoppedCompacting) {
  Start();
  Claim();
  Skip(absl::Minutes(16));
  RestartAll();
  EXPECT_TRUE(KeepsAll());
}

TEST_F(EarlyCompactorTest, KeepsAllIfItsOwnApiWasToldTo) {
  Start();
  Claim();
  RestartAll();
  SetApiCompacts(false);
  EXPECT_TRUE(KeepsAll());
}

TEST_F(EarlyCompactorTest, RemembersOverARestartThatKubernetesCompacts) {
  Start();
  Claim();
  RestartAll();
  EXPECT_FALSE(KeepsAll());
}

TEST_F(EarlyCompactorTest, KeepsARetentionInTime) {
  Start([](MemberOptions& options) { options.auto_compaction.period = absl::Seconds(55); });
  Claim();
  Rewrite(130, /*kept=*/55);
  EXPECT_LE(percent_used(), 75);
}

TEST_F(EarlyCompactorTest, KeepsARetentionInRevisions) {
  Start([](MemberOptions& options) { options.auto_compaction.revisions = 75; });
  Claim();
  Rewrite(110, /*kept=*/75);
  EXPECT_LE(percent_used(), 82);
}

TEST_F(EarlyCompactorTest, WaitsForAWorkingArchiveButNotForAStoppedOne) {
  const auto feed = std::make_shared<ArchiveFeed>();
  Start([feed](MemberOptions& options) { options.archive_feed = feed; });
  SetApiCompacts(true);
  for (int64_t archived = 1; archived <= 8; ++archived) {
    feed->Release(archived);
    Rewrite(10);
    EXPECT_LE(view()->compact_revision(), archived);
  }
  EXPECT_GT(view()->compact_revision(), 0);
  cluster_.RunFor(absl::Seconds(65));
  EXPECT_LE(percent_used(), 65);
}

}  // namespace
}  // namespace pintle::server::replica

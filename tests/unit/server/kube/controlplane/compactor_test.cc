#include "server/kube/controlplane/compactor.h"

#include "server/kube/storage/stored_form.h"
#include "server/process/keyring/join_token.h"
#include "tests/unit/server/kube/harness.h"
#include "tests/unit/watch/damaged_records.h"

namespace pintle::server::kube::testing {
namespace {

class CompactorTest : public FaceTest {
 protected:
  void StartMember(CompactionOptions compaction = {}) {
    KubeOptions options;
    options.compaction = compaction;
    Start(std::move(options));
    face_->KeepUp(executor_);
    executor_.Run();
  }
  void UseApi() { Must(200, "GET", kMaps); }
  void PutKey(const std::string& key, const std::string& value = "0") {
    StoreTxn txn;
    txn.puts.push_back({key, value, kv::LeaseId()});
    member_.Propose(replica::RequestKind::kTxn, EncodeTxn(txn), [](const auto&) {});
  }
  void Rounds(int count) {
    for (int i = 0; i < count; ++i) executor_.Advance(absl::Minutes(5));
  }
  int64_t compacted() const { return member_.view()->compact_revision(); }
};

TEST_F(CompactorTest, KeepsOneIntervalOfHistoryAndPublishesTheRevision) {
  StartMember();
  UseApi();
  const int64_t before = member_.view()->revision();
  Rounds(1);
  EXPECT_EQ(compacted(), -1);
  const int64_t after = std::stoll(Version(Must(201, "POST", kMaps, ConfigMap("a"))));
  executor_.Advance(absl::Minutes(4));
  EXPECT_EQ(compacted(), -1);
  executor_.Advance(absl::Minutes(1));
  EXPECT_GT(compacted(), before);
  EXPECT_LT(compacted(), after);
  const StoredPair claim = *ReadPair(StoreView(member_.view(), nullptr), "compact_rev_key");
  ASSERT_TRUE(claim);
  EXPECT_EQ(claim.value, std::to_string(compacted()));
}

TEST_F(CompactorTest, ContinuesWhenItsClaimIsDamaged) {
  StartMember();
  UseApi();
  member_.loop.Put("compact_rev_key", "0");
  const auto backend = std::make_shared<watch::testing::DamagedRecords>();
  member_.loop.MoveTo(backend);
  backend->unreadable.insert({member_.loop.revision(), 0});
  Rounds(2);
  EXPECT_GT(compacted(), 0);
}

TEST_F(CompactorTest, YieldsToAnotherServerUntilItStops) {
  StartMember();
  UseApi();
  for (int i = 0; i < 3; ++i) {
    PutKey("compact_rev_key");
    Rounds(1);
  }
  EXPECT_EQ(compacted(), -1);
  Rounds(1);
  EXPECT_GT(compacted(), 0);
}

TEST_F(CompactorTest, LeavesAStoreThatIsOnlyAnEtcd) {
  StartMember();
  PutKey("app");
  Rounds(3);
  EXPECT_EQ(member_.view()->revision(), 2);
  Do("GET", "/readyz");
  Rounds(3);
  EXPECT_EQ(compacted(), -1);
}

TEST_F(CompactorTest, CompactsANewSharedStoreAlsoAfterARestart) {
  StartMember();
  PutKey("app");
  Do("GET", "/readyz");
  UseApi();
  StartMember();
  Rounds(2);
  EXPECT_GT(compacted(), 0);
}

TEST_F(CompactorTest, KeepsCompactingAnOlderStoreWhenOtherKeysArriveLater) {
  PutKey("/registry/older");
  StartMember();
  UseApi();
  Rounds(1);
  PutKey("app");
  Rounds(1);
  EXPECT_GT(compacted(), 0);
}

TEST_F(CompactorTest, TakesNoJoinTokenForAnotherClientsKey) {
  PutKey(std::string(keyring::kJoinTokenPrefix) + "abc");
  PutKey("/registry/older");
  StartMember();
  UseApi();
  Rounds(2);
  EXPECT_GT(compacted(), 0);
}

TEST_F(CompactorTest, TakesAStoreWithOnlyPintlesOwnKeysForNew) {
  PutKey(std::string(keyring::kJoinTokenPrefix) + "abc");
  PutKey("/registry/pintle/web-ui/links/1");
  StartMember();
  PutKey("app");
  UseApi();
  Rounds(2);
  EXPECT_GT(compacted(), 0);
}

TEST_F(CompactorTest, IsOffWithAnIntervalOfZero) {
  StartMember({.interval = absl::ZeroDuration(), .is_explicit = true});
  UseApi();
  Rounds(3);
  EXPECT_EQ(compacted(), -1);
}

TEST_F(CompactorTest, ResumesAfterAnOutage) {
  StartMember();
  UseApi();
  member_.refuse = absl::UnavailableError("no leader");
  Rounds(3);
  member_.refuse = absl::OkStatus();
  Rounds(2);
  EXPECT_GT(compacted(), 0);
}

class OlderSharedStoreTest : public CompactorTest,
                             public ::testing::WithParamInterface<const char*> {};

TEST_P(OlderSharedStoreTest, KeepsItsHistoryUntilTheOperatorDecides) {
  PutKey(GetParam());
  for (int start = 0; start < 2; ++start) {
    StartMember();
    UseApi();
    Rounds(3);
    EXPECT_EQ(compacted(), -1);
  }
  StartMember({.is_explicit = true});
  Rounds(2);
  EXPECT_GT(compacted(), 0);
}

INSTANTIATE_TEST_SUITE_P(Keys, OlderSharedStoreTest,
                         ::testing::Values("/app", "/registry", "/registry0", "/pintle/app",
                                           "compact_rev_key2", "\xff"));

}  // namespace
}  // namespace pintle::server::kube::testing

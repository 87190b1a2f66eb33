// Who is rejected when the store fills, on three members in virtual time.
#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <vector>

#include "kv/errors.h"
#include "object/stored_value.h"
#include "server/etcd/kubernetes/roots.h"
#include "tests/unit/server/replica/filling_cluster.h"

namespace pintle::server::replica {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kReports[] = "/registry/t.example/reports/shop/";
constexpr char kReportsName[] = "reports.t.example in the namespace shop";
constexpr char kTerminating[] = R"({"metadata":{"deletionTimestamp":"2027-01-01T00:00:00Z"}})";

class KindBlockTest : public FillingCluster {
 protected:
  void SetUp() override {
    Start();
    AddKubernetes();
  }
  void TearDown() override { EXPECT_THAT(view()->Alarms(), IsEmpty()); }
};

TEST_F(KindBlockTest, NamesTheKindAndThenRejectsOnlyIt) {
  FillTo(69, kReports);
  EXPECT_EQ(report().fastest_growing, "");
  FillTo(70, kReports);
  EXPECT_EQ(report().fastest_growing, kReportsName);

  const absl::Status rejected = CreateUntilRejected(kReports);
  EXPECT_TRUE(absl::IsResourceExhausted(rejected));
  EXPECT_THAT(std::string(rejected.message()), HasSubstr(kReportsName));
  EXPECT_EQ(percent_used(), 85);
  for (size_t place = 0; place < 3; ++place) {
    EXPECT_THAT(report(place).blocked, ElementsAre(kReportsName));
    EXPECT_FALSE(Create(kReports, 1).ok());
  }
  for (const char* other :
       {"/registry/t.example/reports/other/", "/registry/t.example/reports/shop2/",
        "/registry/pods/shop/", "/registry/leases/shop/", "plain/"})
    EXPECT_TRUE(Create(other).ok()) << other;
}

TEST_F(KindBlockTest, BlocksAllNamespacesIfNoneStandsOut) {
  for (int i = 0; Create("/registry/events/n" + std::to_string(i % 7) + "/").ok();) ++i;
  EXPECT_THAT(report().blocked, ElementsAre("events"));
  EXPECT_FALSE(Create("/registry/events/new/", 1).ok());
}

TEST_F(KindBlockTest, BlocksAllNamespacesOfAWriterThatMovesOn) {
  for (int i = 0; i < 30; ++i)
    CreateUntilRejected("/registry/events/n" + std::to_string(i) + "/").IgnoreError();
  EXPECT_THAT(report().blocked, testing::AllOf(testing::SizeIs(4), testing::Contains("events")));
  EXPECT_LE(percent_used(), 91);
}

TEST_F(KindBlockTest, FindsTheSameWriterInItsSecondEpisode) {
  FillTo(55, "/registry/pods/shop/");
  CreateUntilRejected(kReports).IgnoreError();
  DeleteAll(kReports);
  CompactAll();
  FillTo(75, "/registry/secrets/shop/");
  FillTo(82, kReports);
  EXPECT_EQ(report().fastest_growing, kReportsName);
  CreateUntilRejected(kReports).IgnoreError();
  EXPECT_THAT(report().blocked, ElementsAre(kReportsName));
}

TEST_F(KindBlockTest, BlocksWhatGrewLastAndNotWhatIsLargest) {
  FillTo(80, "/registry/secrets/shop/");
  CreateUntilRejected(kReports).IgnoreError();
  EXPECT_THAT(report().blocked, ElementsAre(kReportsName));
}

TEST_F(KindBlockTest, ForgetsTheGrowthOfYesterday) {
  FillTo(84, "/registry/secrets/shop/");
  for (int hour = 0; hour < 8; ++hour) {
    for (size_t place = 0; place < 3; ++place) cluster_.member(place).PassTime(absl::Hours(1));
    cluster_.RunFor(absl::Seconds(1));
  }
  CreateUntilRejected(kReports).IgnoreError();
  EXPECT_THAT(report().blocked, ElementsAre(kReportsName));
}

TEST_F(KindBlockTest, BlocksTheNextOnlyIfItMakesTheStoreGrow) {
  while (Create(kReports, kPercent / 2).ok()) ASSERT_TRUE(Create("/registry/pods/shop/").ok());
  FillTo(90, "/registry/leases/kube-node-lease/");
  EXPECT_THAT(report().blocked, ElementsAre(kReportsName));
  CreateUntilRejected("/registry/configmaps/shop/").IgnoreError();
  EXPECT_THAT(report().blocked, ElementsAre(kReportsName, "configmaps in the namespace shop"));
  EXPECT_TRUE(Create("/registry/pods/shop/").ok());
}

TEST_F(KindBlockTest, KeepsTheBlockOverARestartAndLiftsItWhenThereIsSpace) {
  CreateUntilRejected(kReports).IgnoreError();
  RestartAll();
  for (int i = 0; i < 3; ++i) EXPECT_FALSE(Create(kReports, 1).ok());
  DeleteAll(std::string(kReports) + "1");
  CompactAll();
  EXPECT_THAT(report().blocked, IsEmpty());
  FillTo(84, kReports);
  EXPECT_FALSE(CreateUntilRejected(kReports).ok());
}

TEST_F(KindBlockTest, LiftsTheBlockWhenTheKindHasShrunkInAStoreThatStaysFull) {
  FillTo(78, "/registry/secrets/shop/");
  CreateUntilRejected(kReports).IgnoreError();
  cluster_.RunFor(absl::Seconds(1));
  FillTo(95, "plain/");
  RestartAll();
  EXPECT_THAT(report().blocked, ElementsAre(kReportsName));
  DeleteAll(kReports);
  CompactAll();
  EXPECT_GE(percent_used(), 87);
  EXPECT_THAT(report().blocked, IsEmpty());
  EXPECT_TRUE(Create(kReports).ok());
  EXPECT_THAT(std::string(CreateUntilRejected(kReports).message()), HasSubstr(kReportsName));
  EXPECT_LE(percent_used(), 90);
}

TEST_F(KindBlockTest, KeepsTheBlockWhenOnlyOtherKeysHaveShrunk) {
  CreateUntilRejected(kReports).IgnoreError();
  cluster_.RunFor(absl::Seconds(1));
  FillTo(95, "plain/");
  DeleteAll("plain/");
  CompactAll();
  EXPECT_THAT(report().blocked, ElementsAre(kReportsName));
}

TEST_F(KindBlockTest, StopsAWriterThatKeepsAPartOfWhatItAdds) {
  FillTo(84, "plain/");
  for (int cycle = 0; cycle < 60; ++cycle) {
    while (Create(kReports, 300).ok() && Put(std::string(kReports) + "hot", 1500).ok()) {
    }
    cluster_.RunFor(absl::Seconds(1));
    CompactAll();
  }
  EXPECT_LE(percent_used(), 87);
}

TEST_F(KindBlockTest, PassesTheDefaultObjectsOfItsOwnApi) {
  CreateUntilRejected("/registry/clusterroles/").IgnoreError();
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_put()->set_key("/registry/clusterroles/admin");
  EXPECT_FALSE(Await(Send(RequestKind::kTxn, txn, 0)).ok());
  txn.add_compare()->set_key(kDefaultObjectsKey);
  EXPECT_TRUE(Await(Send(RequestKind::kTxn, txn, 0)).ok());
  const auto of_client = std::make_shared<Outcome::element_type>();
  cluster_.member(0).whole().ProposeFor(
      kv::auth::Caller::User("root", 1), RequestKind::kTxn, txn.SerializeAsString(),
      [of_client](const auto& applied) { *of_client = applied.status(); });
  EXPECT_TRUE(absl::IsResourceExhausted(Await(of_client)));
}

TEST_F(KindBlockTest, TakesNoResourceForACluster) {
  for (const char* resource : {"/registry/leases", "/registry/configmaps"}) AddKubernetes(resource);
  FillTo(87, "/registry/leases/kube-node-lease/");
  CreateUntilRejected("/registry/configmaps/leases/").IgnoreError();
  EXPECT_THAT(report().blocked, ElementsAre("configmaps in the namespace leases"));
}

TEST_F(KindBlockTest, LiftsTheBlockWhenTheQuotaIsRaisedOrRemoved) {
  CreateUntilRejected(kReports).IgnoreError();
  Start([](MemberOptions& options) { options.quota_bytes = kQuota / 10 * 11; });
  EXPECT_THAT(report().blocked, IsEmpty());
  CreateUntilRejected(kReports).IgnoreError();
  Start([](MemberOptions& options) { options.quota_bytes = 0; });
  EXPECT_THAT(report().blocked, IsEmpty());
}

TEST_F(KindBlockTest, RejectsARewriterAtTheSameSizeInEachCycle) {
  FillTo(60, "/registry/secrets/shop/");
  for (int cycle = 0; cycle < 10; ++cycle) {
    while (Put("/registry/configmaps/shop/hot", kPercent).ok()) {
    }
    EXPECT_LE(percent_used(), 86);
    EXPECT_THAT(report().blocked, ElementsAre("configmaps in the namespace shop"));
    CompactAll();
  }
}

TEST_F(KindBlockTest, PassesTheUpdatesOfADeletion) {
  const std::string key = std::string(kReports) + "one";
  ASSERT_TRUE(Put(key, 40).ok());
  CreateUntilRejected(kReports).IgnoreError();
  EXPECT_FALSE(Put(key, 41).ok());
  EXPECT_FALSE(Put(key, 40).ok());
  EXPECT_TRUE(Put(key, 39).ok());  // it has lost its owner
  EXPECT_FALSE(Put(std::string(kReports) + "new", kTerminating).ok());
  int steps = 0;
  while (Put(key, kTerminating).ok()) ++steps;
  EXPECT_EQ(steps, 15) << "an object that is stuck in its deletion must not fill the store";
  DeleteAll(key);
}

TEST_F(KindBlockTest, PassesSmallChangesOfEncryptedObjects) {
  const std::string key = std::string(kReports) + "one", sealed = "k8s:enc:aesgcm:v1:a:";
  ASSERT_TRUE(Put(key, sealed).ok());
  CreateUntilRejected(kReports).IgnoreError();
  EXPECT_FALSE(Put(key, sealed + std::string(3000, 'x')).ok());
  EXPECT_TRUE(Put(key, sealed + "grace 30").ok());
  int steps = 1;
  while (Put(key, sealed + "grace 00").ok()) ++steps;
  EXPECT_EQ(steps, 8);
  CompactAll();
  EXPECT_TRUE(Put(key, sealed + "grace 00").ok());
}

TEST_F(KindBlockTest, BoundsTheWritesInFlightOnAllMembers) {
  FillTo(45, "/registry/secrets/shop/");
  std::vector<Outcome> outcomes;
  for (size_t i = 0; i < 90; ++i)
    outcomes.push_back(SendPut(kReports + std::to_string(i), std::string(kPercent, 'v'), i % 3));
  EXPECT_TRUE(Create("/registry/pods/shop/").ok());
  EXPECT_GT(std::ranges::count_if(outcomes, [&](const auto& each) { return Await(each).ok(); }),
            30);
  EXPECT_LT(percent_used(), 98);
}

// Any number of writers, of any size and in any order, leave space for a Lease.
TEST_F(KindBlockTest, RaisesNoAlarmForRandomWriters) {
  SeededRandom random(7);
  for (int round = 0; round < 150; ++round) {
    std::vector<Outcome> outcomes;
    for (uint64_t left = 1 + random.Below(6); left > 0; --left) {
      const std::string key = "/registry/kind" + std::to_string(random.Below(3)) + "/n" +
                              std::to_string(random.Below(3)) + "/" +
                              std::to_string(random.Below(9));
      outcomes.push_back(
          SendPut(key, std::string(random.Below(2 * kPercent), 'v'), random.Below(3)));
    }
    for (const Outcome& each : outcomes) ASSERT_NE(Await(each), kv::ErrNoSpace()) << round;
    if (random.OneIn(70)) CompactAll();
  }
  EXPECT_GE(percent_used(), 85);
  EXPECT_TRUE(Create("/registry/leases/kube-node-lease/", 100).ok());
}

using SpaceSharingTest = FillingCluster;

absl::Status OverBudget(const std::string& prefix, int bytes) {
  return absl::ResourceExhaustedError("etcdserver: mvcc: database space exceeded: the prefix " +
                                      prefix + " would exceed its budget of " +
                                      std::to_string(bytes) + " bytes");
}

TEST_F(SpaceSharingTest, FindsClustersUnderOtherPrefixes) {
  Start();
  AddKubernetes("/tenants/a");
  AddKubernetes("/tenants/b");
  CreateUntilRejected("/tenants/b/pods/shop/").IgnoreError();
  EXPECT_THAT(report().blocked, ElementsAre("pods in the namespace shop under /tenants/b"));
  EXPECT_TRUE(Create("/tenants/a/pods/shop/").ok());
  EXPECT_THAT(report().key_roots, ElementsAre("/tenants/a/", "/tenants/b/"));
}

class EtcdPrefixTest : public FillingCluster, public testing::WithParamInterface<const char*> {};

TEST_P(EtcdPrefixTest, BlocksOneResourceOfOneCluster) {
  const std::string root = GetParam();
  const std::vector<std::string> clusters = {root, root + "/inner", "/registry", "/z"};
  Start();
  for (const std::string& key : {std::string(kCompactRevKey), root + "-plain/a", root + "/a/b"})
    ASSERT_TRUE(Put(key, 1).ok());
  for (const std::string& each : clusters) {
    ASSERT_TRUE(Create(each + "/leases/kube-node-lease/", 1).ok());
    AddKubernetes(each);
  }
  RestartAll();
  for (int i = 0; Create(root + "/t.example/reports/n" + std::to_string(i % 7) + "/").ok();) ++i;
  EXPECT_THAT(report().blocked,
              ElementsAre("reports.t.example under " + (root.empty() ? "/" : root)));
  for (const std::string& each : clusters) {
    EXPECT_EQ(Create(each + "/t.example/reports/n0/", 1).ok(), each != root) << each;
    for (const char* other : {"/t.example/boxes/n0/", "/pods/n0/", "/leases/kube-node-lease/"})
      EXPECT_TRUE(Create(each + other, 1).ok()) << each << other;
  }
}

INSTANTIATE_TEST_SUITE_P(Prefixes, EtcdPrefixTest,
                         testing::Values("", "/registry/blue", "/registry/blue.example",
                                         "/a/b/c/d/e/f/g/h", "/tenants/services"));

TEST_F(SpaceSharingTest, BlocksNoKindWithoutAWriteFilter) {
  Start([](MemberOptions& options) { options.make_write_filter = nullptr; });
  AddKubernetes();
  EXPECT_EQ(CreateUntilRejected(kReports), kv::ErrNoSpace());
  EXPECT_THAT(report().blocked, IsEmpty());
}

TEST_F(SpaceSharingTest, LeavesPlainKeysToTheQuota) {
  Start();
  EXPECT_EQ(CreateUntilRejected("/registry/pods/shop/"), kv::ErrNoSpace());
  EXPECT_EQ(percent_used(), 99);
  EXPECT_EQ(view()->Alarms().size(), 1);
}

TEST_F(SpaceSharingTest, RejectsOnlyThePrefixThatIsOverItsBudget) {
  Start([](MemberOptions& options) { options.prefix_budgets = {{"a/", 10'000}, {"b/", 10'000}}; });
  EXPECT_EQ(CreateUntilRejected("a/"), OverBudget("a/", 10'000));
  EXPECT_THAT(report().budgets["a/"].first, testing::AllOf(testing::Gt(8500), testing::Le(10'000)));
  EXPECT_TRUE(Create("b/").ok());
  EXPECT_TRUE(Create("a").ok());
  EXPECT_THAT(view()->Alarms(), IsEmpty());

  etcdserverpb::TxnRequest txn;
  auto& nested = *txn.add_failure()->mutable_request_txn()->add_success()->mutable_request_put();
  nested.set_key("a/nested");
  nested.set_value(std::string(2000, 'v'));
  EXPECT_EQ(Await(Send(RequestKind::kTxn, txn, 0)), OverBudget("a/", 10'000));

  etcdserverpb::TxnRequest either;
  for (etcdserverpb::RequestOp* op : {either.add_success(), either.add_failure()}) {
    op->mutable_request_put()->set_key("b/large");
    op->mutable_request_put()->set_value(std::string(6000, 'v'));
  }
  ASSERT_TRUE(Await(Send(RequestKind::kTxn, either, 0)).ok());
  etcdserverpb::PutRequest copy;
  copy.set_key("b/large");
  copy.set_ignore_value(true);
  EXPECT_EQ(Await(Send(RequestKind::kPut, copy, 0)), OverBudget("b/", 10'000));

  DeleteAll("a/");
  EXPECT_FALSE(Create("a/", 2000).ok()) << "history counts";
  CompactAll();
  std::vector<Outcome> outcomes;
  for (int i = 0; i < 20; ++i) outcomes.push_back(SendPut("a/x", std::string(2000, 'v'), 1));
  EXPECT_EQ(std::ranges::count_if(outcomes, [&](const auto& each) { return Await(each).ok(); }), 4);
}

TEST_F(SpaceSharingTest, AdmitsAsMuchOfABurstThroughAllMembersAsFitsTheBudget) {
  Start([](MemberOptions& options) { options.prefix_budgets = {{"a/", 100'000}}; });
  for (const auto& [bytes, fitting] : {std::pair(9000, 10), {45'000, 2}, {90'000, 1}}) {
    std::vector<Outcome> outcomes;
    for (size_t i = 0; i < 30; ++i)
      outcomes.push_back(SendPut("a/" + std::to_string(i), std::string(bytes, 'v'), i % 3));
    int written = 0;
    for (const Outcome& each : outcomes) {
      written += Await(each).ok();
      EXPECT_THAT(Await(each), testing::AnyOf(absl::OkStatus(), OverBudget("a/", 100'000)));
    }
    EXPECT_EQ(written, fitting);
    DeleteAll("a/");
    CompactAll();
  }
}

// As while the setting is rolled out, or while the previous release leads.
TEST_F(SpaceSharingTest, KeepsABudgetThatTheLeaderLacks) {
  for (size_t limited = 0; limited < 3; ++limited) {
    Start([](MemberOptions& options) { options.prefix_budgets.clear(); });
    cluster_.member(limited).Configure([](MemberOptions& options) {
      options.prefix_budgets = {{"a/", 100'000}};
    });
    RestartAll();
    std::vector<Outcome> outcomes;
    outcomes.reserve(30);
    for (size_t i = 0; i < 30; ++i)
      outcomes.push_back(SendPut("a/" + std::to_string(i), std::string(9000, 'v'), limited));
    EXPECT_EQ(std::ranges::count_if(outcomes, [&](const auto& each) { return Await(each).ok(); }),
              10);
    DeleteAll("a/");
    CompactAll();
  }
}

// Small puts that copy a value which is still in flight.
TEST_F(SpaceSharingTest, CountsTheCopiesOfAnUnappliedValue) {
  Start([](MemberOptions& options) { options.prefix_budgets = {{"a/", 100'000}}; });
  etcdserverpb::PutRequest copy;
  copy.set_key("a/large");
  copy.set_ignore_value(true);
  std::vector<Outcome> outcomes = {SendPut("a/large", std::string(40'000, 'v'), 1)};
  for (int i = 0; i < 5; ++i) outcomes.push_back(Send(RequestKind::kPut, copy, 1));
  EXPECT_EQ(std::ranges::count_if(outcomes, [&](const auto& each) { return Await(each).ok(); }), 2);
}

TEST_F(SpaceSharingTest, KeepsBudgetsThroughLostMessagesAndChangesOfTheLeader) {
  Start([](MemberOptions& options) { options.prefix_budgets = {{"a", 60'000}, {"ab", 20'000}}; });
  SeededRandom random(11);
  for (int round = 0; round < 20; ++round) {
    const size_t leader = cluster_.RunUntilLeader();
    for (int step = 0; step < 40; ++step) {
      SendPut(random.OneIn(2) ? "aa" : "ab", std::string(random.Below(9000), 'v'), random.Below(3));
      for (uint64_t left = random.Below(8); left > 0; --left) cluster_.RandomStep();
      if (step == round) cluster_.CutOff(leader);
    }
    cluster_.RunFor(absl::Seconds(3));
    cluster_.Heal();
    cluster_.RunFor(absl::Seconds(10));
    for (const auto& [prefix, bytes] : report().budgets) {
      ASSERT_LE(bytes.first, bytes.second) << prefix << " in round " << round;
      ASSERT_GT(bytes.first, 0);
    }
    DeleteAll("a");
    CompactAll();
  }
}

TEST_F(SpaceSharingTest, CountsNestedBudgetsAsAScanDoes) {
  const std::vector<std::string> prefixes = {"a", "aa", "aab", "ab", "abb", "ba"};
  Start([prefixes](MemberOptions& options) {
    for (const std::string& prefix : prefixes) options.prefix_budgets[prefix] = kQuota;
  });
  SeededRandom random(3);
  for (int step = 0; step < 300; ++step) {
    std::string key;
    for (uint64_t left = 1 + random.Below(4); left > 0; --left) key += "abc"[random.Below(3)];
    if (random.OneIn(8)) DeleteAll(key);
    if (random.OneIn(40)) CompactAll();
    if (random.OneIn(100)) RestartAll();
    ASSERT_TRUE(Put(key, random.Below(200)).ok());
    std::map<std::string, int64_t> scanned;
    view()->VisitSizes("", 0, [&](const kv::KeySize& size) {
      for (const std::string& prefix : prefixes)
        scanned[prefix] += size.key.starts_with(prefix) ? size.live_bytes + size.history_bytes : 0;
      return true;
    });
    for (const auto& [prefix, bytes] : report().budgets)
      ASSERT_EQ(bytes.first, scanned[prefix]) << prefix << " at step " << step;
  }
}

TEST(KubernetesRoots, TellsTheKindAndTheNamespace) {
  const etcd::KubernetesRoots roots{.prefixes = {"/a.b/", "/registry/", "/registry/blue/"}};
  const std::map<std::string, std::string> names = {
      {"/registry/pods/shop/web", "pods in the namespace shop"},
      {"/registry/clusterroles/system:a.b", "clusterroles"},
      {"/registry/services/specs/shop/web", "services/specs in the namespace shop"},
      {"/registry/t.example/boxes/one", "boxes.t.example"},
      {"/a.b/pods/\x1b/web", "pods in the namespace \\x1b under /a.b"},
      {"/registry/blue/services/endpoints/shop/web",
       "services/endpoints in the namespace shop under /registry/blue"},
      {"/registry/blue/clusterroles/view", "clusterroles under /registry/blue"},
      {"/registry/t.example/services/shop/web", "services.t.example in the namespace shop"},
      {"/registry/green/pods/shop/web", ""},
      {"/registry/health", ""},
      {"/registry//x", ""},
      {"/registry/t.example/", ""},
      {"/registry2/pods/shop/web", ""}};
  for (const auto& [key, name] : names) {
    const std::optional<etcd::KindKey> parsed = roots.Parse(key);
    EXPECT_EQ(parsed ? parsed->Text() : "", name) << key;
  }
}

TEST(IsTerminatingValue, ReadsJsonAndProtobuf) {
  const auto protobuf = [](char tag) {
    return std::string("k8s\0\x12\x06\x0a\x04", 8) + tag + "\x02\x08\x01";
  };
  EXPECT_EQ(IsTerminatingValue(kTerminating), true);
  EXPECT_EQ(IsTerminatingValue(R"({"data":{"a":"{\"deletionTimestamp\":\"x\"}"}})"), false);
  EXPECT_EQ(IsTerminatingValue(protobuf(9 << 3 | 2)), true);
  EXPECT_EQ(IsTerminatingValue(protobuf(8 << 3 | 2)), false);
  EXPECT_EQ(IsTerminatingValue("k8s:enc:aescbc:v1:a:"), std::nullopt);
}

}  // namespace
}  // namespace pintle::server::replica

// The rows of the history, and the commands that it advises.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/server/undo/undo_fixture.h"

namespace pintle::server::undo {
namespace {

class HistoryTest : public UndoTest {
 protected:
  static int64_t Companions(const HistoryRow& row) {
    int64_t count = 0;
    for (const auto& [type, of_type] : row.companion_counts) count += of_type;
    return count;
  }

  std::string OnlyAdvice(const std::string& words) {
    std::set<std::string> commands;
    for (const HistoryRow& row : cluster_.History(words).rows) {
      if (row.group != nullptr) commands.insert(row.group->UndoCommand());
    }
    return object::Join({commands.begin(), commands.end()}, "; ");
  }

  // `superseded`: the revision that was in force; 0 if the upgrade fails.
  void Upgrade(int revision, int superseded) {
    const std::string record = cluster_.BeginDeploying("shop", revision, "pending-upgrade");
    SetConfig("app", StrCat(revision));
    cluster_.store.now += absl::Seconds(30);  // --wait
    if (superseded > 0)
      cluster_.SetHelmStatus(StrCat("shop/Secret/sh.helm.release.v1.web.v", superseded),
                             "superseded");
    cluster_.SetHelmStatus(record, superseded > 0 ? "deployed" : "failed");
  }
};

TEST_F(HistoryTest, RequestThatDeletesManyKeysIsOneRow) {
  for (int i = 0; i < 5000; ++i) cluster_.store.Put(StrCat("/app/", i), "v");
  const std::string since = Since();
  cluster_.AsEtcdClient("bob");
  cluster_.store.Put("/app/0", "changed");
  cluster_.DeleteKeys("/app/");
  cluster_.store.Put("/app/0", "again");
  for (const auto& [words, rows] :
       {std::pair("--by=bob" + since, 3), std::pair("--prefix=/app/" + since, 2),
        std::pair(std::string("--prefix=/app/"), 2)}) {
    const HistoryListing history = cluster_.History(words);
    ASSERT_EQ(std::ssize(history.rows), rows) << words;
    EXPECT_FALSE(history.is_cut) << words;
    EXPECT_EQ(Companions(history.rows[rows - 2]), 4999);
  }
  EXPECT_EQ(cluster_.History("--unfold" + since).rows.size(), 100);
}

TEST_F(HistoryTest, DeletedCollectionIsOneRowWithItsConsequences) {
  for (int i = 0; i < 200; ++i) {
    AddConfig(StrCat(i));
    cluster_.Create(StrCat("shop/Secret/", i), "{}", StrCat("shop/ConfigMap/", i));
  }
  cluster_.Create("shop/Service/other");
  const std::string since = Since();
  cluster_.As("bob", "delete");
  cluster_.Delete("shop/Service/other");
  for (int i = 0; i < 200; ++i) cluster_.Delete(StrCat("shop/ConfigMap/", i));
  const HistoryListing history = cluster_.History("-n=shop" + since);
  ASSERT_EQ(history.rows.size(), 2);
  EXPECT_EQ(Companions(history.rows[1]), 199);
  EXPECT_EQ(history.rows[1].consequence_counts.at({ChangeKind::kDeleted, "Secret"}), 200);
}

TEST_F(HistoryTest, DeletionOfADependentWithALivingOwnerIsNoConsequence) {
  AddConfig("owner");
  cluster_.Create("shop/Secret/shared", R"({"metadata": {"ownerReferences": [{"uid": "uid-2"}]}})",
                  "shop/ConfigMap/owner");
  const std::string since = Since();
  cluster_.controllers_lag = true;
  DeleteAs("alice", "shop/ConfigMap/owner");
  DeleteAs("system:serviceaccount:shop:robot", "shop/Secret/shared");
  EXPECT_EQ(cluster_.History("-n=shop" + since).rows.size(), 2);
}

TEST_F(HistoryTest, HelmIsAdvisedToReverseItsOwnDeployments) {
  AddConfig("app");
  std::string since = Since();
  cluster_.As("ci");
  cluster_.Install("shop");
  EXPECT_EQ(OnlyAdvice("--by=ci" + since), "helm uninstall web -n shop");
  since = Since();
  Upgrade(2, 0);
  EXPECT_EQ(OnlyAdvice("--by=ci" + since), "helm rollback web 1 -n shop");
  const int64_t before = cluster_.revision();
  Upgrade(3, 1);
  for (const std::string& words :
       {StrCat("--since=", before + 1), StrCat("configmaps --since=", before + 1),
        StrCat("--since=", before + 1, " -n=shop")})
    EXPECT_EQ(OnlyAdvice(words), "helm rollback web 1 -n shop") << words;
  // This window has only the end of the upgrade.
  EXPECT_EQ(OnlyAdvice(StrCat("--since=", before + 3)), "helm rollback web 1 -n shop");
}

TEST_F(HistoryTest, UndoOfAnUpgradeWarnsThatHelmKeepsItsRevision) {
  AddConfig("app");
  cluster_.Install("shop");
  const std::string since = Since();
  Upgrade(2, 1);
  EXPECT_THAT(Succeeds("--overwrite --dry-run" + since), HasSubstr("helm rollback web 1 -n shop"));
  EXPECT_THAT(Succeeds("--overwrite --delete-created" + since), Not(HasSubstr("helm rollback")));
  EXPECT_EQ(cluster_.Field("shop/Secret/sh.helm.release.v1.web.v1", "metadata.labels.status"),
            "deployed");
}

TEST_F(HistoryTest, UninstallIsAdvisedWholeWhicheverKindIsShown) {
  const std::vector<std::string> release = cluster_.Install("shop");
  const int64_t first = cluster_.revision() + 1;
  cluster_.As("ci");
  cluster_.Uninstall(release);
  EXPECT_EQ(OnlyAdvice(StrCat("serviceaccounts --since=", first)),
            StrCat("pintle undo --since ", first, " --until ", cluster_.revision(), " --by ci"));
}

}  // namespace
}  // namespace pintle::server::undo

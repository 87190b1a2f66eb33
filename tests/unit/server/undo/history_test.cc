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

  // Writes a ConfigMap as the release `release` of "shop" does.
  void Deploy(const std::string& path, std::string_view value, std::string_view release = "web") {
    const std::string json =
        StrCat(R"({"data": {"a": ")", value, R"("}, "metadata": {"annotations": {)",
               R"("meta.helm.sh/release-namespace": "shop", "meta.helm.sh/release-name": ")",
               release, R"("}}})");
    if (cluster_.Has(path)) return cluster_.Patch(path, json);
    cluster_.Create(path, json);
  }
  void InstallWithoutObjects() {
    cluster_.SetHelmStatus(cluster_.BeginDeploying("shop", 1, "pending-install"), "deployed");
  }
  static std::string Record(int revision) {
    return StrCat("shop/Secret/sh.helm.release.v1.web.v", revision);
  }
  std::string UndoWithRecord(int64_t first) const {
    return StrCat("pintle undo --since ", first, " --until ", cluster_.revision(),
                  " --by tests -n shop --overwrite --delete-created --dry-run");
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
    EXPECT_EQ(Companions(history.rows[rows - 2]), rows == 3 ? 4999 : 4998);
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

TEST_F(HistoryTest, UpgradeWithSlowHooksIsOneCommand) {
  AddConfig("app");
  cluster_.Install("shop");
  const std::string since = Since();
  cluster_.BeginDeploying("shop", 2, "pending-upgrade");
  for (const std::string hook : {"pre", "post"}) {
    cluster_.Patch(Record(2), StrCat(R"({"data": {"release": ")", hook, R"("}})"));
    AddConfig(hook);
    cluster_.store.now += absl::Seconds(30);
    SetConfig("app", hook);
  }
  cluster_.SetHelmStatus(Record(1), "superseded");
  cluster_.SetHelmStatus(Record(2), "deployed");
  EXPECT_EQ(OnlyAdvice("configmaps" + since), "helm rollback web 1 -n shop");
}

TEST_F(HistoryTest, NoRollbackIsAdvisedToAFailedRevisionOrOneInsideTheWindow) {
  AddConfig("app");
  cluster_.Install("shop");
  const std::string since = Since();
  Upgrade(2, 0);
  Upgrade(3, 0);
  const std::string later = Since();
  Upgrade(4, 1);
  EXPECT_EQ(OnlyAdvice("--by=tests" + since), "helm rollback web 1 -n shop");
  Upgrade(5, 4);
  for (const std::string& window : {since, later}) {
    EXPECT_THAT(Succeeds("--overwrite --dry-run" + window),
                ContainsRegex("keeps revision 5 .* helm rollback web 1 -n shop"));
  }
}

TEST_F(HistoryTest, RollbackOfAnUninstalledReleaseIsUninstalledAgain) {
  InstallWithoutObjects();
  cluster_.SetHelmStatus(Record(1), "uninstalled");
  cluster_.store.now += absl::Seconds(30);
  const std::string since = Since();
  cluster_.BeginDeploying("shop", 2, "pending-rollback");
  Deploy("shop/ConfigMap/app", "1");
  cluster_.SetHelmStatus(Record(2), "deployed");
  EXPECT_EQ(OnlyAdvice("-n=shop" + since), "helm uninstall web --keep-history -n shop");
}

TEST_F(HistoryTest, UpgradeAfterAFailedInstallIsNotUninstalled) {
  AddConfig("app");
  cluster_.SetHelmStatus(cluster_.BeginDeploying("shop", 1, "pending-install"), "failed");
  const int64_t first = cluster_.revision() + 1;
  Upgrade(2, 1);
  EXPECT_EQ(OnlyAdvice(StrCat("--since=", first)), UndoWithRecord(first));
}

TEST_F(HistoryTest, RecordIsFoundFromAnotherNamespace) {
  cluster_.Create("Namespace/other");
  cluster_.Install("shop");
  Deploy("other/ConfigMap/app", "old");
  const std::string since = Since();
  cluster_.BeginDeploying("shop", 2, "pending-upgrade");
  Deploy("other/ConfigMap/app", "new");
  const int64_t edit = cluster_.revision();
  cluster_.SetHelmStatus(Record(1), "superseded");
  cluster_.SetHelmStatus(Record(2), "deployed");
  EXPECT_EQ(OnlyAdvice("-n=other" + since), "helm rollback web 1 -n shop");
  const std::string flags = "-n=other --overwrite --dry-run";
  EXPECT_THAT(Succeeds(StrCat(flags, " --since=", edit, " --until=", edit)),
              HasSubstr("helm rollback web 1 -n shop"));
  const std::string by_hand = Since();
  Deploy("other/ConfigMap/app", "by hand");
  EXPECT_THAT(Succeeds(flags + by_hand), Not(HasSubstr("Helm")));
}

TEST_F(HistoryTest, ReleasesThatOneUserDeploysAtOnceAreToldApart) {
  cluster_.Create("Namespace/other");
  const std::string since = Since();
  cluster_.BeginDeploying("shop", 1, "pending-install");
  cluster_.BeginDeploying("other", 1, "pending-install");
  Deploy("shop/ConfigMap/app", "1");
  EXPECT_EQ(OnlyAdvice("configmaps" + since), "helm uninstall web -n shop");
}

TEST_F(HistoryTest, HelmIsNotAdvisedToDeleteWhatItHasAdopted) {
  for (const int revision : {1, 2}) {
    const std::string name = StrCat("adopted", revision);
    if (revision == 2) cluster_.Install("shop");
    AddConfig(name);
    const int64_t first = cluster_.revision() + 1;
    const std::string since = Since();
    cluster_.BeginDeploying("shop", revision,
                            revision == 1 ? "pending-install" : "pending-upgrade");
    Deploy("shop/ConfigMap/" + name, "new");
    Deploy("shop/ConfigMap/added", "new");
    if (revision == 2) cluster_.SetHelmStatus(Record(1), "superseded");
    cluster_.SetHelmStatus(Record(revision), "deployed");
    EXPECT_EQ(OnlyAdvice("secrets" + since), UndoWithRecord(first));
    EXPECT_THAT(Succeeds("--overwrite --dry-run" + since), HasSubstr(UndoWithRecord(first)));
    EXPECT_THAT(Succeeds("--by=tests --overwrite --delete-created" + since),
                Not(HasSubstr("Helm")));
    EXPECT_EQ(Config(name), "old");
    EXPECT_FALSE(cluster_.Has("shop/ConfigMap/added"));
    EXPECT_FALSE(cluster_.Has(Record(revision)));
  }
}

TEST_F(HistoryTest, ObjectThatWasAnnotatedBeforeAnUpgradeIsAdopted) {
  AddConfig("app");
  cluster_.Install("shop");
  Deploy("shop/ConfigMap/app", "old");
  const int64_t first = cluster_.revision() + 1;
  Upgrade(2, 1);
  EXPECT_EQ(OnlyAdvice(StrCat("--since=", first)), UndoWithRecord(first));
  EXPECT_THAT(cluster_.History(StrCat("--since=", first)).notes,
              testing::Contains(HasSubstr("others' changes")));
}

TEST_F(HistoryTest, ObjectThatWasAnnotatedBeforeAnInstallIsAdopted) {
  Deploy("shop/ConfigMap/app", "old");
  const int64_t first = cluster_.revision() + 1;
  InstallWithoutObjects();
  EXPECT_EQ(OnlyAdvice(StrCat("--since=", first)), UndoWithRecord(first));
}

TEST_F(HistoryTest, NoRollbackIsAdvisedPastALaterAdoption) {
  AddConfig("app");
  cluster_.Install("shop");
  const int64_t first = cluster_.revision() + 1;
  Upgrade(2, 1);
  const std::string window = StrCat("--since=", first, " --until=", cluster_.revision());
  const std::string undo = UndoWithRecord(first);
  AddConfig("adopted");
  cluster_.BeginDeploying("shop", 3, "pending-upgrade");
  Deploy("shop/ConfigMap/adopted", "new");
  EXPECT_EQ(OnlyAdvice(window), undo);
}

TEST_F(HistoryTest, UndoOfAPendingUpgradeHasAnEndAndTheNamespaceOfAllItsWrites) {
  cluster_.Create("Namespace/other");
  Deploy("other/ConfigMap/dropped", "old");
  AddConfig("app");
  InstallWithoutObjects();
  const int64_t first = cluster_.revision() + 1;
  const std::string words = "-n=shop --overwrite --dry-run" + Since();
  cluster_.BeginDeploying("shop", 2, "pending-upgrade");
  Deploy("shop/ConfigMap/app", "new");
  EXPECT_THAT(Succeeds(words),
              testing::AllOf(HasSubstr(UndoWithRecord(first)), HasSubstr("others' changes")));
  cluster_.Delete("other/ConfigMap/dropped");
  EXPECT_THAT(Succeeds(words), HasSubstr("--by tests --overwrite --delete-created --dry-run"));
}

TEST_F(HistoryTest, ReadErrorIsNotTurnedIntoAdvice) {
  const archive::ReplayedChanges broken(
      [](int64_t, const archive::VisitChange&) -> absl::StatusOr<archive::Extent> {
        return absl::UnavailableError("no answer");
      });
  const HelmDeployment deployment{"/registry/secrets/shop/sh.helm.release.v1.web.v2", 5, 9};
  EXPECT_EQ(AdviceToReverse(deployment, broken, ChangeSelection().keys, ObjectDecoder()).status(),
            absl::UnavailableError("no answer"));
}

TEST_F(HistoryTest, InstallAfterAnUninstalledFailedUpgradeIsUninstalledAgain) {
  AddConfig("app");
  InstallWithoutObjects();
  Upgrade(2, 0);
  cluster_.SetHelmStatus(Record(2), "uninstalled");
  cluster_.SetHelmStatus(Record(2), "superseded");
  const std::string since = Since();
  cluster_.SetHelmStatus(cluster_.BeginDeploying("shop", 3, "pending-install"), "deployed");
  EXPECT_EQ(OnlyAdvice("-n=shop" + since), "helm uninstall web --keep-history -n shop");
}

TEST_F(HistoryTest, KeyHasOneLastChangeAfterARequestHasDeletedSeveral) {
  for (const char* key : {"/app/a", "/app/b", "/app/c", "/app/d"}) cluster_.store.Put(key, "1");
  cluster_.DeleteKeys("/app/");
  const auto listed = [this](const std::string& flags) {
    const HistoryListing history = cluster_.History("--prefix=/app/" + flags);
    std::string text = history.is_cut ? "..." : "";
    for (const HistoryRow& row : history.rows) {
      StrAppend(&text, row.change.kind == ChangeKind::kDeleted ? " -" : " +", row.change.key);
      for (const ChangeHeader& each : row.companions) StrAppend(&text, ",", each.key);
    }
    return text;
  };
  for (const char* key : {"/app/a", "/app/c"}) cluster_.store.Put(key, "2");
  EXPECT_EQ(listed(""), " -/app/b,/app/d +/app/a +/app/c");
  EXPECT_EQ(listed(" --limit=2"), "... +/app/a +/app/c");
  for (const char* key : {"/app/b", "/app/d"}) cluster_.store.Put(key, "2");
  EXPECT_EQ(listed(" --limit=4"), " +/app/a +/app/c +/app/b +/app/d");
}

TEST_F(HistoryTest, UndoThatWritesNothingFailsIfItLeavesOutChanges) {
  AddConfig("app");
  cluster_.store.Put("/app/a", "1");
  const std::string since = Since();
  SetConfig("app", "new");
  SetConfig("app", "old");
  Succeeds("--overwrite" + since);
  cluster_.DeleteKeys("/app/");
  EXPECT_THAT(Fails("--overwrite" + since), HasSubstr("nothing is reversed"));
}

}  // namespace
}  // namespace pintle::server::undo

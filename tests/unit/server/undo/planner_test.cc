// Which versions of which objects an undo chooses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/unit/server/undo/undo_fixture.h"

namespace pintle::server::undo {
namespace {

using PlannerTest = UndoTest;

constexpr char kGuest[] = "shop/RoleBinding/guest";
constexpr char kTeam[] = R"({"subjects": [{"name": "eve"}, {"name": "ann"}]})";
constexpr char kOnlyAnn[] = R"({"subjects":[{"name":"ann"}]})";

TEST(Planner, ReleaseReturnsWholeWithoutWhatWasRevokedLater) {
  for (const auto& [revoker, form] :
       {std::pair("alice", "namespace/shop --at="), std::pair("bob", "namespace/shop --at="),
        std::pair("bob", "-n=shop --by=alice --since=")}) {
    SCOPED_TRACE(form);
    FakeCluster cluster;
    for (const char* path : {"Namespace/shop", kGuest, "shop/ConfigMap/obsolete"})
      cluster.Create(path);
    const std::vector<std::string> release = cluster.Install("shop");
    const int64_t before = cluster.revision();
    cluster.As("alice");
    cluster.Uninstall(release);
    cluster.As(revoker);
    cluster.Delete(kGuest);
    cluster.As("bob");
    cluster.Delete("shop/ConfigMap/obsolete");
    const std::string output = cluster.Undo(StrCat(form, before)).text;
    for (const std::string& path : release) EXPECT_TRUE(cluster.Has(path)) << path << output;
    EXPECT_EQ(cluster.Field(release.back(), "metadata.labels.status"), "deployed");
    EXPECT_FALSE(cluster.Has(kGuest));
    const bool has_moment = Contains(form, "--at");
    EXPECT_EQ(cluster.Has("shop/ConfigMap/obsolete"), has_moment);
    EXPECT_EQ(
        Contains(output, StrCat("it grants access, so it must be named; deleted by ", revoker)),
        has_moment);
    EXPECT_EQ(Contains(output, "Not all"), has_moment);
  }
}

TEST_F(PlannerTest, BindingOfReleaseThatIsRevokedAfterAnUndoStaysDeleted) {
  const std::vector<std::string> release = cluster_.Install("shop");
  const std::string words = "namespace/shop" + AtNow();
  cluster_.As("alice");
  cluster_.Uninstall(release);
  Succeeds(words);
  cluster_.Delete(release[0]);
  cluster_.Delete(release[1]);
  EXPECT_THAT(Fails(words), HasSubstr("nothing to restore"));
}

TEST_F(PlannerTest, AtReversesTheChangesOfEveryUser) {
  for (const char* name : {"bob", "alice", "edited"}) AddConfig(name);
  const std::string at = AtNow();
  for (const char* user : {"bob", "alice"}) {
    DeleteAs(user, StrCat("shop/ConfigMap/", user));
    SetConfig("edited", user);
  }
  Succeeds("namespace/shop --overwrite" + at);
  EXPECT_EQ(Config("bob") + Config("alice") + Config("edited"), "oldoldold");
}

TEST_F(PlannerTest, OverwriteLeavesNoReleasePendingAndNoClaimUnbound) {
  constexpr char kClaim[] = "shop/PersistentVolumeClaim/data";
  cluster_.Create(kClaim);
  const std::vector<std::string> release = cluster_.Install("shop");
  cluster_.SetHelmStatus(release.back(), "pending-install");
  const std::string since = Since();
  cluster_.As("alice");
  cluster_.SetHelmStatus(release.back(), "deployed");
  cluster_.Patch(kClaim, R"({"spec": {"volumeName": "disk"}})");
  cluster_.Uninstall(release);
  cluster_.Delete(kClaim);
  Succeeds("--by=alice --overwrite" + since);
  EXPECT_EQ(cluster_.Field(release.back(), "metadata.labels.status"), "deployed");
  EXPECT_EQ(cluster_.Field(kClaim, "spec.volumeName"), "disk");
}

TEST_F(PlannerTest, BindingThatWasRevokedBeforeItsNamespaceWentStaysDeleted) {
  cluster_.Create(kGuest);
  AddConfig("app");
  const std::string at = AtNow();
  cluster_.As("bob");
  SetConfig("app", "bob");
  DeleteAs("alice", kGuest);
  cluster_.Delete("Namespace/shop");
  EXPECT_THAT(Succeeds("namespace/shop" + at), HasSubstr("leave RoleBinding/guest"));
  EXPECT_EQ(Config("app"), "old");
  EXPECT_FALSE(cluster_.Has(kGuest));
}

TEST_F(PlannerTest, OfSeveralLivesTheLatestReturns) {
  const std::string since = Since();
  cluster_.Delete("Namespace/shop");
  for (const char* life : {"first", "second"}) {
    cluster_.As("tests");
    cluster_.Create("Namespace/shop");
    AddConfig("app");
    SetConfig("app", life);
    AddConfig(life);
    DeleteAs("alice", "Namespace/shop");
  }
  EXPECT_THAT(Succeeds("namespace/shop --dry-run"), Not(HasSubstr("ConfigMap/first")));
  EXPECT_THAT(Succeeds("-n=shop --dry-run" + since),
              ContainsRegex("leave ConfigMap/first: it went with another"));
  Succeeds("--by=alice" + since);
  EXPECT_EQ(Config("app") + Config("second") + Config("first"), "secondoldnull");
}

TEST_F(PlannerTest, DependentReturnsAsItWasBeforeItsOwnDeletion) {
  AddConfig("owner");
  cluster_.Patch("shop/ConfigMap/owner", R"({"metadata": {"finalizers": ["example.com/slow"]}})");
  AddConfig("child", "shop/ConfigMap/owner");
  const std::string since = Since();
  DeleteAs("alice", "shop/ConfigMap/owner");
  EXPECT_THAT(Succeeds("--by=alice --dry-run" + since), HasSubstr("ConfigMap/child"));
  cluster_.As("bob");
  SetConfig("owner", "bob");
  SetConfig("child", "bob");
  cluster_.Patch("shop/ConfigMap/owner", R"({"metadata": {"finalizers": null}})");
  Succeeds("configmap/owner -n=shop");
  EXPECT_EQ(Config("owner") + Config("child"), "oldbob");
}

TEST_F(PlannerTest, OrphanGetsItsOwnerBackFromAWindow) {
  AddConfig("owner");
  AddConfig("child", "shop/ConfigMap/owner");
  const std::string since = Since();
  const std::string command = cluster_.As("alice", "delete");
  cluster_.Delete("shop/ConfigMap/owner", "Orphan");
  EXPECT_THAT(Succeeds("--by=alice --dry-run" + since), HasSubstr("adopt ConfigMap/child"));
  Succeeds("--command=" + command);
  EXPECT_THAT(cluster_.Field("shop/ConfigMap/child", "metadata.ownerReferences"),
              HasSubstr(cluster_.Field("shop/ConfigMap/owner", "metadata.uid")));
}

TEST_F(PlannerTest, JobThatHasFinishedSinceStaysDeleted) {
  AddConfig("app");
  cluster_.Create("shop/Job/once");
  const std::string at = AtNow();
  cluster_.Patch("shop/Job/once",
                 R"({"status": {"conditions": [{"type": "Complete", "status": "True"}]}})");
  DeleteAs("alice", "shop/ConfigMap/app");
  cluster_.Delete("shop/Job/once");
  Succeeds("namespace/shop" + at);
  EXPECT_EQ(Config("app"), "old");
  EXPECT_FALSE(cluster_.Has("shop/Job/once"));
}

TEST_F(PlannerTest, NamespaceThatAnotherUserDeletedLaterStaysDeleted) {
  AddConfig("app");
  const std::string since = Since();
  DeleteAs("alice", "shop/ConfigMap/app");
  DeleteAs("bob", "Namespace/shop");
  EXPECT_THAT(Fails("--by=alice" + since),
              ContainsRegex("Namespace/shop was deleted by bob.*nothing to restore"));
}

TEST_F(PlannerTest, CreatedNamespaceIsNotDeletedWithWhatStays) {
  const std::string since = Since();
  const std::string words = "--delete-created --command=" + cluster_.As("bob", "apply");
  cluster_.Create("Namespace/new");
  cluster_.Create("new/ConfigMap/app");
  Fails(words + " --exclude=configmap/app");
  Fails("namespaces --delete-created" + since);
  cluster_.As("carol");
  cluster_.Patch("new/ConfigMap/app", R"({"data": {"a": "hers"}})");
  EXPECT_THAT(Fails(words), HasSubstr("leave ConfigMap/app"));
  EXPECT_TRUE(cluster_.Has("new/ConfigMap/app"));
  Succeeds(words + " --force-conflicts");
  EXPECT_FALSE(cluster_.Has("Namespace/new"));
}

TEST_F(PlannerTest, NoBindingReturnsIntoAnotherUsersNamespaceOfThatName) {
  cluster_.Create(kGuest);
  std::string window = Since();
  cluster_.Delete("Namespace/shop");
  StrAppend(&window, " --until=", cluster_.revision());
  cluster_.As("bob");
  cluster_.Create("Namespace/shop", R"({"metadata": {"labels": {"tenant": "other"}}})");
  EXPECT_THAT(Fails(window.substr(1)), HasSubstr("leave Namespace/shop"));
  EXPECT_FALSE(cluster_.Has(kGuest));
}

TEST_F(PlannerTest, ArchiveThatIsBehindWidensNoBinding) {
  cluster_.Create(kGuest, kTeam);
  const std::string flags = StrCat(AtNow(), " --behind=", cluster_.revision());
  cluster_.As("bob");
  cluster_.Patch(kGuest, kOnlyAnn);
  EXPECT_THAT(cluster_.Undo("namespace/shop --overwrite" + flags).text, HasSubstr("Not all"));
  EXPECT_EQ(cluster_.Get(kGuest)["subjects"].size(), 1);
}

TEST_F(PlannerTest, NamespaceThatWasDeletedTwiceReturnsWithItsBindings) {
  cluster_.Create(kGuest);
  cluster_.Create("shop/ServiceAccount/robot");
  for (const bool has_window : {false, true}) {
    const std::string words = has_window ? "-n=shop" + Since() : "namespace/shop" + AtNow();
    cluster_.Delete("Namespace/shop");
    Succeeds("namespace/shop");
    cluster_.Delete("Namespace/shop");
    Succeeds(words);
    ASSERT_TRUE(cluster_.Has(kGuest) && cluster_.Has("shop/ServiceAccount/robot")) << words;
  }
}

TEST_F(PlannerTest, BindingReturnsWithAWindowOnlyIfItIsNamed) {
  cluster_.Create(kGuest);
  const std::string since = Since();
  cluster_.Delete(kGuest);
  Fails("-n=shop" + since);
  Succeeds("rolebinding/guest -n=shop" + since);
  EXPECT_TRUE(cluster_.Has(kGuest));
}

TEST_F(PlannerTest, EditThatAReplacementHasKeptIsNotCalledDone) {
  AddConfig("a");
  AddConfig("b");
  const std::string command = cluster_.As("bob", "apply");
  SetConfig("a", "bad");
  SetConfig("b", "bad");
  DeleteAs("tests", "shop/ConfigMap/b");
  Succeeds("configmap/b -n=shop");
  const UndoResult result = cluster_.Undo("--command=" + command);
  EXPECT_THAT(result.text, HasSubstr("ConfigMap/b"));
  EXPECT_EQ(result.is_done, Config("b") == "old");
}

TEST_F(PlannerTest, AtWithByKeepsAnotherUsersNarrowingOfALaterLife) {
  cluster_.Create(kGuest, kTeam);
  const std::string at = AtNow();
  DeleteAs("alice", kGuest);
  cluster_.Create(kGuest, kTeam);
  cluster_.As("bob");
  cluster_.Patch(kGuest, kOnlyAnn);
  DeleteAs("alice", kGuest);
  Succeeds("namespace/shop --by=alice" + at);
  EXPECT_EQ(cluster_.Get(kGuest)["subjects"].size(), 1);
}

TEST_F(PlannerTest, BindingReturnsOnlyWithItsOwner) {
  AddConfig("grant");
  cluster_.Create(kGuest, "{}", "shop/ConfigMap/grant");
  const std::string since = Since();
  cluster_.Delete("shop/ConfigMap/grant");
  Fails("-n=shop --only=rolebindings" + since);
  EXPECT_FALSE(cluster_.Has(kGuest));
  Succeeds("-n=shop" + since);
  EXPECT_TRUE(cluster_.Has(kGuest));
}

TEST_F(PlannerTest, AtRestoresANamespaceWhoseReplacementWasDeletedToo) {
  AddConfig("app");
  const std::string at = AtNow();
  cluster_.Delete("Namespace/shop");
  cluster_.Create("Namespace/shop");
  cluster_.Delete("Namespace/shop");
  Succeeds("namespace/shop" + at);
  EXPECT_EQ(Config("app"), "old");
}

TEST_F(PlannerTest, NamespaceReturnsWithWhatTheSameEtcdRequestDeleted) {
  AddConfig("app");
  cluster_.Create(kGuest);
  cluster_.AsEtcdClient("bob");
  cluster_.DeleteKeys("/registry/");
  Succeeds("namespace/shop");
  EXPECT_EQ(Config("app"), "old");
  EXPECT_TRUE(cluster_.Has(kGuest));
}

TEST_F(PlannerTest, ClusterIsKnownAgainAfterAllItsKeysWereDeleted) {
  AddConfig("app");
  cluster_.AsEtcdClient("bob");
  cluster_.store.DeletePrefix("/registry/", "");
  cluster_.api.ForgetDeletedKeys();
  const int64_t deletion = cluster_.revision();
  cluster_.Create("Namespace/kube-system");
  EXPECT_THAT(Succeeds(StrCat("namespace/shop --dry-run --backup=", deletion)),
              ContainsRegex("create ConfigMap/app.*another cluster"));
  EXPECT_THAT(Succeeds("namespace/shop"), Not(HasSubstr("another cluster")));
  EXPECT_EQ(Config("app"), "old");
}

TEST_F(PlannerTest, RecordedEtcdClientIsNotCalledUnknown) {
  for (const char* name : {"his", "hers"}) AddConfig(name);
  const std::string since = Since();
  cluster_.AsEtcdClient("bob");
  cluster_.DeleteKeys("/registry/configmaps/shop/his");
  cluster_.AsEtcdClient("carol");
  cluster_.DeleteKeys("/registry/configmaps/shop/hers");
  EXPECT_THAT(Succeeds("--by=bob" + since), Not(HasSubstr("unknown")));
  EXPECT_EQ(Config("his") + Config("hers"), "oldnull");
}

TEST_F(PlannerTest, EtcdClientIsTheAuthorOfKubeApiserversObjectsOnlyIfItDeletesSeveral) {
  cluster_.AsEtcdClient("bob");
  for (const char* name : {"alone", "both1", "both2"}) {
    cluster_.store.Put(
        StrCat("/registry/configmaps/shop/", name),
        StrCat(R"({"kind":"ConfigMap","apiVersion":"v1","data":{"a":"old"},)",
               R"("metadata":{"namespace":"shop","name":")", name, R"(","uid":")", name, "\"}}\n"));
  }
  const std::string since = Since();
  cluster_.DeleteKeys("/registry/configmaps/shop/alone");
  cluster_.DeleteKeys("/registry/configmaps/shop/both");
  const HistoryListing history = cluster_.History("--unfold --by=bob" + since);
  EXPECT_EQ(history.rows.size(), 2);
  EXPECT_THAT(history.notes, testing::Contains(HasSubstr("author is unknown: 1.")));
  EXPECT_THAT(Succeeds("--by=bob" + since), HasSubstr("authors are unknown: 1."));
  EXPECT_EQ(Config("alone") + Config("both1") + Config("both2"), "nulloldold");
}

TEST_F(PlannerTest, UndoThatReversesNothingFails) {
  AddConfig("app");
  const std::string at = AtNow();
  const std::string edit = "--command=" + cluster_.As("alice", "edit");
  SetConfig("app", "alice");
  const std::string creation = "--command=" + cluster_.As("alice", "create");
  AddConfig("new");
  cluster_.As("bob");
  SetConfig("app", "bob");
  cluster_.Create("shop/Job/done",
                  R"({"status": {"conditions": [{"type": "Complete", "status": "True"}]}})");
  const std::string finished = "--command=" + cluster_.As("alice", "delete");
  cluster_.Delete("shop/Job/done");
  for (const std::string& words :
       {edit, creation, finished, "configmap/app -n=shop" + at, "namespace/shop" + at,
        edit + " --force-conflicts --exclude=configmaps"})
    EXPECT_THAT(Fails(words), HasSubstr("nothing is reversed"));
}

TEST_F(PlannerTest, UndoThatHasReversedEverythingSucceedsAgain) {
  AddConfig("deleted");
  AddConfig("edited");
  const std::string command = cluster_.As("alice", "apply");
  cluster_.Delete("shop/ConfigMap/deleted");
  SetConfig("edited", "alice");
  AddConfig("created");
  EXPECT_THAT(Succeeds("--delete-created --command=" + command), HasSubstr("Done"));
  EXPECT_THAT(Succeeds("--delete-created --command=" + command), HasSubstr("nothing to restore"));
}

}  // namespace
}  // namespace pintle::server::undo

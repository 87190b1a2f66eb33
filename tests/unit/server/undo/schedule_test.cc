// When an undo writes each object, and when it gives up.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/unit/server/undo/undo_fixture.h"

namespace pintle::server::undo {
namespace {

constexpr char kRunsPods[] = R"({"spec": {"template": {}}})";

class ScheduleTest : public UndoTest {
 protected:
  int64_t CreationOf(std::string_view path) {
    return cluster_.store.values().at(StorageKeyOf(ReferenceOfPath(path))).create_revision;
  }
  void Reject(const std::string& kind, const absl::Status& error) {
    cluster_.api.before_write = [kind, error](const ObjectReference& object) {
      return object.kind == kind ? error : absl::OkStatus();
    };
  }
};

TEST_F(ScheduleTest, ParallelWritesKeepTheOrderOfStagesAndOwners) {
  constexpr int kEach = 300;
  cluster_.Create("shop/NetworkPolicy/closed");
  for (int i = 0; i < kEach; ++i) {
    cluster_.Create(StrCat("shop/Deployment/", i), kRunsPods);
    AddConfig(StrCat("owner", i), StrCat("shop/Deployment/", i));
    AddConfig(StrCat("child", i), StrCat("shop/ConfigMap/owner", i));
  }
  cluster_.AsEtcdClient("bob");
  cluster_.DeleteKeys("/registry/");
  cluster_.api.parallel_requests = 8;
  EXPECT_THAT(Succeeds("namespace/shop"), HasSubstr("Done"));
  for (int i = 0; i < kEach; ++i) {
    const std::string owner = StrCat("shop/ConfigMap/owner", i);
    const std::string child = StrCat("shop/ConfigMap/child", i);
    ASSERT_LT(CreationOf("shop/NetworkPolicy/closed"), CreationOf(owner));
    ASSERT_LT(CreationOf(owner), CreationOf("shop/ConfigMap/child0"));
    ASSERT_LT(CreationOf(child), CreationOf("shop/Deployment/0"));
    ASSERT_EQ(cluster_.Get(child)["metadata"]["ownerReferences"][0]["uid"].get<std::string>(),
              cluster_.Field(owner, "metadata.uid"));
  }
}

TEST_F(ScheduleTest, ObjectWithOneManagerReturnsWithOneWrite) {
  AddConfig("plain");
  AddConfig("applied");
  cluster_.Patch("shop/ConfigMap/applied",
                 R"({"metadata": {"managedFields": [{"manager": "helm", "operation": "Apply"}]}})");
  for (const auto& [name, writes] : {std::pair("plain", 1), std::pair("applied", 2)}) {
    const std::string path = StrCat("shop/ConfigMap/", name);
    const std::string managers = cluster_.Field(path, "metadata.managedFields");
    cluster_.Delete(path);
    EXPECT_EQ(cluster_.Undo(StrCat("-n=shop configmap/", name)).writes, writes);
    EXPECT_EQ(cluster_.Field(path, "metadata.managedFields"), managers);
    EXPECT_EQ(cluster_.Field(path, "metadata.annotations"), "null");
  }
}

TEST_F(ScheduleTest, ObjectThatAnotherUserCreatesMeanwhileIsKept) {
  AddConfig("app");
  AddConfig("other");
  cluster_.Delete("Namespace/shop");
  bool has_raced = false;
  cluster_.api.before_write = [&](const ObjectReference& object) {
    if (object.name == "app" && !std::exchange(has_raced, true))
      cluster_.Create("shop/ConfigMap/app", R"({"data": {"a": "theirs"}})");
    return absl::OkStatus();
  };
  EXPECT_THAT(Succeeds("namespace/shop"),
              ContainsRegex("created by someone else meanwhile.*Not all"));
  EXPECT_EQ(Config("app") + Config("other"), "theirsold");
}

TEST_F(ScheduleTest, FieldThatChangesDuringAnOverwriteIsKept) {
  AddConfig("app");
  const std::string command = cluster_.As("alice", "edit");
  cluster_.Patch("shop/ConfigMap/app", R"({"data": {"a": "bad", "b": "bad"}})");
  bool has_raced = false;
  cluster_.api.before_write = [&](const ObjectReference&) {
    if (!std::exchange(has_raced, true)) SetConfig("app", "theirs");
    return absl::OkStatus();
  };
  EXPECT_THAT(Succeeds("--command=" + command), HasSubstr("changed since the plan was made"));
  EXPECT_EQ(cluster_.Field("shop/ConfigMap/app", "data"), R"({"a":"theirs"})");
}

TEST_F(ScheduleTest, UnavailableObjectIsGivenUpAfterTheTimeout) {
  cluster_.Create("shop/Secret/db");
  cluster_.Create("shop/Service/web");
  cluster_.Delete("Namespace/shop");
  Reject("Secret", absl::UnavailableError("the webhook is down"));
  EXPECT_THAT(
      Fails("namespace/shop"),
      ContainsRegex("Waiting for Secret/db.*not restored:\n  Secret/db: the webhook is down\n"));
  EXPECT_TRUE(cluster_.Has("shop/Service/web"));
  EXPECT_GE(cluster_.slept, absl::Minutes(2) + absl::Seconds(10));
  EXPECT_LT(cluster_.slept, absl::Minutes(2) + absl::Seconds(15));
}

TEST_F(ScheduleTest, DeniedGuardHoldsBackItsWorkloadsWithoutWaitingForTheTimeout) {
  for (const char* path : {"shop/NetworkPolicy/closed", "shop/Secret/db"}) cluster_.Create(path);
  cluster_.Create("shop/Deployment/web", kRunsPods);
  cluster_.Delete("Namespace/shop");
  Reject("NetworkPolicy", absl::PermissionDeniedError("denied"));
  EXPECT_THAT(Fails("namespace/shop"),
              ContainsRegex("Deployment/web: it waits for NetworkPolicy/closed.*--exclude"));
  EXPECT_TRUE(cluster_.Has("shop/Secret/db"));
  EXPECT_FALSE(cluster_.Has("shop/Deployment/web"));
  EXPECT_LT(cluster_.slept, absl::Seconds(10));
}

TEST_F(ScheduleTest, NothingIsDeletedWhileAnObjectIsMissing) {
  cluster_.Create("shop/Secret/db");
  const std::string command = cluster_.As("alice", "replace");
  cluster_.Delete("shop/Secret/db");
  AddConfig("new");
  Reject("Secret", absl::InvalidArgumentError("invalid"));
  EXPECT_THAT(Fails("--delete-created --command=" + command),
              HasSubstr("only once the others have returned"));
  EXPECT_EQ(Config("new"), "old");
}

TEST_F(ScheduleTest, InterruptedUndoIsFinishedByTheNext) {
  cluster_.Create("shop/Deployment/web", kRunsPods);
  AddConfig("app", "shop/Deployment/web");
  cluster_.Delete("shop/Deployment/web");
  cluster_.interrupt_at = cluster_.revision() + 1;
  EXPECT_THAT(Fails("deployment/web -n=shop"), HasSubstr("interrupted"));
  cluster_.interrupt_at = INT64_MAX;
  EXPECT_THAT(Succeeds("deployment/web -n=shop"), ContainsRegex("finish ConfigMap/app.*Done"));
  EXPECT_THAT(cluster_.Field("shop/ConfigMap/app", "metadata.ownerReferences"),
              HasSubstr(cluster_.Field("shop/Deployment/web", "metadata.uid")));
}

}  // namespace
}  // namespace pintle::server::undo

// Garbage collection with custom resources, failing resources and stale caches.
#include "absl/strings/str_cat.h"
#include "tests/unit/client/cluster_fixture.h"

namespace pintle::client::controllers {
namespace {

class GarbageCollectorTest : public ClusterFixture {
 protected:
  GarbageCollectorTest() { StartControllers({"garbagecollector"}); }

  void Define(const ResourceType& type) {
    server_.AddKind(type);
    Create(testing::Crds(), type.Id());
  }
  void CreateOwned(const ResourceType& type, const std::string& name,
                   const ResourceType& owner_type, const std::string& owner) {
    const Json reference =
        MakeControllerRef(owner_type.ApiVersion(), owner_type.kind, Get(owner_type, owner));
    Create(type, name, Dump({{"metadata", {{"ownerReferences", Json::array({reference})}}}}));
  }
  bool IsOrphan(const ResourceType& type, const std::string& name) const {
    return Exists(type, name) && At(Get(type, name), "metadata.ownerReferences").empty();
  }

  const ResourceType boxes_{"a.example", "v1", "boxes", "Box", true};
};

TEST_F(GarbageCollectorTest, CarriesOutEachCascadeOnACrdThatWasJustDefined) {
  for (const std::string policy : {"Background", "Foreground", "Orphan"}) {
    // In one group, but each in a version of its own.
    const ResourceType type{"a.example", "v1" + policy, "things" + policy, "Thing" + policy, true};
    Define(type);
    Create(ConfigMaps(), policy);
    CreateOwned(type, "dependent", ConfigMaps(), policy);
    bool owner_went_first = false;
    server_.on_change = [&] {
      owner_went_first |= !Exists(ConfigMaps(), policy) && Exists(type, "dependent");
    };
    Remove(ConfigMaps(), policy, policy);
    Pass(2);
    server_.on_change = nullptr;
    EXPECT_FALSE(Exists(ConfigMaps(), policy));
    EXPECT_EQ(Exists(type, "dependent"), policy == "Orphan");
    EXPECT_EQ(IsOrphan(type, "dependent"), policy == "Orphan");
    EXPECT_EQ(owner_went_first, policy != "Foreground");
  }
}

TEST_F(GarbageCollectorTest, CollectsACustomResourceNamedEvents) {
  const ResourceType events{"a.example", "v1", "events", "Event", true};
  Define(events);
  Create(ConfigMaps(), "owner");
  CreateOwned(events, "dependent", ConfigMaps(), "owner");
  Remove(ConfigMaps(), "owner");
  Pass(2);
  EXPECT_FALSE(Exists(events, "dependent"));
}

TEST_F(GarbageCollectorTest, AResourceThatCannotBeListedDelaysOnlyOrphanDeletions) {
  Reject("GET", "/boxes", 500);
  Define(boxes_);
  for (const char* name : {"deleted", "foreground", "orphaning"}) {
    Create(ConfigMaps(), name);
    CreateOwned(ServiceAccounts(), name, ConfigMaps(), name);
  }
  CreateOwned(boxes_, "unseen", ConfigMaps(), "orphaning");
  Remove(ConfigMaps(), "deleted");
  Remove(ConfigMaps(), "foreground", "Foreground");
  Remove(ConfigMaps(), "orphaning", "Orphan");
  Pass(2);
  EXPECT_FALSE(Exists(ServiceAccounts(), "deleted"));
  Pass(60);
  EXPECT_FALSE(Exists(ConfigMaps(), "foreground"));
  // Only the owner tells a later leader that its dependents are to be kept.
  EXPECT_TRUE(Exists(ConfigMaps(), "orphaning"));
  server_.intercept = nullptr;
  Pass(60);
  EXPECT_TRUE(IsOrphan(boxes_, "unseen"));
  EXPECT_FALSE(Exists(ConfigMaps(), "orphaning"));
}

TEST_F(GarbageCollectorTest, AVersionThatIsNoLongerServedIsNotAnAbsentOwner) {
  Define(boxes_);
  Pass(3);
  server_.Hold(boxes_.Id());
  Create(boxes_, "owner");
  CreateOwned(ConfigMaps(), "dependent", boxes_, "owner");
  server_.ServeVersion(boxes_, "v2");
  Pass(40);
  EXPECT_TRUE(Exists(ConfigMaps(), "dependent"));
}

TEST_F(GarbageCollectorTest, CollectsWhatBelongedToObjectsOfADeletedCrd) {
  Define(boxes_);
  Create(boxes_, "owner");
  CreateOwned(ConfigMaps(), "dependent", boxes_, "owner");
  Pass(3);
  Remove(boxes_, "owner");
  Pass(0.001);  // its watchers are told
  server_.RemoveKind(boxes_);
  Remove(testing::Crds(), boxes_.Id());
  Pass(2);
  EXPECT_FALSE(Exists(ConfigMaps(), "dependent"));
}

TEST_F(GarbageCollectorTest, AStaleCacheDeletesOnlyWhatIsStillOwned) {
  Create(ConfigMaps(), "owner");
  for (const char* name : {"released", "labelled"})
    CreateOwned(ServiceAccounts(), name, ConfigMaps(), "owner");
  Pass(1);
  server_.Hold("serviceaccounts");
  Merge(ServiceAccounts(), "released", {{"metadata", {{"ownerReferences", nullptr}}}});
  Merge(ServiceAccounts(), "labelled", {{"metadata", {{"labels", {{"a", "b"}}}}}});
  Remove(ConfigMaps(), "owner");
  Pass(1);
  EXPECT_TRUE(Exists(ServiceAccounts(), "released"));
  EXPECT_FALSE(Exists(ServiceAccounts(), "labelled"));
}

TEST_F(GarbageCollectorTest, OrphansACycleAndADependentThatIsBeingDeleted) {
  Create(ConfigMaps(), "a");
  CreateOwned(ConfigMaps(), "b", ConfigMaps(), "a");
  const Json reference = MakeControllerRef("v1", "ConfigMap", Get(ConfigMaps(), "b"));
  Merge(ConfigMaps(), "a", {{"metadata", {{"ownerReferences", Json::array({reference})}}}});
  CreateOwned(ConfigMaps(), "held", ConfigMaps(), "a");
  Merge(ConfigMaps(), "held", {{"metadata", {{"finalizers", {"example.com/hold"}}}}});
  Remove(ConfigMaps(), "held");
  Remove(ConfigMaps(), "a", "Orphan");
  Pass(2);
  EXPECT_FALSE(Exists(ConfigMaps(), "a"));
  EXPECT_TRUE(IsOrphan(ConfigMaps(), "b"));
  EXPECT_TRUE(IsOrphan(ConfigMaps(), "held"));
}

TEST_F(GarbageCollectorTest, ASmallCascadeOvertakesALargeOne) {
  for (const char* name : {"large", "small"}) Create(ConfigMaps(), name);
  for (int i = 0; i < 300; ++i)
    CreateOwned(ServiceAccounts(), absl::StrCat("a", i), ConfigMaps(), "large");
  CreateOwned(ServiceAccounts(), "only", ConfigMaps(), "small");
  Pass(5);
  for (const char* name : {"large", "small"}) Remove(ConfigMaps(), name);
  ASSERT_TRUE(v_.executor.AdvanceUntil([&] { return !Exists(ServiceAccounts(), "only"); },
                                       absl::Seconds(30)));
  EXPECT_GT(server_.All(ServiceAccounts()).size(), 100U);
  Pass(15);
  EXPECT_TRUE(server_.All(ServiceAccounts()).empty());
}

}  // namespace

}  // namespace pintle::client::controllers

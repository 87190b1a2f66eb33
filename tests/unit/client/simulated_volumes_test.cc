// Claims and volumes on simulated nodes, on an API server in memory and virtual time.
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "client/controllers/framework/pod_util.h"
#include "gtest/gtest.h"
#include "tests/unit/client/cluster_fixture.h"

namespace pintle::client::controllers {
namespace {

class SimulatedVolumesTest : public ClusterFixture {
 protected:
  static ManagerOptions WithNode(std::string prefix) {
    ManagerOptions options;
    options.controllers = {};
    options.simulated_nodes.count = 1;
    options.simulated_nodes.name_prefix = std::move(prefix);
    return options;
  }
  void SetUp() override { StartControllers({"scheduler"}, WithNode("node-")); }

  void AddClaim(const std::string& name, const std::string& patch = "{}") {
    Json claim = Json::parse(R"({"metadata":{"finalizers":["kubernetes.io/pvc-protection"]},
        "spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"2Gi"}}}})");
    claim.merge_patch(Json::parse(patch));
    Create(PersistentVolumeClaims(), name, Dump(claim));
  }
  void AddVolume(const std::string& name, const std::string& size,
                 const std::string& patch = "{}") {
    Json volume = Json::parse(R"({"metadata":{"finalizers":["kubernetes.io/pv-protection"]},
        "spec":{"accessModes":["ReadWriteOnce"],"persistentVolumeReclaimPolicy":"Delete"}})");
    volume["spec"]["capacity"]["storage"] = size;
    volume.merge_patch(Json::parse(patch));
    Create(PersistentVolumes(), name, Dump(volume));
  }
  void AddPod(const std::string& claim) {
    Create(Pods(), "pod",
           R"({"spec":{"containers":[{"name":"c"}],
               "volumes":[{"name":"v","persistentVolumeClaim":{"claimName":")" +
               claim + R"("}}]}})");
  }
  // Empty unless both sides say that they are bound to each other.
  std::string BoundVolume(const std::string& name) const {
    const Json claim = Get(PersistentVolumeClaims(), name);
    const Json volume = Get(PersistentVolumes(), std::string(Str(claim, "spec.volumeName")));
    const bool bound = Str(claim, "status.phase") == "Bound" &&
                       Str(volume, "status.phase") == "Bound" &&
                       Str(volume, "spec.claimRef.uid") == Uid(claim);
    return bound ? std::string(Name(volume)) : "";
  }
  std::string VolumePhase(const std::string& name) const {
    return std::string(Str(Get(PersistentVolumes(), name), "status.phase"));
  }
};

TEST_F(SimulatedVolumesTest, ProvisionsExpandsAndDeletesAVolume) {
  AddClaim("data");
  AddPod("data");
  Pass(5);
  const std::string volume = BoundVolume("data");
  ASSERT_TRUE(volume.starts_with("pvc-"));
  EXPECT_TRUE(IsReady(Get(Pods(), "pod")));
  Merge(PersistentVolumeClaims(), "data",
        Json::parse(R"({"spec":{"resources":{"requests":{"storage":"5Gi"}}}})"));
  Pass(2);
  EXPECT_EQ(Str(Get(PersistentVolumeClaims(), "data"), "status.capacity.storage"), "5Gi");

  Remove(PersistentVolumeClaims(), "data");
  Pass(5);
  EXPECT_EQ(BoundVolume("data"), volume);  // the pod protects it
  Remove(Pods(), "pod");
  Pass(5);
  EXPECT_FALSE(Exists(PersistentVolumeClaims(), "data"));
  EXPECT_FALSE(Exists(PersistentVolumes(), volume));
}

TEST_F(SimulatedVolumesTest, UsesTheSmallestFittingVolumeAndOnlyReleasesIt) {
  AddClaim("data");
  Pass(0.5);
  AddVolume("small", "1Gi");
  AddVolume("class", "2Gi", R"({"spec":{"storageClassName":"other"}})");
  AddVolume("block", "2Gi", R"({"spec":{"volumeMode":"Block"}})");
  AddVolume("mode", "2Gi", R"({"spec":{"accessModes":["ReadOnlyMany"]}})");
  AddVolume("taken", "2Gi", R"({"spec":{"claimRef":{"namespace":"default","name":"later"}}})");
  AddVolume("fitting", "3Gi");
  Pass(3);
  EXPECT_EQ(BoundVolume("data"), "fitting");
  AddVolume("a-large", "10Gi");
  AddVolume("medium", "4096Mi");
  Pass(1);
  AddClaim("later");
  AddClaim("third");
  Pass(3);
  EXPECT_EQ(BoundVolume("later"), "taken");
  EXPECT_EQ(BoundVolume("third"), "medium");
  EXPECT_EQ(VolumePhase("small"), "Available");

  Remove(PersistentVolumeClaims(), "data");
  Remove(PersistentVolumes(), "medium");
  Pass(3);
  EXPECT_EQ(VolumePhase("fitting"), "Released");
  EXPECT_EQ(BoundVolume("third"), "medium");  // the claim protects it
  Remove(PersistentVolumeClaims(), "third");
  Pass(3);
  EXPECT_FALSE(Exists(PersistentVolumes(), "medium"));
}

TEST_F(SimulatedVolumesTest, DoesNotProvisionForClaimsThatWantAnExistingVolume) {
  Create(StorageClasses(), "local", R"({"provisioner":"kubernetes.io/no-provisioner"})");
  Create(StorageClasses(), "own",
         R"({"metadata":{"annotations":{"pintle.dev/simulated":"false"}}})");
  AddClaim("no-class", R"({"spec":{"storageClassName":""}})");
  AddClaim("local", R"({"spec":{"storageClassName":"local"}})");
  AddClaim("own", R"({"spec":{"storageClassName":"own"}})");
  AddClaim("named", R"({"spec":{"storageClassName":"a","volumeName":"v"}})");
  AddClaim("selects", R"({"spec":{"storageClassName":"b","selector":{"matchLabels":{"x":"y"}}}})");
  Pass(5);
  EXPECT_TRUE(server_.All(PersistentVolumes()).empty());
  AddVolume("v", "2Gi", R"({"spec":{"storageClassName":"a"}})");
  AddVolume("unlabeled", "2Gi", R"({"spec":{"storageClassName":"b"}})");
  AddVolume("x", "9Gi", R"({"metadata":{"labels":{"x":"y"}},"spec":{"storageClassName":"b"}})");
  Pass(3);
  EXPECT_EQ(BoundVolume("named"), "v");
  EXPECT_EQ(BoundVolume("selects"), "x");
}

TEST_F(SimulatedVolumesTest, FollowsTheClassBindingModeAndReclaimPolicy) {
  Create(StorageClasses(), "late",
         R"({"volumeBindingMode":"WaitForFirstConsumer","reclaimPolicy":"Retain"})");
  AddClaim("data", R"({"spec":{"storageClassName":"late"}})");
  Pass(5);
  EXPECT_EQ(BoundVolume("data"), "");
  AddPod("data");
  Pass(5);
  EXPECT_TRUE(IsReady(Get(Pods(), "pod")));
  const std::string volume = BoundVolume("data");
  Remove(Pods(), "pod");
  Remove(PersistentVolumeClaims(), "data");
  Pass(5);
  EXPECT_EQ(VolumePhase(volume), "Released");
}

TEST_F(SimulatedVolumesTest, BindsNothingWhileThereIsARealNode) {
  Create(Nodes(), "real");
  Pass(1);
  AddVolume("v", "2Gi");
  AddClaim("one");
  AddClaim("two", R"({"spec":{"storageClassName":"fast"}})");
  Pass(5);
  EXPECT_EQ(BoundVolume("one"), "");
  EXPECT_EQ(server_.All(PersistentVolumes()).size(), 1);
  Remove(Nodes(), "real");
  Pass(5);
  EXPECT_EQ(BoundVolume("one"), "v");
  EXPECT_NE(BoundVolume("two"), "");
}

TEST_F(SimulatedVolumesTest, DoesNotReleaseAVolumeWhoseClaimIsOnlyMissingFromTheCache) {
  server_.Hold(PersistentVolumeClaims().Id());
  AddClaim("data");
  const std::string uid(Uid(Get(PersistentVolumeClaims(), "data")));
  AddVolume("v", "2Gi",
            R"({"spec":{"claimRef":{"namespace":"default","name":"data","uid":")" + uid + "\"}}}");
  Pass(3);
  EXPECT_NE(VolumePhase("v"), "Released");
  server_.Release();
  Pass(3);
  EXPECT_EQ(BoundVolume("data"), "v");

  Merge(PersistentVolumes(), "v", {{"metadata", {{"finalizers", nullptr}}}});
  Remove(PersistentVolumes(), "v");
  Pass(3);
  EXPECT_EQ(Str(Get(PersistentVolumeClaims(), "data"), "status.phase"), "Lost");
}

TEST_F(SimulatedVolumesTest, FreesAVolumeThatLostTheRaceForAClaim) {
  AddClaim("data");
  Pass(3);
  const std::string uid(Uid(Get(PersistentVolumeClaims(), "data")));
  AddVolume("loser", "2Gi",
            R"({"metadata":{"annotations":{"pv.kubernetes.io/bound-by-controller":"yes"}},
                "spec":{"claimRef":{"namespace":"default","name":"data","uid":")" +
                uid + "\"}}}");
  Pass(3);
  EXPECT_EQ(VolumePhase("loser"), "Available");
  EXPECT_TRUE(At(Get(PersistentVolumes(), "loser"), "spec.claimRef").is_null());
}

TEST_F(SimulatedVolumesTest, TwoProcessesGiveEachClaimOneVolume) {
  EndpointSet endpoints(3);
  Manager second(v_.loop, server_, endpoints, WithNode("other-"));
  second.Start();
  for (int i = 0; i < 5; ++i) AddVolume("v" + std::to_string(i), "2Gi");
  for (int i = 0; i < 12; ++i) AddClaim("c" + std::to_string(i));
  Pass(30);
  std::set<std::string> bound;
  for (int i = 0; i < 12; ++i) bound.insert(BoundVolume("c" + std::to_string(i)));
  EXPECT_FALSE(bound.contains(""));
  EXPECT_EQ(bound.size(), 12);
  EXPECT_EQ(server_.All(PersistentVolumes()).size(), 12);
}

}  // namespace
}  // namespace pintle::client::controllers

// What an undo says and does about the storage of a deleted volume.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/server/undo/undo_fixture.h"

namespace pintle::server::undo {
namespace {

constexpr char kDataClaim[] = "shop/PersistentVolumeClaim/data";
constexpr char kDisk[] = "PersistentVolume/disk";

class VolumeTest : public UndoTest {
 protected:
  VolumeTest() {
    cluster_.Create(kDataClaim, R"({"spec": {"volumeName": "disk"}})");
    cluster_.Create(
        kDisk, StrCat(R"({"metadata": {"annotations": {"pv.kubernetes.io/provisioned-by": "csi"}},
        "status": {"phase": "Bound"}, "spec": {"persistentVolumeReclaimPolicy": "Delete",
        "claimRef": {"namespace": "shop", "name": "data", "uid": ")",
                      cluster_.Field(kDataClaim, "metadata.uid"), "\"}}}"));
    since_ = Since();
  }

  void Release() {
    cluster_.As("system:kube-controller-manager");
    cluster_.Patch(kDisk, R"({"status": {"phase": "Released"}})");
  }
  // Bob deletes the volume and then its claim. `remover` ends the deletion after the release.
  void DeleteVolumeFirst(std::string_view finalizer, std::string_view remover) {
    cluster_.Patch(kDisk, StrCat(R"({"metadata": {"finalizers": [")", finalizer, R"("]}})"));
    DeleteAs("bob", kDisk);
    cluster_.Delete(kDataClaim);
    Release();
    cluster_.As(remover);
    cluster_.Patch(kDisk, R"({"metadata": {"finalizers": null}})");
  }
  bool HasItsVolume() {
    return cluster_.Has(kDisk) && cluster_.Field(kDataClaim, "spec.volumeName") == "disk";
  }

  std::string since_;
};

TEST_F(VolumeTest, ReturnsIfItsKeyWasDeletedWithTheClaim) {
  cluster_.AsEtcdClient("bob");
  cluster_.DeleteKeys("/registry/persistentvolume");
  EXPECT_THAT(
      Succeeds("--by=bob" + since_),
      testing::AllOf(HasSubstr("Done"), Not(ContainsRegex("reclaim|unknown|cannot return"))));
  EXPECT_TRUE(HasItsVolume());
  EXPECT_EQ(cluster_.Field(kDisk, "spec.claimRef.uid"), "null");
}

TEST_F(VolumeTest, ReturnsWithItsNamedClaimIfItWasRemovedWhileBound) {
  cluster_.As("bob");
  cluster_.Delete(kDataClaim);
  cluster_.Delete(kDisk);
  Succeeds("pvc/data -n=shop");
  EXPECT_TRUE(HasItsVolume());
}

TEST_F(VolumeTest, IsBoundAgainToAClaimThatHasOutlivedIt) {
  DeleteAs("bob", kDisk);
  EXPECT_THAT(Succeeds("pv/disk"), Not(HasSubstr("may be gone")));
  EXPECT_EQ(cluster_.Field(kDisk, "spec.claimRef.uid"), cluster_.Field(kDataClaim, "metadata.uid"));
}

TEST_F(VolumeTest, StaysDeletedIfItsProvisionerHasReclaimedIt) {
  DeleteAs("bob", kDataClaim);
  Release();
  DeleteAs("system:serviceaccount:csi:provisioner", kDisk);
  EXPECT_THAT(Succeeds("--dry-run" + since_), Not(HasSubstr("PersistentVolume/disk")));
  EXPECT_THAT(Succeeds("--by=bob" + since_),
              HasSubstr("cannot return: its volume disk was deleted"));
  EXPECT_FALSE(cluster_.Has(kDisk));
  EXPECT_EQ(cluster_.Field(kDataClaim, "spec.volumeName"), "null");
}

TEST_F(VolumeTest, ReturnsIfItWasReleasedDuringADeletionThatNoProvisionerHeld) {
  DeleteVolumeFirst("kubernetes.io/pv-protection", "system:kube-controller-manager");
  EXPECT_THAT(Succeeds("--by=bob" + since_), Not(HasSubstr("reclaimed")));
  EXPECT_TRUE(HasItsVolume());
}

TEST_F(VolumeTest, IsCalledReclaimedIfItsProvisionerRemovedItsFinalizer) {
  DeleteVolumeFirst("external-provisioner.volume.kubernetes.io/finalizer",
                    "system:serviceaccount:csi:provisioner");
  EXPECT_THAT(Succeeds("--by=bob" + since_),
              HasSubstr("skip PersistentVolume/disk: its storage was reclaimed"));
}

TEST_F(VolumeTest, IsNotCalledReclaimedIfAPersonRemovedTheProvisionersFinalizer) {
  DeleteVolumeFirst("kubernetes.io/pv-controller", "bob");
  EXPECT_THAT(Succeeds("--by=bob" + since_), HasSubstr("its storage may have been reclaimed"));
  EXPECT_FALSE(cluster_.Has(kDisk));
}

TEST_F(VolumeTest, ReturnsOnlyByItsNameIfAnUnknownAuthorDeletedItAfterItsRelease) {
  DeleteAs("bob", kDataClaim);
  Release();
  const std::string without_claim = Since();
  DeleteAs("", kDisk);
  EXPECT_THAT(
      Fails("persistentvolumes" + without_claim),
      testing::AllOf(HasSubstr("may have been reclaimed"), HasSubstr("Not all is reversed")));
  EXPECT_THAT(Succeeds("-n=" + since_), HasSubstr("may have been reclaimed"));
  EXPECT_FALSE(cluster_.Has(kDisk));
  Succeeds("pv/disk");
  EXPECT_TRUE(cluster_.Has(kDisk));
}

TEST_F(VolumeTest, IsNotCalledReclaimedIfAPersonDeletedItAfterItsRelease) {
  DeleteAs("bob", kDataClaim);
  Release();
  DeleteAs("bob", kDisk);
  EXPECT_THAT(Succeeds("--by=bob" + since_), HasSubstr("its storage may have been reclaimed"));
  EXPECT_FALSE(cluster_.Has(kDisk));
}

TEST_F(VolumeTest, IsNotTakenForIntactBecauseABackupHasItBound) {
  const int64_t backup = cluster_.revision();
  DeleteAs("bob", kDataClaim);
  Release();
  cluster_.Delete(kDisk);
  EXPECT_THAT(Succeeds(StrCat("pvc/data -n=shop --backup=", backup)), HasSubstr("cannot return"));
  EXPECT_FALSE(cluster_.Has(kDisk));
}

}  // namespace
}  // namespace pintle::server::undo

// An unreadable object is never taken for an absent one, and does not hide the others.
#include "server/kube/selection/index_set.h"
#include "server/kube/storage/encryption/plaintext_guard.h"
#include "tests/unit/server/kube/authorization/rbac_harness.h"
#include "tests/unit/watch/damaged_records.h"

namespace pintle::server::kube::testing {
namespace {

class FaceDamageTest : public RbacTest {
 protected:
  // Of the last write. The compaction makes the API server load what it follows again.
  void Damage() {
    const kv::Revision revision{member_.loop.revision(), 0};
    member_.loop.MoveTo(backend_);
    backend_->unreadable.insert(revision);
    for (int i = 0; i < 2; ++i) member_.loop.Put("other", "");
    member_.loop.Compact(member_.loop.revision());
    member_.hub().Reset(member_.loop.revision());
  }

  const std::shared_ptr<watch::testing::DamagedRecords> backend_ =
      std::make_shared<watch::testing::DamagedRecords>();
};

TEST_F(FaceDamageTest, BindingIsNoDenial) {
  for (const char* user : {"carol", "bob"})
    Allow(user, "", Json::array({Rule({"*"}, {""}, {"configmaps"})}));
  Damage();
  Must(503, "GET", kMaps, nullptr, As("bob"));
  Must(200, "GET", kMaps, nullptr, As("carol"));
  Must(200, "GET", "/apis", nullptr, As("carol"));
  backend_->unreadable.clear();
  Must(200, "GET", kMaps, nullptr, As("bob"));
  Must(403, "GET", kPods, nullptr, As("bob"));
}

TEST_F(FaceDamageTest, PlaintextGuardJudgesByTheReadableObjects) {
  const auto check = [this] {
    return PlaintextGuard().Check("/registry/secrets/a/new", [this] { return member_.view(); });
  };
  member_.loop.Put("/registry/secrets/a/bad", "{}");
  Damage();
  EXPECT_TRUE(absl::IsDataLoss(check()));
  member_.loop.Put("/registry/secrets/a/good", "{}");
  EXPECT_EQ(check(), absl::OkStatus());
  member_.loop.Put("/registry/secrets/a/good", "k8s:enc:aescbc:v1:key:x");
  EXPECT_TRUE(absl::IsFailedPrecondition(check()));
}

TEST_F(FaceDamageTest, PageAroundDamageKeepsItsLimitOfBytes) {
  for (const char* key : {"k5", "k4", "k3", "k2", "k1"})
    member_.loop.Put(key, std::string(10'000, 'v'));
  Damage();
  const StoreView view = StoreView(member_.view(), nullptr).WithMissingKeys();
  const auto page = view.Range({.range = {"k", "l"}, .skip_count = true, .max_bytes = 15'000});
  ASSERT_TRUE(page.ok());
  EXPECT_LE(page->kvs.size(), 3U);
  EXPECT_TRUE(page->more);
}

TEST_F(FaceDamageTest, IndexOfALargeCollectionGetsPastDamagedHistory) {
  for (int i = 0; i < 5000; ++i) member_.loop.Put("/registry/pods/a/" + std::to_string(i), "{}");
  member_.loop.MoveTo(backend_);
  backend_->unreadable.insert({member_.loop.revision() - 4990, 0});
  Store store(member_, nullptr);
  IndexSet indexes(store);
  for (const bool is_second : {false, true}) {
    const auto index = indexes.Of(*FindResource("", "v1", "pods"));
    index->BlockUntil(member_.loop.revision());
    EXPECT_EQ(index->status().ok(), is_second);
  }
}

TEST_F(FaceDamageTest, CrdIsNotMissingFromDiscovery) {
  Allow("bob", "", Json::array({Rule({"*"}, {"*"}, {"*"})}));
  PutValue("/registry/apiextensions.k8s.io/customresourcedefinitions/boxes.example.com", "{}");
  Damage();
  Must(503, "GET", "/apis/example.com/v1/boxes", nullptr, As("bob"));
  Must(503, "GET", "/apis", nullptr, As("bob"));
  Must(200, "GET", kMaps, nullptr, As("bob"));
  backend_->unreadable.clear();
  Must(200, "GET", "/apis", nullptr, As("bob"));
}

TEST_F(FaceDamageTest, ObjectFailsReadsAndItsDeletionForcesARelist) {
  Allow("bob", "", Json::array({Rule({"*"}, {"*"}, {"*"})}));
  Must(201, "POST", kMaps, ConfigMap("m"), As("bob"));
  Damage();
  const std::string maps = kMaps;
  for (const char* rest : {"/m", "", "?labelSelector=!a"})
    Must(500, "GET", maps + rest, nullptr, As("bob"));
  const std::string from =
      maps + "?watch=1&resourceVersion=" + std::to_string(member_.loop.revision());
  const auto watches = {Watch(from, As("bob")), Watch(from + "&labelSelector=!a", As("bob"))};
  Must(200, "DELETE", maps + "/m", {{"ignoreStoreReadErrorWithClusterBreakingPotential", true}},
       As("bob"));
  for (const auto& watch : watches) EXPECT_EQ(watch->TakeFrames().at(0)["object"]["code"], 410);
  Must(200, "GET", maps, nullptr, As("bob"));
}

}  // namespace
}  // namespace pintle::server::kube::testing

// An unreadable object is never taken for an absent one, and does not hide the others.
#include "tests/kube/authorization/rbac_harness.h"
#include "tests/watch/damaged_records.h"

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

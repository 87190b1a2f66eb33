// A deletion of many objects in one revision, as through the etcd port or by a lease.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

class LargeRevisionTest : public FaceTest {
 protected:
  static constexpr size_t kObjects = 40;

  // Returns a watch whose client has not read anything yet.
  std::shared_ptr<Exchange> DeleteUnderWatch(const std::string& query) {
    Json last;
    for (size_t i = 0; i < kObjects; ++i)
      last = Must(201, "POST", kMaps,
                  ConfigMap("m" + std::to_string(i), {{"k", std::string(40'000, 'v')}}));
    auto watch = Watch(kMaps + ("?watch=1&resourceVersion=" + Version(last)) + query);
    watch->hold_unsent = true;
    member_.loop.Delete("/registry/configmaps/default/m", "/registry/configmaps/default/n");
    executor_.Run();
    return watch;
  }
};

TEST_F(LargeRevisionTest, LeavesAsFastAsTheClientReads) {
  for (const char* query : {"", "&labelSelector=!a"}) {
    const auto watch = DeleteUnderWatch(query);
    Must(201, "POST", kMaps, ConfigMap("m"));
    member_.loop.Delete("/registry/configmaps/default/m");
    for (; watch->unsent_bytes() > 0; executor_.Run()) {
      EXPECT_LT(watch->unsent_bytes(), 400'000U);
      watch->Drain();
    }
    const std::vector<Json> frames = watch->TakeFrames();
    ASSERT_EQ(frames.size(), kObjects + 2) << query;
    EXPECT_EQ(frames[kObjects]["type"], "ADDED");
  }
}

TEST_F(LargeRevisionTest, ForcesARelistWhenTheWatchEndsInsideIt) {
  const auto watch = DeleteUnderWatch("&timeoutSeconds=1");
  executor_.Advance(absl::Seconds(1));
  ASSERT_TRUE(watch->finished());
  EXPECT_EQ(watch->TakeFrames().back()["object"]["code"], 410);
}

TEST_F(LargeRevisionTest, ForcesARelistOnlyWhenTheServerStopsInsideIt) {
  for (const bool inside : {true, false}) {
    const auto watch = DeleteUnderWatch("");
    for (; !inside && watch->unsent_bytes() > 0; executor_.Run()) watch->Drain();
    watch->shut_down();
    ASSERT_TRUE(watch->finished());
    EXPECT_EQ(watch->TakeFrames().back()["object"]["code"] == 410, inside);
  }
}

TEST_F(LargeRevisionTest, ForcesARelistWhenALaterEventOfASmallRevisionFails) {
  member_.loop.Put("/registry/configmaps/default/m2", "undecodable");
  const Json last = Must(201, "POST", kMaps, ConfigMap("m1"));
  const auto watch = Watch(kMaps + ("?watch=1&resourceVersion=" + Version(last)));
  member_.loop.Delete("/registry/configmaps/default/m", "/registry/configmaps/default/n");
  executor_.Run();
  std::vector<Json> frames = watch->TakeFrames();
  ASSERT_EQ(frames.size(), 2U);
  EXPECT_EQ(frames[1]["object"]["code"], 410);
}

}  // namespace
}  // namespace pintle::server::kube::testing

// Requests that wait for a member that is behind.
#include "tests/unit/server/kube/authorization/rbac_harness.h"

namespace pintle::server::kube::testing {
namespace {

class RecheckTest : public RbacTest {
 protected:
  void SetUp() override {
    RbacTest::SetUp();
    Allow("bob", "", Json::array({Rule({"*"}, {""}, {"configmaps"})}));
    Must(201, "POST", kMaps, ConfigMap("m"), As("bob"));
  }

  // The status of bob's request, if the member learns during its wait that he has lost his role.
  int RevokedDuring(const std::string& method, const std::string& target, const Json& body,
                    absl::Duration wait) {
    member_.hold_reads = true;
    const auto exchange = Begin(method, target, body.is_null() ? "" : body.dump(), As("bob"));
    streams_.push_back(exchange);
    executor_.Run();
    EXPECT_EQ(exchange->status(), 0) << method << " " << target;
    now_ += wait;
    EXPECT_TRUE(
        member_.loop
            .Try(kv::DeleteRangeRequest{.range = {"/registry/clusterrolebindings/of-bob", ""}})
            .ok());
    member_.CatchUp();
    executor_.Run();
    Bind("", "of-bob", "ClusterRole", "of-bob", Subject("User", "bob"));
    return exchange->status();
  }
};

TEST_F(RecheckTest, ASlowReadIsAuthorizedAgain) {
  const std::string maps = kMaps;
  for (const std::string& target : {maps, maps + "/m", maps + "?watch=1"})
    EXPECT_EQ(RevokedDuring("GET", target, nullptr, absl::Seconds(1)), 403) << target;
  EXPECT_EQ(RevokedDuring("DELETE", maps, nullptr, absl::Seconds(1)), 403);
}

TEST_F(RecheckTest, AReviewThatHasWaitedIsAuthorizedAgain) {
  const char* reviews = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
  Bind("", "carol-reviews", "ClusterRole", "system:auth-delegator", Subject("User", "carol"));
  const Json review = {
      {"spec", {{"user", "nobody"}, {"nonResourceAttributes", {{"path", "/x"}, {"verb", "get"}}}}}};
  member_.hold_reads = true;
  const auto exchange = Begin("POST", reviews, review.dump(), As("carol"));
  executor_.Run();
  ASSERT_EQ(exchange->status(), 0);
  now_ += absl::Seconds(1);
  ASSERT_TRUE(
      member_.loop
          .Try(kv::DeleteRangeRequest{.range = {"/registry/clusterrolebindings/carol-reviews", ""}})
          .ok());
  member_.CatchUp();
  executor_.Run();
  EXPECT_EQ(exchange->status(), 403);
}

TEST_F(RecheckTest, AMemberThatIsNotInStepConfirmsEvenAQuickRequest) {
  member_.is_in_step = false;
  EXPECT_EQ(RevokedDuring("GET", kMaps, nullptr, absl::ZeroDuration()), 403);
  member_.is_in_step = false;
  EXPECT_EQ(RevokedDuring("POST", kMaps, ConfigMap("late"), absl::ZeroDuration()), 403);
}

TEST_F(RecheckTest, AMemberThatIsCatchingUpAuthorizesOnlyAfterwards) {
  member_.lifecycle_state = replica::MemberState::kCatchingUp;
  const std::string local = std::string(kMaps) + "?resourceVersion=0";
  EXPECT_EQ(RevokedDuring("GET", local, nullptr, absl::ZeroDuration()), 403);
}

}  // namespace
}  // namespace pintle::server::kube::testing

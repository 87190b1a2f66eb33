// Who asks, and what they may, at a façade that serves everybody.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kAccessReviews[] = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

TEST_F(FaceTest, WithoutAccessControlEverybodyMayDoEverything) {
  const Json wanted = {{"verb", "delete"}, {"resource", "nodes"}};
  const Json review =
      Must(201, "POST", kAccessReviews, {{"spec", {{"resourceAttributes", wanted}}}});
  EXPECT_EQ(review["kind"], "SelfSubjectAccessReview");
  EXPECT_EQ(review["status"]["allowed"], true);
  const Json rules = Must(201, "POST", "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews",
                          {{"spec", {{"namespace", "default"}}}});
  EXPECT_EQ(rules["status"]["resourceRules"][0]["resources"][0], "*");
  EXPECT_EQ(rules["status"]["nonResourceRules"][0]["nonResourceURLs"][0], "*");
  EXPECT_EQ(rules["status"]["incomplete"], false);
}

TEST_F(FaceTest, AnAccessReviewAsksForOneThing) {
  const Json resource = {{"verb", "get"}, {"resource", "pods"}};
  const Json path = {{"verb", "get"}, {"path", "/version"}};
  Must(422, "POST", kAccessReviews, {{"spec", Json::object()}});
  Must(422, "POST", kAccessReviews,
       {{"spec", {{"resourceAttributes", resource}, {"nonResourceAttributes", path}}}});
  Must(201, "POST", kAccessReviews, {{"spec", {{"nonResourceAttributes", path}}}});
  const char* others = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
  Must(422, "POST", others, {{"spec", {{"resourceAttributes", resource}}}});
  Must(201, "POST", others, {{"spec", {{"resourceAttributes", resource}, {"user", "jane"}}}});
  const std::string local = "/apis/authorization.k8s.io/v1/namespaces/a/localsubjectaccessreviews";
  Must(422, "POST", local, {{"spec", {{"resourceAttributes", resource}, {"user", "jane"}}}});
}

TEST_F(FaceTest, WhoShowsNothingIsAnonymous) {
  const Json review =
      Must(201, "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", Json::object());
  EXPECT_EQ(review["status"]["userInfo"]["username"], "system:anonymous");
  EXPECT_EQ(review["status"]["userInfo"]["groups"], Json::array({"system:unauthenticated"}));
  const Json token = Must(201, "POST", "/apis/authentication.k8s.io/v1/tokenreviews",
                          {{"spec", {{"token", "x"}}}});
  EXPECT_EQ(token["status"], Json({{"authenticated", false}, {"error", "invalid bearer token"}}));
}

// One spelling, one thing: what is decided on is what is done.
TEST_F(FaceTest, AnEscapedSlashIsNoPartOfAName) {
  Must(200, "GET", "/api/v1/namespaces/default%2Fconfigmaps");
  Must(404, "GET", "/api/v1/namespaces/default%2Fsecrets/configmaps/x");
  Must(404, "GET", "/api/v1/namespaces/default/configmaps/..%2Fx");
  Must(404, "GET", "/api/v1/namespaces/%2e%2e/configmaps/x");
}

}  // namespace
}  // namespace pintle::server::kube::testing

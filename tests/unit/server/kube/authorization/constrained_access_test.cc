// Permissions that are narrower than a verb on a resource: constrained impersonation, and the parts
// of a ResourceClaim's status.
#include "tests/unit/server/kube/authorization/rbac_harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

class ConstrainedAccessTest : public RbacTest {
 protected:
  static HeaderList Proxy(const std::string& user, const std::string& group = "") {
    HeaderList headers = As("proxy");
    headers.emplace_back("impersonate-user", user);
    if (!group.empty()) headers.emplace_back("impersonate-group", group);
    return headers;
  }
};

TEST_F(ConstrainedAccessTest, ImpersonationNeedsTheIdentityAndTheAction) {
  for (const char* user : {"jane", "joe"})
    Allow(user, "", Json::array({Rule({"*"}, {""}, {"pods", "configmaps"})}));
  Allow("proxy", "",
        {Rule({"impersonate:user-info"}, {"authentication.k8s.io"}, {"users"}, {"jane"}),
         Rule({"impersonate:user-info"}, {"authentication.k8s.io"}, {"groups"})});
  Must(403, "GET", kPods, nullptr, Proxy("jane"));
  Allow("proxy", "default", Json::array({Rule({"impersonate-on:user-info:list"}, {""}, {"pods"})}));
  Must(200, "GET", kPods, nullptr, Proxy("jane"));
  Must(200, "GET", kPods, nullptr, Proxy("jane", "devs"));
  Must(403, "GET", kPods, nullptr, Proxy("jane", "system:masters"));
  Must(403, "GET", kPods, nullptr, Proxy("joe"));
  Must(403, "GET", kMaps, nullptr, Proxy("jane"));
  Must(403, "GET", "/api/v1/pods", nullptr, Proxy("jane"));
  Must(403, "GET", std::string(kPods) + "?watch=true", nullptr, Proxy("jane"));
  Must(403, "POST", kPods, Pod("p"), Proxy("jane"));
}

TEST_F(ConstrainedAccessTest, EachKindOfIdentityHasItsOwnMode) {
  constexpr char kReviews[] = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
  Allow("proxy", "",
        Json::array({Rule({"impersonate:user-info", "impersonate-on:user-info:create",
                           "impersonate:associated-node", "impersonate-on:associated-node:create"},
                          {"*"}, {"*"})}));
  Must(201, "POST", kReviews, Json::object(), Proxy("jane"));
  Must(403, "POST", kReviews, Json::object(), Proxy("system:serviceaccount:default:default"));
  Must(403, "POST", kReviews, Json::object(), Proxy("system:node:n1"));
  MakeRole("", "nodes",
           Json::array({Rule({"impersonate:arbitrary-node", "impersonate-on:arbitrary-node:create"},
                             {"*"}, {"*"})}));
  Bind("", "nodes", "ClusterRole", "nodes", Subject("User", "proxy"));
  EXPECT_EQ(Must(201, "POST", kReviews, Json::object(),
                 Proxy("system:node:n1"))["status"]["userInfo"]["groups"],
            Json::array({"system:nodes", "system:authenticated"}));
  Must(403, "POST", kReviews, Json::object(), Proxy("system:node:n1", "devs"));
}

TEST_F(ConstrainedAccessTest, AKindThatDoesNotExistIsAuthorizedAsAResource) {
  constexpr char kThing[] = "/apis/absent.example.com/v1/namespaces/default/things/a";
  Allow("jane", "default", Json::array({Rule({"delete"}, {"absent.example.com"}, {"things"})}));
  Must(404, "DELETE", kThing, nullptr, As("jane"));
  EXPECT_THAT(Refusal("GET", kThing, nullptr, As("jane")),
              HasSubstr("cannot get resource \"things\""));
}

TEST_F(ConstrainedAccessTest, PartsOfAClaimsStatusHaveTheirOwnPermissions) {
  const std::string claims = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims";
  Must(201, "POST", claims, Json::parse(R"({"metadata":{"name":"c"},"spec":{"devices":{
      "requests":[{"name":"r","exactly":{"deviceClassName":"gpu"}}]}}})"),
       Admin());
  const Json status = Rule({"patch"}, {"resource.k8s.io"}, {"resourceclaims/status"});
  Allow("scheduler", "",
        {status, Rule({"patch"}, {"resource.k8s.io"}, {"resourceclaims/binding"})});
  Allow("driver", "",
        {status, Rule({"arbitrary-node:patch"}, {"resource.k8s.io"}, {"resourceclaims/driver"},
                      {"a.example.com"})});
  const auto patch = [&](int code, const char* user, const Json& sent) {
    HeaderList headers = As(user);
    headers.emplace_back("content-type", "application/merge-patch+json");
    return Must(code, "PATCH", claims + "/c/status", {{"status", sent}}, headers)
        .value("message", "");
  };
  const Json allocation = Json::parse(R"({"allocation":{"devices":{"results":[
      {"request":"r","driver":"a.example.com","pool":"p","device":"d"},
      {"request":"r","driver":"b.example.com","pool":"p","device":"d"}]}}})");
  EXPECT_THAT(patch(422, "driver", allocation), HasSubstr("resourceclaims/binding"));
  patch(200, "scheduler", allocation);
  const auto device = [](const char* driver) -> Json {
    return {{"devices", Json::array({{{"driver", driver}, {"pool", "p"}, {"device", "d"}}})}};
  };
  EXPECT_THAT(patch(422, "driver", device("b.example.com")), HasSubstr("resourceclaims/driver"));
  patch(422, "scheduler", device("a.example.com"));
  patch(200, "driver", device("a.example.com"));
}

}  // namespace
}  // namespace pintle::server::kube::testing

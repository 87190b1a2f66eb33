// The roles and bindings that every cluster has: that they are there, stay there, and suffice.
#include "server/kube/authorization/default_policy.h"

#include <map>
#include <set>

#include "object/text.h"
#include "tests/unit/server/kube/authorization/rbac_harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

class PolicyTest : public RbacTest {
 protected:
  void LookAgain() {
    for (int i = 0; i < 3; ++i) executor_.Advance(absl::Seconds(5));
  }
  Json Get(const std::string& plural, const std::string& name) {
    return Must(200, "GET", In("", plural) + "/" + name, nullptr, Admin());
  }
  void Change(const std::string& path, const Json& patch) {
    Must(200, "PATCH", path, patch,
         {{"x-user", "admin"},
          {"x-groups", "system:masters"},
          {"content-type", "application/merge-patch+json"}});
  }
};

TEST(DefaultPolicy, IsSound) {
  std::map<std::string, int> kinds;
  std::set<std::string> names;
  for (const PolicyObject& each : DefaultPolicy()) {
    const std::string name = each.object["metadata"]["name"];
    EXPECT_TRUE(names.insert(each.row->kind + each.name_space + "/" + name).second) << name;
    ++kinds[each.row->kind];
    FieldErrors errors;
    each.row->validate(each.object, nullptr, errors);
    EXPECT_TRUE(errors.empty()) << each.object << errors.front().field << errors.front().message;
    if (each.object.contains("roleRef")) {
      const std::string role = each.object["roleRef"]["name"];
      const std::string kind = each.object["roleRef"]["kind"];
      EXPECT_THAT(names, Contains(kind + each.name_space + "/" + role)) << name;
    }
  }
  EXPECT_EQ(kinds["Role"], 7);
  EXPECT_EQ(kinds["RoleBinding"], 7);
  EXPECT_EQ(kinds["ClusterRole"], 75);
}

TEST_F(PolicyTest, EveryClusterHasIt) {
  EXPECT_EQ(Must(200, "GET", "/readyz").is_null(), false);
  const Json role = Get("clusterroles", "system:kube-scheduler");
  EXPECT_EQ(role["metadata"]["labels"]["kubernetes.io/bootstrapping"], "rbac-defaults");
  EXPECT_EQ(role["metadata"]["annotations"]["rbac.authorization.kubernetes.io/autoupdate"], "true");
  EXPECT_THAT(role["rules"], Contains(Rule({"create"}, {""}, {"bindings", "pods/binding"})));
  const Json binding = Get("clusterrolebindings", "system:controller:job-controller");
  EXPECT_EQ(binding["subjects"][0]["name"], "job-controller");
  EXPECT_EQ(binding["subjects"][0]["namespace"], "kube-system");
  Must(200, "GET", In("kube-public", "roles/system:controller:bootstrap-signer"), nullptr, Admin());
  // What a role is made of is written into it.
  EXPECT_THAT(Get("clusterroles", "view")["rules"],
              Contains(Rule({"get", "list", "watch"}, {""}, {"namespaces"})));
  EXPECT_THAT(Get("clusterroles", "admin")["rules"],
              Contains(Rule({"get", "list", "watch"}, {""}, {"namespaces"})));
}

// The first who is refused finds it complete.
TEST_F(PolicyTest, IsThereBeforeAnybodyIsRefused) {
  Must(200, "GET", "/version");
  Must(403, "GET", "/api");
  Must(200, "GET", "/api", nullptr, As("jane"));
  Must(200, "GET", "/apis/apps/v1", nullptr, As("jane"));
}

TEST_F(PolicyTest, WhatIsMissingComesBack) {
  Must(200, "GET", "/readyz");
  face_->KeepUp(executor_);
  const std::string scheduler = In("", "clusterroles/system:kube-scheduler");
  const std::string signer = In("kube-system", "rolebindings/system:controller:bootstrap-signer");
  const std::string discovery = In("", "clusterrolebindings/system:discovery");
  const Json own_rule = Rule({"get"}, {"x.example.com"}, {"widgets"});
  Change(scheduler, {{"rules", Json::array({own_rule})}, {"metadata", {{"labels", nullptr}}}});
  Change(discovery, {{"subjects", Json::array({Subject("User", "jane")})}});
  Must(200, "DELETE", signer, nullptr, Admin());
  LookAgain();
  const Json role = Must(200, "GET", scheduler, nullptr, Admin());
  EXPECT_EQ(role["rules"][0], own_rule) << "what was added stays";
  EXPECT_GT(role["rules"].size(), 20u);
  EXPECT_EQ(role["metadata"]["labels"]["kubernetes.io/bootstrapping"], "rbac-defaults");
  EXPECT_EQ(Must(200, "GET", discovery, nullptr, Admin())["subjects"].size(), 2u);
  Must(200, "GET", signer, nullptr, Admin());
  const int64_t revision = member_.loop.revision();
  LookAgain();
  EXPECT_EQ(member_.loop.revision(), revision) << "written although nothing has changed";
}

TEST_F(PolicyTest, ABindingLeadsBackToItsRole) {
  Must(200, "GET", "/readyz");
  const std::string path = In("", "clusterrolebindings/system:discovery");
  Must(200, "DELETE", path, nullptr, Admin());
  Bind("", "system:discovery", "ClusterRole", "view", Subject("User", "jane"));
  face_->KeepUp(executor_);
  LookAgain();
  EXPECT_EQ(Must(200, "GET", path, nullptr, Admin())["roleRef"]["name"], "system:discovery");
}

TEST_F(PolicyTest, WhoOptsOutIsLeftAlone) {
  Must(200, "GET", "/readyz");
  face_->KeepUp(executor_);
  const std::string path = In("", "clusterroles/system:kube-dns");
  const Json annotations = {{"rbac.authorization.kubernetes.io/autoupdate", "false"}};
  Change(path, {{"rules", Json::array()}, {"metadata", {{"annotations", annotations}}}});
  LookAgain();
  EXPECT_TRUE(Must(200, "GET", path, nullptr, Admin())["rules"].empty());
}

// Roles of others follow theirs in the store, too, for who reads them there.
TEST_F(PolicyTest, RolesMadeOfOthersAreWritten) {
  Must(200, "GET", "/readyz");
  face_->KeepUp(executor_);
  const Json rule = Rule({"get"}, {"x.example.com"}, {"widgets"});
  const Json labels = {{"rbac.authorization.k8s.io/aggregate-to-view", "true"}};
  Must(201, "POST", In("", "clusterroles"),
       {{"metadata", {{"name", "widgets"}, {"labels", labels}}}, {"rules", Json::array({rule})}},
       Admin());
  LookAgain();
  EXPECT_THAT(Get("clusterroles", "admin")["rules"], Contains(rule));
  Must(200, "DELETE", In("", "clusterroles/widgets"), nullptr, Admin());
  LookAgain();
  EXPECT_THAT(Get("clusterroles", "admin")["rules"], ::testing::Not(Contains(rule)));
}

// `pintle controllers` come as one user and do all of this.
TEST_F(PolicyTest, SufficesForOurControllers) {
  struct Need {
    const char* group;
    const char* resource;
    const char* subresource;
    std::vector<const char*> verbs;
  };
  for (const Need& need : std::initializer_list<Need>{
           {"", "pods", "", {"list", "watch", "create", "patch", "delete"}},
           {"", "pods", "binding", {"create"}},
           {"", "pods", "status", {"patch"}},
           {"", "nodes", "", {"get", "list", "watch", "create", "patch", "delete"}},
           {"", "nodes", "status", {"update", "patch"}},
           {"", "namespaces", "status", {"patch"}},
           {"", "namespaces", "finalize", {"update"}},
           {"", "services", "", {"list", "watch"}},
           {"", "endpoints", "", {"create", "update", "delete"}},
           {"", "serviceaccounts", "", {"create"}},
           {"", "configmaps", "", {"create", "update", "deletecollection"}},
           {"", "events", "", {"create", "patch"}},
           {"apps", "deployments", "", {"list", "watch", "patch"}},
           {"apps", "deployments", "status", {"update"}},
           {"apps", "replicasets", "", {"get", "create", "update", "delete"}},
           {"apps", "replicasets", "status", {"update"}},
           {"apps", "statefulsets", "", {"list", "watch"}},
           {"discovery.k8s.io", "endpointslices", "", {"create", "update", "delete"}},
           {"policy", "poddisruptionbudgets", "status", {"update"}},
           {"coordination.k8s.io", "leases", "", {"get", "create", "update", "patch"}},
           {"x.example.com", "widgets", "", {"list", "watch", "patch", "deletecollection"}},
       }) {
    for (const char* verb : need.verbs) {
      const Json asked = {{"verb", verb},
                          {"group", need.group},
                          {"resource", need.resource},
                          {"subresource", need.subresource},
                          {"namespace", "kube-system"}};
      EXPECT_EQ(Review(As("system:kube-controller-manager"), asked)["allowed"], true) << asked;
    }
  }
}

}  // namespace
}  // namespace pintle::server::kube::testing

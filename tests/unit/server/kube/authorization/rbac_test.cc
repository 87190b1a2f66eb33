// Requests are checked by the roles and bindings in the store.
#include "object/model/codec/protobuf_objects.h"
#include "tests/unit/server/kube/authorization/rbac_harness.h"

namespace pintle::server::kube::testing {
namespace {

constexpr char kSecrets[] = "/api/v1/namespaces/default/secrets";

TEST_F(RbacTest, WhatNobodyAllowsIsForbidden) {
  const Json refused = Must(403, "GET", "/api/v1/namespaces/x/pods", nullptr, As("jane"));
  EXPECT_EQ(refused["message"],
            "pods is forbidden: User \"jane\" cannot list resource \"pods\" in API group \"\" in "
            "the namespace \"x\"");
  EXPECT_EQ(refused["reason"], "Forbidden");
  EXPECT_EQ(refused["details"], Json({{"kind", "pods"}}));
  EXPECT_EQ(Must(403, "GET", "/apis/apps/v1/deployments", nullptr, As("jane"))["message"],
            "deployments.apps is forbidden: User \"jane\" cannot list resource \"deployments\" in "
            "API group \"apps\" at the cluster scope");
  EXPECT_EQ(Must(403, "GET", "/metrics", nullptr, As("jane"))["message"],
            "forbidden: User \"jane\" cannot get path \"/metrics\"");
  EXPECT_EQ(Must(403, "GET", "/api/v1/nodes/n")["message"],
            "nodes \"n\" is forbidden: User \"system:anonymous\" cannot get resource \"nodes\" in "
            "API group \"\" at the cluster scope");
}

TEST_F(RbacTest, ARoleHoldsInItsNamespace) {
  Allow("jane", "default", Json::array({Rule({"get", "list"}, {""}, {"configmaps"})}));
  Must(200, "GET", kMaps, nullptr, As("jane"));
  Must(403, "GET", "/api/v1/namespaces/kube-system/configmaps", nullptr, As("jane"));
  Must(403, "GET", "/api/v1/configmaps", nullptr, As("jane"));
  Must(403, "POST", kMaps, ConfigMap("a"), As("jane"));
  Must(403, "GET", kMaps, nullptr, As("john"));
  Allow("all", "", Json::array({Rule({"list"}, {""}, {"configmaps"})}));
  Must(200, "GET", "/api/v1/configmaps", nullptr, As("all"));
  Must(200, "GET", kMaps, nullptr, As("all"));
  // A ClusterRole may be given within a namespace.
  Bind("kube-system", "there", "ClusterRole", "of-all", Subject("Group", "devs"));
  Must(200, "GET", "/api/v1/namespaces/kube-system/configmaps", nullptr, As("john", "ops,devs"));
  Must(403, "GET", kMaps, nullptr, As("john", "ops,devs"));
}

TEST_F(RbacTest, ReasonsNameBindingAndRole) {
  const Json list = {{"verb", "list"}, {"resource", "configmaps"}, {"namespace", "default"}};
  MakeRole("default", "reader", Json::array({Rule({"list"}, {""}, {"configmaps"})}));
  Bind("default", "b", "Role", "reader", Subject("ServiceAccount", "robot"));
  const Json of_role = Review(As("system:serviceaccount:default:robot"), list);
  EXPECT_EQ(of_role["allowed"], true);
  EXPECT_EQ(of_role["reason"],
            "RBAC: allowed by RoleBinding \"b/default\" of Role \"reader\" to ServiceAccount "
            "\"robot/default\"");
  MakeRole("", "all", Json::array({Rule({"*"}, {"*"}, {"*"})}));
  Bind("", "c", "ClusterRole", "all", Subject("Group", "ops"));
  EXPECT_EQ(Review(As("jane", "ops"), list)["reason"],
            "RBAC: allowed by ClusterRoleBinding \"c\" of ClusterRole \"all\" to Group \"ops\"");
  EXPECT_EQ(Review(As("jane"), list), Json({{"allowed", false}}));
}

TEST_F(RbacTest, AMissingRoleAllowsNothing) {
  Bind("default", "b", "Role", "gone", Subject("User", "jane"));
  EXPECT_EQ(Must(403, "GET", kMaps, nullptr, As("jane"))["message"],
            "configmaps is forbidden: User \"jane\" cannot list resource \"configmaps\" in API "
            "group \"\" in the namespace \"default\": RBAC: role.rbac.authorization.k8s.io "
            "\"gone\" not found");
  MakeRole("default", "gone", Json::array({Rule({"list"}, {""}, {"configmaps"})}));
  Must(200, "GET", kMaps, nullptr, As("jane"));
  Must(200, "DELETE", In("default", "roles/gone"), nullptr, Admin());
  Must(403, "GET", kMaps, nullptr, As("jane"));
}

TEST_F(RbacTest, ChangesCountAtOnce) {
  Allow("jane", "", Json::array({Rule({"list"}, {""}, {"configmaps"})}));
  Must(200, "GET", kMaps, nullptr, As("jane"));
  const Json other = {{"subjects", Json::array({Subject("User", "john")})}};
  Must(200, "PATCH", In("", "clusterrolebindings/of-jane"), other,
       {{"x-user", "admin"},
        {"x-groups", "system:masters"},
        {"content-type", "application/merge-patch+json"}});
  Must(403, "GET", kMaps, nullptr, As("jane"));
  Must(200, "GET", kMaps, nullptr, As("john"));
  Must(200, "DELETE", In("", "clusterrolebindings/of-jane"), nullptr, Admin());
  Must(403, "GET", kMaps, nullptr, As("john"));
}

// Who may see some objects may list and watch each of them by its name, and no others.
TEST_F(RbacTest, NamesMayBeListed) {
  Allow("jane", "default", Json::array({Rule({"get", "list", "watch"}, {""}, {"secrets"}, {"a"})}));
  const std::string by = std::string(kSecrets) + "?fieldSelector=";
  Must(404, "GET", std::string(kSecrets) + "/a", nullptr, As("jane"));
  Must(403, "GET", std::string(kSecrets) + "/b", nullptr, As("jane"));
  Must(403, "GET", kSecrets, nullptr, As("jane"));
  Must(200, "GET", by + "metadata.name%3Da", nullptr, As("jane"));
  Must(200, "GET", by + "metadata.name%3D%3Da,metadata.namespace%3Ddefault", nullptr, As("jane"));
  EXPECT_EQ(Watch(by + "metadata.name%3Da&watch=true", As("jane"))->status(), 200);
  Must(403, "GET", by + "metadata.name%3Db", nullptr, As("jane"));
  Must(403, "GET", by + "metadata.name!%3Da", nullptr, As("jane"));
  // The comma belongs to the namespace, so that every object matches.
  Must(403, "GET", by + "metadata.namespace!%3D%5C,metadata.name%3Da", nullptr, As("jane"));
}

TEST_F(RbacTest, RulesAreTold) {
  Allow("jane", "default", Json::array({Rule({"get"}, {""}, {"secrets"}, {"a"})}));
  const auto rules = [&](const HeaderList& who) {
    return Must(201, "POST", "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews",
                {{"spec", {{"namespace", "default"}}}}, who)["status"];
  };
  const Json of_jane = rules(As("jane"));
  EXPECT_THAT(of_jane["resourceRules"],
              ::testing::Contains(Rule({"get"}, {""}, {"secrets"}, {"a"})));
  EXPECT_FALSE(of_jane["nonResourceRules"].empty()) << "discovery is for everybody";
  EXPECT_EQ(rules(Admin())["resourceRules"], Json::array({Rule({"*"}, {"*"}, {"*"})}));
}

TEST_F(RbacTest, RolesAreMadeOfOthers) {
  const auto part = [](const std::string& name, const Json& rule) -> Json {
    return {{"metadata", {{"name", name}, {"labels", {{"joins", "sum"}}}}},
            {"rules", Json::array({rule})}};
  };
  const Json selector = {{"matchLabels", {{"joins", "sum"}}}};
  Must(201, "POST", In("", "clusterroles"),
       {{"metadata", {{"name", "sum"}, {"labels", {{"joins", "sum"}}}}},
        {"aggregationRule", {{"clusterRoleSelectors", Json::array({selector})}}}},
       Admin());
  Bind("", "b", "ClusterRole", "sum", Subject("User", "jane"));
  Must(403, "GET", kMaps, nullptr, As("jane"));
  Must(201, "POST", In("", "clusterroles"), part("p", Rule({"list"}, {""}, {"configmaps"})),
       Admin());
  Must(200, "GET", kMaps, nullptr, As("jane"));
  // `view` becomes a part of `edit`, and that one of `admin`.
  Bind("default", "b", "ClusterRole", "admin", Subject("User", "john"));
  Must(200, "GET", kMaps, nullptr, As("john"));
  Must(201, "POST", kMaps, ConfigMap("a"), As("john"));
  Must(200, "GET", In("default", "roles"), nullptr, As("john"));
  Must(403, "GET", "/api/v1/nodes", nullptr, As("john"));
  Must(200, "DELETE", In("", "clusterroles/p"), nullptr, Admin());
  Must(403, "GET", kMaps, nullptr, As("jane"));
}

TEST_F(RbacTest, ReadsWhatAKubeApiserverStored) {
  Must(200, "GET", "/readyz");
  Json role = {{"kind", "ClusterRole"},
               {"apiVersion", "rbac.authorization.k8s.io/v1"},
               {"metadata", {{"name", "r"}}},
               {"rules", Json::array({Rule({"list"}, {""}, {"configmaps"})})}};
  member_.loop.Put("/registry/clusterroles/r", *EncodeProtobuf(BuiltInSchema(), role));
  Bind("", "b", "ClusterRole", "r", Subject("User", "jane"));
  Must(200, "GET", kMaps, nullptr, As("jane"));
}

// This member has not applied yet what gives the right; its refusal waits for what the others have.
TEST_F(RbacTest, ARightGivenElsewhereCounts) {
  Must(200, "GET", "/readyz");
  const auto before = member_.loop.Save();
  Allow("jane", "default", Json::array({Rule({"list"}, {""}, {"configmaps"})}));
  member_.loop.GoBackTo(before);
  member_.hold_reads = true;
  const std::shared_ptr<Exchange> exchange = Begin("GET", kMaps, "", As("jane"));
  executor_.Run();
  EXPECT_EQ(exchange->status(), 0);
  member_.loop.Replay(SIZE_MAX);
  member_.CatchUp();
  executor_.Run();
  EXPECT_EQ(exchange->status(), 200) << exchange->body();
}

// What a review says is what happens.
TEST_F(RbacTest, ReviewsAndRequestsAgree) {
  Allow("reader", "", Json::array({Rule({"get", "list", "watch"}, {"*"}, {"*"})}));
  Allow("maker", "default", Json::array({Rule({"create", "patch"}, {"", "apps"}, {"*"})}));
  Allow("scaler", "", Json::array({Rule({"*"}, {"apps"}, {"*/scale"})}));
  Allow("named", "default", Json::array({Rule({"*"}, {""}, {"configmaps"}, {"x"})}));
  struct Kind {
    const char* group;
    const char* resource;
    const char* subresource;
    const char* path;  // of the collection
  };
  struct Method {
    const char* verb;
    const char* name;
    bool has_name;
  };
  int allowed = 0;
  int refused = 0;
  for (const char* user : {"reader", "maker", "scaler", "named", "nobody"}) {
    for (const Kind& kind :
         {Kind{"", "configmaps", "", kMaps}, Kind{"", "pods", "", kPods},
          Kind{"", "pods", "status", kPods}, Kind{"apps", "deployments", "", kDeployments},
          Kind{"apps", "deployments", "scale", kDeployments}}) {
      for (const Method& method : {Method{"get", "GET", true}, Method{"list", "GET", false},
                                   Method{"create", "POST", false}, Method{"update", "PUT", true},
                                   Method{"patch", "PATCH", true}, Method{"delete", "DELETE", true},
                                   Method{"deletecollection", "DELETE", false}}) {
        const std::string subresource = kind.subresource;
        const std::string verb = method.verb;
        if (!subresource.empty() && (!method.has_name || verb == "delete")) continue;
        Json asked = {{"verb", verb},
                      {"group", kind.group},
                      {"resource", kind.resource},
                      {"subresource", subresource},
                      {"namespace", "default"}};
        if (method.has_name) asked["name"] = "x";
        const bool may = Review(As(user), asked)["allowed"] == true;
        const std::string path = std::string(kind.path) + (method.has_name ? "/x" : "") +
                                 (subresource.empty() ? "" : "/" + subresource);
        const Json body = std::string(method.name) == "GET" ? Json() : Json::object();
        const int status = Do(method.name, path, body, As(user))->status();
        EXPECT_EQ(status != 403, may) << user << " " << asked.dump() << " " << status;
        ++(may ? allowed : refused);
      }
    }
  }
  EXPECT_GT(allowed, 20);
  EXPECT_GT(refused, 50);
}

TEST_F(RbacTest, NothingIsUnobeyed) {
  const auto made = Do("POST", In("", "clusterroles"), {{"metadata", {{"name", "r"}}}}, Admin());
  EXPECT_EQ(made->status(), 201);
  EXPECT_EQ(made->headers().Get("warning"), "");
}

}  // namespace
}  // namespace pintle::server::kube::testing

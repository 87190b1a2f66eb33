// Nobody gives away rights that he does not have.
#include "tests/unit/server/kube/authorization/rbac_harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

class EscalationTest : public RbacTest {
 protected:
  void SetUp() override {
    RbacTest::SetUp();
    const Json all = {"create", "get", "update", "patch"};
    Allow("jane", "default",
          Json::array({Rule(all, {"rbac.authorization.k8s.io"}, {"roles", "rolebindings"}),
                       Rule({"get", "list"}, {""}, {"pods"})}));
  }
  static Json Role(const std::string& name, const Json& rule) {
    return {{"metadata", {{"name", name}}}, {"rules", Json::array({rule})}};
  }
  const std::string roles_ = In("default", "roles");
  const std::string bindings_ = In("default", "rolebindings");
};

TEST_F(EscalationTest, ARoleGivesWhatItsWriterHas) {
  Must(201, "POST", roles_, Role("a", Rule({"get"}, {""}, {"pods"})), As("jane"));
  const Json refused = Must(
      403, "POST", roles_, Role("b", Rule({"get", "list"}, {""}, {"pods", "secrets"})), As("jane"));
  EXPECT_EQ(
      refused["message"],
      "roles.rbac.authorization.k8s.io \"b\" is forbidden: user \"jane\" "
      "(groups=[\"system:authenticated\"]) is attempting to grant RBAC permissions not "
      "currently held:\n{APIGroups:[\"\"], Resources:[\"secrets\"], Verbs:[\"get\" \"list\"]}");
  EXPECT_EQ(refused["reason"], "Forbidden");
  // Nor by a change of what is there.
  Must(403, "PUT", roles_ + "/a", Role("a", Rule({"get"}, {""}, {"secrets"})), As("jane"));
  Must(200, "PUT", roles_ + "/a", Role("a", Rule({"list"}, {""}, {"pods"})), As("jane"));
}

TEST_F(EscalationTest, APolicyGetsOnlyParamsThatItsWriterMayRead) {
  const std::string group = "/apis/admissionregistration.k8s.io/v1/";
  Allow("jane", "", Json::array({Rule({"create"}, {"admissionregistration.k8s.io"}, {"*"})}));
  const Json policy = Json::parse(R"({"metadata":{"name":"p"},"spec":{
      "paramKind":{"apiVersion":"v1","kind":"Pod"},"validations":[{"expression":"true"}],
      "matchConstraints":{"resourceRules":[{"apiGroups":["apps"],"apiVersions":["v1"],
                          "operations":["CREATE"],"resources":["deployments"]}]}}})");
  const auto bind = [&](int status, const char* name_space) {
    const Json params = {
        {"name", "a"}, {"namespace", name_space}, {"parameterNotFoundAction", "Allow"}};
    Must(status, "POST", group + "validatingadmissionpolicybindings?dryRun=All",
         {{"metadata", {{"name", "b"}}},
          {"spec", {{"policyName", "p"}, {"validationActions", {"Deny"}}, {"paramRef", params}}}},
         As("jane"));
  };
  bind(422, "default");  // the policy could yet name any kind
  EXPECT_THAT(Must(422, "POST", group + "validatingadmissionpolicies", policy, As("jane"))
                  .value("message", ""),
              HasSubstr("permission on all objects of the referenced paramKind"));
  Must(201, "POST", group + "validatingadmissionpolicies", policy, Admin());
  bind(201, "default");
  bind(422, "kube-system");
  // For a kind that does not exist yet, permission for its group suffices.
  Json early = policy;
  early.merge_patch(Json::parse(
      R"({"metadata":{"name":"q"},"spec":{"paramKind":{"apiVersion":"a.example/v1"}}})"));
  Must(422, "POST", group + "validatingadmissionpolicies", early, As("jane"));
  Allow("joan", "",
        Json::array({Rule({"*"}, {"admissionregistration.k8s.io", "a.example"}, {"*"})}));
  Must(201, "POST", group + "validatingadmissionpolicies", early, As("joan"));
}

TEST_F(EscalationTest, WhoMayEscalateGivesAnything) {
  Allow("root", "default",
        Json::array({Rule({"create", "escalate"}, {"rbac.authorization.k8s.io"}, {"roles"})}));
  Must(201, "POST", roles_, Role("a", Rule({"*"}, {"*"}, {"*"})), As("root"));
}

TEST_F(EscalationTest, ABindingGivesWhatItsWriterHas) {
  MakeRole("default", "pods", Json::array({Rule({"get"}, {""}, {"pods"})}));
  MakeRole("default", "secrets", Json::array({Rule({"get"}, {""}, {"secrets"})}));
  const Json john = Subject("User", "john");
  Must(201, "POST", bindings_, Binding("a", "Role", "pods", john), As("jane"));
  EXPECT_THAT(
      Must(403, "POST", bindings_, Binding("b", "Role", "secrets", john), As("jane"))["message"],
      HasSubstr("is attempting to grant RBAC permissions not currently held"));
  EXPECT_EQ(Must(404, "POST", bindings_, Binding("b", "ClusterRole", "gone", john),
                 As("jane"))["message"],
            "clusterrole.rbac.authorization.k8s.io \"gone\" not found");
  Allow("binder", "default",
        Json::array({Rule({"create"}, {"rbac.authorization.k8s.io"}, {"rolebindings"}),
                     Rule({"bind"}, {"rbac.authorization.k8s.io"}, {"roles"}, {"secrets"})}));
  Must(201, "POST", bindings_, Binding("b", "Role", "secrets", john), As("binder"));
  Must(403, "POST", bindings_, Binding("c", "Role", "pods", john), As("binder"));
}

TEST_F(EscalationTest, ARoleMadeOfOthersGivesEverything) {
  const Json all = {"create", "update"};
  Allow("maker", "", Json::array({Rule(all, {"rbac.authorization.k8s.io"}, {"clusterroles"})}));
  const Json selectors = Json::array({{{"matchLabels", {{"a", "b"}}}}});
  EXPECT_THAT(Must(403, "POST", In("", "clusterroles"),
                   {{"metadata", {{"name", "sum"}}},
                    {"aggregationRule", {{"clusterRoleSelectors", selectors}}}},
                   As("maker"))["message"],
              HasSubstr("must have cluster-admin privileges to use the aggregationRule"));
}

// Garbage collection takes its marks off roles whose rights it does not have.
TEST_F(EscalationTest, MarksOfGarbageCollectionGiveNothing) {
  Json role = Role("big", Rule({"*"}, {"*"}, {"*"}));
  role["metadata"]["finalizers"] = {"example.com/hold"};
  Json made = Must(201, "POST", roles_, role, Admin());
  made["metadata"].erase("finalizers");
  made = Must(200, "PUT", roles_ + "/big", made, As("jane"));
  made["metadata"]["labels"]["a"] = "b";
  Must(403, "PUT", roles_ + "/big", made, As("jane"));
}

TEST_F(EscalationTest, WhoCreatesByPutMayCreate) {
  const Json own = {"get", "update", "patch"};
  Allow("john", "default", Json::array({Rule(own, {"", "coordination.k8s.io"}, {"*"})}));
  const std::string leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
  EXPECT_EQ(Must(403, "PUT", leases + "/a", {{"metadata", {{"name", "a"}}}}, As("john"))["message"],
            "leases.coordination.k8s.io \"a\" is forbidden: User \"john\" cannot create resource "
            "\"leases\" in API group \"coordination.k8s.io\" in the namespace \"default\"");
  HeaderList apply = As("john");
  apply.emplace_back("content-type", "application/apply-patch+yaml");
  Json map = ConfigMap("m");
  Must(403, "PATCH", std::string(kMaps) + "/m?fieldManager=f", map, apply);
  Must(201, "POST", kMaps, map, Admin());
  Must(200, "PATCH", std::string(kMaps) + "/m?fieldManager=f", map, apply);
}

}  // namespace
}  // namespace pintle::server::kube::testing

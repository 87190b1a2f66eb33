// The order of a group's versions. The expected orders are those of kube-apiserver 1.34.
#include "server/kube/request/discovery.h"

#include "server/kube/request/resource_discovery.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

class VersionOrderTest : public FaceTest {
 protected:
  using Names = std::vector<std::string>;

  void Define(const std::string& group, const std::string& plural, const Names& names) {
    Json versions = Json::array();
    for (const std::string& name : names) {
      versions.push_back({{"name", name},
                          {"served", true},
                          {"storage", versions.empty()},
                          {"schema", {{"openAPIV3Schema", {{"type", "object"}}}}}});
    }
    Must(201, "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
         {{"metadata",
           {{"name", plural + "." + group},
            {"annotations", {{"api-approved.kubernetes.io", "unapproved"}}}}},
          {"spec",
           {{"group", group},
            {"scope", "Cluster"},
            {"names", {{"plural", plural}, {"kind", "K" + plural}}},
            {"versions", versions}}}});
  }

  static Names VersionsIn(const Json& group) {
    Names names;
    for (const Json& each : group.at("versions")) names.push_back(each.at("version"));
    return names;
  }

  // Also checks that /apis agrees, and that the first is preferred.
  Names Plain(const std::string& name) {
    Json group = Must(200, "GET", "/apis/" + name);
    EXPECT_EQ(group["preferredVersion"], group["versions"][0]);
    group.erase("kind");
    group.erase("apiVersion");
    const Json groups = Must(200, "GET", "/apis")["groups"];
    EXPECT_EQ(std::count(groups.begin(), groups.end(), group), 1) << name;
    return VersionsIn(group);
  }

  Names Aggregated(const std::string& name) {
    const Json list =
        Must(200, "GET", "/apis", nullptr,
             {{"accept", "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"}});
    for (const Json& group : list["items"]) {
      if (group["metadata"]["name"] == name) return VersionsIn(group);
    }
    return {};
  }
};

TEST_F(VersionOrderTest, PrefersTheHighestVersionWhicheverCrdHasIt) {
  Define("a.example", "alerts", {"v1alpha1", "foo10", "v2beta9"});
  Define("a.example", "things", {"v1beta", "v1", "v99999999999999999999", "foo1"});
  Define("a.example", "zones", {"v2", "v10", "v2beta10", "v12alpha1", "v10beta3", "v1234567"});
  const Names expected = {"v1234567",
                          "v10",
                          "v2",
                          "v1",
                          "v10beta3",
                          "v2beta10",
                          "v2beta9",
                          "v12alpha1",
                          "v1alpha1",
                          "foo1",
                          "foo10",
                          "v1beta",
                          "v99999999999999999999"};
  EXPECT_EQ(Plain("a.example"), expected);
  EXPECT_EQ(Aggregated("a.example"), expected);
}

TEST_F(VersionOrderTest, PutsVersionsOfCrdsBeforeBuiltInOnes) {
  Define("networking.k8s.io", "things", {"v1", "v1alpha7", "v2"});
  EXPECT_EQ(Plain("networking.k8s.io"), (Names{"v2", "v1alpha7", "v1"}));
  EXPECT_EQ(Aggregated("networking.k8s.io"), (Names{"v2", "v1alpha7", "v1"}));
  EXPECT_EQ(Plain("autoscaling"), (Names{"v2", "v1", "v2beta2"}));
}

TEST_F(VersionOrderTest, ObeysALocalApiServiceOnlyInThePlainForm) {
  const std::string services = "/apis/apiregistration.k8s.io/v1/apiservices";
  Define("b.example", "things", {"v1", "v1alpha1"});
  EXPECT_EQ(Plain("b.example"), (Names{"v1", "v1alpha1"}));
  Must(201, "POST", services, Json::parse(R"({"metadata":{"name":"v1alpha1.b.example"},"spec":{
      "group":"b.example","version":"v1alpha1","groupPriorityMinimum":1000,
      "versionPriority":101}})"));
  EXPECT_EQ(Plain("b.example"), (Names{"v1alpha1", "v1"}));
  EXPECT_EQ(Aggregated("b.example"), (Names{"v1", "v1alpha1"}));
  Patch(200, services + "/v1alpha1.b.example", "merge", {{"spec", {{"versionPriority", 100}}}});
  EXPECT_EQ(Plain("b.example"), (Names{"v1", "v1alpha1"}));
}

TEST_F(VersionOrderTest, PlacesAggregatedApisByTheirPriority) {
  const auto remote = ApiGroupVersion::Source::kAggregated;
  const DiscoveryTable table =
      MakeDiscoveryTable({FindResource("apps", "v1", "deployments"),
                          FindResource("autoscaling", "v1", "horizontalpodautoscalers"),
                          FindResource("autoscaling", "v2", "horizontalpodautoscalers")},
                         {{"autoscaling", "v1beta9", remote, 1, 31},
                          {"autoscaling", "v3", remote, 17801, 20},
                          {"autoscaling", "v4", remote, 1, 14}},
                         DiscoveryForm::kAggregated);
  const Names expected = {"v1beta9", "v2", "v3", "v1", "v4"};
  EXPECT_EQ(VersionsIn(ApiGroups(table)["groups"][0]), expected);
  EXPECT_EQ(VersionsIn(AggregatedDiscovery(table, false, "v2")["items"][0]), expected);
}

TEST_F(VersionOrderTest, GivesEveryBuiltInGroupAPriorityAboveCrds) {
  for (const Resource& row : AllResources())
    EXPECT_GT(MakeDiscoveryTable({&row}, {}, DiscoveryForm::kPlain)[0][0].group_priority, 1000)
        << row.group;
}

TEST_F(VersionOrderTest, OmitsWhatOnlyAnEarlierKubeApiserverServed) {
  EXPECT_TRUE(
      MakeDiscoveryTable({}, {{"extensions", "v1beta1", ApiGroupVersion::Source::kManagedService}},
                         DiscoveryForm::kPlain)
          .empty());
}

TEST(RemoteDiscovery, PassesOnNoValueOfAWrongType) {
  const Json list = Json::parse(R"({"kind":"APIGroupDiscoveryList","items":[7,{
      "metadata":{"name":"g"},"versions":[{"version":"v1","resources":[
      {"resource":"a","scope":1,"verbs":[2,"get"],"responseKind":[],"subresources":[3]}]}]}]})");
  EXPECT_EQ(*ResourcesOfAggregatedList(list, "g", "v1"), Json::parse(R"([{"resource":"a","scope":"",
      "singularResource":"","verbs":["get"],"responseKind":{"group":"","version":"","kind":""},
      "subresources":[{"subresource":"","verbs":null,
      "responseKind":{"group":"","version":"","kind":""}}]}])"));
  for (const char* text : {"[]", R"({"kind":"Status"})", R"({"resources":1})"})
    EXPECT_FALSE(ResourcesOfPlainList(Json::parse(text)).has_value()) << text;
}

}  // namespace
}  // namespace pintle::server::kube::testing

// Custom resources through the whole façade: from their definition to their end.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr char kDefinitions[] = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
constexpr char kTabs[] = "/apis/stable.example.com/v1/namespaces/default/crontabs";

class CustomTest : public FaceTest {
 protected:
  static Json Schema() {
    return Json::parse(R"({"type":"object","properties":{
      "spec":{"type":"object","required":["cronSpec"],"properties":{
        "cronSpec":{"type":"string","pattern":"^\\S+$"},"image":{"type":"string"},
        "replicas":{"type":"integer","minimum":1,"default":1}}},
      "status":{"type":"object","properties":{"replicas":{"type":"integer"},"labelSelector":{"type":"string"}}}}})");
  }
  static Json Version(const std::string& name, bool stored) {
    return {
        {"name", name},
        {"served", true},
        {"storage", stored},
        {"schema", {{"openAPIV3Schema", Schema()}}},
        {"subresources",
         {{"status", Json::object()},
          {"scale",
           {{"specReplicasPath", ".spec.replicas"},
            {"statusReplicasPath", ".status.replicas"},
            {"labelSelectorPath", ".status.labelSelector"}}}}},
        {"selectableFields", Json::array({{{"jsonPath", ".spec.image"}}})},
        {"additionalPrinterColumns",
         Json::array(
             {{{"name", "Spec"}, {"type", "string"}, {"jsonPath", ".spec.cronSpec"}},
              {{"name", "Age"}, {"type", "date"}, {"jsonPath", ".metadata.creationTimestamp"}}})}};
  }
  static Json Definition() {
    return {{"kind", "CustomResourceDefinition"},
            {"apiVersion", "apiextensions.k8s.io/v1"},
            {"metadata", {{"name", "crontabs.stable.example.com"}}},
            {"spec",
             {{"group", "stable.example.com"},
              {"scope", "Namespaced"},
              {"names", {{"plural", "crontabs"}, {"kind", "CronTab"}, {"shortNames", {"ct"}}}},
              {"versions", Json::array({Version("v1", true)})}}}};
  }
  static Json Tab(const std::string& name) {
    return {{"kind", "CronTab"},
            {"apiVersion", "stable.example.com/v1"},
            {"metadata", {{"name", name}}},
            {"spec", {{"cronSpec", "*/5"}, {"image", "mine"}}}};
  }
  static std::string Condition(const Json& definition, const std::string& type) {
    for (const Json& each : definition["status"]["conditions"]) {
      if (each["type"] == type)
        return each["status"].get<std::string>() + " " + each["reason"].get<std::string>();
    }
    return "none";
  }
  void Define(const Json& definition = Definition()) {
    Must(201, "POST", kDefinitions, definition);
  }
};

TEST_F(CustomTest, IsServedOnceItIsDefined) {
  EXPECT_EQ(Do("GET", kTabs)->status(), 404);
  const Json made = Must(201, "POST", kDefinitions, Definition());
  EXPECT_EQ(Condition(made, "Established"), "True InitialNamesAccepted");
  EXPECT_EQ(Condition(made, "NamesAccepted"), "True NoConflicts");
  EXPECT_EQ(made["status"]["acceptedNames"]["listKind"], "CronTabList");
  EXPECT_EQ(made["status"]["storedVersions"], Json::array({"v1"}));

  const Json tab = Must(201, "POST", kTabs, Tab("a"));
  EXPECT_EQ(tab["spec"]["replicas"], 1);
  EXPECT_EQ(tab["metadata"]["generation"], 1);
  EXPECT_EQ(Must(200, "GET", std::string(kTabs) + "/a")["spec"], tab["spec"]);
  const Json list = Must(200, "GET", "/apis/stable.example.com/v1/crontabs");
  EXPECT_EQ(list["kind"], "CronTabList");
  EXPECT_EQ(list["items"].size(), 1u);
}

TEST_F(CustomTest, IsDiscoveredAndDescribed) {
  Define();
  const Json resources = Must(200, "GET", "/apis/stable.example.com/v1");
  std::vector<std::string> names;
  for (const Json& each : resources["resources"]) names.push_back(each["name"]);
  EXPECT_THAT(names, ElementsAre("crontabs", "crontabs/status", "crontabs/scale"));
  EXPECT_EQ(resources["resources"][0]["shortNames"], Json::array({"ct"}));
  const Json index = Must(200, "GET", "/openapi/v3");
  EXPECT_TRUE(index["paths"].contains("apis/stable.example.com/v1"));
  const Json document = Must(200, "GET", "/openapi/v3/apis/stable.example.com/v1");
  EXPECT_THAT(document["paths"].dump(), ::testing::Not(HasSubstr("strategic-merge-patch+json")));
  const Json& type = document["components"]["schemas"]["com.example.stable.v1.CronTab"];
  EXPECT_EQ(type["properties"]["spec"]["properties"]["replicas"]["minimum"], 1);
  EXPECT_EQ(type["x-kubernetes-group-version-kind"][0]["kind"], "CronTab");
  EXPECT_TRUE(document["components"]["schemas"].contains(
      "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"));
}

TEST_F(CustomTest, IsCheckedCutAndWarnedAbout) {
  Define();
  Json bad = Tab("bad");
  bad["spec"] = {{"replicas", 0}};
  const std::string refused = Do("POST", kTabs, bad)->body();
  EXPECT_THAT(refused, HasSubstr("spec.cronSpec: Required value"));
  EXPECT_THAT(refused, HasSubstr("spec.replicas in body should be greater than or equal to 1"));
  Json odd = Tab("odd");
  odd["spec"]["bogus"] = 1;
  const auto answer = Do("POST", kTabs, odd);
  EXPECT_EQ(answer->status(), 201);
  EXPECT_THAT(answer->headers().Get("warning"), HasSubstr("unknown field \\\"spec.bogus\\\""));
  EXPECT_FALSE(answer->json()["spec"].contains("bogus"));
  const auto strict = Do("POST", std::string(kTabs) + "?fieldValidation=Strict", odd);
  EXPECT_EQ(strict->status(), 400);
}

TEST_F(CustomTest, KeepsTheRulesOfItsDefinition) {
  Json definition = Definition();
  Json& spec = definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"];
  spec["x-kubernetes-validations"] = Json::parse(R"([
    {"rule":"self.replicas <= 10","message":"too many"},
    {"rule":"!has(oldSelf.image) || self.image == oldSelf.image","fieldPath":".image","reason":"FieldValueForbidden",
     "messageExpression":"'was ' + oldSelf.image"}])");
  Define(definition);
  Json tab = Tab("a");
  tab["spec"]["replicas"] = 11;
  EXPECT_THAT(Do("POST", kTabs, tab)->body(), HasSubstr("spec: Invalid value: too many"));
  tab["spec"]["replicas"] = 3;
  const auto made = Do("POST", kTabs, tab);
  EXPECT_EQ(made->status(), 201);
  EXPECT_EQ(made->headers().Get("warning"), "");
  tab = Json::parse(made->body());
  tab["spec"]["image"] = "other";
  EXPECT_THAT(Do("PUT", std::string(kTabs) + "/a", tab)->body(),
              HasSubstr("spec.image: Forbidden: was mine"));
}

TEST_F(CustomTest, HasStatusAndScaleOfItsOwn) {
  Define();
  Must(201, "POST", kTabs, Tab("a"));
  const std::string path = std::string(kTabs) + "/a";
  Patch(200, path + "/status", "merge",
        {{"status", {{"replicas", 2}, {"labelSelector", "a=b"}}}, {"spec", {{"image", "other"}}}});
  const Json tab = Must(200, "GET", path);
  EXPECT_EQ(tab["status"]["replicas"], 2);
  EXPECT_EQ(tab["spec"]["image"], "mine");
  EXPECT_EQ(tab["metadata"]["generation"], 1);
  const Json scale = Must(200, "GET", path + "/scale");
  EXPECT_EQ(scale["spec"]["replicas"], 1);
  EXPECT_EQ(scale["status"], Json({{"replicas", 2}, {"selector", "a=b"}}));
  Patch(200, path + "/scale", "merge", {{"spec", {{"replicas", 5}}}});
  EXPECT_EQ(Must(200, "GET", path)["spec"]["replicas"], 5);
}

TEST_F(CustomTest, IsPrintedAndSelectedByItsOwnFields) {
  Define();
  Must(201, "POST", kTabs, Tab("a"));
  const Json table = Must(200, "GET", kTabs, nullptr,
                          {{"accept", "application/json;as=Table;v=v1;g=meta.k8s.io"}});
  EXPECT_EQ(table["columnDefinitions"][1]["name"], "Spec");
  EXPECT_EQ(table["rows"][0]["cells"], Json::array({"a", "*/5", "0s"}));
  const std::string all = std::string(kTabs) + "?fieldSelector=spec.image%3D";
  EXPECT_EQ(Must(200, "GET", all + "mine")["items"].size(), 1u);
  EXPECT_EQ(Must(200, "GET", all + "other")["items"].size(), 0u);
}

TEST_F(CustomTest, IsOneObjectInAllVersions) {
  Json definition = Definition();
  definition["spec"]["versions"].push_back(Version("v1beta1", false));
  definition["spec"]["versions"][1]["deprecated"] = true;
  Define(definition);
  Must(201, "POST", kTabs, Tab("a"));
  const auto old = Do("GET", "/apis/stable.example.com/v1beta1/namespaces/default/crontabs/a");
  EXPECT_EQ(old->json()["apiVersion"], "stable.example.com/v1beta1");
  EXPECT_EQ(old->json()["spec"]["cronSpec"], "*/5");
  EXPECT_THAT(old->headers().Get("warning"),
              HasSubstr("stable.example.com/v1beta1 CronTab is deprecated"));
}

TEST_F(CustomTest, GetsDefaultsThatCameLater) {
  Define();
  Must(201, "POST", kTabs, Tab("a"));
  Patch(200, std::string(kDefinitions) + "/crontabs.stable.example.com", "json",
        Json::array(
            {{{"op", "add"},
              {"path", "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/zone"},
              {"value", {{"type", "string"}, {"default", "UTC"}}}}}));
  EXPECT_EQ(Must(200, "GET", std::string(kTabs) + "/a")["spec"]["zone"], "UTC");
}

TEST_F(CustomTest, NamesThatAreTakenAreNotGivenTwice) {
  Define();
  Json second = Definition();
  second["metadata"]["name"] = "others.stable.example.com";
  second["spec"]["names"] = {{"plural", "others"}, {"singular", "other"}, {"kind", "CronTab"}};
  const Json made = Must(201, "POST", kDefinitions, second);
  EXPECT_EQ(Condition(made, "NamesAccepted"), "False ListKindConflict");
  EXPECT_EQ(Condition(made, "Established"), "False NotAccepted");
  EXPECT_EQ(Do("GET", "/apis/stable.example.com/v1/others")->status(), 404);
}

TEST_F(CustomTest, TakesItsObjectsWithItWhenDeleted) {
  Define();
  for (int i = 0; i < 120; ++i) Must(201, "POST", kTabs, Tab("t" + std::to_string(i)));
  Json held = Tab("held");
  held["metadata"]["finalizers"] = {"example.com/hold"};
  Must(201, "POST", kTabs, held);
  const std::string path = std::string(kDefinitions) + "/crontabs.stable.example.com";
  EXPECT_EQ(Condition(Must(200, "DELETE", path), "Terminating"), "True InstanceDeletionInProgress");
  RunBackground();
  EXPECT_EQ(Must(200, "GET", kTabs)["items"].size(), 1u);
  EXPECT_EQ(Do("POST", kTabs, Tab("new"))->status(), 403);
  Patch(200, std::string(kTabs) + "/held", "merge", {{"metadata", {{"finalizers", nullptr}}}});
  RunBackground();
  EXPECT_EQ(Do("GET", path)->status(), 404);
  EXPECT_EQ(Do("GET", kTabs)->status(), 404);
}

TEST_F(CustomTest, RefusesWhatIsNoDefinition) {
  Json definition = Definition();
  definition["metadata"]["name"] = "wrong";
  definition["spec"]["versions"][0].erase("schema");
  const std::string refused = Do("POST", kDefinitions, definition)->body();
  EXPECT_THAT(refused, HasSubstr("must be spec.names.plural+\\\".\\\"+spec.group"));
  EXPECT_THAT(refused, HasSubstr("spec.versions[0].schema.openAPIV3Schema: Required value"));
}

}  // namespace
}  // namespace pintle::server::kube::testing

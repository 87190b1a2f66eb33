// Custom resources while their CRD changes, and server-side apply of both.
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr char kCrds[] = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/";
constexpr char kBoxes[] = "/apis/example.com/v1/boxes";
constexpr char kBox[] = "/apis/example.com/v1/boxes/b";

class CrdChangeTest : public FaceTest {
 protected:
  static Json Crd(const std::string& properties, const std::string& plural = "boxes") {
    const Json spec = {{"type", "object"}, {"properties", Json::parse(properties)}};
    const Json version = {
        {"name", "v1"},
        {"served", true},
        {"storage", true},
        {"schema", {{"openAPIV3Schema", {{"type", "object"}, {"properties", {{"spec", spec}}}}}}}};
    return {{"apiVersion", "apiextensions.k8s.io/v1"},
            {"kind", "CustomResourceDefinition"},
            {"metadata", {{"name", plural + ".example.com"}}},
            {"spec",
             {{"group", "example.com"},
              {"scope", "Cluster"},
              {"names", {{"plural", plural}, {"kind", "Box"}}},
              {"versions", Json::array({version})}}}};
  }
  std::shared_ptr<Exchange> ApplyAs(const std::string& manager, const std::string& target,
                                    const Json& object) {
    return Do("PATCH", target + "?fieldManager=" + manager, object,
              {{"content-type", "application/apply-patch+yaml"}});
  }
  void Define(const Json& crd) {
    const auto applied =
        ApplyAs("installer", kCrds + crd["metadata"]["name"].get<std::string>(), crd);
    ASSERT_LT(applied->status(), 300) << applied->body();
  }
  std::shared_ptr<Exchange> ApplyBox(const char* spec, const std::string& manager = "one") {
    return ApplyAs(manager, kBox,
                   {{"apiVersion", "example.com/v1"},
                    {"kind", "Box"},
                    {"metadata", {{"name", "b"}}},
                    {"spec", Json::parse(spec)}});
  }
  Json Change(int status, const char* patch) {
    return Patch(status, kBox, "merge", Json::parse(patch));
  }
};

TEST_F(CrdChangeTest, ApplyKeepsEmptyValuesAndTheFieldsOfOthers) {
  Define(Crd(R"({"size":{"type":"integer"},"note":{"type":"string","nullable":true},
    "tags":{"type":"array","items":{"type":"string"}},
    "lid":{"type":"object","properties":{"mine":{"type":"integer"},"theirs":{"type":"integer"}}}})"));
  const char* first = R"({"size":0,"note":null,"tags":[],"lid":{"mine":1}})";
  EXPECT_EQ(ApplyBox(first)->json()["spec"], Json::parse(first));
  Change(200, R"({"spec":{"lid":{"theirs":2}}})");
  EXPECT_EQ(ApplyBox(R"({"size":0})")->json()["spec"],
            Json::parse(R"({"size":0,"lid":{"theirs":2}})"));
  EXPECT_EQ(ApplyBox(R"({"size":1})", "two")->status(), 409);
  EXPECT_THAT(ApplyBox(R"({"other":1})")->body(),
              HasSubstr(".spec.other: field not declared in schema"));
  EXPECT_EQ(Must(200, "GET", kBoxes)["items"][0]["kind"], "Box");
}

TEST_F(CrdChangeTest, AWriteThatHasWaitedUsesTheNewSchema) {
  Define(Crd(R"({"a":{"type":"string"}})"));
  ApplyBox(R"({"a":"1"})");
  member_.is_in_step = false;
  member_.hold_reads = true;
  const auto label = Begin("PATCH", kBox, R"({"metadata":{"labels":{"l":"1"}}})",
                           {{"content-type", "application/merge-patch+json"}});
  executor_.Run();
  member_.hold_reads = false;
  Define(Crd(R"({"a":{"type":"string"},"b":{"type":"string"}})"));
  Change(200, R"({"spec":{"b":"kept"}})");
  ASSERT_EQ(label->status(), 0);
  member_.CatchUp();
  executor_.Run();
  EXPECT_EQ(label->json()["metadata"]["labels"]["l"], "1");
  EXPECT_EQ(Must(200, "GET", kBox)["spec"], Json({{"a", "1"}, {"b", "kept"}}));
}

TEST_F(CrdChangeTest, ALabelOnTheCrdDoesNotRestartAWrite) {
  Define(Crd(R"({"a":{"type":"string"}})"));
  ApplyBox(R"({"a":"1"})");
  member_.is_in_step = false;
  member_.hold_reads = true;
  const auto write = Begin("PATCH", kBox, R"({"spec":{"a":"2"}})",
                           {{"content-type", "application/merge-patch+json"}});
  executor_.Run();
  member_.hold_reads = false;
  Patch(200, std::string(kCrds) + "boxes.example.com", "merge",
        Json::parse(R"({"metadata":{"labels":{"l":"1"}}})"));
  const int proposals = member_.proposals, reads = member_.reads;
  member_.CatchUp();
  executor_.Run();
  EXPECT_EQ(write->status(), 200);
  EXPECT_EQ(member_.proposals, proposals + 1);
  EXPECT_EQ(member_.reads, reads);
}

TEST_F(CrdChangeTest, AnUnknownResourceIsConfirmedBeforeItsNotFound) {
  Must(200, "GET", kMaps);
  member_.hold_reads = true;
  const auto list = Begin("GET", kBoxes);
  const auto discovery = Begin("GET", "/apis/example.com/v1");
  const auto unknown = Begin("GET", "/apis/example.com/v1/crates");
  executor_.Run();
  member_.hold_reads = false;
  Define(Crd("{}"));
  member_.CatchUp();
  executor_.Run();
  EXPECT_EQ(list->status(), 200);
  EXPECT_EQ(discovery->status(), 200);
  EXPECT_EQ(unknown->status(), 404);
}

TEST_F(CrdChangeTest, ACleanupThatWasLostIsResumedAndUpdatesYieldToIt) {
  Define(Crd(R"({"a":{"type":"string"}})"));
  ApplyBox(R"({"a":"1"})");
  const std::string crd = std::string(kCrds) + "boxes.example.com";
  face_->KeepUp(executor_);
  Must(200, "DELETE", crd);
  member_.background.clear();
  Change(409, R"({"spec":{"a":"2"}})");
  executor_.Advance(absl::Seconds(5));
  RunBackground();
  Must(404, "GET", crd);
}

TEST_F(CrdChangeTest, ANullIsPrunedFromAPatchButRejectedInAnApply) {
  Define(Crd(R"({"size":{"type":"integer"}})"));
  EXPECT_EQ(ApplyBox(R"({"size":null})")->status(), 422);
  EXPECT_EQ(ApplyBox(R"({"size":1})")->status(), 201);
  EXPECT_EQ(Change(200, R"({"spec":{"size":null}})")["spec"], Json::object());
}

TEST_F(CrdChangeTest, ADryRunLosesWhatTheStorageVersionLoses) {
  Json crd = Crd(R"({"kept":{"type":"string"}})");
  Json newer = Crd(R"({"kept":{"type":"string"},"lost":{"type":"string"}})")["spec"]["versions"][0];
  newer.update({{"name", "v2"}, {"storage", false}});
  crd["spec"]["versions"].push_back(newer);
  Define(crd);
  const Json box = Json::parse(R"({"apiVersion":"example.com/v2","kind":"Box",
    "metadata":{"name":"b"},"spec":{"kept":"a","lost":"b"}})");
  const Json dry = Must(201, "POST", "/apis/example.com/v2/boxes?dryRun=All", box);
  EXPECT_EQ(dry["apiVersion"], "example.com/v2");
  EXPECT_EQ(dry["spec"], Json::parse(R"({"kept":"a"})"));
  EXPECT_FALSE(dry["metadata"].contains("resourceVersion"));
  EXPECT_EQ(Must(201, "POST", "/apis/example.com/v2/boxes", box)["spec"], dry["spec"]);
}

TEST_F(CrdChangeTest, AnObjectOfAnotherVersionGetsTheDefaultsOfTheStoredOne) {
  Json crd = Crd(R"({"filled":{"type":"string","default":"x"}})");
  Json newer = Crd(R"({"other":{"type":"string"}})")["spec"]["versions"][0];
  newer.update({{"name", "v2"}, {"storage", false}});
  crd["spec"]["versions"].push_back(newer);
  Define(crd);
  Must(201, "POST", "/apis/example.com/v2/boxes",
       Json::parse(R"({"apiVersion":"example.com/v2","kind":"Box","metadata":{"name":"b"},
         "spec":{}})"));
  EXPECT_EQ(Must(200, "GET", kBox)["spec"], Json::parse(R"({"filled":"x"})"));
}

TEST_F(CrdChangeTest, APatchMayNotRemoveTheResourceVersion) {
  Define(Crd(R"({"a":{"type":"string"}})"));
  ApplyBox(R"({"a":"1"})");
  Change(422, R"({"metadata":{"resourceVersion":null}})");
}

TEST_F(CrdChangeTest, TheItemsOfADeletedCollectionHaveTheirKind) {
  Define(Crd(R"({"a":{"type":"string"}})"));
  ApplyBox(R"({"a":"1"})");
  EXPECT_EQ(Must(200, "DELETE", kBoxes)["items"][0]["kind"], "Box");
}

TEST_F(CrdChangeTest, AManagerMovesToAVersionWithMoreFields) {
  Json crd = Crd(R"({"size":{"type":"integer"},"color":{"type":"string"}})");
  Json older = Crd(R"({"size":{"type":"integer"}})")["spec"]["versions"][0];
  older.update({{"name", "v1beta1"}, {"storage", false}});
  crd["spec"]["versions"].push_back(older);
  Define(crd);
  ApplyAs("one", "/apis/example.com/v1beta1/boxes/b", Json::parse(R"({"kind":"Box",
      "apiVersion":"example.com/v1beta1","metadata":{"name":"b"},"spec":{"size":1}})"));
  EXPECT_EQ(Json::parse(ApplyBox(R"({"color":"red"})")->body())["spec"], Json({{"color", "red"}}));
}

// kube-apiserver fails every apply of such an object, until its managedFields are rewritten.
TEST_F(CrdChangeTest, ApplyWorksAfterAManagersVersionIsRemoved) {
  const Json current = Crd(R"({"size":{"type":"integer"},"color":{"type":"string"}})");
  Json both = current, older = current["spec"]["versions"][0];
  older.update({{"name", "v1beta1"}, {"storage", false}});
  both["spec"]["versions"].push_back(older);
  Define(both);
  ApplyAs("old", "/apis/example.com/v1beta1/boxes/b", Json::parse(R"({"kind":"Box",
      "apiVersion":"example.com/v1beta1","metadata":{"name":"b"},"spec":{"size":1}})"));
  Define(current);
  const auto applied = ApplyBox(R"({"color":"red"})");
  ASSERT_EQ(applied->status(), 200) << applied->body();
  EXPECT_EQ(applied->json()["spec"], Json::parse(R"({"color":"red","size":1})"));
}

TEST_F(CrdChangeTest, KubectlMovesFromClientSideToServerSideApply) {
  Define(Crd(R"({"tags":{"type":"array","items":{"type":"string"}}})"));
  Json box = Json::parse(
      R"({"apiVersion":"example.com/v1","kind":"Box","metadata":{"name":"b"},"spec":{"tags":["a"]}})");
  const std::string applied = box.dump();
  box["metadata"]["annotations"]["kubectl.kubernetes.io/last-applied-configuration"] = applied;
  Must(201, "POST", kBoxes, box);
  EXPECT_EQ(ApplyBox(R"({"tags":["b"]})", "other")->status(), 409);
  EXPECT_EQ(ApplyBox(R"({"tags":["b"]})", "kubectl")->status(), 200);
}

TEST_F(CrdChangeTest, ANewObjectHasTheDefaultStatus) {
  Json crd = Crd("{}");
  Json& version = crd["spec"]["versions"][0];
  version["subresources"]["status"] = Json::object();
  version["schema"]["openAPIV3Schema"]["properties"]["status"] = Json::parse(
      R"({"type":"object","default":{"phase":"New"},"properties":{"phase":{"type":"string"}}})");
  Define(crd);
  EXPECT_EQ(Json::parse(ApplyBox("{}")->body())["status"]["phase"], "New");
  EXPECT_EQ(Must(200, "GET", kBoxes)["items"][0]["status"]["phase"], "New");
}

TEST_F(CrdChangeTest, ALargePatternMayBeRepeated) {
  Json properties;
  for (int i = 0; i < 40; ++i)
    properties["f" + std::to_string(i)] = {{"type", "string"}, {"pattern", R"(^\pL{1,128}$)"}};
  Define(Crd(properties.dump()));
  EXPECT_EQ(ApplyBox(R"({"f7":"1"})")->status(), 422);
  EXPECT_EQ(ApplyBox(R"({"f7":"é"})")->status(), 201);
}

TEST_F(CrdChangeTest, OnlyUnchangedValuesAreExcused) {
  Define(Crd(R"({"size":{"type":"integer"},"owner":{"type":"integer"},"note":{"type":"string"}})"));
  ASSERT_EQ(ApplyBox(R"({"size":9,"owner":1})")->status(), 201);
  Define(Crd(
      R"({"size":{"type":"integer","maximum":5,"x-kubernetes-validations":[{"rule":"self < 4"}]},
    "owner":{"type":"integer","x-kubernetes-validations":[{"rule":"self == oldSelf"}]},"note":{"type":"string"}})"));
  Change(200, R"({"spec":{"note":"a"}})");
  for (const char* patch :
       {R"({"spec":{"owner":2}})", R"({"spec":{"size":8}})", R"({"spec":{"size":4}})"})
    Change(422, patch);
}

TEST_F(CrdChangeTest, AListWhoseKeysNowRepeatIsExcusedWhileItIsUnchanged) {
  Json properties = Json::parse(R"({"note":{"type":"string"},"l":{"type":"array","items":{
    "type":"object","required":["k"],"properties":{"k":{"type":"string"},"v":{"type":"integer"}}}}})");
  Define(Crd(properties.dump()));
  ASSERT_EQ(ApplyBox(R"({"l":[{"k":"a","v":1},{"k":"a","v":9}]})")->status(), 201);
  properties["l"].update(
      {{"x-kubernetes-list-type", "map"}, {"x-kubernetes-list-map-keys", {"k"}}});
  properties["l"]["items"]["properties"]["v"]["maximum"] = 5;
  Define(Crd(properties.dump()));
  Change(200, R"({"spec":{"note":"a"}})");
  Change(422, R"({"spec":{"l":[{"k":"a","v":1},{"k":"a","v":8}]}})");
}

TEST_F(CrdChangeTest, AStoredRuleThatDoesNotCompileRejectsOnlyChangesToItsValues) {
  Define(Crd(R"({"size":{"type":"integer"},"note":{"type":"string"}})"));
  ApplyBox(R"({"size":1})");
  Change(200, R"({"metadata":{"finalizers":["example.com/hold"]}})");
  Json stored = Must(200, "GET", kCrds + std::string("boxes.example.com"));
  stored["spec"]["versions"] = Crd(R"({"note":{"type":"string"},
    "size":{"type":"integer","x-kubernetes-validations":[{"rule":"self != 'big'"}]}})")["spec"]
                                                                                       ["versions"];
  member_.loop.Apply({kv::PutRequest{
      .key = "/registry/apiextensions.k8s.io/customresourcedefinitions/boxes.example.com",
      .value = stored.dump()}});
  EXPECT_THAT(Change(422, R"({"spec":{"size":2}})")["message"].get<std::string>(),
              HasSubstr("rule compile error"));
  Change(200, R"({"spec":{"note":"a"}})");
  Patch(200, kCrds + std::string("boxes.example.com"), "merge",
        Json::parse(R"({"metadata":{"labels":{"a":"b"}}})"));
  Must(200, "DELETE", kBox);
  Change(200, R"({"metadata":{"finalizers":null}})");
  Must(404, "GET", kBox);
  Define(Crd(R"({"size":{"type":"integer"}})"));
}

class StoredV1beta1CrdTest : public CrdChangeTest {
 protected:
  // The CRD with these fields in its spec, and one object, as kube-apiserver stores them.
  void Store(const std::string& fields) {
    Json crd = Json::parse(R"({"kind":"CustomResourceDefinition",
      "apiVersion":"apiextensions.k8s.io/v1beta1",
      "metadata":{"name":"boxes.example.com","uid":"1","generation":1},
      "spec":{"group":"example.com","version":"v1","scope":"Cluster",
        "names":{"plural":"boxes","singular":"box","kind":"Box","listKind":"BoxList"}},
      "status":{"storedVersions":["v1"],"conditions":[
        {"type":"NamesAccepted","status":"True"},{"type":"Established","status":"True"}]}})");
    crd["status"]["acceptedNames"] = crd["spec"]["names"];
    crd["spec"].update(Json::parse("{" + fields + "}"));
    member_.loop.Apply({kv::PutRequest{
        .key = "/registry/apiextensions.k8s.io/customresourcedefinitions/boxes.example.com",
        .value = crd.dump()}});
    member_.loop.Apply({kv::PutRequest{.key = "/registry/example.com/boxes/b",
                                       .value = R"({"apiVersion":"example.com/v1","kind":"Box",
          "metadata":{"name":"b","uid":"2"},"spec":{"size":2,"lids":[{"color":"red"}]}})"}});
  }
  Json SpecAfterLabel(const std::string& label) {
    return Patch(200, kBox, "merge", {{"metadata", {{"labels", {{label, "x"}}}}}})["spec"];
  }

  const std::string schema_ = R"("validation":{"openAPIV3Schema":{"type":"object","properties":{
    "status":{"type":"string"},"spec":{"type":"object","properties":{
      "size":{"type":"integer","maximum":5},"lids":{"type":"array","items":{"type":"object"}}}}}}})";
};

TEST_F(StoredV1beta1CrdTest, KeepsItsSchemaSubresourcesAndColumns) {
  Store(schema_ + R"(,"preserveUnknownFields":false,"subresources":{"status":{}},
    "versions":[{"name":"v1","served":true,"storage":true}],
    "additionalPrinterColumns":[{"name":"Size","type":"integer","JSONPath":".spec.size"}])");
  EXPECT_EQ(SpecAfterLabel("a"), Json::parse(R"({"size":2,"lids":[{}]})"));
  Change(422, R"({"spec":{"size":6}})");
  Patch(200, std::string(kBox) + "/status", "merge", {{"status", "full"}});
  const Json table =
      Must(200, "GET", kBox, nullptr, {{"accept", "application/json;as=Table;v=v1;g=meta.k8s.io"}});
  EXPECT_EQ(table["rows"][0]["cells"], Json::array({"b", 2}));
}

TEST_F(StoredV1beta1CrdTest, PrunesNothingUnlessItOptedIn) {
  const Json whole = Json::parse(R"({"size":2,"lids":[{"color":"red"}]})");
  for (const std::string& fields :
       {std::string(), schema_, schema_ + R"(,"preserveUnknownFields":true)"}) {
    SCOPED_TRACE(fields);
    Store(fields);
    EXPECT_EQ(SpecAfterLabel("a"), whole);
    // This rewrites the CRD as v1.
    Patch(200, kCrds + std::string("boxes.example.com"), "merge",
          Json::parse(R"({"metadata":{"labels":{"a":"b"}}})"));
    EXPECT_EQ(SpecAfterLabel("b"), whole);
    Change(fields.empty() ? 200 : 422, R"({"spec":{"size":6}})");
  }
}

TEST_F(CrdChangeTest, ReadsPruneAndAWriteStoresTheResult) {
  Define(Crd(R"({"old":{"type":"string"},"kept":{"type":"string"}})"));
  const Json created = ApplyBox(R"({"old":"x","kept":"y"})")->json();
  Define(Crd(R"({"kept":{"type":"string"}})"));
  Json read = Must(200, "GET", kBox);
  EXPECT_EQ(read["spec"], Json({{"kept", "y"}}));
  const Json rewritten = Must(200, "PUT", kBox, read);
  EXPECT_NE(Version(rewritten), Version(created));
  EXPECT_EQ(Version(Must(200, "PUT", kBox, rewritten)), Version(rewritten));
  read["metadata"].erase("resourceVersion");
  Must(422, "PUT", kBox, read);
}

TEST_F(CrdChangeTest, AWatchEndsWhenTheSpecChangesOrTheCrdGoes) {
  const std::string crd = kCrds + std::string("boxes.example.com");
  Define(Crd(R"({"size":{"type":"integer"}})"));
  ApplyBox(R"({"size":1})");
  const auto first = Watch(std::string(kBoxes) + "?watch=1");
  Patch(200, crd, "merge", Json::parse(R"({"metadata":{"labels":{"a":"b"}}})"));
  EXPECT_FALSE(first->finished());
  Define(Crd(R"({"size":{"type":"number"}})"));
  EXPECT_TRUE(first->finished());
  const auto second = Watch(std::string(kBoxes) + "?watch=1");
  Must(200, "DELETE", crd + "?propagationPolicy=Foreground");
  RunBackground();
  Must(404, "GET", crd);
  EXPECT_TRUE(second->finished());
  EXPECT_THAT(second->body(), HasSubstr("DELETED"));
}

TEST_F(CrdChangeTest, NothingIsCreatedWhileTheCrdIsDeleted) {
  Define(Crd(R"({"finalizers":{"type":"array","items":{"type":"string"}}})"));
  ApplyBox(R"({"finalizers":["only a Namespace waits for these"]})");
  Must(200, "DELETE", kBox);
  Must(404, "GET", kBox);
  const std::string crd = kCrds + std::string("boxes.example.com");
  Patch(200, crd, "merge", Json::parse(R"({"metadata":{"finalizers":["example.com/hold"]}})"));
  Must(200, "DELETE", crd);
  EXPECT_EQ(ApplyBox("{}")->status(), 403);
}

TEST_F(CrdChangeTest, AFreedNameGoesToTheCrdThatWaits) {
  Define(Crd("{}"));
  Define(Crd("{}", "crates"));
  Must(404, "GET", "/apis/example.com/v1/crates");
  Must(200, "DELETE", kCrds + std::string("boxes.example.com"));
  RunBackground();
  Must(404, "GET", kBoxes);
  RunBackground();
  Must(200, "GET", "/apis/example.com/v1/crates");
}

}  // namespace
}  // namespace pintle::server::kube::testing

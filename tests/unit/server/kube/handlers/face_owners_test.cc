// metadata.managedFields and server-side apply through the whole façade.

#include "server/kube/storage/stored_form.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr char kSlashA[] = "/api/v1/namespaces/default/configmaps/a";
constexpr char kSlashD[] = "/apis/apps/v1/namespaces/default/deployments/d";

class OwnersTest : public FaceTest {
 protected:
  std::shared_ptr<Exchange> Apply(const std::string& target, const Json& body) {
    return Do("PATCH", target, body, {{"content-type", "application/apply-patch+yaml"}});
  }
  Json MustApply(int status, const std::string& target, const Json& body) {
    auto exchange = Apply(target, body);
    EXPECT_EQ(exchange->status(), status) << exchange->body();
    return exchange->json();
  }
  static const Json& Owners(const Json& object) {
    static const Json kNone = Json::array();
    const auto found = object.at("metadata").find("managedFields");
    return found == object.at("metadata").end() ? kNone : *found;
  }
  // "m Update apps/v1 status": fields, without times.
  static Json Summary(const Json& object) {
    Json summary = Json::object();
    for (const Json& entry : Owners(object)) {
      std::string who = entry.at("manager").get<std::string>();
      for (const char* part : {"operation", "apiVersion", "subresource"})
        if (entry.contains(part)) who += " " + entry.at(part).get<std::string>();
      summary[who] = entry.at("fieldsV1");
    }
    return summary;
  }
  static Json Applied(const Json& data) {
    return {
        {"kind", "ConfigMap"}, {"apiVersion", "v1"}, {"metadata", {{"name", "a"}}}, {"data", data}};
  }
};

TEST_F(OwnersTest, FieldSetsElsewhereInAnObjectAreKept) {
  const Json data = {{"fieldsV1", {{"f:a", Json::object()}}}};
  const std::string revisions = "/apis/apps/v1/namespaces/default/controllerrevisions";
  Must(201, "POST", revisions, {{"metadata", {{"name", "r"}}}, {"revision", 1}, {"data", data}});
  EXPECT_EQ(Patch(200, revisions + "/r", "merge", {{"revision", 2}})["data"], data);
}

TEST_F(OwnersTest, EveryWriteLeavesItsManager) {
  const HeaderList agent = {{"user-agent", "curl/7.88.1 (x86_64)"}};
  const Json made = Must(201, "POST", kMaps, ConfigMap("a", {{"k", "1"}}), agent);
  EXPECT_EQ(Owners(made), Json::parse(R"([{
      "manager": "curl", "operation": "Update", "apiVersion": "v1", "time": "2023-11-14T22:13:20Z",
      "fieldsType": "FieldsV1", "fieldsV1": {"f:data": {".": {}, "f:k": {}}}}])"));
  now_ += absl::Hours(1);
  Json next = made;
  next["data"] = {{"k", "2"}, {"l", "1"}};
  const Json put = Must(200, "PUT", std::string(kSlashA) + "?fieldManager=editor", next, agent);
  EXPECT_EQ(Summary(put), Json::parse(R"({"curl Update v1": {"f:data": {}},
                                          "editor Update v1": {"f:data": {"f:k": {}, "f:l": {}}}})"));
  EXPECT_EQ(Owners(put)[0]["time"], "2023-11-14T22:13:20Z");
  EXPECT_EQ(Owners(put)[1]["time"], "2023-11-14T23:13:20Z");
  const Json patched = Patch(200, kSlashA, "merge", {{"data", {{"k", nullptr}, {"m", "1"}}}});
  EXPECT_EQ(Summary(patched), Json::parse(R"({"curl Update v1": {"f:data": {}},
                                              "editor Update v1": {"f:data": {"f:l": {}}},
                                              "unknown Update v1": {"f:data": {"f:m": {}}}})"));
  EXPECT_EQ(Must(200, "GET", kSlashA), patched);
}

TEST_F(OwnersTest, NamesOfManagersAreChecked) {
  const std::string url = std::string(kMaps) + "?fieldManager=";
  EXPECT_EQ(Must(422, "POST", url + std::string(129, 'm'),
                 ConfigMap("a"))["details"]["causes"][0]["field"],
            "fieldManager");
  EXPECT_THAT(Must(422, "POST", url + "a%0Ab", ConfigMap("a"))["message"].get<std::string>(),
              HasSubstr("invalid character U+000A (at position 1)"));
  // A program's own name is made to fit.
  const HeaderList agent = {{"user-agent", std::string(200, 'p') + "/1.0"}};
  const Json made = Must(201, "POST", kMaps, ConfigMap("a", {{"k", "1"}}), agent);
  EXPECT_TRUE(Summary(made).contains(std::string(128, 'p') + " Update v1")) << made;
}

TEST_F(OwnersTest, NothingNewIsNotWritten) {
  const Json made = MustApply(201, std::string(kSlashA) + "?fieldManager=m", Applied({{"k", "1"}}));
  const int64_t revision = member_.loop.revision();
  now_ += absl::Hours(1);
  EXPECT_EQ(MustApply(200, std::string(kSlashA) + "?fieldManager=m", Applied({{"k", "1"}})), made);
  EXPECT_EQ(Must(200, "PUT", std::string(kSlashA) + "?fieldManager=other", made), made);
  EXPECT_EQ(Patch(200, kSlashA, "merge", {{"data", {{"k", "1"}}}}), made);
  EXPECT_EQ(member_.loop.revision(), revision);
  // To own what is there already is something new.
  const Json shared =
      MustApply(200, std::string(kSlashA) + "?fieldManager=n", Applied({{"k", "1"}}));
  EXPECT_EQ(shared["metadata"]["managedFields"].size(), 2u);
  EXPECT_GT(member_.loop.revision(), revision);
}

TEST_F(OwnersTest, ConflictsNameManagerAndField) {
  Must(201, "POST", std::string(kMaps) + "?fieldManager=probe",
       ConfigMap("a", {{"b", "1"}, {"c", "1"}}));
  const std::string url = std::string(kSlashA) + "?fieldManager=m";
  const Json one = MustApply(409, url, Applied({{"b", "2"}}));
  EXPECT_EQ(one["message"],
            "Apply failed with 1 conflict: conflict with \"probe\" using v1: .data.b");
  EXPECT_EQ(one["reason"], "Conflict");
  EXPECT_EQ(one["details"]["causes"],
            Json::parse(R"([{"reason": "FieldManagerConflict", "field": ".data.b",
                             "message": "conflict with \"probe\" using v1"}])"));
  EXPECT_EQ(
      MustApply(409, url, Applied({{"b", "2"}, {"c", "2"}}))["message"],
      "Apply failed with 2 conflicts: conflicts with \"probe\" using v1:\n- .data.b\n- .data.c");
  const Json forced = MustApply(200, url + "&force=true", Applied({{"b", "2"}}));
  EXPECT_EQ(forced["data"], Json::parse(R"({"b": "2", "c": "1"})"));
  EXPECT_EQ(Summary(forced), Json::parse(R"({"m Apply v1": {"f:data": {"f:b": {}}},
                                             "probe Update v1": {"f:data": {".": {}, "f:c": {}}}})"));
}

TEST_F(OwnersTest, WhatIsNoLongerAppliedGoes) {
  const std::string url = std::string(kSlashA) + "?fieldManager=m";
  MustApply(201, url, Applied({{"a", "1"}, {"b", "1"}}));
  Patch(200, kSlashA, "merge", {{"data", {{"c", "1"}}}});
  EXPECT_EQ(MustApply(200, url, Applied({{"a", "1"}}))["data"],
            Json::parse(R"({"a": "1", "c": "1"})"));
}

TEST_F(OwnersTest, DefaultsAndAddressesBelongToNobodyAfterAnApply) {
  const Json service = {{"kind", "Service"},
                        {"apiVersion", "v1"},
                        {"metadata", {{"name", "s"}}},
                        {"spec", {{"ports", Json::array({{{"port", 80}}})}}}};
  const std::string url = std::string(kServices) + "/s?fieldManager=m";
  const Json made = MustApply(201, url, service);
  EXPECT_EQ(Summary(made), Json::parse(R"({"m Apply v1": {"f:spec": {"f:ports": {
      "k:{\"port\":80,\"protocol\":\"TCP\"}": {".": {}, "f:port": {}}}}}})"));
  EXPECT_EQ(MustApply(200, url, service), made);
  const Json created = Must(201, "POST", kServices, Service("t"));
  EXPECT_FALSE(Owners(created)[0]["fieldsV1"]["f:spec"].contains("f:clusterIP")) << created;
}

TEST_F(OwnersTest, StatusAndScaleHaveManagersOfTheirOwn) {
  Must(201, "POST", std::string(kDeployments) + "?fieldManager=maker", Deployment("d"));
  Patch(200, std::string(kSlashD) + "/status?fieldManager=controller", "merge",
        {{"status", {{"replicas", 3}}}, {"spec", {{"replicas", 9}}}});
  Patch(200, std::string(kSlashD) + "/scale?fieldManager=scaler", "merge",
        {{"spec", {{"replicas", 5}}}});
  const Json object = Patch(200, std::string(kSlashD) + "?fieldManager=liar", "merge",
                            {{"status", {{"replicas", 1}}}});
  Json summary = Summary(object);
  EXPECT_EQ(summary["controller Update apps/v1 status"],
            Json::parse(R"({"f:status": {"f:replicas": {}}})"));
  EXPECT_EQ(summary["scaler Update apps/v1 scale"],
            Json::parse(R"({"f:spec": {"f:replicas": {}}})"));
  EXPECT_FALSE(summary["maker Update apps/v1"]["f:spec"].contains("f:replicas"));
  EXPECT_EQ(summary.size(), 3u);
  const Json applied = {{"kind", "Deployment"},
                        {"apiVersion", "apps/v1"},
                        {"metadata", {{"name", "d"}}},
                        {"spec", {{"replicas", 7}}},
                        {"status", {{"readyReplicas", 2}}}};
  const Json status = MustApply(200, std::string(kSlashD) + "/status?fieldManager=m", applied);
  EXPECT_EQ(status["spec"]["replicas"], 5);
  EXPECT_EQ(status["status"]["readyReplicas"], 2);
  EXPECT_EQ(Summary(status)["m Apply apps/v1 status"],
            Json::parse(R"({"f:status": {"f:readyReplicas": {}}})"));
  EXPECT_EQ(
      MustApply(409, std::string(kSlashD) + "?fieldManager=m", applied)["message"],
      "Apply failed with 1 conflict: conflict with \"scaler\" with subresource \"scale\" using "
      "apps/v1: .spec.replicas");
}

TEST_F(OwnersTest, ScaleCanBeApplied) {
  Must(201, "POST", kDeployments, Deployment("d"));
  const Json scale = {{"kind", "Scale"},
                      {"apiVersion", "autoscaling/v1"},
                      {"metadata", {{"name", "d"}}},
                      {"spec", {{"replicas", 6}}}};
  const std::string url = std::string(kSlashD) + "/scale?fieldManager=m";
  EXPECT_THAT(MustApply(409, url, scale)["message"].get<std::string>(),
              HasSubstr(".spec.replicas"));
  EXPECT_EQ(MustApply(200, url + "&force=true", scale)["spec"]["replicas"], 6);
  EXPECT_EQ(Summary(Must(200, "GET", kSlashD))["m Apply apps/v1 scale"],
            Json::parse(R"({"f:spec": {"f:replicas": {}}})"));
}

TEST_F(OwnersTest, ClientsMaySetAndClearTheList) {
  const Json made = Must(201, "POST", kMaps, ConfigMap("a", {{"k", "1"}}));
  const Json mine = Json::parse(R"([{"manager": "mine", "operation": "Apply", "apiVersion": "v1",
                                     "fieldsType": "FieldsV1", "fieldsV1": {"f:data": {"f:k": {}}}}])");
  EXPECT_EQ(Owners(Patch(
                200, kSlashA, "json",
                Json::array(
                    {{{"op", "replace"}, {"path", "/metadata/managedFields"}, {"value", mine}}}))),
            mine);
  Json wrong = mine;
  wrong[0]["operation"] = "Own";
  EXPECT_EQ(Owners(Patch(200, kSlashA, "merge", {{"metadata", {{"managedFields", wrong}}}})), mine);
  // What was left out is not meant to go.
  EXPECT_EQ(Owners(Must(200, "PUT", kSlashA, ConfigMap("a", {{"k", "1"}}))), mine);
  const Json cleared = Patch(200, kSlashA, "merge",
                             {{"metadata", {{"managedFields", Json::array({Json::object()})}}}});
  EXPECT_FALSE(cleared["metadata"].contains("managedFields"));
  // Nobody is tracked until somebody applies.
  EXPECT_EQ(Owners(Patch(200, kSlashA, "merge", {{"data", {{"l", "1"}}}})).size(), 0u);
}

TEST_F(OwnersTest, ObjectsOfEarlierVersionsAreTakenOver) {
  const Resource& row = *FindResource("", "v1", "configmaps");
  Json old = Must(201, "POST", kMaps, ConfigMap("a", {{"k", "1"}}));
  old["metadata"].erase("managedFields");
  ASSERT_TRUE(member_.loop
                  .Try(kv::PutRequest{.key = StorageKey(row, {"default", "a"}),
                                      .value = EncodeStored(row, old)})
                  .ok());
  const std::string url = std::string(kSlashA) + "?fieldManager=m";
  EXPECT_THAT(MustApply(409, url, Applied({{"k", "2"}}))["message"].get<std::string>(),
              HasSubstr("conflict with \"before-first-apply\" using v1: .data.k"));
  EXPECT_EQ(Summary(MustApply(200, url, Applied({{"k", "1"}}))),
            Json::parse(R"({"before-first-apply Update v1": {"f:data": {".": {}, "f:k": {}}},
                            "m Apply v1": {"f:data": {"f:k": {}}}})"));
}

TEST_F(OwnersTest, KubectlGoesFromItsOwnApplyToTheServers) {
  const std::string annotation = "kubectl.kubernetes.io/last-applied-configuration";
  Json made = ConfigMap("a", {{"k", "1"}});
  made["metadata"]["annotations"][annotation] = Applied({{"k", "1"}}).dump() + "\n";
  Must(201, "POST", std::string(kMaps) + "?fieldManager=kubectl-client-side-apply", made);
  const std::string url = std::string(kSlashA) + "?fieldManager=";
  MustApply(409, url + "other", Applied({{"k", "2"}}));
  const Json taken = MustApply(200, url + "kubectl", Applied({{"k", "2"}}));
  EXPECT_EQ(taken["data"]["k"], "2");
  EXPECT_EQ(taken["metadata"]["annotations"][annotation], Applied({{"k", "2"}}).dump() + "\n");
}

TEST_F(OwnersTest, ApplyRefusesWhatTheSchemaDoesNotKnow) {
  Json body = Applied({{"k", "1"}});
  body["dta"] = Json::object();
  const Json refused = MustApply(500, std::string(kSlashA) + "?fieldManager=m", body);
  EXPECT_EQ(
      refused["message"],
      "failed to create typed patch object (/a; /v1, Kind=ConfigMap): .dta: field not declared in "
      "schema");
  body = Applied({{"k", "1"}});
  body["metadata"]["managedFields"] = Json::array();
  EXPECT_EQ(MustApply(400, std::string(kSlashA) + "?fieldManager=m", body)["message"],
            "metadata.managedFields must be nil");
  body = Applied({{"k", "1"}});
  body["metadata"]["uid"] = "u";
  EXPECT_EQ(MustApply(409, std::string(kSlashA) + "?fieldManager=m", body)["message"],
            "Operation cannot be fulfilled on configmaps \"a\": uid mismatch: the provided object "
            "specified "
            "uid u, and no existing object was found");
  body["metadata"] = {{"name", "b"}};
  EXPECT_EQ(MustApply(400, std::string(kSlashA) + "?fieldManager=m", body)["message"],
            "the name of the object (b) does not match the name on the URL (a)");
}

TEST_F(OwnersTest, VersionsOfAnObjectKnowEachOthersFields) {
  const std::string old_url = "/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers";
  const std::string url =
      "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/h?fieldManager=new";
  const Json target = {{"kind", "Deployment"}, {"name", "d"}, {"apiVersion", "apps/v1"}};
  Must(
      201, "POST", old_url + "?fieldManager=old",
      {{"metadata", {{"name", "h"}}},
       {"spec",
        {{"scaleTargetRef", target}, {"maxReplicas", 5}, {"targetCPUUtilizationPercentage", 50}}}});
  Json summary = Summary(Patch(200, url, "merge", {{"spec", {{"maxReplicas", 6}}}}));
  EXPECT_EQ(summary["new Update autoscaling/v2"],
            Json::parse(R"({"f:spec": {"f:maxReplicas": {}}})"));
  const Json& old_spec = summary["old Update autoscaling/v1"]["f:spec"];
  EXPECT_FALSE(old_spec.contains("f:maxReplicas"));
  EXPECT_TRUE(old_spec.contains("f:targetCPUUtilizationPercentage"));
  const Json metrics = Json::parse(R"([{"type": "Resource", "resource": {"name": "cpu",
      "target": {"type": "Utilization", "averageUtilization": 70}}}])");
  summary = Summary(Patch(200, url, "merge", {{"spec", {{"metrics", metrics}}}}));
  EXPECT_FALSE(
      summary["old Update autoscaling/v1"]["f:spec"].contains("f:targetCPUUtilizationPercentage"));
}

TEST_F(OwnersTest, EmptyMapsAndMeaninglessZerosAreNobodys) {
  Json pod = Pod("p");  // with labels: {}
  pod["spec"]["hostNetwork"] = false;
  pod["spec"]["automountServiceAccountToken"] = false;
  const Json fields = Owners(Must(201, "POST", kPods, pod))[0]["fieldsV1"];
  EXPECT_FALSE(fields.contains("f:metadata")) << fields;
  EXPECT_FALSE(fields["f:spec"].contains("f:hostNetwork"));
  EXPECT_TRUE(fields["f:spec"].contains("f:automountServiceAccountToken"));
}

TEST_F(OwnersTest, NamespacesOfTheServerAreItsOwn) {
  const Json object = Must(200, "GET", "/api/v1/namespaces/default");
  ASSERT_EQ(Owners(object).size(), 1u);
  EXPECT_EQ(Owners(object)[0]["manager"], "kube-apiserver");
}

TEST_F(FaceTest, NobodyOwnsReplicasThatWereScaledToZero) {
  const std::string path = "/apis/apps/v1/namespaces/default/deployments/web";
  Json chart = Deployment("web");
  chart.update({{"apiVersion", "apps/v1"}, {"kind", "Deployment"}});
  chart["spec"]["replicas"] = 2;
  const auto apply = [&](int status) {
    Must(status, "PATCH", path + "?fieldManager=helm", chart,
         {{"content-type", "application/apply-patch+yaml"}});
  };
  apply(201);
  Patch(200, path + "/scale", "merge", {{"spec", {{"replicas", 3}}}});
  apply(409);
  Patch(200, path + "/scale", "merge", {{"spec", {{"replicas", 0}}}});
  apply(200);
  EXPECT_EQ(Must(200, "GET", path)["spec"]["replicas"], 2);
}

}  // namespace
}  // namespace pintle::server::kube::testing

// No write gets past admission, and admission that cannot be read rejects.
#include "object/text.h"
#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::HasSubstr;

constexpr char kAdmission[] = "/apis/admissionregistration.k8s.io/v1/";
constexpr char kSealedValue[] = "k8s:enc:aescbc:v1:lost:0123456789abcdef";

class WritePipelineTest : public FaceTest {
 protected:
  static Json EveryWrite() {
    return Json::parse(
        R"([{"apiGroups":["*"],"apiVersions":["*"],"operations":["*"],"resources":["*/*"]}])");
  }

  // `kind`: "validating" or "mutating".
  void Bind(const std::string& kind, const std::string& name, Json spec,
            const Json& rules = EveryWrite()) {
    spec["matchConstraints"]["resourceRules"] = rules;
    Must(201, "POST", kAdmission + kind + "admissionpolicies",
         {{"metadata", {{"name", name}}}, {"spec", spec}});
    Json binding = {{"metadata", {{"name", name}}}, {"spec", {{"policyName", name}}}};
    if (kind == "validating") binding["spec"]["validationActions"] = {"Deny"};
    Must(201, "POST", kAdmission + kind + "admissionpolicybindings", binding);
  }

  void Mutate(const std::string& name, const std::string& patch, const char* reinvocation = "Never",
              const Json& rules = EveryWrite()) {
    const Json mutation = {{"patchType", "JSONPatch"}, {"jsonPatch", {{"expression", patch}}}};
    Bind("mutating", name,
         {{"reinvocationPolicy", reinvocation}, {"mutations", Json::array({mutation})}}, rules);
  }

  // Its Service does not exist, so every call fails.
  static Json UnreachableWebhook() {
    Json configuration =
        Json::parse(R"({"metadata":{"name":"w"},"webhooks":[{"name":"a.example.com",
        "sideEffects":"None","admissionReviewVersions":["v1"],
        "clientConfig":{"service":{"namespace":"default","name":"absent"}}}]})");
    configuration["webhooks"][0]["rules"] = EveryWrite();
    return configuration;
  }

  void ExpectRejection(const std::string& method, const std::string& url, const char* type,
                       const Json& body, const std::string& message) {
    const auto exchange = Do(method, url, body, {{"content-type", type}});
    EXPECT_THAT(exchange->json().value("message", ""), HasSubstr(message))
        << method << " " << url << " " << type;
  }

  void ExpectUpdatesRejected(const std::string& url, const std::vector<std::string>& verbs,
                             const Json& body, const std::string& message) {
    if (std::ranges::count(verbs, "update") > 0)
      ExpectRejection("PUT", url, "application/json", body, message);
    if (std::ranges::count(verbs, "patch") == 0) return;
    ExpectRejection("PATCH", url, "application/merge-patch+json", Json::object(), message);
    ExpectRejection("PATCH", url + "?dryRun=All", "application/strategic-merge-patch+json",
                    Json::object(), message);
    ExpectRejection("PATCH", url, "application/json-patch+json", Json::array(), message);
    ExpectRejection("PATCH", url + "?fieldManager=m", "application/apply-patch+yaml", body,
                    message);
  }

  static Json Minimal(const std::string& api_version, const std::string& kind) {
    Json object = {{"apiVersion", api_version}, {"kind", kind}, {"metadata", {{"name", "x"}}}};
    if (kind == "Binding") object["target"]["name"] = "node";
    return object;
  }

  // Sends every write that discovery lists. Mutating admission comes before validation, so the
  // objects need not be valid.
  void ExpectEveryWriteRejected(const std::string& message) {
    int resources = 0;
    for (const Resource& row : AllResources()) {
      if (row.is_review || row.make_all != nullptr || row.group == "admissionregistration.k8s.io")
        continue;
      ++resources;
      const Json object = Minimal(row.group_version(), row.kind);
      const std::string key = StrCat(row.storage_prefix, row.namespaced ? "/default/x" : "/x");
      member_.loop.Put(key, object.dump());
      const std::string collection =
          StrCat(row.group.empty() ? "/api/" : "/apis/", row.group_version(),
                 row.namespaced ? "/namespaces/default/" : "/", row.plural);
      const std::string url = collection + "/x";
      ExpectRejection("POST", collection, "application/json", object, message);
      if (row.handler == SubresourceHandler::kNone)
        ExpectRejection("DELETE", url, "application/json", nullptr, message);
      if (std::ranges::count(row.verbs, "deletecollection") > 0)
        ExpectRejection("DELETE", collection, "application/json", nullptr, message);
      ExpectUpdatesRejected(url, row.verbs, object, message);
      for (const Subresource& sub : row.subresources) {
        const std::string version = sub.group.empty() ? sub.version : sub.group + "/" + sub.version;
        const Json body = sub.kind.empty() ? object : Minimal(version, sub.kind);
        if (std::ranges::count(sub.verbs, "create") > 0)
          ExpectRejection("POST", url + "/" + sub.name, "application/json", body, message);
        if (sub.handler != SubresourceHandler::kProxy) {
          ExpectUpdatesRejected(url + "/" + sub.name, sub.verbs, body, message);
          continue;
        }
        for (const char* method : {"GET", "HEAD", "OPTIONS", "PUT", "PATCH", "DELETE"})
          ExpectRejection(method, url + "/proxy/a", "application/json", nullptr, message);
      }
      member_.loop.Delete(key);
    }
    EXPECT_GT(resources, 50);
  }
};

TEST_F(WritePipelineTest, AnUnchangedObjectIsConfirmedOnALinearizableView) {
  const std::string key = "/registry/configmaps/default/m";
  Must(201, "POST", kMaps, ConfigMap("m", {{"a", "same"}}));
  const std::string same = ValueAt(key);
  const std::string other = std::string(same).replace(same.find("same"), 4, "other");
  struct Case {
    std::string key, value;  // what is written before the view arrives; empty: a deletion
    int status, reads, proposals;
  };
  for (const Case& each : {Case{"/other", "x", 200, 1, 0}, Case{key, same, 200, 2, 0},
                           Case{key, other, 200, 2, 1}, Case{key, "", 404, 2, 0}}) {
    SCOPED_TRACE(each.value);
    PutValue(key, same);
    Must(200, "GET", StrCat(kMaps, "/m"));
    member_.hold_reads = true;
    member_.reads = 0;
    const auto exchange = Begin("PATCH", StrCat(kMaps, "/m"), R"({"data":{"a":"same"}})",
                                {{"content-type", "application/merge-patch+json"}});
    executor_.Run();
    EXPECT_EQ(exchange->status(), 0);
    PutValue(each.key, each.value);
    member_.proposals = 0;
    member_.CatchUp();
    executor_.Run();
    EXPECT_EQ(exchange->status(), each.status);
    EXPECT_EQ(member_.reads, each.reads);
    EXPECT_EQ(member_.proposals, each.proposals);
    if (each.status == 200) {
      EXPECT_EQ(exchange->json(), Must(200, "GET", StrCat(kMaps, "/m")));
    }
  }
}

TEST_F(WritePipelineTest, NoResourceOrSubresourceSkipsWebhooks) {
  Must(201, "POST", StrCat(kAdmission, "mutatingwebhookconfigurations"), UnreachableWebhook());
  ExpectEveryWriteRejected("failed calling webhook");
}

TEST_F(WritePipelineTest, AnUnreadableGuardRejectsWritesUntilItIsDeleted) {
  Must(200, "GET", kMaps);
  uint64_t rejections = 0;
  for (const Resource& row : AllResources()) {
    const bool is_guard = row.group == "admissionregistration.k8s.io" ||
                          row.kind == "ResourceQuota" || row.kind == "LimitRange";
    if (!is_guard) continue;
    SCOPED_TRACE(row.plural);
    member_.loop.Put(StrCat(row.storage_prefix, row.namespaced ? "/default/x" : "/x"),
                     kSealedValue);
    EXPECT_THAT(Must(500, "POST", kPods, Pod("p")).value("message", ""),
                HasSubstr("admission cannot read"));
    EXPECT_EQ(face_->unreadable_guard_rejections(), ++rejections);
    EXPECT_EQ(Do("GET", "/readyz")->status(), 200);
    Must(
        200, "DELETE",
        StrCat(row.namespaced ? kDefault : "/apis/" + row.group_version() + "/", row.plural, "/x"));
    Must(201, "POST", StrCat(kPods, "?dryRun=All"), Pod("p"));
  }
  EXPECT_GE(rejections, 8U);
}

TEST_F(WritePipelineTest, UnreadableGuardsCanBeReplacedOneByOne) {
  Must(200, "GET", kMaps);
  member_.loop.Put("/registry/validatingwebhookconfigurations/w", "no object");
  member_.loop.Put("/registry/resourcequotas/default/a", "no object");
  member_.loop.Put("/registry/resourcequotas/default/b", "no object");
  const std::string url = StrCat(kAdmission, "validatingwebhookconfigurations/w");
  Patch(500, url, "merge", Json::object());
  Must(201, "PUT", url, {{"metadata", {{"name", "w"}}}});
  for (const std::string name : {"a", "b"}) {
    Must(500, "POST", kPods, Pod("p"));
    Must(201, "PUT", StrCat(kDefault, "resourcequotas/", name),
         {{"metadata", {{"name", name}}}, {"spec", {{"hard", {{"pods", "0"}}}}}});
  }
  EXPECT_THAT(Must(403, "POST", kPods, Pod("p")).value("message", ""), HasSubstr("exceeded quota"));
}

TEST_F(WritePipelineTest, WithoutKeysNoPlaintextIsStoredAmongEncryptedObjects) {
  Must(200, "GET", kMaps);
  member_.loop.Put("/registry/secrets/other/sealed", kSealedValue);
  member_.loop.Put("/registry/resourcequotas/other/sealed", kSealedValue);
  const Json object = {{"metadata", {{"name", "sealed"}}}};
  EXPECT_THAT(Must(500, "POST", StrCat(kDefault, "secrets"), object).value("message", ""),
              HasSubstr("does not store plaintext"));
  Must(500, "POST", StrCat(kDefault, "resourcequotas"), object);
  Must(201, "POST", kMaps, object);
}

TEST_F(WritePipelineTest, AMutationThroughStatusCannotReachTheSpec) {
  Must(201, "POST", kDeployments, Deployment("d"));
  Mutate("m", "[JSONPatch{op: 'add', path: '/spec/replicas', value: 9}]");
  const Json patched =
      Patch(200, StrCat(kDeployments, "/d/status"), "merge", {{"status", {{"replicas", 1}}}});
  EXPECT_EQ(patched["spec"]["replicas"], 3);
  EXPECT_EQ(patched["status"]["replicas"], 1);
}

TEST_F(WritePipelineTest, WhatAMutationAddsIsDefaultedAndAdmittedAgain) {
  Must(201, "POST", StrCat(kDefault, "limitranges"), Json::parse(R"({"metadata":{"name":"l"},
      "spec":{"limits":[{"type":"Container","default":{"cpu":"1"}}]}})"));
  Mutate("a-count",
         "[JSONPatch{op: 'add', path: '/metadata/labels', value: {'count': "
         "string(size(object.spec.containers))}}]",
         "IfNeeded");
  Mutate("b-sidecar",
         "[JSONPatch{op: 'add', path: '/spec/containers/-', value: {'name': 's', 'image': 'i'}}]");
  const Json pod = Must(201, "POST", kPods, Pod("p"));
  ASSERT_EQ(pod["spec"]["containers"].size(), 2U);
  EXPECT_EQ(pod["spec"]["containers"][1]["imagePullPolicy"], "Always");
  EXPECT_EQ(pod["spec"]["containers"][1]["resources"]["limits"]["cpu"], "1");
  EXPECT_EQ(pod["metadata"]["labels"]["count"], "2");
}

TEST_F(WritePipelineTest, AMutationCannotMoveAnObject) {
  Mutate("m", "[JSONPatch{op: 'add', path: '/metadata/namespace', value: 'kube-system'}]");
  Must(400, "POST", kMaps, ConfigMap("m"));
}

TEST_F(WritePipelineTest, PoliciesSeeAndChangeTheVersionThatTheyMatch) {
  const Json v2 =
      Json::parse(R"([{"apiGroups":["autoscaling"],"apiVersions":["v2"],"operations":["*"],
      "resources":["horizontalpodautoscalers"]}])");
  Mutate("m",
         "[JSONPatch{op: 'add', path: '/spec/metrics/0/resource/target/averageUtilization', value: "
         "70}]",
         "Never", v2);
  const char* check =
      "object.apiVersion == 'autoscaling/v2' && request.kind.version == 'v2' && "
      "request.requestKind.version == 'v1'";
  Bind("validating", "v", {{"validations", Json::array({{{"expression", check}}})}}, v2);
  const Json made = Must(
      201, "POST", "/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers",
      Json::parse(
          R"({"metadata":{"name":"h"},"spec":{"maxReplicas":2,"targetCPUUtilizationPercentage":1,
          "scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"d"}}})"));
  EXPECT_EQ(made["spec"]["targetCPUUtilizationPercentage"], 70);
}

TEST_F(WritePipelineTest, AnExpensivePolicyLeavesTheNextItsBudget) {
  const auto validations = [](const char* expression) {
    return Json::array({{{"expression", expression}}});
  };
  Bind("validating", "a",
       {{"failurePolicy", "Ignore"},
        {"validations",
         validations("object.data.all(a, object.data.all(b, object.data.all(c, true)))")}});
  Bind("validating", "b",
       {{"failurePolicy", "Ignore"}, {"validations", validations("size(object.data) == 0")}});
  Json data;
  for (int i = 0; i < 120; ++i) data[StrCat("k", i)] = "";
  Must(422, "POST", kMaps, ConfigMap("m", data));
}

TEST_F(WritePipelineTest, HeavyWritesRunOnAWorkerWhileOthersPass) {
  etcd::testing::FakeExecutor worker;
  KubeOptions options;
  options.workers = {&worker};
  Start(std::move(options));
  Must(201, "POST", kMaps, ConfigMap("small"));
  const auto finish = [&](const std::shared_ptr<Exchange>& heavy) {
    executor_.Run();
    EXPECT_EQ(Do("GET", "/livez")->status(), 200);
    Patch(200, StrCat(kMaps, "/small"), "merge", Json::object());
    EXPECT_EQ(heavy->status(), 0);
    worker.Run();
    executor_.Run();
    return heavy->status();
  };
  EXPECT_EQ(
      finish(Begin("POST", kMaps, ConfigMap("large", {{"a", std::string(70'000, 'x')}}).dump())),
      201);
  EXPECT_EQ(finish(Begin("DELETE", StrCat(kMaps, "/large"))), 200)
      << "by the size of the stored object";
}

TEST_F(WritePipelineTest, AStoredObjectWithTooManyListItemsCanBeRepaired) {
  Must(200, "GET", kMaps);
  Json policy = {{"apiVersion", "networking.k8s.io/v1"},
                 {"kind", "NetworkPolicy"},
                 {"metadata", {{"name", "p"}, {"namespace", "default"}}}};
  policy["spec"]["ingress"] = Json::array_t(50'001, Json::object());
  const std::string policies = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies";
  Must(413, "POST", policies, policy);
  member_.loop.Put("/registry/networkpolicies/default/p", policy.dump());
  Patch(413, policies + "/p", "json",
        Json::parse(R"([{"op":"add","path":"/spec/ingress/-","value":{}}])"));
  Patch(200, policies + "/p", "merge", {{"metadata", {{"labels", {{"a", "b"}}}}}});
  Must(200, "DELETE", policies + "/p");
}

}  // namespace
}  // namespace pintle::server::kube::testing

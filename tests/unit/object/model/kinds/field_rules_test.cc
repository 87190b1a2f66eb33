// The rules and defaults that lines of the schema give. tests/upstream/apiserver sweeps all of them
// against kube-apiserver; here is one of each kind of attribute.
#include "object/model/schema/field_rules.h"

#include "object/model/apidocs/schema_json.h"
#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

constexpr const char* kRuleSlice = R"({"addressType":"IPv4"})";
constexpr const char* kRuleJob = R"({"spec":{"template":{"spec":{"restartPolicy":"Never",
    "containers":[{"name":"c","image":"i"}]}}}})";

Lines StatusProblems(std::string_view kind, const Json& old, const char* status) {
  Json object = old;
  object["status"].merge_patch(Json::parse(status));
  FieldErrors errors;
  Row(kind).FindSubresource("status")->validate(object, old, errors);
  Lines fields;
  for (const FieldError& error : errors) fields.push_back(error.field);
  return fields;
}

TEST(FieldRules, AreParsed) {
  const absl::StatusOr<Schema> schema = Schema::Parse(
      {"package a.b.v1 g v1\ntype T\n"
       "  a int32 pb=1 min=1 \"must be positive\" max=9 immutable : A number.\n  b string\n"});
  ASSERT_TRUE(schema.ok()) << std::string(schema.status().message());
  const Definition& type = *schema->Find("a.b.v1.T");
  const FieldRules& rules = *type.FindField("a")->rules;
  EXPECT_EQ(rules.min->detail, "must be positive");
  EXPECT_EQ(rules.max->detail, "must be less than or equal to 9");
  EXPECT_TRUE(rules.immutable);
  EXPECT_EQ(type.FindField("b")->rules, nullptr);
  for (const char* bad : {"min=x", "range=1", "maxsize=", "immutable \"why\"", "immutible"}) {
    const std::string text = std::string("package a.b.v1 g v1\ntype T\n  a int32 ") + bad;
    EXPECT_FALSE(Schema::Parse({text}).ok()) << bad;
  }
}

// A rule on a type that it does not apply to would be ignored.
TEST(FieldRules, FitTheirFields) {
  for (const Definition* type : BuiltInSchema().definitions()) {
    for (const Field& field : type->fields) {
      if (field.rules == nullptr) continue;
      SCOPED_TRACE(type->name + "." + field.name);
      const FieldRules& rules = *field.rules;
      const bool is_list = field.shape == FieldShape::kList;
      const bool is_string = field.kind == FieldKind::kString;
      EXPECT_TRUE(rules.one_of.empty() || is_string);
      EXPECT_TRUE((!rules.min && !rules.max) || field.kind == FieldKind::kInteger);
      EXPECT_TRUE(!rules.max_size || is_list || (is_string && field.shape == FieldShape::kSingle));
      EXPECT_TRUE(!rules.unique_by || is_list);
      EXPECT_TRUE(rules.unique_by.value_or("").empty() ||
                  field.definition->FindField(*rules.unique_by));
    }
  }
}

TEST(FieldRules, AreEnforced) {
  ExpectProblems(
      "EndpointSlice", kRuleSlice,
      {{R"({"ports":[{"name":""}]})", {}},
       {R"({"addressType":null})", {"addressType: Required value"}},
       {R"({"ports":[{"protocol":"tcp"}]})",
        {R"(ports[0].protocol: Unsupported value: "tcp": supported values: "SCTP", "TCP", "UDP")"}},
       {R"({"endpoints":[{"addresses":[]}]})",
        {"endpoints[0].addresses: Required value: must contain at least 1 address"}},
       {R"({"endpoints":[{"addresses":["10.0.0.1"],"hints":{"forZones":[{"name":"a"},{"name":"a"}]}}]})",
        {R"(endpoints[0].hints.forZones[1].name: Duplicate value: "a")"}},
       {R"({"endpoints":[{"addresses":["10.0.0.1"],"hints":{"forZones":[{},{},{},{},{},{},{},{},{}]}}]})",
        {"endpoints[0].hints.forZones: Too many: 9: must have at most 8 items"}}});
  ExpectProblems(
      "Node", "{}",
      {{R"({"status":{"capacity":{"cpu":"-1"},"allocatable":{"cpu":"1"}}})",
        {R"(status.capacity.cpu: Invalid value: "-1": must be greater than or equal to 0)"}}});
  ExpectProblems("IPAddress", R"({"metadata":{"name":"10.0.0.1"}})",
                 {{"{}", {"spec.parentRef: Required value"}}});
}

TEST(FieldRules, ImmutableStopsAtMutable) {
  const char* const change = R"({"spec":{"managedBy":"example.com/other"}})";
  ExpectUpdateProblems(
      "Job", kRuleJob,
      {{change, {R"(spec.managedBy: Invalid value: "example.com/other": field is immutable)"}}});
  const Json cron = {{"spec", {{"schedule", "* * * * *"}, {"jobTemplate", Json::parse(kRuleJob)}}}};
  const Json patch = {{"spec", {{"jobTemplate", Json::parse(change)}}}};
  ExpectUpdateProblems("CronJob", cron.dump().c_str(), {{patch.dump().c_str(), {}}});
}

TEST(FieldRules, RequiredScalarsGetTheirZero) {
  const Json pod = Arrive("Pod", R"({"spec":{"containers":[{"name":"c","image":"i",
      "livenessProbe":{"httpGet":{"port":80,"httpHeaders":[{"name":"A"}]}}}]},
      "status":{"containerStatuses":[{"name":"c"}]}})");
  EXPECT_EQ(pod["spec"]["containers"][0]["livenessProbe"]["httpGet"]["httpHeaders"][0],
            Json::parse(R"({"name":"A","value":""})"));
  EXPECT_EQ(pod["status"]["containerStatuses"][0],
            Json::parse(R"({"name":"c","image":"","imageID":"","ready":false,"restartCount":0})"));
}

TEST(FieldRules, DefaultsAloneDoNotChangeAStoredTemplate) {
  for (const char* kind : {"Deployment", "ReplicaSet", "StatefulSet", "DaemonSet"}) {
    Json old = Created(kind, kRuleJob);
    old["spec"]["template"]["spec"]["volumes"] =
        Json::parse(R"([{"name":"v","image":{"reference":"r:1"}}])");
    Json same = Arrive(kind, old.dump());
    ASSERT_NE(same["spec"]["template"], old["spec"]["template"]);
    Json changed = same;
    changed["spec"]["template"]["spec"]["hostname"] = "h";
    Row(kind).prepare_for_update(same, old);
    Row(kind).prepare_for_update(changed, old);
    EXPECT_EQ(same["spec"]["template"], old["spec"]["template"]) << kind;
    EXPECT_EQ(changed["spec"]["template"]["spec"]["volumes"][0]["image"]["pullPolicy"],
              "IfNotPresent");
  }
}

TEST(FieldRules, AHashCollisionGivesADeploymentItsDefaults) {
  Json old = Created("Deployment", kRuleJob);
  old["spec"]["template"]["spec"]["volumes"] =
      Json::parse(R"([{"name":"v","image":{"reference":"r:1"}}])");
  const auto& keep = Row("Deployment").FindSubresource("status")->keep;
  Json object = old;
  object["status"]["replicas"] = 1;
  keep(object, old, absl::UnixEpoch());
  EXPECT_EQ(object["spec"], old["spec"]);
  object["status"]["collisionCount"] = 1;
  keep(object, old, absl::UnixEpoch());
  EXPECT_EQ(object["spec"], Arrive("Deployment", old.dump())["spec"]);
}

TEST(FieldRules, ArePublishedOnlyAsFarAsUpstreamsAre) {
  const auto published = [](const std::string& name) {
    return DefinitionSchema(*BuiltInSchema().Find("io.k8s.api." + name), Dialect::kOpenApi3,
                            Json::array());
  };
  const Json port = published("core.v1.ContainerPort")["properties"];
  EXPECT_EQ(port["protocol"]["enum"], Json::array({"SCTP", "TCP", "UDP"}));
  EXPECT_EQ(port["protocol"]["default"], "TCP");
  EXPECT_FALSE(port["containerPort"].contains("maximum"));
  EXPECT_FALSE(published("rbac.v1.Subject")["properties"]["kind"].contains("enum"));
  EXPECT_EQ(published("core.v1.NamespaceStatus")["properties"]["phase"]["enum"],
            Json::array({"Active", "Terminating"}));
  EXPECT_FALSE(published("networking.v1.NetworkPolicySpec").contains("required"));
}

TEST(StatusRules, OfJobs) {
  Json job = Created("Job", kRuleJob);
  job["status"] = {{"startTime", "2030-01-01T00:00:00Z"}, {"failed", 1}};
  EXPECT_EQ(
      StatusProblems(
          "Job", job,
          R"({"completionTime":"2030-01-02T00:00:00Z","conditions":[{"type":"Complete","status":"True"}]})"),
      Lines{"status.conditions"});
  EXPECT_EQ(StatusProblems("Job", job, R"({"completionTime":"2030-01-02T00:00:00Z","conditions":[
    {"type":"SuccessCriteriaMet","status":"True"},{"type":"Complete","status":"True"}]})"),
            Lines{});
  EXPECT_EQ(StatusProblems("Job", job, R"({"failed":0})"), Lines{"status.failed"});
  EXPECT_EQ(StatusProblems("Job", job, R"({"ready":1})"), Lines{"status.ready"});
  EXPECT_EQ(StatusProblems("Job", job, R"({"startTime":null})"), Lines{"status.startTime"});
  job["status"]["conditions"] = Json::parse(R"([{"type":"Suspended","status":"True"}])");
  EXPECT_EQ(
      StatusProblems(
          "Job", job,
          R"({"startTime":"2030-02-01T00:00:00Z","conditions":[{"type":"Suspended","status":"False"}]})"),
      Lines{});
}

TEST(StatusRules, OfPods) {
  const Json pod =
      Created("Pod", R"({"spec":{"nodeName":"a","containers":[{"name":"c","image":"i"}]}})");
  EXPECT_EQ(StatusProblems("Pod", pod, R"({"conditions":[{"type":"Ready"}]})"), Lines{});
  EXPECT_EQ(StatusProblems("Pod", pod, R"({"qosClass":"Guaranteed","nominatedNodeName":"b"})"),
            (Lines{"status.qosClass", "status.nominatedNodeName"}));
}

}  // namespace
}  // namespace pintle::model

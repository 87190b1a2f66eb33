// Admission policies in CEL: what they refuse, warn about, note and change.
#include <random>
#include <set>

#include "tests/unit/server/kube/harness.h"

namespace pintle::server::kube::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr char kGroup[] = "/apis/admissionregistration.k8s.io/v1/";

class PoliciesTest : public FaceTest {
 protected:
  void SetUp() override {
    KubeOptions options;
    options.now = options.monotonic_now = [this] { return now_; };
    options.audit = lines_;
    Start(std::move(options));
  }

  static Json Rules(const char* group, const char* plural) {
    return {{"resourceRules", Json::array({{{"apiGroups", {group}},
                                            {"apiVersions", {"v1"}},
                                            {"operations", {"*"}},
                                            {"resources", {plural}}}})}};
  }
  // A policy about config maps, with `spec` over it, bound under the same name.
  void Validate(const std::string& name, const Json& spec, const Json& binding) {
    Json policy = {{"metadata", {{"name", name}}},
                   {"spec", {{"matchConstraints", Rules("", "configmaps")}}}};
    policy["spec"].update(spec);
    Must(201, "POST", std::string(kGroup) + "validatingadmissionpolicies", policy);
    Json bound = {{"metadata", {{"name", name}}},
                  {"spec", {{"policyName", name}, {"validationActions", {"Deny"}}}}};
    bound["spec"].update(binding);
    Must(201, "POST", std::string(kGroup) + "validatingadmissionpolicybindings", bound);
  }
  void Change(const std::string& name, const Json& constraints, const Json& mutation) {
    Must(201, "POST", std::string(kGroup) + "mutatingadmissionpolicies",
         {{"metadata", {{"name", name}}},
          {"spec",
           {{"matchConstraints", constraints},
            {"reinvocationPolicy", "Never"},
            {"mutations", Json::array({mutation})}}}});
    Must(201, "POST", std::string(kGroup) + "mutatingadmissionpolicybindings",
         {{"metadata", {{"name", name}}}, {"spec", {{"policyName", name}}}});
  }
  static std::vector<std::string> Warnings(const Exchange& exchange) {
    std::vector<std::string> all;
    for (const auto& [name, value] : exchange.headers().fields()) {
      if (name == "warning") all.push_back(value);
    }
    return all;
  }

  const std::shared_ptr<Lines> lines_ = std::make_shared<Lines>();
};

TEST_F(PoliciesTest, WhatIsFalseIsRefused) {
  Validate(
      "few",
      {{"variables", Json::array({{{"name", "count"}, {"expression", "size(object.data)"}}})},
       {"validations",
        Json::array({{{"expression", "request.operation == 'DELETE' || variables.count <= 2"},
                      {"messageExpression", "'%d are too many'.format([variables.count])"}}})}},
      Json::object());
  Must(201, "POST", kMaps, ConfigMap("small", {{"a", "1"}}));
  const Json refusal =
      Must(422, "POST", kMaps, ConfigMap("large", {{"a", "1"}, {"b", "1"}, {"c", "1"}}));
  EXPECT_EQ(refusal["message"],
            "configmaps \"large\" is forbidden: ValidatingAdmissionPolicy 'few' with binding 'few' "
            "denied request: 3 are too many");
  EXPECT_EQ(refusal["reason"], "Invalid");
  Patch(422, std::string(kMaps) + "/small", "merge", {{"data", {{"b", "1"}, {"c", "1"}}}});
  Must(200, "DELETE", std::string(kMaps) + "/small");
  // The rules say what it is about, and nobody is locked out of policies.
  Must(201, "POST", std::string(kDefault) + "secrets", {{"metadata", {{"name", "s"}}}});
  Must(200, "DELETE", std::string(kGroup) + "validatingadmissionpolicies/few");
  Must(201, "POST", kMaps, ConfigMap("large", {{"a", "1"}, {"b", "1"}, {"c", "1"}}));
}

TEST_F(PoliciesTest, EvictionsAreChecked) {
  Validate("kept",
           {{"matchConstraints",
             {{"resourceRules", Json::array({{{"apiGroups", {""}},
                                              {"apiVersions", {"v1"}},
                                              {"operations", {"CREATE"}},
                                              {"resources", {"pods/eviction"}}}})}}},
            {"validations", Json::array({{{"expression", "object.metadata.name != 'keep'"}}})}},
           Json::object());
  const std::string pods = std::string(kDefault) + "pods";
  for (const char* name : {"keep", "go"}) Must(201, "POST", pods, Pod(name));
  const auto evict = [&](int status, const std::string& name) {
    Must(status, "POST", pods + "/" + name + "/eviction", {{"metadata", {{"name", name}}}});
  };
  evict(422, "keep");
  evict(201, "go");
}

TEST_F(PoliciesTest, DeletionsAreChecked) {
  Validate("keep",
           {{"validations", Json::array({{{"expression", "request.operation != 'DELETE'"},
                                          {"message", "it stays"},
                                          {"reason", "Forbidden"}}})}},
           Json::object());
  Must(201, "POST", kMaps, ConfigMap("m"));
  EXPECT_THAT(Must(403, "DELETE", std::string(kMaps) + "/m").value("message", ""),
              HasSubstr("it stays"));
}

TEST_F(PoliciesTest, SomeOnlyWarnAndAreNoted) {
  Validate(
      "named",
      {{"validations", Json::array({{{"expression", "object.metadata.name.startsWith('a')"}}})},
       {"auditAnnotations",
        Json::array({{{"key", "name"}, {"valueExpression", "string(object.metadata.name)"}}})}},
      {{"validationActions", {"Warn", "Audit"}}});
  const auto exchange = Do("POST", kMaps, ConfigMap("b"));
  EXPECT_EQ(exchange->status(), 201);
  EXPECT_THAT(Warnings(*exchange),
              ElementsAre(HasSubstr("Validation failed for ValidatingAdmissionPolicy 'named' with "
                                    "binding 'named': failed expression: "
                                    "object.metadata.name.startsWith('a')")));
  const Json notes = Json::parse(lines_->all.back())["annotations"];
  EXPECT_EQ(notes["named/name"], "b");
  EXPECT_THAT(notes["validation.policy.admission.k8s.io/validation_failure"].get<std::string>(),
              HasSubstr("\"policy\":\"named\""));
}

TEST_F(PoliciesTest, AnnotationsOfADenialListEachValueOnce) {
  for (const std::string name : {"a1", "a2", "b1"})
    Must(201, "POST", kMaps, ConfigMap(name, {{"v", name.substr(0, 1)}}));
  Validate("all", Json::parse(R"json({"paramKind": {"apiVersion": "v1", "kind": "ConfigMap"},
      "validations": [{"expression": "false"}],
      "auditAnnotations": [{"key": "v", "valueExpression": "string(params.data.v)"}]})json"),
           Json::parse(R"({"paramRef": {"selector": {}, "parameterNotFoundAction": "Deny"}})"));
  Must(422, "POST", kMaps, ConfigMap("m"));
  EXPECT_EQ(Json::parse(lines_->all.back())["annotations"]["all/v"], "a, b");
}

TEST_F(PoliciesTest, FailuresCountAsThePolicySays) {
  const Json broken = Json::array({{{"expression", "object.data.nothing == '1'"}}});
  Validate("strict", {{"validations", broken}}, Json::object());
  EXPECT_THAT(Must(422, "POST", kMaps, ConfigMap("m")).value("message", ""),
              HasSubstr("expression 'object.data.nothing == '1'' resulted in error: no such key"));
  Must(200, "DELETE", std::string(kGroup) + "validatingadmissionpolicies/strict");
  Validate("mild", {{"validations", broken}, {"failurePolicy", "Ignore"}}, Json::object());
  Must(201, "POST", kMaps, ConfigMap("m"));
}

TEST_F(PoliciesTest, ParametersAreObjects) {
  Must(201, "POST", kMaps, ConfigMap("limit", {{"most", "1"}}));
  Validate(
      "limited",
      {{"paramKind", {{"apiVersion", "v1"}, {"kind", "ConfigMap"}}},
       {"matchConditions",
        Json::array({{{"name", "others"}, {"expression", "object.metadata.name != 'limit'"}}})},
       {"validations",
        Json::array({{{"expression", "size(object.data) <= int(params.data.most)"}}})}},
      {{"paramRef",
        {{"name", "limit"}, {"namespace", "default"}, {"parameterNotFoundAction", "Deny"}}}});
  Must(422, "POST", kMaps, ConfigMap("two", {{"a", "1"}, {"b", "1"}}));
  Patch(200, std::string(kMaps) + "/limit", "merge", {{"data", {{"most", "2"}}}});
  Must(201, "POST", kMaps, ConfigMap("two", {{"a", "1"}, {"b", "1"}}));
  Patch(200, std::string(kGroup) + "validatingadmissionpolicybindings/limited", "merge",
        {{"spec", {{"paramRef", {{"name", "none"}}}}}});
  EXPECT_THAT(Must(422, "POST", kMaps, ConfigMap("m")).value("message", ""),
              HasSubstr("failed to configure binding: no params found for policy binding with "
                        "`Deny` parameterNotFoundAction"));
}

TEST_F(PoliciesTest, SelectedParametersFollowEveryChange) {
  constexpr int kCandidates = 40;  // enough for the index
  std::set<std::string> selected;
  for (int i = 0; i < kCandidates; ++i) Must(201, "POST", kMaps, ConfigMap(std::to_string(i)));
  Validate("named",
           {{"paramKind", {{"apiVersion", "v1"}, {"kind", "ConfigMap"}}},
            {"validations",
             Json::array(
                 {{{"expression", "object.metadata.name != 'probe-' + params.metadata.name"}}})}},
           {{"paramRef",
             {{"selector", {{"matchLabels", {{"on", "1"}}}}},
              {"namespace", "default"},
              {"parameterNotFoundAction", "Allow"}}}});
  std::mt19937 random(1);
  for (int i = 0; i < 200; ++i) {
    const std::string name = std::to_string(random() % kCandidates);
    const bool is_on = random() % 2 == 0;
    Patch(200, std::string(kMaps) + "/" + name, "merge",
          {{"metadata", {{"labels", {{"on", is_on ? "1" : "0"}}}}}});
    is_on ? (void)selected.insert(name) : (void)selected.erase(name);
    for (const std::string& probed : {name, std::to_string(random() % kCandidates)})
      Must(selected.contains(probed) ? 422 : 201, "POST", std::string(kMaps) + "?dryRun=All",
           ConfigMap("probe-" + probed));
  }
}

TEST_F(PoliciesTest, BindingsNarrowByNamespace) {
  Must(201, "POST", "/api/v1/namespaces",
       {{"metadata", {{"name", "prod"}, {"labels", {{"env", "prod"}}}}}});
  Validate("closed", {{"validations", Json::array({{{"expression", "false"}}})}},
           {{"matchResources", {{"namespaceSelector", {{"matchLabels", {{"env", "prod"}}}}}}}});
  Must(201, "POST", kMaps, ConfigMap("m"));
  Must(422, "POST", "/api/v1/namespaces/prod/configmaps", ConfigMap("m"));
}

TEST_F(PoliciesTest, WhatCannotBeEvaluatedIsRefusedAtOnce) {
  const auto refusal = [&](const char* expression) {
    return Must(422, "POST", std::string(kGroup) + "validatingadmissionpolicies",
                {{"metadata", {{"name", "x"}}},
                 {"spec",
                  {{"matchConstraints", Rules("", "configmaps")},
                   {"validations", Json::array({{{"expression", expression}}})}}}})
        .value("message", "");
  };
  EXPECT_THAT(refusal("object.immutable"), HasSubstr("must evaluate to bool but got dyn"));
  EXPECT_THAT(refusal("authorizer.route('/')"), HasSubstr("undeclared reference to 'route'"));
  EXPECT_THAT(refusal("params.x"), HasSubstr("undeclared reference to 'params'"));
  EXPECT_THAT(refusal("1 +"), HasSubstr("compilation failed: ERROR: <input>:1:4: Syntax error"));
}

TEST_F(PoliciesTest, ObjectsAreChanged) {
  Change("labelled", Rules("apps", "deployments"),
         {{"patchType", "ApplyConfiguration"},
          {"applyConfiguration",
           {{"expression",
             "Object{metadata: Object.metadata{labels: {'team': "
             "request.userInfo.username.split(':')[1]}}, "
             "spec: Object.spec{template: Object.spec.template{spec: "
             "Object.spec.template.spec{containers: [Object.spec.template.spec.containers{"
             "name: 'side', image: 'side:1'}]}}}}"}}}});
  Change("annotated", Rules("", "configmaps"),
         {{"patchType", "JSONPatch"},
          {"jsonPatch", {{"expression", "[JSONPatch{op: 'add', path: '/data/e', value: 'x'}]"}}}});
  const Json deployment =
      Must(201, "POST", "/apis/apps/v1/namespaces/default/deployments", Deployment("d"));
  EXPECT_EQ(deployment["metadata"]["labels"]["team"], "anonymous");
  EXPECT_EQ(deployment["spec"]["template"]["spec"]["containers"].size(), 2U);
  EXPECT_EQ(Must(201, "POST", kMaps, ConfigMap("m", {{"c", "d"}}))["data"],
            Json({{"c", "d"}, {"e", "x"}}));
  // What an expression makes is read like anybody's object.
  Change("wrong", Rules("", "secrets"),
         {{"patchType", "ApplyConfiguration"},
          {"applyConfiguration", {{"expression", "Object{metadata: 7}"}}}});
  EXPECT_THAT(Must(403, "POST", std::string(kDefault) + "secrets", {{"metadata", {{"name", "s"}}}})
                  .value("message", ""),
              HasSubstr("policy 'wrong' with binding 'wrong' denied request"));
}

}  // namespace
}  // namespace pintle::server::kube::testing

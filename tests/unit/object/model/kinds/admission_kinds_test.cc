// Webhook configurations, admission policies and their bindings.
#include <gtest/gtest.h>

#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

constexpr const char* kHooks = R"({"webhooks":[{"name":"a.example.com","sideEffects":"None",
    "admissionReviewVersions":["v1"],"clientConfig":{"service":{"name":"s","namespace":"n"}},
    "rules":[{"operations":["CREATE"],"apiGroups":[""],"apiVersions":["v1"],
              "resources":["pods"]}]}]})";

TEST(Webhooks, GetPoliciesAndTimeouts) {
  ExpectDefaults("MutatingWebhookConfiguration", kHooks, R"({"webhooks":[{"name":"a.example.com",
      "sideEffects":"None","admissionReviewVersions":["v1"],
      "clientConfig":{"service":{"name":"s","namespace":"n","port":443}},
      "rules":[{"operations":["CREATE"],"apiGroups":[""],"apiVersions":["v1"],
                "resources":["pods"],"scope":"*"}],
      "failurePolicy":"Fail","matchPolicy":"Equivalent","namespaceSelector":{},"objectSelector":{},
      "reinvocationPolicy":"Never","timeoutSeconds":10}]})");
}

// One webhook of `kHooks`, with these changes.
std::string Hook(const char* patch) {
  Json hook = Json::parse(kHooks)["webhooks"][0];
  hook.merge_patch(Json::parse(patch));
  return Json({{"webhooks", Json::array({std::move(hook)})}}).dump();
}

TEST(Webhooks, AreChecked) {
  const struct {
    const char* patch;
    Lines problems;
  } kCases[] = {
      {"{}", {}},
      {R"({"name":"a.b"})",
       {"webhooks[0].name: Invalid value: \"a.b\": should be a domain with at least three segments "
        "separated by dots"}},
      {R"({"sideEffects":null})",
       {"webhooks[0].sideEffects: Required value: must specify one of None, NoneOnDryRun"}},
      {R"({"sideEffects":"Some"})",
       {"webhooks[0].sideEffects: Unsupported value: \"Some\": supported values: \"None\", "
        "\"NoneOnDryRun\""}},
      {R"({"timeoutSeconds":31})",
       {"webhooks[0].timeoutSeconds: Invalid value: 31: the timeout value must be between 1 and 30 "
        "seconds"}},
      {R"({"admissionReviewVersions":["v3"]})",
       {"webhooks[0].admissionReviewVersions: Invalid value: [\"v3\"]: must include at "
        "least one of v1, v1beta1"}},
      {R"({"clientConfig":{"url":"https://h/p"}})",
       {"webhooks[0].clientConfig: Required value: exactly one of url or service is required"}},
      {R"({"clientConfig":{"service":null,"url":"http://u@/p?q"}})",
       {"webhooks[0].clientConfig.url: Invalid value: \"http\": 'https' is the only allowed URL "
        "scheme; desired format: https://host[/path]",
        "webhooks[0].clientConfig.url: Invalid value: \"\": host must be specified; desired "
        "format: https://host[/path]",
        "webhooks[0].clientConfig.url: Invalid value: \"u\": user information is not permitted in "
        "the URL",
        "webhooks[0].clientConfig.url: Invalid value: \"q\": query parameters are not permitted in "
        "the URL"}},
      {R"({"clientConfig":{"service":{"path":"a//b"}}})",
       {"webhooks[0].clientConfig.service.path: Invalid value: \"a//b\": must start with a '/'",
        "webhooks[0].clientConfig.service.path: Invalid value: \"a//b\": segment[0] may not be "
        "empty",
        "webhooks[0].clientConfig.service.path: Invalid value: \"a//b\": segment[1] may not be "
        "empty"}},
      {R"({"rules":[{"operations":["*","CREATE"],"apiGroups":["*"],"apiVersions":["*"],
           "resources":["pods/*","pods/status"]}]})",
       {"webhooks[0].rules[0].operations: Invalid value: [\"*\",\"CREATE\"]: if '*' is "
        "present, must not specify other operations",
        "webhooks[0].rules[0].resources[1]: Invalid value: \"pods/status\": if 'pods/*' is "
        "present, must not specify pods/status"}},
  };
  for (const auto& test : kCases) {
    EXPECT_EQ(Problems("ValidatingWebhookConfiguration",
                       Created("ValidatingWebhookConfiguration", Hook(test.patch))),
              test.problems)
        << test.patch;
  }
  EXPECT_EQ(CellsOf("ValidatingWebhookConfiguration", kHooks), (Lines{"n", "1", "5m"}));
}

constexpr const char* kPolicy = R"({"spec":{"matchConstraints":{"resourceRules":[
    {"operations":["CREATE"],"apiGroups":["apps"],"apiVersions":["v1"],
     "resources":["deployments"]}]},"validations":[{"expression":"object.spec.replicas < 5"}]}})";

TEST(AdmissionPolicies, AreChecked) {
  ExpectProblems(
      "ValidatingAdmissionPolicy", kPolicy,
      {{"{}", {}},
       {R"({"spec":{"matchConstraints":null}})", {"spec.matchConstraints: Required value"}},
       {R"({"spec":{"failurePolicy":"Maybe"}})",
        {"spec.failurePolicy: Unsupported value: \"Maybe\": supported values: \"Fail\", "
         "\"Ignore\""}},
       {R"({"spec":{"validations":null}})",
        {"spec.validations: Required value: validations or auditAnnotations must contain at least "
         "one item",
         "spec.auditAnnotations: Required value: validations or auditAnnotations must contain at "
         "least one item"}},
       {R"({"spec":{"validations":[{"expression":" ","message":"a\nb"}]}})",
        {"spec.validations[0].expression: Required value: expression is not specified",
         "spec.validations[0].message: Invalid value: \"a\\nb\": must not contain line "
         "breaks"}},
       {R"({"spec":{"paramKind":{"apiVersion":"a/b/c","kind":"K"}}})",
        {"spec.paramKind.apiVersion: Invalid value: \"a/b/c\": unexpected GroupVersion string: "
         "a/b/c"}},
       {R"({"spec":{"matchConditions":[{"name":"a","expression":"true"},{"name":"a"}]}})",
        {"spec.matchConditions[1].expression: Required value",
         "spec.matchConditions[1].name: Duplicate value: \"a\""}}});
  ExpectProblems(
      "MutatingAdmissionPolicy",
      R"({"spec":{"reinvocationPolicy":"Never","matchConstraints":{"resourceRules":[
          {"operations":["CREATE"],"apiGroups":[""],"apiVersions":["v1"],"resources":["pods"]}]},
          "mutations":[{"patchType":"JSONPatch","jsonPatch":{"expression":"[JSONPatch{}]"}}]}})",
      {{"{}", {}},
       {R"({"spec":{"mutations":[{"patchType":"ApplyConfiguration",
            "jsonPatch":{"expression":"[JSONPatch{}]"}}]}})",
        {"spec.mutations[0].applyConfiguration: Required value: must be specified when patchType "
         "is ApplyConfiguration",
         "spec.mutations[0].jsonPatch: Invalid value: \"{jsonPatch}\": must not be specified when "
         "patchType is ApplyConfiguration"}}});
  EXPECT_EQ(CellsOf("ValidatingAdmissionPolicy", kPolicy), (Lines{"n", "1", "<unset>", "5m"}));
}

TEST(AdmissionPolicyBindings, AreChecked) {
  ExpectProblems(
      "ValidatingAdmissionPolicyBinding",
      R"({"spec":{"policyName":"p","validationActions":["Deny"]}})",
      {{"{}", {}},
       {R"({"spec":{"policyName":null}})", {"spec.policyName: Required value"}},
       {R"({"spec":{"validationActions":[]}})",
        {"spec.validationActions: Required value: at least one validation action is required"}},
       {R"({"spec":{"validationActions":["Shout"]}})",
        {"spec.validationActions[0]: Unsupported value: \"Shout\": supported values: \"Audit\", "
         "\"Deny\", \"Warn\""}},
       {R"({"spec":{"paramRef":{"parameterNotFoundAction":"Deny"}}})",
        {"spec.paramRef: Required value: one of name or selector must be specified"}}});
  EXPECT_EQ(CellsOf("MutatingAdmissionPolicyBinding",
                    R"({"spec":{"policyName":"p","paramRef":{"name":"c"}}})"),
            (Lines{"n", "p", "*/c", "5m"}));
}

}  // namespace
}  // namespace pintle::model

// What limits and ranks others: disruption budgets, autoscalers, priorities, limits, quotas.
#include <gtest/gtest.h>

#include <set>

#include "tests/unit/object/model/kinds/kinds.h"

namespace pintle::model {
namespace {

TEST(DisruptionBudgets, AreCheckedAndPrinted) {
  ExpectProblems(
      "PodDisruptionBudget", R"({"spec":{"minAvailable":1}})",
      {{"{}", {}},
       {R"({"spec":{"minAvailable":"101%"}})",
        {"spec.minAvailable: Invalid value: \"101%\": must not be greater than 100%"}},
       {R"({"spec":{"maxUnavailable":1}})",
        {"spec: Invalid value: {\"maxUnavailable\":1,\"minAvailable\":1}: minAvailable and "
         "maxUnavailable cannot be both set"}}});
  EXPECT_EQ(CellsOf("PodDisruptionBudget", R"({"spec":{"maxUnavailable":"50%"},
                       "status":{"disruptionsAllowed":2}})"),
            (Lines{"n", "N/A", "50%", "2", "5m"}));
}

constexpr const char* kAutoscaler =
    R"({"spec":{"maxReplicas":5,"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"web"}}})";

TEST(Autoscalers, WatchTheCpuWhenNothingElseIsSaid) {
  ExpectDefaults("HorizontalPodAutoscaler", kAutoscaler,
                 R"({"status":{"desiredReplicas":0},"spec":{"minReplicas":1,
      "metrics":[{"type":"Resource","resource":{"name":"cpu",
                  "target":{"type":"Utilization","averageUtilization":80}}}]}})");
  const Json object = Arrive("HorizontalPodAutoscaler", R"({"spec":{"behavior":{"scaleDown":
      {"stabilizationWindowSeconds":60}}}})");
  EXPECT_EQ(object["spec"]["behavior"], Json::parse(R"({
      "scaleDown":{"stabilizationWindowSeconds":60,"selectPolicy":"Max",
                   "policies":[{"type":"Percent","value":100,"periodSeconds":15}]},
      "scaleUp":{"stabilizationWindowSeconds":0,"selectPolicy":"Max",
                 "policies":[{"type":"Pods","value":4,"periodSeconds":15},
                             {"type":"Percent","value":100,"periodSeconds":15}]}})"));
}

TEST(Autoscalers, AreChecked) {
  ExpectProblems(
      "HorizontalPodAutoscaler", kAutoscaler,
      {{"{}", {}},
       {R"({"spec":{"minReplicas":6}})",
        {"spec.maxReplicas: Invalid value: 5: must be greater than or equal to `minReplicas`"}},
       {R"({"spec":{"scaleTargetRef":null}})",
        {"spec.scaleTargetRef.kind: Required value", "spec.scaleTargetRef.name: Required value",
         R"(spec.scaleTargetRef.apiVersion: Invalid value: "": apiVersion must specify API group)"}},
       {R"({"spec":{"metrics":[{"type":"Pods"}]}})",
        {"spec.metrics[0].pods: Required value: must populate information for the given metric "
         "source"}},
       {R"({"spec":{"metrics":[{"type":"Resource","resource":{"name":"cpu","target":
            {"type":"Utilization"}}}]}})",
        {"spec.metrics[0].resource.target.averageUtilization: Required value: must set either a "
         "target raw value or a target utilization"}},
       {R"({"spec":{"metrics":[{"type":"External","external":{"metric":{"name":"q"},"target":
            {"type":"Value","value":"0"}}}]}})",
        {"spec.metrics[0].external.target.value: Invalid value: \"0\": must be positive"}},
       {R"({"spec":{"behavior":{"scaleUp":{"policies":[{"type":"Pods","value":0,
            "periodSeconds":2000}]}}}})",
        {"spec.behavior.scaleUp.policies[0].value: Invalid value: 0: must be greater than zero",
         "spec.behavior.scaleUp.policies[0].periodSeconds: Invalid value: 2000: must be less than "
         "or equal to 1800"}}});
}

TEST(Autoscalers, PrintTheirMetrics) {
  EXPECT_EQ(CellsOf("HorizontalPodAutoscaler", R"({"spec":{"minReplicas":1,"maxReplicas":5,
                       "scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"web"},"metrics":[
                       {"type":"Resource","resource":{"name":"cpu","target":{"averageUtilization":80}}},
                       {"type":"Pods","pods":{"target":{"averageValue":"10"}}},
                       {"type":"External","external":{"target":{"value":"3"}}}]},
                       "status":{"currentReplicas":2,"currentMetrics":[
                       {"resource":{"current":{"averageUtilization":20}}}]}})"),
            (Lines{"n", "Deployment/web", "cpu: 20%/80%, <unknown>/10 + 1 more...", "1", "5", "2",
                   "5m"}));
}

TEST(PriorityClasses, AreCheckedAndPrinted) {
  ExpectProblems(
      "PriorityClass", R"({"value":1000})",
      {{"{}", {}},
       {R"({"value":1000000001})",
        {"value: Forbidden: maximum allowed value of a user defined priority is 1000000000"}},
       {R"({"metadata":{"name":"system-a"}})",
        {"metadata.name: Forbidden: priority class names with 'system-' prefix are reserved for "
         "system use only. error: system-a is not a known system priority class"}},
       {R"({"metadata":{"name":"system-node-critical"},"value":2000001000})", {}}});
  ExpectUpdateProblems(
      "PriorityClass", R"({"value":1000})",
      {{R"({"description":"d"})", {}},
       {R"({"value":1})", {"value: Forbidden: may not be changed in an update."}}});
  EXPECT_EQ(CellsOf("PriorityClass", R"({"value":1000,"preemptionPolicy":"Never"})"),
            (Lines{"n", "1000", "false", "5m", "Never"}));
}

TEST(LimitRanges, FillInTheirOwnDefaults) {
  ExpectDefaults("LimitRange", R"({"spec":{"limits":[{"type":"Container","max":{"cpu":"1"},
                                   "min":{"memory":"1Mi"}}]}})",
                 R"({"spec":{"limits":[{"type":"Container","max":{"cpu":"1"},"min":{"memory":"1Mi"},
                     "default":{"cpu":"1"},"defaultRequest":{"cpu":"1","memory":"1Mi"}}]}})");
  ExpectProblems(
      "LimitRange", R"({"spec":{"limits":[{"type":"Pod","max":{"cpu":"1"}}]}})",
      {{"{}", {}},
       {R"({"spec":{"limits":[{"type":"Pod","max":{"cpu":"1"},"min":{"cpu":"2"}}]}})",
        {"spec.limits[0].min[cpu]: Invalid value: \"2\": min value 2 is greater than max value 1"}},
       {R"({"spec":{"limits":[{"type":"Pod","default":{"cpu":"1"}}]}})",
        {"spec.limits[0].default: Forbidden: may not be specified when `type` is 'Pod'"}},
       {R"({"spec":{"limits":[{"type":"House"}]}})",
        {"spec.limits[0].type: Invalid value: \"House\": must be a standard limit type or fully "
         "qualified"}},
       {R"({"spec":{"limits":[{"type":"PersistentVolumeClaim"}]}})",
        {"spec.limits[0].limits: Required value: either minimum or maximum storage value is "
         "required, but neither was provided"}}});
}

TEST(ResourceQuotas, AreCheckedAndPrinted) {
  ExpectProblems(
      "ResourceQuota", R"({"spec":{"hard":{"pods":"10","requests.cpu":"4"}}})",
      {{"{}", {}},
       {R"({"spec":{"hard":{"count/jobs.batch":"5","requests.nvidia.com/gpu":"4"}}})", {}},
       {R"({"spec":{"hard":{"limit.cpu":"1"}}})",
        {"spec.hard[limit.cpu]: Invalid value: \"limit.cpu\": must be a standard resource type or "
         "fully qualified",
         "spec.hard[limit.cpu]: Invalid value: \"limit.cpu\": must be a standard resource for "
         "quota"}},
       {R"({"spec":{"hard":{"pods":"500m"}}})",
        {"spec.hard[pods]: Invalid value: \"500m\": must be an integer"}},
       {R"({"spec":{"hard":{"pods":null,"requests.cpu":null,
            "requests.storage":"1Gi"},"scopes":["VolumeAttributesClass"]}})",
        {}},
       {R"({"spec":{"scopes":["BestEffort"]}})",
        {"spec.scopes: Invalid value: [\"BestEffort\"]: unsupported scope applied to "
         "resource"}},
       {R"({"spec":{"scopeSelector":{"matchExpressions":[{"scopeName":"PriorityClass",
            "operator":"In","values":["high"]}]}}})",
        {}},
       {R"({"spec":{"scopeSelector":{"matchExpressions":[{"scopeName":"PriorityClass",
            "operator":"In"}]}}})",
        {"spec.scopeSelector.matchExpressions.values: Required value: must be at least one value "
         "when `operator` is 'In' or 'NotIn' for scope selector"}}});
  EXPECT_EQ(CellsOf("ResourceQuota", R"({"status":{"hard":{"limits.cpu":"8","pods":"10",
                       "requests.cpu":"4"},"used":{"pods":"3"}}})"),
            (Lines{"n", "pods: 3/10, requests.cpu: 0/4", "limits.cpu: 0/8", "5m"}));
}

TEST(RuntimeClasses, AreCheckedAndPrinted) {
  ExpectProblems("RuntimeClass", R"({"handler":"runsc"})",
                 {{R"({"overhead":{"podFixed":{"cpu":"250m"}}})", {}},
                  {R"({"overhead":{"podFixed":{"pods":"1"}}})",
                   {"overhead.limits[pods]: Invalid value: \"pods\": must be a standard resource "
                    "for containers"}}});
  ExpectUpdateProblems(
      "RuntimeClass", R"({"handler":"runsc"})",
      {{R"({"handler":"kata"})", {"handler: Invalid value: \"kata\": field is immutable"}}});
  EXPECT_EQ(CellsOf("RuntimeClass", R"({"handler":"runsc"})"), (Lines{"n", "runsc", "5m"}));
}

// Whoever makes one of these hears that it has no effect yet.
TEST(Table, TellsWhatIsNotObeyed) {
  std::set<std::string> silent;
  for (const Resource& row : AllResources()) {
    if (row.unobeyed.empty() && !row.is_review) silent.insert(row.kind);
  }
  EXPECT_EQ(silent, (std::set<std::string>{"APIService",
                                           "Binding",
                                           "ClusterTrustBundle",
                                           "PodCertificateRequest",
                                           "ComponentStatus",
                                           "ConfigMap",
                                           "ControllerRevision",
                                           "CustomResourceDefinition",
                                           "Deployment",
                                           "EndpointSlice",
                                           "Endpoints",
                                           "Event",
                                           "FlowSchema",
                                           "PriorityLevelConfiguration",
                                           "IPAddress",
                                           "Lease",
                                           "LimitRange",
                                           "MutatingAdmissionPolicy",
                                           "MutatingAdmissionPolicyBinding",
                                           "MutatingWebhookConfiguration",
                                           "Namespace",
                                           "Node",
                                           "Pod",
                                           "PodDisruptionBudget",
                                           "PriorityClass",
                                           "ReplicaSet",
                                           "ResourceQuota",
                                           "Secret",
                                           "Service",
                                           "ServiceAccount",
                                           "ServiceCIDR",
                                           "ValidatingAdmissionPolicy",
                                           "ValidatingAdmissionPolicyBinding",
                                           "ValidatingWebhookConfiguration"}));
}

}  // namespace
}  // namespace pintle::model

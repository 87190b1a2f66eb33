#include <string>
#include <string_view>

#include "object/path.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/resources/autoscaling/metrics.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

Json ScalingPolicy(const char* type, int value) {
  return {{"type", type}, {"value", value}, {"periodSeconds", 15}};
}

void SetScalingRules(Json& rules, const Json& policies) {
  SetDefault(rules, "selectPolicy", "Max");
  SetDefault(rules, "policies", policies);
}

void SetAutoscalerDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  SetDefault(spec, "minReplicas", 1);
  if (At(spec, {"metrics"}).empty()) {
    const Json target = {{"type", "Utilization"}, {"averageUtilization", 80}};
    spec["metrics"] =
        Json::array({{{"type", "Resource"}, {"resource", {{"name", "cpu"}, {"target", target}}}}});
  }
  const auto behavior = spec.find("behavior");
  if (behavior != spec.end() && behavior->is_object()) {
    Json& up = MakeObject(*behavior, "scaleUp");
    SetDefault(up, "stabilizationWindowSeconds", 0);
    SetScalingRules(up, Json::array({ScalingPolicy("Pods", 4), ScalingPolicy("Percent", 100)}));
    SetScalingRules(MakeObject(*behavior, "scaleDown"),
                    Json::array({ScalingPolicy("Percent", 100)}));
  }
  Json& status = MakeObject(object, "status");
  SetDefault(status, "desiredReplicas", 0);
}

void ValidateScalingRules(const Json& rules, const std::string& field, FieldErrors& errors) {
  if (rules.is_null()) return;
  const Json& window = At(rules, {"stabilizationWindowSeconds"});
  if (window.is_number() && (window < 0 || window > 3600)) {
    AddInvalid(errors, field + ".stabilizationWindowSeconds", window,
               window < 0 ? "must be greater than or equal to zero"
                          : "must be less than or equal to 3600");
  }
  ValidateOneOf(rules, "selectPolicy", field, {"Disabled", "Max", "Min"}, errors);
  const Json& policies = At(rules, {"policies"});
  if (policies.empty()) {
    AddRequired(errors, field + ".policies", "must specify at least one Policy");
  }
  for (size_t i = 0; i < policies.size(); ++i) {
    const std::string at = Indexed(field + ".policies", i);
    const std::string type = StringAt(policies[i], {"type"});
    if (type != "Pods" && type != "Percent") {
      AddNotSupported(errors, at + ".type", type, {"Percent", "Pods"});
    }
    for (const char* name : {"value", "periodSeconds"}) {
      const int64_t value = IntAt(policies[i], {name});
      if (value <= 0) AddInvalid(errors, at + "." + name, value, "must be greater than zero");
    }
    const int64_t period = IntAt(policies[i], {"periodSeconds"});
    if (period > 1800) {
      AddInvalid(errors, at + ".periodSeconds", period, "must be less than or equal to 1800");
    }
  }
}

void ValidateAutoscaler(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const int64_t least = IntAt(spec, {"minReplicas"});
  const int64_t most = IntAt(spec, {"maxReplicas"});
  if (least < 1) {
    AddInvalid(errors, "spec.minReplicas", least, "must be greater than or equal to 1");
  }
  if (most < 1) AddInvalid(errors, "spec.maxReplicas", most, "must be greater than 0");
  if (most < least) {
    AddInvalid(errors, "spec.maxReplicas", most, "must be greater than or equal to `minReplicas`");
  }
  ValidateObjectReference(At(spec, {"scaleTargetRef"}), "spec.scaleTargetRef", errors);
  if (const std::string version = StringAt(spec, {"scaleTargetRef", "apiVersion"});
      version.find('/') == std::string::npos &&
      At(spec, {"scaleTargetRef", "kind"}) != "ReplicationController")
    AddInvalid(errors, "spec.scaleTargetRef.apiVersion", version,
               "apiVersion must specify API group");
  const Json& metrics = At(spec, {"metrics"});
  for (size_t i = 0; i < metrics.size(); ++i) {
    ValidateMetric(metrics[i], Indexed("spec.metrics", i), errors);
  }
  for (const char* direction : {"scaleUp", "scaleDown"}) {
    ValidateScalingRules(At(spec, {"behavior", direction}),
                         std::string("spec.behavior.") + direction, errors);
  }
  for (const char* count : {"currentReplicas", "desiredReplicas"}) {
    ValidateNonNegative(At(object, {"status"}), count, "status", errors);
  }
}

std::vector<Json> AutoscalerCells(const Json& object, absl::Time now) {
  const Json& spec = At(object, {"spec"});
  const Json& least = At(spec, {"minReplicas"});
  return {
      StringAt(object, {"metadata", "name"}),
      StringAt(spec, {"scaleTargetRef", "kind"}) + "/" + StringAt(spec, {"scaleTargetRef", "name"}),
      FormatMetrics(At(spec, {"metrics"}), At(object, {"status", "currentMetrics"})),
      least.is_null() ? "<unset>" : Dump(least),
      IntAt(spec, {"maxReplicas"}),
      IntAt(object, {"status", "currentReplicas"}),
      ObjectAge(object, now)};
}

}  // namespace

Resource HorizontalPodAutoscalerRow() {
  Resource row = PlainRow("autoscaling", "io.k8s.api.autoscaling.v2", "HorizontalPodAutoscaler",
                          "horizontalpodautoscalers");
  row.short_names = {"hpa"};
  row.categories = {"all"};
  row.unobeyed = "Pintle stores HorizontalPodAutoscalers, but its controllers do not act on them";
  row.reconciler = Reconciler::kControllerManager;
  GiveStatus(row, {{"currentMetrics", nullptr}, {"desiredReplicas", 0}});
  row.set_defaults = SetAutoscalerDefaults;
  row.validate = ValidateAutoscaler;
  row.columns = {NameColumn(),
                 TextColumn("Reference", "Object that is scaled."),
                 TextColumn("Targets", "Current and target metric values."),
                 TextColumn("MinPods", "Minimum number of replicas."),
                 TextColumn("MaxPods", "Maximum number of replicas."),
                 TextColumn("Replicas", "Current number of replicas."),
                 AgeColumn()};
  row.row = AutoscalerCells;
  return row;
}

}  // namespace pintle::server::kube

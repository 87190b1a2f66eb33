#include <algorithm>
#include <string>
#include <string_view>

#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/autoscaling/metrics.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"

namespace pintle::model {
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
}

void ValidateScalingRules(const Json& rules, const std::string& field, FieldErrors& errors) {
  if (!rules.is_null() && At(rules, {"policies"}).empty())
    AddRequired(errors, field + ".policies", "must specify at least one Policy");
}

void ValidateAutoscaler(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const int64_t least = IntAt(spec, {"minReplicas"});
  const int64_t most = IntAt(spec, {"maxReplicas"});
  if (most < least) {
    AddInvalid(errors, "spec.maxReplicas", most, "must be greater than or equal to `minReplicas`");
  }
  if (const std::string version = StringAt(spec, {"scaleTargetRef", "apiVersion"});
      (version.find('/') == std::string::npos || version.starts_with('/')) &&
      At(spec, {"scaleTargetRef", "kind"}) != "ReplicationController")
    AddInvalid(errors, "spec.scaleTargetRef.apiVersion", version,
               "apiVersion must specify API group");
  const Json& metrics = At(spec, {"metrics"});
  for (size_t i = 0; i < metrics.size(); ++i) {
    ValidateMetric(metrics[i], Indexed("spec.metrics", i), errors);
  }
  const auto needs_no_pods = [](const Json& metric) {
    return At(metric, {"type"}) == "Object" || At(metric, {"type"}) == "External";
  };
  if (least == 0 && std::none_of(metrics.begin(), metrics.end(), needs_no_pods))
    AddForbidden(
        errors, "spec.metrics",
        "must specify at least one Object or External metric to support scaling to zero replicas");
  for (const char* direction : {"scaleUp", "scaleDown"}) {
    ValidateScalingRules(At(spec, {"behavior", direction}),
                         std::string("spec.behavior.") + direction, errors);
  }
}

std::vector<Json> AutoscalerCells(const Json& object) {
  const Json& spec = At(object, {"spec"});
  const Json& least = At(spec, {"minReplicas"});
  return {
      StringAt(object, {"metadata", "name"}),
      StringAt(spec, {"scaleTargetRef", "kind"}) + "/" + StringAt(spec, {"scaleTargetRef", "name"}),
      FormatMetrics(At(spec, {"metrics"}), At(object, {"status", "currentMetrics"})),
      least.is_null() ? "<unset>" : Dump(least),
      IntAt(spec, {"maxReplicas"}),
      IntAt(object, {"status", "currentReplicas"}),
      ObjectAge(object)};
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
  row.has_generation = true;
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

}  // namespace pintle::model

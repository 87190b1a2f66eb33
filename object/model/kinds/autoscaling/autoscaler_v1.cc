// autoscaling/v1: one number for the CPU in the specification and the status; everything else that
// autoscaling/v2 knows is in annotations, so that nothing is lost on the way through old clients.
#include <iterator>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "object/model/document/json_limits.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/other_version.h"

namespace pintle::model {
namespace {

constexpr const char* kMetrics = "autoscaling.alpha.kubernetes.io/metrics";
constexpr const char* kCurrentMetrics = "autoscaling.alpha.kubernetes.io/current-metrics";
constexpr const char* kConditions = "autoscaling.alpha.kubernetes.io/conditions";
constexpr const char* kBehavior = "autoscaling.alpha.kubernetes.io/behavior";

// The annotations hold metrics in a flat form: what is metric.name today was metricName.
struct FlatMember {
  std::string_view source;  // "pods"
  const char* flat;
  const char* outer;
  const char* inner;
};
constexpr FlatMember kFlatTargets[] = {
    {"resource", "targetAverageUtilization", "target", "averageUtilization"},
    {"resource", "targetAverageValue", "target", "averageValue"},
    {"containerResource", "targetAverageUtilization", "target", "averageUtilization"},
    {"containerResource", "targetAverageValue", "target", "averageValue"},
    {"pods", "metricName", "metric", "name"},
    {"pods", "selector", "metric", "selector"},
    {"pods", "targetAverageValue", "target", "averageValue"},
    {"object", "metricName", "metric", "name"},
    {"object", "selector", "metric", "selector"},
    {"object", "targetValue", "target", "value"},
    {"object", "averageValue", "target", "averageValue"},
    {"external", "metricName", "metric", "name"},
    {"external", "metricSelector", "metric", "selector"},
    {"external", "targetValue", "target", "value"},
    {"external", "targetAverageValue", "target", "averageValue"}};
constexpr FlatMember kFlatCurrents[] = {
    {"resource", "currentAverageUtilization", "current", "averageUtilization"},
    {"resource", "currentAverageValue", "current", "averageValue"},
    {"containerResource", "currentAverageUtilization", "current", "averageUtilization"},
    {"containerResource", "currentAverageValue", "current", "averageValue"},
    {"pods", "metricName", "metric", "name"},
    {"pods", "selector", "metric", "selector"},
    {"pods", "currentAverageValue", "current", "averageValue"},
    {"object", "metricName", "metric", "name"},
    {"object", "selector", "metric", "selector"},
    {"object", "currentValue", "current", "value"},
    {"object", "averageValue", "current", "averageValue"},
    {"external", "metricName", "metric", "name"},
    {"external", "metricSelector", "metric", "selector"},
    {"external", "currentValue", "current", "value"},
    {"external", "currentAverageValue", "current", "averageValue"}};

// One metric's source or status, by the name of its member.
template <typename Turn>
void ForEachSource(Json& metrics, Turn turn) {
  for (Json& metric : metrics) {
    if (!metric.is_object()) continue;
    for (const char* name : {"resource", "containerResource", "pods", "object", "external"}) {
      const auto source = metric.find(name);
      if (source != metric.end() && source->is_object()) turn(std::string_view(name), *source);
    }
  }
}

Json Flattened(Json metrics, std::span<const FlatMember> members) {
  ForEachSource(metrics, [&](std::string_view name, Json& source) {
    Json flat = Json::object();
    for (const FlatMember& member : members) {
      const Json& value = At(source, {member.outer, member.inner});
      if (member.source == name && !value.is_null()) flat[member.flat] = value;
    }
    for (const char* part : {"metric", "target", "current"}) source.erase(part);
    RenameMember(source, "describedObject", "target");
    source.update(flat);
  });
  return metrics;
}

const char* TargetType(std::string_view source, const Json& target) {
  if (target.contains("averageUtilization")) return "Utilization";
  const bool is_value = source == "external"
                            ? target.contains("value")
                            : source == "object" && !target.contains("averageValue");
  return is_value ? "Value" : "AverageValue";
}

Json Unflattened(Json metrics, std::span<const FlatMember> members) {
  ForEachSource(metrics, [&](std::string_view name, Json& source) {
    RenameMember(source, "target", "describedObject");
    for (const FlatMember& member : members) {
      const auto flat = source.find(member.flat);
      if (member.source != name || flat == source.end()) continue;
      Json value = std::move(*flat);
      source.erase(flat);
      MakeObject(source, member.outer)[member.inner] = std::move(value);
    }
    const auto target = source.find("target");
    if (target != source.end()) (*target)["type"] = TargetType(name, *target);
  });
  return metrics;
}

// Upstream writes the behaviour with names in Go's spelling and reads it in any.
Json Respelled(const Json& value, char (*first_letter)(char)) {
  if (value.is_array()) {
    Json list = Json::array();
    for (const Json& each : value) list.push_back(Respelled(each, first_letter));
    return list;
  }
  if (!value.is_object()) return value;
  Json object = Json::object();
  for (const auto& [name, each] : value.items()) {
    std::string respelled = name;
    if (!respelled.empty()) respelled[0] = first_letter(respelled[0]);
    if (!each.is_null()) object[respelled] = Respelled(each, first_letter);
  }
  return object;
}

char ToUpper(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; }
char ToLower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

bool IsCpu(const Json& metric) {
  return StringAt(metric, {"type"}) == "Resource" &&
         StringAt(metric, {"resource", "name"}) == "cpu";
}

// The use of CPU that the first such metric names, or null.
Json CpuUse(const Json& metrics, const char* part) {
  for (const Json& metric : metrics) {
    if (IsCpu(metric)) return At(metric, {"resource", part, "averageUtilization"});
  }
  return nullptr;
}

Json CpuMetric(const char* part, Json values) {
  return {{"type", "Resource"}, {"resource", {{"name", "cpu"}, {part, std::move(values)}}}};
}

void Annotate(Json& autoscaler, const char* name, const Json& value) {
  if (value.empty()) return;
  MakeObject(MakeObject(autoscaler, "metadata"), "annotations")[name] = Dump(value);
}

// What the annotation says, or null when it is not there or no JSON of that type; it goes.
Json TakeAnnotation(Json& autoscaler, const char* name, Json::value_t type) {
  const std::string text = StringAt(autoscaler, {"metadata", "annotations", name});
  if (text.empty()) return nullptr;
  Json& annotations = autoscaler["metadata"]["annotations"];
  annotations.erase(name);
  if (annotations.empty()) autoscaler["metadata"].erase("annotations");
  Json value = ParseBoundedJson(text);
  // It becomes part of the stored object, two levels down.
  return value.type() == type && MeasureJson(value).depth + 2 <= kMaxJsonDepth ? value : Json();
}

void AutoscalerFromStored(Json& autoscaler) {
  Json others = Json::array();
  Json& spec = MakeObject(autoscaler, "spec");
  const Json metrics = At(spec, {"metrics"});
  for (const Json& metric : metrics) {
    const bool said =
        IsCpu(metric) && !At(metric, {"resource", "target", "averageUtilization"}).is_null();
    if (!said) others.push_back(metric);
  }
  Annotate(autoscaler, kMetrics, Flattened(std::move(others), kFlatTargets));
  Annotate(autoscaler, kBehavior, Respelled(At(spec, {"behavior"}), ToUpper));
  const Json use = CpuUse(metrics, "target");
  if (!use.is_null()) spec["targetCPUUtilizationPercentage"] = use;
  spec.erase("metrics");
  spec.erase("behavior");

  const auto status = autoscaler.find("status");
  if (status == autoscaler.end() || !status->is_object()) return;
  const Json current = At(*status, {"currentMetrics"});
  const Json conditions = At(*status, {"conditions"});
  const Json used = CpuUse(current, "current");
  if (!used.is_null()) (*status)["currentCPUUtilizationPercentage"] = used;
  for (const char* name : {"currentMetrics", "conditions"}) status->erase(name);
  SetDefault(*status, "currentReplicas", 0);  // this version always says it
  Annotate(autoscaler, kCurrentMetrics, Flattened(current, kFlatCurrents));
  Annotate(autoscaler, kConditions, conditions);
}

void AutoscalerToStored(Json& autoscaler) {
  constexpr Json::value_t kList = Json::value_t::array;
  Json& spec = MakeObject(autoscaler, "spec");
  Json metrics = Unflattened(TakeAnnotation(autoscaler, kMetrics, kList), kFlatTargets);
  const Json use = At(spec, {"targetCPUUtilizationPercentage"});
  spec.erase("targetCPUUtilizationPercentage");
  if (use.is_number()) {
    metrics.push_back(CpuMetric("target", {{"type", "Utilization"}, {"averageUtilization", use}}));
  }
  if (!metrics.empty()) spec["metrics"] = std::move(metrics);
  const Json behavior = TakeAnnotation(autoscaler, kBehavior, Json::value_t::object);
  if (!behavior.empty()) spec["behavior"] = Respelled(behavior, ToLower);

  Json current = Unflattened(TakeAnnotation(autoscaler, kCurrentMetrics, kList), kFlatCurrents);
  Json conditions = TakeAnnotation(autoscaler, kConditions, kList);
  const Json used = At(autoscaler, {"status", "currentCPUUtilizationPercentage"});
  if (current.empty() && used.is_number()) {
    current = Json::array({CpuMetric("current", {{"averageUtilization", used}})});
  }
  if (At(autoscaler, {"status", "currentReplicas"}) == 0)
    autoscaler["status"].erase("currentReplicas");
  if (!used.is_null()) autoscaler["status"].erase("currentCPUUtilizationPercentage");
  if (!current.empty()) MakeObject(autoscaler, "status")["currentMetrics"] = std::move(current);
  if (!conditions.empty()) MakeObject(autoscaler, "status")["conditions"] = std::move(conditions);
}

}  // namespace

Resource HorizontalPodAutoscalerV1Row(const Resource& stored) {
  return OtherVersion(stored, "io.k8s.api.autoscaling.v1", AutoscalerFromStored,
                      AutoscalerToStored);
}

}  // namespace pintle::model

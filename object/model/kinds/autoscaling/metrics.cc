#include "object/model/kinds/autoscaling/metrics.h"

#include <algorithm>
#include <string_view>

#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

struct MetricKind {
  std::string_view type;
  const char* member;     // of a metric of that type
  bool of_resource;       // has a resource's name, and may have a percentage
  const char* no_target;  // said when it has none
};

constexpr const char* kNoResourceTarget =
    "must set either a target raw value or a target utilization";
// In the order in which upstream looks.
constexpr MetricKind kMetricKinds[] = {
    {"Object", "object", false, "must set either a target value or averageValue"},
    {"External", "external", false,
     "must set either a target value for metric or a per-pod target"},
    {"Pods", "pods", false, "must specify a positive target averageValue"},
    {"Resource", "resource", true, kNoResourceTarget},
    {"ContainerResource", "containerResource", true, kNoResourceTarget},
};

const MetricKind* FindMetricKind(std::string_view type) {
  for (const MetricKind& kind : kMetricKinds) {
    if (kind.type == type) return &kind;
  }
  return nullptr;
}

void ValidateMetricTarget(const MetricKind& kind, const Json& target, const std::string& field,
                          FieldErrors& errors) {
  const std::string type = StringAt(target, {"type"});
  if (type != "Utilization" && type != "Value" && type != "AverageValue") {
    AddInvalid(errors, field + ".type", type, "must be either Utilization, Value, or AverageValue");
  }
  const Json& value = At(target, {"value"});
  const Json& average = At(target, {"averageValue"});
  const Json& percent = At(target, {"averageUtilization"});
  ValidatePositiveQuantity(value, field + ".value", errors, "must be positive");
  ValidatePositiveQuantity(average, field + ".averageValue", errors, "must be positive");
  const Json& other = kind.of_resource ? percent : value;
  if (average.is_null() && (other.is_null() || kind.type == "Pods")) {
    AddRequired(errors, field + (kind.of_resource ? ".averageUtilization" : ".averageValue"),
                kind.no_target);
  } else if (!average.is_null() && !other.is_null()) {
    if (kind.of_resource) {
      AddForbidden(errors, field + ".averageValue",
                   "may not set both a target raw value and a target utilization");
    } else if (kind.type == "External") {
      AddForbidden(errors, field + ".value",
                   "may not set both a target value for metric and a per-pod target");
    }
  }
}

std::string TextOr(const Json& values, const char* name, const char* otherwise) {
  const Json& value = At(values, {name});
  if (value.is_number()) return Dump(value) + "%";
  return value.is_string() ? value.get<std::string>() : otherwise;
}

std::string FormatMetric(const Json& metric, const Json& status) {
  const MetricKind* kind = FindMetricKind(StringAt(metric, {"type"}));
  if (kind == nullptr) return "<unknown type>";
  const Json& target = At(metric, {kind->member, "target"});
  const Json& current = At(status, {kind->member, "current"});
  const bool average = kind->type == "Pods" || !At(target, {"averageValue"}).is_null();
  const char* member = average             ? "averageValue"
                       : kind->of_resource ? "averageUtilization"
                                           : "value";
  const std::string values =
      TextOr(current, member, "<unknown>") + "/" + TextOr(target, member, "<auto>");
  if (kind->of_resource) return StringAt(metric, {kind->member, "name"}) + ": " + values;
  return average && kind->type != "Pods" ? values + " (avg)" : values;
}

}  // namespace

void ValidateMetric(const Json& metric, const std::string& field, FieldErrors& errors) {
  const std::string type = StringAt(metric, {"type"});
  const MetricKind* wanted = FindMetricKind(type);
  const auto sources = std::ranges::count_if(
      kMetricKinds, [&](const MetricKind& kind) { return metric.contains(kind.member); });
  bool first = true;
  for (const MetricKind& kind : kMetricKinds) {
    const Json& source = At(metric, {kind.member});
    const std::string at = field + "." + kind.member;
    if (source.is_null()) {
      if (&kind == wanted) {
        AddRequired(errors, at, "must populate information for the given metric source");
      }
      continue;
    }
    if (first) ValidateMetricTarget(kind, At(source, {"target"}), at + ".target", errors);
    first = false;
    if (&kind != wanted && sources > 1) {
      AddForbidden(errors, at, "must populate the given metric source only");
    }
  }
}

std::string FormatMetrics(const Json& metrics, const Json& current) {
  constexpr size_t kShown = 2;
  std::string text;
  for (size_t i = 0; i < metrics.size() && i < kShown; ++i) {
    if (i > 0) text += ", ";
    text += FormatMetric(metrics[i], i < current.size() ? current[i] : Json());
  }
  if (metrics.size() > kShown) {
    text += " + " + std::to_string(metrics.size() - kShown) + " more...";
  }
  return OrNone(text);
}

}  // namespace pintle::model

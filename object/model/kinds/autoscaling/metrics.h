// What autoscalers look at: checks of metrics and their targets, and how tables print them.
// Source: kube-apiserver 1.33, pkg/apis/autoscaling/validation and pkg/printers. Pure; any thread.
#pragma once

#include <string>

#include "object/model/kinds/resource.h"

namespace pintle::model {

void ValidateMetric(const Json& metric, const std::string& field, FieldErrors& errors);
// "cpu: 20%/80%, 5/10 + 1 more...". `current` has the values in the same order.
std::string FormatMetrics(const Json& metrics, const Json& current);

}  // namespace pintle::model

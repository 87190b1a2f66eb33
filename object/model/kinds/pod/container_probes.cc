#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/rule_walker.h"

namespace pintle::model {
namespace {

bool IsHeaderName(const std::string& name) {
  return !name.empty() && std::all_of(name.begin(), name.end(),
                                      [](char c) { return absl::ascii_isalnum(c) || c == '-'; });
}

void ValidateHttpGet(const Json& get, const std::string& field, FieldErrors& errors) {
  for (const Json& header : At(get, {"httpHeaders"})) {
    const std::string name = StringAt(header, {"name"});
    if (!IsHeaderName(name)) {
      AddInvalid(errors, field + ".httpHeaders", name,
                 "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. "
                 "'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')");
    }
  }
}

void ValidateAction(const std::string& name, const Json& action, const std::string& field,
                    const PodContext& pod, FieldErrors& errors) {
  if (name == "httpGet") {
    ValidateHttpGet(action, field, errors);
  } else if (name == "sleep" && pod.grace_period) {
    const int64_t seconds = IntAt(action, {"seconds"});
    if (seconds < 0 || seconds > *pod.grace_period) {
      AddInvalid(errors, field, seconds,
                 "must be non-negative and less than terminationGracePeriodSeconds (" +
                     std::to_string(*pod.grace_period) + ")");
    }
  }
}

// Only the first action is validated, so the schema leaves its rules to this function.
void ValidateHandler(std::string_view type, const Json& handler, const std::string& field,
                     const PodContext& pod, FieldErrors& errors) {
  int count = 0;
  Json with_one_action;
  for (const char* name : {"exec", "httpGet", "tcpSocket", "grpc", "sleep"}) {
    const Json& action = At(handler, {name});
    if (action.is_null()) continue;
    const std::string at = field + "." + name;
    if (++count > 1) {
      AddForbidden(errors, at, "may not specify more than 1 handler type");
      if (count == 2) with_one_action = handler;
      with_one_action.erase(name);
    } else {
      ValidateAction(name, action, at, pod, errors);
    }
  }
  if (count == 0) AddRequired(errors, field, "must specify a handler type");
  ValidateFields(type, count > 1 ? with_one_action : handler, field, errors);
}

void ValidateProbe(const Json& container, const char* name, const std::string& parent,
                   const PodContext& pod, FieldErrors& errors) {
  const Json& probe = At(container, {name});
  if (probe.is_null()) return;
  const std::string field = parent + "." + name;
  ValidateHandler("io.k8s.api.core.v1.Probe", probe, field, pod, errors);
  const Json& grace = At(probe, {"terminationGracePeriodSeconds"});
  const std::string grace_field = field + ".terminationGracePeriodSeconds";
  // A container that is not ready is not stopped, and may need more than one success.
  if (std::string_view(name) == "readinessProbe") {
    if (grace.is_number()) {
      AddInvalid(errors, grace_field, grace, "must not be set for readinessProbes");
    }
  } else if (IntAt(probe, {"successThreshold"}, 1) != 1) {
    AddInvalid(errors, field + ".successThreshold", At(probe, {"successThreshold"}), "must be 1");
  }
}

}  // namespace

void ValidateLifecycleAndProbes(const Json& container, const std::string& field,
                                const PodContext& pod, FieldErrors& errors) {
  for (const char* hook : {"postStart", "preStop"}) {
    const Json& handler = At(container, {"lifecycle", hook});
    if (!handler.is_null())
      ValidateHandler("io.k8s.api.core.v1.LifecycleHandler", handler, field + ".lifecycle." + hook,
                      pod, errors);
  }
  for (const char* probe : {"livenessProbe", "readinessProbe", "startupProbe"}) {
    ValidateProbe(container, probe, field, pod, errors);
  }
}

}  // namespace pintle::model

#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"

namespace pintle::model {
namespace {

constexpr int64_t kMostUserPriority = 1'000'000'000;

// Why a name that is the system's own may not be had; empty when it may.
std::string SystemClassProblem(const std::string& name, int64_t value, bool is_default) {
  const bool of_nodes = name == "system-node-critical";
  if (!of_nodes && name != "system-cluster-critical") {
    return name + " is not a known system priority class";
  }
  const int64_t expected = of_nodes ? 2'000'001'000 : 2'000'000'000;
  if (value != expected) {
    return "value of " + name + " PriorityClass must be " + std::to_string(expected);
  }
  return is_default ? "globalDefault of " + name + " PriorityClass must be false" : "";
}

void ValidatePriorityClass(const Json& object, const Json* old, FieldErrors& errors) {
  const std::string name = StringAt(object, {"metadata", "name"});
  const int64_t value = IntAt(object, {"value"});
  if (old != nullptr) {
    if (value != IntAt(*old, {"value"}))
      AddForbidden(errors, "value", "may not be changed in an update.");
  } else if (name.starts_with("system-")) {
    const std::string problem =
        SystemClassProblem(name, value, At(object, {"globalDefault"}) == true);
    if (!problem.empty()) {
      AddForbidden(errors, "metadata.name",
                   "priority class names with 'system-' prefix are reserved for system use only. "
                   "error: " +
                       problem);
    }
  } else if (value > kMostUserPriority) {
    AddForbidden(
        errors, "value",
        "maximum allowed value of a user defined priority is " + std::to_string(kMostUserPriority));
  }
}

}  // namespace

Resource PriorityClassRow() {
  Resource row =
      PlainRow("scheduling.k8s.io", "io.k8s.api.scheduling.v1", "PriorityClass", "priorityclasses");
  row.short_names = {"pc"};
  row.namespaced = false;
  // Always 1: nothing that it could count may change.
  row.prepare_for_create = [](Json& object, absl::Time) { object["metadata"]["generation"] = 1; };
  row.validate = ValidatePriorityClass;
  row.columns = {NameColumn(),
                 {"Value", "integer", "", "The priority.", 0},
                 {"Global-Default", "boolean", "",
                  "Whether this is the default for pods without a priority class.", 0},
                 AgeColumn(),
                 TextColumn("PreemptionPolicy", "Whether pods of this class preempt others.")};
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), IntAt(object, {"value"}),
            At(object, {"globalDefault"}) == true, ObjectAge(object),
            StringAt(object, {"preemptionPolicy"})};
  };
  return row;
}

}  // namespace pintle::model

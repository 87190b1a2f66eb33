#include "server/kube/resources/apps/workload.h"

#include <absl/strings/numbers.h>

#include "object/json_selectors.h"
#include "server/kube/document/path.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/pod/pod_spec.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/typed_equal.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {

void ValidateOwnerSelector(const Json& object, const Json* old, std::string_view owner,
                           FieldErrors& errors) {
  const Json& selector = At(object, {"spec", "selector"});
  if (!selector.is_null() && IsEmptySelector(selector)) {
    AddInvalid(errors, "spec.selector", selector,
               "empty selector is invalid for " + std::string(owner));
  }
  if (old != nullptr && !TypedEqual(kLabelSelectorType, selector, At(*old, {"spec", "selector"}))) {
    AddInvalid(errors, "spec.selector", selector, "field is immutable");
  }
}

bool IsZeroCount(const Json& count_or_percent) {
  if (count_or_percent.is_number()) return count_or_percent == 0;
  if (!count_or_percent.is_string()) return true;
  std::string text = count_or_percent.get<std::string>();
  if (text.ends_with('%')) text.pop_back();
  int64_t count = 0;
  return !absl::SimpleAtoi(text, &count) || count == 0;
}

void ValidateStatusCounts(const Json& object, std::initializer_list<const char*> parts,
                          FieldErrors& errors) {
  const Json& status = At(object, {"status"});
  const int64_t replicas = IntAt(status, {"replicas"});
  for (const char* part : parts) {
    if (IntAt(status, {part}) > replicas) {
      AddInvalid(errors, std::string("status.") + part, At(status, {part}),
                 "cannot be greater than status.replicas");
    }
  }
}

Column ContainersColumn() {
  return WideColumn("Containers", "string", "Names of the containers in the template.");
}

Column ImagesColumn() {
  return WideColumn("Images", "string", "Images of the containers in the template.");
}

Column SelectorColumn() { return WideColumn("Selector", "string", "Label selector for the pods."); }

void AppendTemplateCells(const Json& object, bool with_selector, std::vector<Json>& cells) {
  const Json& spec = At(object, {"spec", "template", "spec"});
  cells.emplace_back(ContainerNames(spec));
  cells.emplace_back(ContainerImages(spec));
  if (with_selector) cells.emplace_back(FormatLabelSelector(At(object, {"spec", "selector"})));
}

void ValidateReplicaCounts(const Json& object, FieldErrors& errors) {
  ValidateStatusCounts(object, {"fullyLabeledReplicas", "readyReplicas", "availableReplicas"},
                       errors);
  const Json& status = At(object, {"status"});
  if (IntAt(status, {"availableReplicas"}) > IntAt(status, {"readyReplicas"})) {
    AddInvalid(errors, "status.availableReplicas", At(status, {"availableReplicas"}),
               "cannot be greater than readyReplicas");
  }
}

void PrintReplicas(Resource& row, std::string (*selector)(const Json&)) {
  row.columns = {NameColumn(),
                 {"Desired", "integer", "", "Desired number of replicas.", 0},
                 {"Current", "integer", "", "Current number of replicas.", 0},
                 {"Ready", "integer", "", "Number of ready replicas.", 0},
                 AgeColumn(),
                 ContainersColumn(),
                 ImagesColumn(),
                 SelectorColumn()};
  row.row = [selector](const Json& object, absl::Time now) {
    std::vector<Json> cells = {StringAt(object, {"metadata", "name"}),
                               IntAt(object, {"spec", "replicas"}),
                               IntAt(object, {"status", "replicas"}),
                               IntAt(object, {"status", "readyReplicas"}), ObjectAge(object, now)};
    AppendTemplateCells(object, /*with_selector=*/false, cells);
    cells.emplace_back(selector(At(object, {"spec", "selector"})));
    return cells;
  };
}

}  // namespace pintle::server::kube

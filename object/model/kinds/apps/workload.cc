#include "object/model/kinds/apps/workload.h"

#include <absl/strings/numbers.h>

#include "object/json_selectors.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/pod/pod_warnings.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"

namespace pintle::model {

bool ValidateOwnerSelector(const Json& object, const Json* old, std::string_view owner,
                           FieldErrors& errors) {
  const Json& selector = At(object, {"spec", "selector"});
  if (!selector.is_null() && IsEmptySelector(selector)) {
    AddInvalid(errors, "spec.selector", selector,
               "empty selector is invalid for " + std::string(owner));
  }
  if (old != nullptr && !TypedEqual(kLabelSelectorType, selector, At(*old, {"spec", "selector"}))) {
    AddInvalid(errors, "spec.selector", selector, "field is immutable");
  }
  if (ValidateSelectsTemplate(selector, object, errors) || owner == "daemonset") return true;
  AddInvalid(errors, "spec.selector", selector, "invalid label selector");
  return old != nullptr && selector == At(*old, {"spec", "selector"});
}

bool ValidateSelectsTemplate(const Json& selector, const Json& object, FieldErrors& errors) {
  FieldErrors malformed;
  ValidateLabelSelector(selector, "", malformed);
  const Json& labels = At(object, {"spec", "template", "metadata", "labels"});
  if (malformed.empty() && (selector.is_null() || !SelectorMatches(selector, labels)))
    AddInvalid(errors, "spec.template.metadata.labels", labels,
               "`selector` does not match template `labels`");
  return malformed.empty();
}

void ValidateLongRunning(const Json& object, std::string_view owner, FieldErrors& errors) {
  const Json& spec = At(object, {"spec", "template", "spec"});
  if (const Json& restart = At(spec, {"restartPolicy"});
      restart == "OnFailure" || restart == "Never")
    AddNotSupported(errors, "spec.template.spec.restartPolicy", restart, {"Always"});
  if (spec.contains("activeDeadlineSeconds"))
    AddForbidden(errors, "spec.template.spec.activeDeadlineSeconds",
                 "activeDeadlineSeconds in " + std::string(owner) + " is not Supported");
}

void ValidateOwnedTemplate(const Json& object, std::string_view owner, FieldErrors& errors) {
  ValidatePodTemplate(At(object, {"spec", "template"}), "spec.template", errors);
  ValidateLongRunning(object, owner, errors);
}

void ValidateCollisionCount(const Json& object, const Json& old, FieldErrors& errors) {
  if (IntAt(object, {"status", "collisionCount"}, -1) <
      IntAt(old, {"status", "collisionCount"}, -1))
    AddInvalid(errors, "status.collisionCount", IntAt(object, {"status", "collisionCount"}),
               "cannot be decremented");
}

void WarnOfWorkload(const Json& object, const Json* old, Warnings& warnings) {
  if (old == nullptr) WarnOfHostName(object, warnings);
  if (IsNewGeneration(object, old))
    WarnOfPod(At(object, {"spec", "template"}), "spec.template.", warnings);
}

absl::Status DecodeIntegerAnnotation(Json& object, const char* name) {
  if (At(object, {"metadata", "annotations", name}).is_null()) return absl::OkStatus();
  const std::string text = StringAt(object, {"metadata", "annotations", name});
  int64_t number = 0;
  if (!ParseInteger(text, number)) {
    return absl::InvalidArgumentError(
        StrCat("failed to parse annotation[", name, "]=", Quoted(text), " as int64"));
  }
  if (std::string plain = std::to_string(number); plain != text)
    MakeObject(object["metadata"], "annotations")[name] = std::move(plain);
  return absl::OkStatus();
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
  row.row = [selector](const Json& object) {
    std::vector<Json> cells = {StringAt(object, {"metadata", "name"}),
                               IntAt(object, {"spec", "replicas"}),
                               IntAt(object, {"status", "replicas"}),
                               IntAt(object, {"status", "readyReplicas"}), ObjectAge(object)};
    AppendTemplateCells(object, /*with_selector=*/false, cells);
    cells.emplace_back(selector(At(object, {"spec", "selector"})));
    return cells;
  };
}

}  // namespace pintle::model

#include <absl/strings/numbers.h>

#include <limits>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/apps/stored_template.h"
#include "object/model/kinds/apps/workload.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/pod/pod_warnings.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/rule_walker.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"

namespace pintle::model {
namespace {

// How many templates there have been. Kubelets' tools and old controllers read it.
constexpr const char* kTemplateGeneration = "deprecated.daemonset.template.generation";

void SetDaemonSetDefaults(Json& object) {
  if (At(object, {"metadata", "creationTimestamp"}).is_null())  // as upstream, its creator owns it
    SetDefault(MakeObject(object["metadata"], "annotations"), kTemplateGeneration, "0");
  Json& spec = MakeObject(object, "spec");
  Json& strategy = MakeObject(spec, "updateStrategy");
  const bool rolls = strategy["type"] == "RollingUpdate";
  if (rolls || strategy.contains("rollingUpdate")) {
    Json& rolling = MakeObject(strategy, "rollingUpdate");
    SetDefault(rolling, "maxUnavailable", rolls ? 1 : 0);
    SetDefault(rolling, "maxSurge", 0);
  }
  SetPodTemplateDefaults(spec);
}

void CountTemplates(Json& object, const Json& old) {
  const std::string before = StringAt(old, {"metadata", "annotations", kTemplateGeneration});
  int64_t count = 0;
  if (!absl::SimpleAtoi(before, &count) || count == std::numeric_limits<int64_t>::max()) count = 0;
  const bool changed = !TypedEqual("core.v1.PodTemplateSpec", At(object, {"spec", "template"}),
                                   At(old, {"spec", "template"}));
  if (before.empty() && !changed) return;
  MakeObject(object["metadata"], "annotations")[kTemplateGeneration] =
      changed ? std::to_string(count + 1) : before;
}

// Pods are replaced after the old ones ended, or before: one of both.
void ValidateDaemonStrategy(const Json& strategy, FieldErrors& errors) {
  if (At(strategy, {"type"}) == "OnDelete") return;
  if (At(strategy, {"type"}) != "RollingUpdate")
    return AddNotSupported(errors, "spec.updateStrategy", strategy, {"RollingUpdate", "OnDelete"});
  ValidateFields("io.k8s.api.apps.v1.DaemonSetUpdateStrategy", strategy, "spec.updateStrategy",
                 errors);
  const std::string at = "spec.updateStrategy.rollingUpdate";
  const Json& unavailable = At(strategy, {"rollingUpdate", "maxUnavailable"});
  const Json& surge = At(strategy, {"rollingUpdate", "maxSurge"});
  if (IsZeroCount(unavailable) && IsZeroCount(surge)) {
    AddRequired(errors, at + ".maxUnavailable", "cannot be 0 when maxSurge is 0");
  } else if (!IsZeroCount(unavailable) && !IsZeroCount(surge)) {
    AddInvalid(errors, at + ".maxSurge", surge, "may not be set when maxUnavailable is non-zero");
  }
}

void ValidateDaemonSet(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidateOwnerSelector(object, old, "daemonset", errors);
  ValidateOwnedTemplate(object, "DaemonSet", errors);
  ValidateDaemonStrategy(At(spec, {"updateStrategy"}), errors);
}

std::vector<Column> DaemonSetColumns() {
  return {NameColumn(),
          {"Desired", "integer", "", "Number of nodes that should run the pod.", 0},
          {"Current", "integer", "", "Number of nodes that run the pod.", 0},
          {"Ready", "integer", "", "Number of nodes with a ready pod.", 0},
          {"Up-to-date", "integer", "", "Number of nodes with an up-to-date pod.", 0},
          {"Available", "integer", "", "Number of nodes with an available pod.", 0},
          {"Node Selector", "string", "", "Labels that select the nodes.", 0},
          AgeColumn(),
          ContainersColumn(),
          ImagesColumn(),
          SelectorColumn()};
}

std::vector<Json> DaemonSetCells(const Json& object) {
  const Json& status = At(object, {"status"});
  std::vector<Json> cells = {StringAt(object, {"metadata", "name"}),
                             IntAt(status, {"desiredNumberScheduled"}),
                             IntAt(status, {"currentNumberScheduled"}),
                             IntAt(status, {"numberReady"}),
                             IntAt(status, {"updatedNumberScheduled"}),
                             IntAt(status, {"numberAvailable"}),
                             FormatLabels(At(object, {"spec", "template", "spec", "nodeSelector"})),
                             ObjectAge(object)};
  AppendTemplateCells(object, true, cells);
  return cells;
}

}  // namespace

Resource DaemonSetRow() {
  Resource row = PlainRow("apps", "io.k8s.api.apps.v1", "DaemonSet", "daemonsets");
  row.short_names = {"ds"};
  row.categories = {"all"};
  row.subresources = {StatusSubresource()};
  row.subresources.back().keep = [](Json& object, const Json& old, absl::Time) {
    CountTemplates(object, old);
  };
  row.has_status = true;
  row.has_generation = true;
  row.decode_annotations = [](Json& object) {
    return DecodeIntegerAnnotation(object, kTemplateGeneration);
  };
  row.set_defaults = SetDaemonSetDefaults;
  row.prepare_for_create = [](Json& object, absl::Time) {
    object["status"] = Json::object();
    SetFieldDefaults("io.k8s.api.apps.v1.DaemonSetStatus", object["status"]);
    Json& generation = MakeObject(object["metadata"], "annotations")[kTemplateGeneration];
    if (int64_t sent = 0; !absl::SimpleAtoi(StringAt(generation, {}), &sent) || sent < 1)
      generation = "1";
  };
  row.prepare_for_update = [](Json& object, const Json& old) {
    KeepStoredTemplate(object, old);
    CountTemplates(object, old);
  };
  row.validate = ValidateDaemonSet;
  row.subresources.back().validate = ValidateCollisionCount;
  row.warn = [](const Json& object, const Json* old, Warnings& warnings) {
    const Json& pods = At(object, {"spec", "template"});
    if (old == nullptr ||
        !TypedEqual("core.v1.PodTemplateSpec", pods, At(*old, {"spec", "template"})))
      WarnOfPod(pods, "spec.template.", warnings);
  };
  row.columns = DaemonSetColumns();
  row.row = DaemonSetCells;
  row.unobeyed = "Pintle stores DaemonSets, but its controllers do not run them";
  row.reconciler = Reconciler::kControllerManager;
  return row;
}

}  // namespace pintle::model

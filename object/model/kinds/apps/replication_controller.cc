#include <string>

#include "object/json_selectors.h"
#include "object/model/document/path.h"
#include "object/model/kinds/apps/workload.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"

namespace pintle::model {
namespace {

void SetReplicationControllerDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  if (!At(spec, {"template"}).is_null()) SetPodTemplateDefaults(spec);
  const Json labels = At(spec, {"template", "metadata", "labels"});
  if (!labels.empty()) {
    if (At(spec, {"selector"}).empty()) spec["selector"] = labels;
    Json& metadata = MakeObject(object, "metadata");
    if (At(metadata, {"labels"}).empty()) metadata["labels"] = labels;
  }
}

void ValidateReplicationController(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const Json& selector = At(spec, {"selector"});
  const Json& pods = At(spec, {"template"});
  if (!pods.is_null()) {
    const Json& labels = At(pods, {"metadata", "labels"});
    if (!SelectorMatches(Json{{"matchLabels", selector}}, labels))
      AddInvalid(errors, "spec.template.metadata.labels", labels,
                 "`selector` does not match template `labels`");
    ValidateOwnedTemplate(object, "ReplicationController", errors);
  }
  ValidateReplicaCounts(object, errors);
}

}  // namespace

Resource ReplicationControllerRow() {
  Resource row =
      PlainRow("", "io.k8s.api.core.v1", "ReplicationController", "replicationcontrollers");
  row.short_names = {"rc"};
  row.categories = {"all"};
  row.subresources = {ScaleSubresource()};
  row.has_generation = true;
  row.orphans_dependents = true;
  row.unobeyed = "Pintle stores ReplicationControllers, but its controllers do not run them";
  row.reconciler = Reconciler::kControllerManager;
  GiveStatus(row, {{"replicas", 0}});
  row.set_defaults = SetReplicationControllerDefaults;
  row.validate = ValidateReplicationController;
  row.warn = [](const Json& object, const Json* old, Warnings& warnings) {
    if (old == nullptr) return WarnOfWorkload(object, nullptr, warnings);
    WarnOfWorkload(*old, &object, warnings);  // as upstream, about the template that it had
  };
  PrintReplicas(row, FormatLabels);
  row.field_labels = ReplicaSetRow().field_labels;
  return row;
}

}  // namespace pintle::model

#include "object/model/document/path.h"
#include "object/model/kinds/apps/stored_template.h"
#include "object/model/kinds/apps/workload.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"

namespace pintle::model {
namespace {

void ValidateReplicaSet(const Json& object, const Json* old, FieldErrors& errors) {
  if (ValidateOwnerSelector(object, old, "deployment", errors))
    ValidateOwnedTemplate(object, "ReplicaSet", errors);
  ValidateReplicaCounts(object, errors);
}

}  // namespace

Resource ReplicaSetRow() {
  Resource row = PlainRow("apps", "io.k8s.api.apps.v1", "ReplicaSet", "replicasets");
  row.short_names = {"rs"};
  row.categories = {"all"};
  row.subresources = {ScaleSubresource(), StatusSubresource()};
  row.has_status = true;
  row.has_generation = true;
  row.set_defaults = [](Json& object) { SetPodTemplateDefaults(MakeObject(object, "spec")); };
  row.prepare_for_create = [](Json& object, absl::Time) { object["status"] = {{"replicas", 0}}; };
  row.prepare_for_update = KeepStoredTemplate;
  row.validate = ValidateReplicaSet;
  row.warn = WarnOfWorkload;
  PrintReplicas(row, FormatLabelSelector);
  row.field_labels = {{"status.replicas", [](const Json& object) {
                         return std::to_string(IntAt(object, {"status", "replicas"}));
                       }}};
  return row;
}

}  // namespace pintle::model

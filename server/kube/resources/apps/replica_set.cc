#include "server/kube/document/path.h"
#include "server/kube/resources/apps/stored_template.h"
#include "server/kube/resources/apps/workload.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/pod/pod_spec.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

void ValidateReplicaSet(const Json& object, const Json* old, FieldErrors& errors) {
  if (ValidateOwnerSelector(object, old, "deployment", errors))
    ValidateOwnedTemplate(object, "ReplicaSet", errors);
  ValidateReplicaCounts(object, errors);
}

}  // namespace

Resource ReplicaSetRow() {
  Resource row;
  row.group = "apps";
  row.version = "v1";
  row.plural = "replicasets";
  row.singular = "replicaset";
  row.kind = "ReplicaSet";
  row.short_names = {"rs"};
  row.categories = {"all"};
  row.verbs = AllVerbs();
  row.subresources = {ScaleSubresource(), StatusSubresource()};
  row.storage_prefix = "/registry/replicasets";
  row.definition = "io.k8s.api.apps.v1.ReplicaSet";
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

}  // namespace pintle::server::kube

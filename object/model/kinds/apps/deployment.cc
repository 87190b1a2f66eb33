#include "object/model/document/path.h"
#include "object/model/kinds/apps/stored_template.h"
#include "object/model/kinds/apps/workload.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/rule_walker.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr const char* kRollbackTo = "deprecated.deployment.rollback.to";

absl::Status DecodeRollbackTo(Json& object) {
  if (At(object, {"metadata", "annotations", kRollbackTo}) == "") {
    Json& annotations = MakeObject(object["metadata"], "annotations");
    annotations.erase(kRollbackTo);
    if (annotations.empty()) object["metadata"].erase("annotations");
  }
  return DecodeIntegerAnnotation(object, kRollbackTo);
}

void SetDeploymentDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  Json& strategy = MakeObject(spec, "strategy");
  if (strategy["type"] == "RollingUpdate") {
    Json& rolling = MakeObject(strategy, "rollingUpdate");
    SetDefault(rolling, "maxUnavailable", "25%");
    SetDefault(rolling, "maxSurge", "25%");
  }
  SetPodTemplateDefaults(spec);
  MakeObject(object, "status");
}

void ValidateStrategy(const Json& strategy, FieldErrors& errors) {
  const std::string type = StringAt(strategy, {"type"});
  const Json& rolling = At(strategy, {"rollingUpdate"});
  if (type == "Recreate") {
    if (!rolling.is_null()) {
      AddForbidden(errors, "spec.strategy.rollingUpdate",
                   "may not be specified when strategy `type` is 'Recreate'");
    }
    return;
  }
  if (type != "RollingUpdate")
    return AddNotSupported(errors, "spec.strategy", strategy, {"Recreate", "RollingUpdate"});
  ValidateFields("io.k8s.api.apps.v1.DeploymentStrategy", strategy, "spec.strategy", errors);
  const Json& surge = At(rolling, {"maxSurge"});
  const Json& unavailable = At(rolling, {"maxUnavailable"});
  if (IsZeroCount(surge) && IsZeroCount(unavailable)) {
    AddInvalid(errors, "spec.strategy.rollingUpdate.maxUnavailable", unavailable,
               "may not be 0 when `maxSurge` is 0");
  }
}

void ValidateDeployment(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  if (ValidateOwnerSelector(object, old, "deployment", errors))
    ValidateOwnedTemplate(object, "ReplicaSet", errors);
  ValidateStrategy(At(spec, {"strategy"}), errors);
  if (int64_t revision = 0;
      ParseInteger(StringAt(object, {"metadata", "annotations", kRollbackTo}), revision) &&
      revision < 0)
    AddInvalid(errors, "spec.rollback.version", revision, "must be greater than or equal to 0");
  const Json& deadline = At(spec, {"progressDeadlineSeconds"});
  if (deadline.is_number() && deadline.get<int64_t>() <= IntAt(spec, {"minReadySeconds"})) {
    AddInvalid(errors, "spec.progressDeadlineSeconds", deadline,
               "must be greater than minReadySeconds");
  }
  ValidateStatusCounts(object, {"updatedReplicas", "readyReplicas", "availableReplicas"}, errors);
  const Json& status = At(object, {"status"});
  if (IntAt(status, {"availableReplicas"}) > IntAt(status, {"readyReplicas"})) {
    AddInvalid(errors, "status.availableReplicas", At(status, {"availableReplicas"}),
               "cannot be greater than readyReplicas");
  }
}

std::vector<Column> DeploymentColumns() {
  return {NameColumn(),
          {"Ready", "string", "", "Ready replicas out of desired replicas.", 0},
          {"Up-to-date", "string", "", "Number of up-to-date replicas.", 0},
          {"Available", "string", "", "Number of available replicas.", 0},
          AgeColumn(),
          ContainersColumn(),
          ImagesColumn(),
          SelectorColumn()};
}

std::vector<Json> DeploymentCells(const Json& object) {
  const Json& status = At(object, {"status"});
  std::vector<Json> cells = {StringAt(object, {"metadata", "name"}),
                             std::to_string(IntAt(status, {"readyReplicas"})) + "/" +
                                 std::to_string(IntAt(object, {"spec", "replicas"})),
                             IntAt(status, {"updatedReplicas"}),
                             IntAt(status, {"availableReplicas"}), ObjectAge(object)};
  AppendTemplateCells(object, true, cells);
  return cells;
}

}  // namespace

Resource DeploymentRow() {
  Resource row = PlainRow("apps", "io.k8s.api.apps.v1", "Deployment", "deployments");
  row.short_names = {"deploy"};
  row.categories = {"all"};
  row.subresources = {ScaleSubresource(), StatusSubresource({"labels"})};
  row.subresources.back().keep = [](Json& object, const Json& old, absl::Time) {
    DefaultTemplateOnCollision(object, old);
  };
  row.has_status = true;
  row.has_generation = true;
  row.generation_counts = "annotations";
  row.decode_annotations = DecodeRollbackTo;
  row.set_defaults = SetDeploymentDefaults;
  row.prepare_for_create = [](Json& object, absl::Time) { object["status"] = Json::object(); };
  row.prepare_for_update = KeepStoredTemplate;
  row.validate = ValidateDeployment;
  row.subresources.back().validate = ValidateCollisionCount;
  row.warn = WarnOfWorkload;
  row.columns = DeploymentColumns();
  row.row = DeploymentCells;
  return row;
}

}  // namespace pintle::model

#include <map>

#include "object/model/document/path.h"
#include "object/model/kinds/apps/stored_template.h"
#include "object/model/kinds/apps/template_check.h"
#include "object/model/kinds/apps/workload.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/pod/pod_warnings.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/rule_walker.h"
#include "object/model/kinds/typed_equal.h"
#include "object/model/kinds/validation.h"

namespace pintle::model {
namespace {

void SetStatefulSetDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  Json& strategy = MakeObject(spec, "updateStrategy");
  if (SetDefault(strategy, "type", "RollingUpdate")) MakeObject(strategy, "rollingUpdate");
  if (strategy["type"] == "RollingUpdate" && At(strategy, {"rollingUpdate"}).is_object()) {
    SetDefault(strategy["rollingUpdate"], "partition", 0);
    SetFieldDefaults("io.k8s.api.apps.v1.RollingUpdateStatefulSetStrategy",
                     strategy["rollingUpdate"]);
  }
  SetFieldDefaults("io.k8s.api.apps.v1.StatefulSetPersistentVolumeClaimRetentionPolicy",
                   MakeObject(spec, "persistentVolumeClaimRetentionPolicy"));
  SetPodTemplateDefaults(spec);
  const auto claims = spec.find("volumeClaimTemplates");
  if (claims != spec.end() && claims->is_array()) {
    for (Json& claim : *claims) SetClaimDefaults(claim);
  }
}

FieldErrors SetTemplateErrors(const Json& set) {
  const Json pod = StatefulPodTemplate(set);
  FieldErrors errors;
  ValidateFields("io.k8s.api.core.v1.PodTemplateSpec", pod, "spec.template", errors);
  ValidatePodTemplate(pod, "spec.template", errors);
  return errors;
}

// As upstream, a template that was stored with errors is not validated until they are fixed.
void ValidateSetTemplate(const Json& set, const Json* old, FieldErrors& errors) {
  if (old != nullptr && At(set, {"spec"}) == At(*old, {"spec"})) return;
  const FieldErrors found = SetTemplateErrors(set);
  if (old == nullptr || found.empty() || SetTemplateErrors(*old).empty())
    return errors.Append(found);
  for (const FieldError& error : found) {
    if (!error.field.starts_with("spec.template.spec")) errors.Add(error);
  }
}

void WarnOfStatefulSet(const Json& set, const Json* old, Warnings& warnings) {
  WarnOfWorkload(set, old, warnings);
  const Json& claims = At(set, {"spec", "volumeClaimTemplates"});
  for (size_t i = 0; i < claims.size(); ++i)
    AddFieldWarnings("io.k8s.api.core.v1.PersistentVolumeClaimSpec", At(claims[i], {"spec"}),
                     Indexed("spec.volumeClaimTemplates", i) + (old == nullptr ? "" : ".Spec"),
                     warnings);
  if (IntAt(set, {"spec", "revisionHistoryLimit"}) < 0)
    AddWarning(warnings, "spec.revisionHistoryLimit",
               "a negative value retains all historical revisions; a value >= 0 is recommended");
}

void ValidateClaims(const Json& spec, FieldErrors& errors) {
  const Json& claims = At(spec, {"volumeClaimTemplates"});
  for (size_t i = 0; i < claims.size(); ++i) {
    const std::string at = Indexed("spec.volumeClaimTemplates", i);
    ValidateFields("io.k8s.api.core.v1.PersistentVolumeClaimSpec", At(claims[i], {"spec"}),
                   at + ".spec", errors);
    ValidateClaimSpec(At(claims[i], {"spec"}), at + ".spec", errors);
  }
}

void ValidateSetStrategy(const Json& spec, FieldErrors& errors) {
  const std::string type = StringAt(spec, {"updateStrategy", "type"});
  const Json& rolling = At(spec, {"updateStrategy", "rollingUpdate"});
  if (type != "RollingUpdate" && type != "OnDelete") {
    AddInvalid(errors, "spec.updateStrategy", type, "must be 'RollingUpdate' or 'OnDelete'");
  } else if (type == "OnDelete" && !rolling.is_null()) {
    AddInvalid(errors, "spec.updateStrategy.rollingUpdate", rolling,
               "only allowed for updateStrategy 'RollingUpdate'");
  } else if (const Json& most = At(rolling, {"maxUnavailable"});
             !most.is_null() && IsZeroCount(most)) {
    AddInvalid(errors, "spec.updateStrategy.rollingUpdate.maxUnavailable", most, "cannot be 0");
  }
}

// All but a few fields of the specification are fixed at creation.
void ValidateSpecUpdate(const Json& spec, const Json& old_spec, FieldErrors& errors) {
  Json allowed = old_spec;
  for (const char* name :
       {"replicas", "ordinals", "template", "updateStrategy", "revisionHistoryLimit",
        "persistentVolumeClaimRetentionPolicy", "minReadySeconds"}) {
    allowed[name] = At(spec, {name});
  }
  // Not a pointer in Go, but its clients always send it.
  if (SemanticEqual(At(spec, {"serviceName"}), At(old_spec, {"serviceName"})))
    allowed["serviceName"] = At(spec, {"serviceName"});
  if (!TypedEqual("apps.v1.StatefulSetSpec", spec, allowed)) {
    AddForbidden(errors, "spec",
                 "updates to statefulset spec for fields other than 'replicas', 'ordinals', "
                 "'template', 'updateStrategy', 'revisionHistoryLimit', "
                 "'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden");
  }
}

void ValidateStatefulSet(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const std::string policy = StringAt(spec, {"podManagementPolicy"});
  if (policy != "OrderedReady" && policy != "Parallel") {
    AddInvalid(errors, "spec.podManagementPolicy", policy, "must be 'OrderedReady' or 'Parallel'");
  }
  ValidateSetStrategy(spec, errors);
  if (ValidateOwnerSelector(object, nullptr, "statefulset", errors))
    ValidateSetTemplate(object, old, errors);
  ValidateLongRunning(object, "StatefulSet", errors);
  if (old == nullptr) ValidateClaims(spec, errors);
  if (old != nullptr) ValidateSpecUpdate(spec, At(*old, {"spec"}), errors);
  ValidateStatusCounts(
      object, {"readyReplicas", "currentReplicas", "updatedReplicas", "availableReplicas"}, errors);
  const Json& status = At(object, {"status"});
  if (IntAt(status, {"availableReplicas"}) > IntAt(status, {"readyReplicas"}))
    AddInvalid(errors, "status.availableReplicas", status["availableReplicas"],
               "cannot be greater than status.readyReplicas");
}

std::vector<Column> StatefulSetColumns() {
  return {NameColumn(),
          {"Ready", "string", "", "Ready replicas out of desired replicas.", 0},
          AgeColumn(),
          ContainersColumn(),
          ImagesColumn()};
}

std::vector<Json> StatefulSetCells(const Json& object) {
  std::vector<Json> cells = {StringAt(object, {"metadata", "name"}),
                             std::to_string(IntAt(object, {"status", "readyReplicas"})) + "/" +
                                 std::to_string(IntAt(object, {"spec", "replicas"})),
                             ObjectAge(object)};
  AppendTemplateCells(object, false, cells);
  return cells;
}

}  // namespace

Resource StatefulSetRow() {
  Resource row = PlainRow("apps", "io.k8s.api.apps.v1", "StatefulSet", "statefulsets");
  row.short_names = {"sts"};
  row.categories = {"all"};
  row.subresources = {ScaleSubresource(), StatusSubresource()};
  row.has_status = true;
  row.has_generation = true;
  row.set_defaults = SetStatefulSetDefaults;
  row.prepare_for_create = [](Json& object, absl::Time) {
    object["status"] = {{"replicas", 0}, {"availableReplicas", 0}};
    SetDefault(object["spec"], "serviceName", "");  // always present; older clients require it
  };
  row.prepare_for_update = [](Json& object, const Json& old) {
    KeepStoredTemplate(object, old);
    if (At(old, {"spec", "serviceName"}) == "") SetDefault(object["spec"], "serviceName", "");
  };
  row.validate = ValidateStatefulSet;
  row.subresources.back().validate = ValidateCollisionCount;
  row.warn = WarnOfStatefulSet;
  row.name_rule = NameRule::kDns1123Label;  // a part of its pods' host names
  row.columns = StatefulSetColumns();
  row.row = StatefulSetCells;
  row.unobeyed = "Pintle stores StatefulSets, but its controllers do not run them";
  row.reconciler = Reconciler::kControllerManager;
  return row;
}

}  // namespace pintle::model

#include <algorithm>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

void SetNamespaceDefaults(Json& object) {
  Json& metadata = MakeObject(object, "metadata");
  const std::string name = StringAt(metadata, {"name"});
  if (!name.empty()) MakeObject(metadata, "labels")["kubernetes.io/metadata.name"] = name;
  MakeObject(object, "spec");
  ForEach(MakeObject(object, "status"), "conditions", [](Json& condition) {
    condition.emplace("lastTransitionTime", nullptr);  // as upstream writes a zero time
  });
}

// Content is deleted by a controller before the namespace goes; "kubernetes" is its finalizer.
void PrepareNamespaceForCreate(Json& object, absl::Time) {
  Json& finalizers = MakeObject(object, "spec")["finalizers"];
  if (!finalizers.is_array()) finalizers = Json::array();
  if (std::find(finalizers.begin(), finalizers.end(), "kubernetes") == finalizers.end()) {
    finalizers.push_back("kubernetes");
  }
  object["status"] = {{"phase", "Active"}};
  SetNamespaceDefaults(object);
}

void PrepareNamespaceForUpdate(Json& object, const Json& old) {
  MakeObject(object, "spec")["finalizers"] = At(old, {"spec", "finalizers"});
  if (object["spec"]["finalizers"].is_null()) object["spec"].erase("finalizers");
}

void ValidateNamespace(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& finalizers = At(object, {"spec", "finalizers"});
  for (size_t i = 0; i < finalizers.size(); ++i) {
    const std::string name = finalizers[i].get<std::string>();
    const std::string field = old == nullptr ? "spec.finalizers" : Indexed("spec.finalizers", i);
    AddComplaints(errors, field, name, CheckQualifiedName(name));
    ValidateFinalizerOwner(name, field, errors);
  }
}

std::string Phase(const Json& object) { return StringAt(object, {"status", "phase"}); }

// Nothing can be created in a namespace that is Terminating, so only a deletion may say so.
void ValidatePhase(const Json& object, const Json& /*old*/, FieldErrors& errors) {
  const bool is_deleted = !At(object, {"metadata", "deletionTimestamp"}).is_null();
  if (Phase(object) == (is_deleted ? "Terminating" : "Active")) return;
  AddInvalid(errors, "status.Phase", Phase(object),
             is_deleted ? "may only be 'Terminating' if `deletionTimestamp` is not empty"
                        : "may only be 'Active' if `deletionTimestamp` is empty");
}

std::vector<Json> NamespaceCells(const Json& object) {
  return {StringAt(object, {"metadata", "name"}), Phase(object), ObjectAge(object)};
}

}  // namespace

Resource NamespaceRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "Namespace", "namespaces");
  row.short_names = {"ns"};
  row.namespaced = false;
  row.verbs = AllVerbsButDeleteCollection();
  row.subresources = {
      {"finalize", "", "", "", {"update"}, SubresourceHandler::kFinalize, UpdateScope::kFinalize},
      StatusSubresource()};
  row.subresources.back().validate = ValidatePhase;
  row.name_rule = NameRule::kDns1123Label;
  row.has_status = true;
  row.set_defaults = SetNamespaceDefaults;
  row.prepare_for_create = PrepareNamespaceForCreate;
  row.prepare_for_update = PrepareNamespaceForUpdate;
  row.validate = ValidateNamespace;
  row.columns = {NameColumn(), {"Status", "string", "", "Active or Terminating.", 0}, AgeColumn()};
  row.row = NamespaceCells;
  row.field_labels = {{"status.phase", Phase}};
  return row;
}

}  // namespace pintle::model

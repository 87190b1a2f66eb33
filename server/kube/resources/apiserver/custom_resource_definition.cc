// CustomResourceDefinition: what its own fields must be. Whether its names are free, and what its
// status says of that, is settled where the others can be seen (custom/definition_names.h).
#include <algorithm>

#include "absl/strings/ascii.h"
#include "server/kube/resources/apiserver/structural_schema.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kCleanupFinalizer = "customresourcecleanup.apiextensions.k8s.io";

std::string JoinComplaints(const Complaints& complaints) {
  std::string text;
  for (const std::string& each : complaints) text += (text.empty() ? "" : ",") + each;
  return text;
}

void CheckLabel(const Json& value, const std::string& at, FieldErrors& errors,
                std::string_view before = {}) {
  if (!value.is_string() || value == "") return;
  const std::string text = absl::AsciiStrToLower(value.get<std::string>());
  const Complaints complaints =
      CheckDns1035Label(before.empty() ? value.get_ref<const std::string&>() : text);
  if (!complaints.empty())
    AddInvalid(errors, at, value, std::string(before) + JoinComplaints(complaints));
}

void ValidateDefinitionNames(const Json& names, const std::string& at, FieldErrors& errors) {
  constexpr const char* kMixed = "may have mixed case, but should otherwise match: ";
  CheckLabel(At(names, {"plural"}), at + ".plural", errors);
  CheckLabel(At(names, {"singular"}), at + ".singular", errors);
  CheckLabel(At(names, {"kind"}), at + ".kind", errors, kMixed);
  CheckLabel(At(names, {"listKind"}), at + ".listKind", errors, kMixed);
  for (const char* list : {"shortNames", "categories"}) {
    const Json& values = At(names, {list});
    for (size_t i = 0; i < values.size(); ++i)
      CheckLabel(values[i], Indexed(at + "." + list, i), errors);
  }
  const std::string kind = StringAt(names, {"kind"});
  if (!kind.empty() && kind == StringAt(names, {"listKind"}))
    AddInvalid(errors, at + ".listKind", kind, "kind and listKind may not be the same");
}

void ValidateGroup(const Json& object, FieldErrors& errors) {
  const std::string group = StringAt(object, {"spec", "group"});
  if (group.empty()) return AddRequired(errors, "spec.group");
  const Complaints complaints = CheckDns1123Subdomain(group);
  if (!complaints.empty())
    return AddInvalid(errors, "spec.group", group, JoinComplaints(complaints));
  if (group.find('.') == std::string::npos)
    return AddInvalid(errors, "spec.group", group, "should be a domain with at least one dot");
  const std::string_view approved = "api-approved.kubernetes.io";
  const bool is_protected = group.ends_with(".k8s.io") || group.ends_with(".kubernetes.io");
  if (is_protected && At(object, {"metadata", "annotations", approved}).is_null())
    AddRequired(
        errors, "metadata.annotations[api-approved.kubernetes.io]",
        "protected groups must have approval annotation \"api-approved.kubernetes.io\", see "
        "https://github.com/kubernetes/enhancements/pull/1111");
}

void ValidateVersion(const Json& version, const std::string& at, FieldErrors& errors) {
  const std::string name = StringAt(version, {"name"});
  const Complaints complaints = CheckDns1035Label(name);
  if (!complaints.empty()) AddInvalid(errors, at + ".name", name, JoinComplaints(complaints));
  const Json& schema = At(version, {"schema", "openAPIV3Schema"});
  if (schema.is_null()) {
    AddRequired(errors, at + ".schema.openAPIV3Schema", "schemas are required");
  } else {
    ValidateStructuralSchema(schema, at + ".schema.openAPIV3Schema", errors);
  }
  const Json& columns = At(version, {"additionalPrinterColumns"});
  for (size_t i = 0; i < columns.size(); ++i) {
    const std::string column = Indexed(at + ".additionalPrinterColumns", i);
    for (const char* field : {"name", "type", "jsonPath"}) {
      if (StringAt(columns[i], {field}).empty()) AddRequired(errors, column + "." + field);
    }
    ValidateOneOf(columns[i], "type", column, {"boolean", "date", "integer", "number", "string"},
                  errors);
  }
  const Json& scale = At(version, {"subresources", "scale"});
  if (scale.is_null()) return;
  for (const auto& [field, prefix] :
       {std::pair("specReplicasPath", ".spec."), std::pair("statusReplicasPath", ".status.")}) {
    const std::string path = StringAt(scale, {field});
    const std::string here = at + ".subresources.scale." + field;
    if (path.empty()) {
      AddRequired(errors, here);
    } else if (!path.starts_with(prefix)) {
      AddInvalid(errors, here, path, std::string("should be a json path under ") + prefix);
    }
  }
}

void ValidateVersions(const Json& spec, FieldErrors& errors) {
  const Json& versions = At(spec, {"versions"});
  int stored = 0;
  std::vector<std::string> names;
  for (size_t i = 0; i < versions.size(); ++i) {
    ValidateVersion(versions[i], Indexed("spec.versions", i), errors);
    if (At(versions[i], {"storage"}) == true) ++stored;
    std::string name = StringAt(versions[i], {"name"});
    names.push_back(std::move(name));
  }
  Json shown = Json::array();
  for (const std::string& name : names) shown.push_back(name);
  if (ValuesOf(versions, "name").size() != versions.size())
    AddInvalid(errors, "spec.versions", shown, "must contain unique version names");
  if (stored != 1)
    AddInvalid(errors, "spec.versions", shown,
               "must have exactly one version marked as storage version");
}

void ValidateConversion(const Json& spec, FieldErrors& errors) {
  const Json& conversion = At(spec, {"conversion"});
  ValidateOneOf(conversion, "strategy", "spec.conversion", {"None", "Webhook"}, errors);
  if (StringAt(conversion, {"strategy"}) == "Webhook" &&
      At(conversion, {"webhook", "clientConfig"}).is_null())
    AddRequired(errors, "spec.conversion.webhook.clientConfig",
                "required when strategy is set to Webhook");
}

void ValidateDefinitionUpdate(const Json& object, const Json& old, FieldErrors& errors) {
  for (const char* name : {"group", "scope"})
    ValidateImmutable(At(object, {"spec", name}), At(old, {"spec", name}),
                      std::string("spec.") + name, errors);
  for (const char* name : {"plural", "kind"})
    ValidateImmutable(At(object, {"spec", "names", name}), At(old, {"spec", "names", name}),
                      std::string("spec.names.") + name, errors);
  const Json& stored = At(object, {"status", "storedVersions"});
  const std::set<std::string> versions = ValuesOf(At(object, {"spec", "versions"}), "name");
  for (size_t i = 0; i < stored.size(); ++i) {
    if (!versions.contains(StringAt(stored[i], {})))
      AddInvalid(errors, Indexed("status.storedVersions", i), stored[i],
                 "must appear in spec.versions");
  }
}

void ValidateCustomDefinition(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const std::string name = StringAt(object, {"metadata", "name"});
  const Json& names = At(spec, {"names"});
  if (name != StringAt(names, {"plural"}) + "." + StringAt(spec, {"group"}))
    AddInvalid(errors, "metadata.name", name, "must be spec.names.plural+\".\"+spec.group");
  ValidateGroup(object, errors);
  if (At(spec, {"scope"}).empty()) AddRequired(errors, "spec.scope");
  ValidateOneOf(spec, "scope", "spec", {"Cluster", "Namespaced"}, errors);
  if (At(spec, {"preserveUnknownFields"}) == true)
    AddInvalid(errors, "spec.preserveUnknownFields", true,
               "must be false in order to use defaults in the schema");
  for (const char* required : {"plural", "singular", "kind", "listKind"}) {
    if (StringAt(names, {required}).empty())
      AddRequired(errors, std::string("spec.names.") + required);
  }
  ValidateDefinitionNames(names, "spec.names", errors);
  ValidateVersions(spec, errors);
  ValidateConversion(spec, errors);
  if (old != nullptr) ValidateDefinitionUpdate(object, *old, errors);
}

void SetDefinitionDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  Json& names = MakeObject(spec, "names");
  const std::string kind = StringAt(names, {"kind"});
  if (!kind.empty()) {
    SetDefault(names, "singular", absl::AsciiStrToLower(kind));
    SetDefault(names, "listKind", kind + "List");
  }
  SetDefault(MakeObject(spec, "conversion"), "strategy", "None");
}

}  // namespace

Resource CustomResourceDefinitionRow() {
  Resource row =
      PlainRow("apiextensions.k8s.io", "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1",
               "CustomResourceDefinition", "customresourcedefinitions");
  row.storage_prefix = "/registry/apiextensions.k8s.io/customresourcedefinitions";
  row.namespaced = false;
  row.short_names = {"crd", "crds"};
  row.categories = {"api-extensions"};
  row.has_generation = true;
  GiveStatus(row, Json::object(), {"labels", "annotations", "ownerReferences"});
  const auto give_status = row.prepare_for_create;
  // Its objects go first; who removes them takes the finalizer off (custom/definition_cleanup.h).
  row.prepare_for_create = [give_status](Json& object, absl::Time now) {
    give_status(object, now);
    Json& finalizers = object["metadata"]["finalizers"];
    if (!finalizers.is_array()) finalizers = Json::array();
    if (std::find(finalizers.begin(), finalizers.end(), kCleanupFinalizer) == finalizers.end())
      finalizers.push_back(kCleanupFinalizer);
  };
  row.set_defaults = SetDefinitionDefaults;
  row.validate = ValidateCustomDefinition;
  PrintCreationTime(row);
  return row;
}

}  // namespace pintle::server::kube

// CustomResourceDefinition: what its own fields must be. Whether its names are free, and what its
// status says of that, is settled where the others can be seen (apiextensions/definition_status.h).
#include <algorithm>

#include "absl/strings/ascii.h"
#include "object/names.h"
#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/formats/url.h"
#include "server/kube/resources/apiserver/webhook_client.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/structural/field_path.h"
#include "server/kube/resources/structural/schema_validation.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMaxSelectableFields = 8;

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
  const std::string at = Keyed("metadata.annotations", approved);
  const std::string approval = StringAt(object, {"metadata", "annotations", approved});
  const std::string see = ", see https://github.com/kubernetes/enhancements/pull/1111";
  if (!("." + group).ends_with(".k8s.io") && !("." + group).ends_with(".kubernetes.io")) return;
  if (approval.empty())
    return AddRequired(
        errors, at,
        StrCat("protected groups must have approval annotation \"", approved, "\"", see));
  const absl::StatusOr<Url> url = Url::Parse(approval);
  if (!approval.starts_with("unapproved") &&
      (!url.ok() || url->scheme.empty() || url->host.empty()))
    AddInvalid(errors, at, approval,
               StrCat("protected groups must have approval annotation \"", approved,
                      "\" with either a URL or a reason starting with \"unapproved\"", see));
}

void ValidateSelectableFields(const Json& fields, const StructuralSchema& schema,
                              const std::string& at, FieldErrors& errors) {
  std::set<std::string> seen;
  for (size_t i = 0; i < fields.size(); ++i) {
    const std::string text = StringAt(fields[i], {"jsonPath"}), here = Indexed(at, i) + ".jsonPath";
    const absl::StatusOr<FieldPath> path = ResolveFieldPath(schema, text);
    if (text.empty()) {
      AddRequired(errors, here);
    } else if (!path.ok() || Contains(text, "[")) {
      AddInvalid(errors, here, text,
                 "is an invalid path: " + std::string(path.ok() ? "array notation is not allowed"
                                                                : path.status().message()));
    } else if (text.starts_with(".metadata.")) {
      AddInvalid(errors, here, text, "must not point to fields in metadata");
    } else if (const std::string_view type = path->schema->type_name();
               type != "string" && type != "boolean" && type != "integer") {
      AddInvalid(errors, here, text,
                 "must point to a field of type string, boolean or integer. Enum string fields and "
                 "strings with formats are allowed.");
    } else if (!seen.insert(text).second) {
      AddDuplicate(errors, here, text);
    }
  }
  if (seen.size() > kMaxSelectableFields) AddTooMany(errors, at, seen.size(), kMaxSelectableFields);
}

// Compiling is slow, so what an update leaves as it is, or versions share, is not checked again.
void ValidateSchemas(const Json& versions, const Json* old, FieldErrors& errors) {
  const auto inputs = [](const Json& version) {
    return std::tie(At(version, {"schema"}), At(version, {"subresources", "status"}),
                    At(version, {"selectableFields"}));
  };
  const bool all_alike = std::ranges::all_of(
      versions, [&](const Json& each) { return inputs(each) == inputs(versions[0]); });
  const Json& old_versions =
      old == nullptr ? At(versions, {"none"}) : At(*old, {"spec", "versions"});
  cel::CompileBudget budget;
  for (size_t i = 0; i < versions.size() && (i == 0 || !all_alike); ++i) {
    const Json& version = versions[i];
    if (i < old_versions.size() && inputs(old_versions[i]) == inputs(version)) continue;
    const std::string at = Indexed("spec.versions", i);
    const Json& schema = At(version, {"schema", "openAPIV3Schema"});
    if (schema.is_null()) {
      AddRequired(errors, at + ".schema.openAPIV3Schema", "schemas are required");
      continue;
    }
    const StructuralSchemaPtr parsed = ValidateStructuralSchema(
        schema, At(version, {"subresources"}).contains("status"),
        all_alike ? "spec.validation.openAPIV3Schema" : at + ".schema.openAPIV3Schema", budget,
        errors);
    if (parsed != nullptr)
      ValidateSelectableFields(At(version, {"selectableFields"}), *parsed,
                               (all_alike ? "spec" : at) + ".selectableFields", errors);
  }
}

void ValidateDeprecation(const Json& version, const std::string& at, FieldErrors& errors) {
  const Json& warning = At(version, {"deprecationWarning"});
  if (!warning.is_string()) return;
  const auto& text = warning.get_ref<const std::string&>();
  const char* problem = At(version, {"deprecated"}) != true
                            ? "can only be set for deprecated versions"
                        : text.size() > 256 ? "must be <= 256 characters long"
                        : text.empty()      ? "must not be an empty string"
                        : std::ranges::any_of(text, absl::ascii_iscntrl)
                            ? "must only contain printable UTF-8 characters"
                            : nullptr;
  if (problem != nullptr) AddInvalid(errors, at + ".deprecationWarning", warning, problem);
}

void ValidateVersion(const Json& version, const std::string& at, FieldErrors& errors) {
  const std::string name = StringAt(version, {"name"});
  const Complaints complaints = CheckDns1035Label(name);
  if (!complaints.empty()) AddInvalid(errors, at + ".name", name, JoinComplaints(complaints));
  ValidateDeprecation(version, at, errors);
  const Json& columns = At(version, {"additionalPrinterColumns"});
  for (size_t i = 0; i < columns.size(); ++i) {
    const std::string column = Indexed(at + ".additionalPrinterColumns", i);
    for (const char* field : {"name", "type", "jsonPath"}) {
      if (StringAt(columns[i], {field}).empty()) AddRequired(errors, column + "." + field);
    }
    ValidateOneOf(columns[i], "type", column, {"boolean", "date", "integer", "number", "string"},
                  errors);
    ValidateOneOf(columns[i], "format", column,
                  {"byte", "date", "date-time", "double", "float", "int32", "int64", "password"},
                  errors);
    if (const std::string path = StringAt(columns[i], {"jsonPath"});
        !path.empty() && path[0] != '.')
      AddInvalid(errors, column + ".jsonPath", path, "must be a simple json path starting with .");
  }
  const Json& scale = At(version, {"subresources", "scale"});
  if (scale.is_null()) return;
  const std::string selector = StringAt(scale, {"labelSelectorPath"});
  if (!selector.empty() && !selector.starts_with(".spec.") && !selector.starts_with(".status."))
    AddInvalid(errors, at + ".subresources.scale.labelSelectorPath", selector,
               "should be a json path under either .spec or .status");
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
  const Json& client = At(conversion, {"webhook", "clientConfig"});
  const Json& versions = At(conversion, {"webhook", "conversionReviewVersions"});
  const std::string client_at = "spec.conversion.webhookClientConfig",
                    versions_at = "spec.conversion.conversionReviewVersions";
  if (StringAt(conversion, {"strategy"}) != "Webhook") {
    constexpr const char* kUnwanted = "should not be set when strategy is not set to Webhook";
    if (!client.is_null()) AddForbidden(errors, client_at, kUnwanted);
    if (!versions.empty()) AddForbidden(errors, versions_at, kUnwanted);
    return;
  }
  if (client.is_null()) AddRequired(errors, client_at, "required when strategy is set to Webhook");
  if (!client.is_null()) ValidateHookClient(client, client_at, errors);
  ValidateReviewVersions(versions, versions_at, errors);
}

bool HasTrueCondition(const Json& object, std::string_view type) {
  return std::ranges::any_of(At(object, {"status", "conditions"}), [&](const Json& condition) {
    return StringAt(condition, {"type"}) == type && At(condition, {"status"}) == "True";
  });
}

void ValidateDefinitionUpdate(const Json& object, const Json& old, FieldErrors& errors) {
  const Json &spec = At(object, {"spec"}), &old_spec = At(old, {"spec"});
  ValidateImmutable(At(spec, {"group"}), At(old_spec, {"group"}), "spec.group", errors);
  ValidateImmutable(At(spec, {"names", "plural"}), At(old_spec, {"names", "plural"}),
                    "spec.names.plural", errors);
  if (HasTrueCondition(old, "Established")) {
    ValidateImmutable(At(spec, {"scope"}), At(old_spec, {"scope"}), "spec.scope", errors);
    ValidateImmutable(At(spec, {"names", "kind"}), At(old_spec, {"names", "kind"}),
                      "spec.names.kind", errors);
  }
  ValidateDefinitionNames(At(object, {"status", "acceptedNames"}), "status.acceptedNames", errors);
  const Json& stored = At(object, {"status", "storedVersions"});
  const std::set<std::string> versions = ValuesOf(At(spec, {"versions"}), "name");
  for (size_t i = 0; i < stored.size(); ++i) {
    const std::string name = StringAt(stored[i], {});
    if (!versions.contains(name))
      AddInvalid(
          errors, Indexed("status.storedVersions", i), name,
          StrCat(
              "missing from spec.versions; ", name,
              " was previously a storage version, and must remain in spec.versions until a storage "
              "migration ensures no data remains persisted in ",
              name, " and removes ", name, " from status.storedVersions"));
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
  // A CRD that was created as v1beta1 may keep it.
  if (At(spec, {"preserveUnknownFields"}) == true &&
      (old == nullptr || At(*old, {"spec", "preserveUnknownFields"}) != true))
    AddInvalid(errors, "spec.preserveUnknownFields", true,
               "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in "
               "spec.versions[*].schema instead");
  for (const char* required : {"plural", "singular", "kind", "listKind"}) {
    if (StringAt(names, {required}).empty())
      AddRequired(errors, std::string("spec.names.") + required);
  }
  ValidateDefinitionNames(names, "spec.names", errors);
  ValidateVersions(spec, errors);
  ValidateSchemas(At(spec, {"versions"}), old, errors);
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
  Json& conversion = MakeObject(spec, "conversion");
  SetDefault(conversion, "strategy", "None");
  if (At(conversion, {"webhook", "clientConfig"}).contains("service"))
    SetDefault(conversion["webhook"]["clientConfig"]["service"], "port", 443);
  ForEach(spec, "versions", [](Json& version) {
    for (const char* name : {"served", "storage"}) SetDefault(version, name, false);
  });
}

std::string ServedVersionsCell(const Json& crd) {
  std::vector<std::string> names;
  for (const Json& version : At(crd, {"spec", "versions"})) {
    if (At(version, {"served"}) == true)
      names.push_back(StringAt(version, {"name"}) +
                      (At(version, {"storage"}) == true ? "(storage)" : ""));
  }
  std::ranges::sort(names);
  return Join(names, ",");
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
  row.unconditional_update = false;
  GiveStatus(row, Json::object(), {"labels", "annotations", "ownerReferences"});
  row.set_defaults = SetDefinitionDefaults;
  row.validate = ValidateCustomDefinition;
  PrintCreationTime(row);
  row.columns.insert(
      row.columns.begin() + 1,
      {TextColumn("Group", "API group."), TextColumn("Scope", "Cluster or Namespaced."),
       TextColumn("Versions", "The versions that are served.")});
  row.row = [cells_of = std::move(row.row)](const Json& crd, absl::Time now) {
    std::vector<Json> cells = cells_of(crd, now);
    cells.insert(cells.begin() + 1,
                 {Json(StringAt(crd, {"spec", "group"})), Json(StringAt(crd, {"spec", "scope"})),
                  Json(ServedVersionsCell(crd))});
    return cells;
  };
  return row;
}

}  // namespace pintle::server::kube

// CustomResourceDefinition: what its own fields must be. Whether its names are free, and what its
// status says of that, is settled where the others can be seen (apiextensions/definition_status.h).
#include <algorithm>

#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/formats/url.h"
#include "object/model/kinds/apiserver/custom_versions.h"
#include "object/model/kinds/apiserver/webhook_client.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void ValidateDefinitionKinds(const Json& names, const std::string& at, FieldErrors& errors) {
  for (const char* field : {"kind", "listKind"}) {
    const std::string name = StringAt(names, {field});
    if (const Complaints complaints = CheckDns1035Label(Lower(name));
        !name.empty() && !complaints.empty())
      AddInvalid(errors, at + "." + field, name,
                 "may have mixed case, but should otherwise match: " + Join(complaints, ","));
  }
  const std::string kind = StringAt(names, {"kind"});
  if (!kind.empty() && kind == StringAt(names, {"listKind"}))
    AddInvalid(errors, at + ".listKind", kind, "kind and listKind may not be the same");
}

void ValidateGroup(const Json& object, FieldErrors& errors) {
  const std::string group = StringAt(object, {"spec", "group"});
  if (group.empty()) return;
  const Complaints complaints = CheckDns1123Subdomain(group);
  if (!complaints.empty()) return AddInvalid(errors, "spec.group", group, Join(complaints, ","));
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

void ValidateConversion(const Json& spec, FieldErrors& errors) {
  const Json& conversion = At(spec, {"conversion"});
  if (At(conversion, {"strategy"}) != "None" && At(spec, {"preserveUnknownFields"}) == true)
    AddInvalid(errors, "spec.conversion.strategy", At(conversion, {"strategy"}),
               "must be None if spec.preserveUnknownFields is true");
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

void ValidateDefinitionUpdate(const Json& object, const Json& old, FieldErrors& errors) {
  const Json &spec = At(object, {"spec"}), &old_spec = At(old, {"spec"});
  ValidateImmutable(At(spec, {"names", "plural"}), At(old_spec, {"names", "plural"}),
                    "spec.names.plural", errors);
  if (HasCondition(old, "Established")) {
    ValidateImmutable(At(spec, {"scope"}), At(old_spec, {"scope"}), "spec.scope", errors);
    ValidateImmutable(At(spec, {"names", "kind"}), At(old_spec, {"names", "kind"}),
                      "spec.names.kind", errors);
    if (At(spec, {"conversion", "strategy"}) == "Webhook" &&
        HasInvalidCaBundle(At(spec, {"conversion", "webhook", "clientConfig"})))
      AddInvalid(errors, "spec.conversion.webhookClientConfig.caBundle", "<value omitted>",
                 "unable to load root certificates: unable to parse bytes as PEM block");
  }
  ValidateDefinitionKinds(At(object, {"status", "acceptedNames"}), "status.acceptedNames", errors);
}

void RememberStoredVersion(Json& crd) {
  Json& stored = crd["status"]["storedVersions"];
  if (!stored.is_array()) stored = Json::array();
  for (const Json& version : At(crd, {"spec", "versions"})) {
    if (At(version, {"storage"}) != true) continue;
    if (std::ranges::count(stored, At(version, {"name"})) == 0)
      stored.push_back(At(version, {"name"}));
    return;
  }
}

void ValidateStoredVersions(const Json& object, FieldErrors& errors) {
  const Json &spec = At(object, {"spec"}), &stored = At(object, {"status", "storedVersions"});
  const std::set<Json> known(stored.begin(), stored.end());
  if (stored.empty())
    AddInvalid(errors, "status.storedVersions", stored, "must have at least one stored version");
  for (const Json& version : At(spec, {"versions"})) {
    if (At(version, {"storage"}) == true && !known.contains(At(version, {"name"})))
      AddInvalid(errors, "status.storedVersions", stored,
                 "must have the storage version " + StringAt(version, {"name"}));
  }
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
  if (old == nullptr && name != StringAt(names, {"plural"}) + "." + StringAt(spec, {"group"}))
    AddInvalid(errors, "metadata.name", name, "must be spec.names.plural+\".\"+spec.group");
  ValidateGroup(object, errors);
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
  ValidateDefinitionKinds(names, "spec.names", errors);
  if (old == nullptr || spec != At(*old, {"spec"})) {
    ValidateCustomVersions(object, old, errors);
    ValidateStoredVersions(object, errors);
  }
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
  SetDefault(spec, "conversion", {{"strategy", "None"}});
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
  GiveStatus(row);
  row.prepare_for_create = [](Json& crd, absl::Time) {
    crd["status"] = {{"acceptedNames", {{"plural", ""}, {"kind", ""}}}};
    RememberStoredVersion(crd);
  };
  row.prepare_for_update = [](Json& crd, const Json&) { RememberStoredVersion(crd); };
  row.subresources.back().keep = [](Json& crd, const Json&, absl::Time) {
    if (At(crd, {"status", "storedVersions"}).empty()) RememberStoredVersion(crd);
  };
  row.set_defaults = SetDefinitionDefaults;
  row.validate = ValidateCustomDefinition;
  row.warn = WarnOfUnknownFormats;
  PrintCreationTime(row);
  row.columns.insert(
      row.columns.begin() + 1,
      {TextColumn("Group", "API group."), TextColumn("Scope", "Cluster or Namespaced."),
       TextColumn("Versions", "The versions that are served.")});
  row.row = [cells_of = std::move(row.row)](const Json& crd) {
    std::vector<Json> cells = cells_of(crd);
    cells.insert(cells.begin() + 1,
                 {Json(StringAt(crd, {"spec", "group"})), Json(StringAt(crd, {"spec", "scope"})),
                  Json(ServedVersionsCell(crd))});
    return cells;
  };
  return row;
}

}  // namespace pintle::model

#include "server/kube/apiextensions/definition_status.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "object/model/document/path.h"
#include "object/model/kinds/apiserver/webhook_client.h"
#include "object/model/kinds/status_error.h"
#include "object/model/kinds/structural/schema_validation.h"
#include "object/text.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

// Those of a CRD's names that other resources of its group have, whatever their version.
struct TakenNames {
  std::set<Json> resources, kinds;
};

TakenNames NamesTakenFrom(const Registry& registry, const Json& definition) {
  const Json& names = At(definition, {"spec", "names"});
  const std::string plural = StringAt(names, {"plural"});
  absl::flat_hash_set<std::string> wanted;
  for (const Json& field : names) {
    for (const Json& name : field) wanted.insert(StringAt(name, {}));  // a string is its own item
  }
  TakenNames taken;
  const auto note = [&wanted](const std::string& name, std::set<Json>& into) {
    if (wanted.contains(name)) into.emplace(name);
  };
  registry.ForEachOf(StringAt(definition, {"spec", "group"}), [&](const Resource& row) {
    if (row.shape != nullptr && row.plural == plural) return;
    note(row.plural, taken.resources);
    note(row.singular, taken.resources);
    for (const std::string& name : row.short_names) note(name, taken.resources);
    note(row.kind, taken.kinds);
    note(row.ListKind(), taken.kinds);
  });
  return taken;
}

struct NameConflict {
  std::string reason;  // empty: none
  std::string message;
};

// Accepts each name that is free, and returns the last conflict.
NameConflict AcceptNames(const TakenNames& taken, const Json& wanted, Json& accepted) {
  constexpr std::pair<const char*, const char*> kNames[] = {
      {"plural", "PluralConflict"},         {"singular", "SingularConflict"},
      {"shortNames", "ShortNamesConflict"}, {"kind", "KindConflict"},
      {"listKind", "ListKindConflict"},     {"categories", nullptr}};
  NameConflict conflict;
  if (!accepted.is_object()) accepted = {{"plural", ""}, {"kind", ""}};
  for (const auto& [field, reason] : kNames) {
    const Json& names = At(wanted, {field});  // a string iterates as itself
    const std::set<Json>& others =
        std::string_view(field).ends_with("ind") ? taken.kinds : taken.resources;
    const auto clash = std::find_if(names.begin(), names.end(),
                                    [&](const Json& name) { return others.contains(name); });
    if (reason != nullptr && clash != names.end()) {
      conflict = {reason, StrCat(Quoted(StringAt(*clash, {})), " is already in use")};
    } else if (names.empty()) {
      accepted.erase(field);
    } else {
      accepted[field] = names;
    }
  }
  return conflict;
}

void SettleApproval(Json& definition, absl::Time now) {
  const std::string group = "." + StringAt(definition, {"spec", "group"});
  const std::string approval =
      StringAt(definition, {"metadata", "annotations", "api-approved.kubernetes.io"});
  if (approval.empty() || (!group.ends_with(".k8s.io") && !group.ends_with(".kubernetes.io")))
    return;
  const bool is_approved = !approval.starts_with("unapproved");
  SetCondition(definition, "KubernetesAPIApprovalPolicyConformant", is_approved,
               is_approved ? "ApprovedAnnotation" : "UnapprovedAnnotation",
               is_approved ? "approved in " + approval : "not approved: " + Quoted(approval), now);
}

// Only a CRD that was created as v1beta1 can have it.
void SettleSchemaCondition(Json& definition, absl::Time now) {
  const bool preserves = At(definition, {"spec", "preserveUnknownFields"}) == true;
  if (preserves && !HasCondition(definition, "NonStructuralSchema"))
    SetCondition(definition, "NonStructuralSchema", true, "Violations",
                 "spec.preserveUnknownFields: Invalid value: true: must be false", now);
  if (preserves || !HasCondition(definition, "NonStructuralSchema")) return;
  cel::CompileBudget budget;
  for (const Json& version : At(definition, {"spec", "versions"})) {
    FieldErrors errors;
    if (!ValidateStructuralSchema(At(version, {"schema", "openAPIV3Schema"}), false, "schema",
                                  budget, errors))
      return;
  }
  std::erase_if(definition["status"]["conditions"].get_ref<Json::array_t&>(),
                [](const Json& each) { return At(each, {"type"}) == "NonStructuralSchema"; });
}

}  // namespace

void BeginDefinitionDeletion(Json& definition, absl::Time now) {
  Json& finalizers = definition["metadata"]["finalizers"];
  const Json cleanup = kDefinitionCleanup;
  if (std::find(finalizers.begin(), finalizers.end(), cleanup) == finalizers.end())
    finalizers.push_back(cleanup);
  SetCondition(definition, "Terminating", true, "InstanceDeletionInProgress",
               "CustomResource deletion is in progress", now);
}

void SettleDefinitionStatus(const Registry& registry, Json& definition, absl::Time now) {
  Json& accepted = definition["status"]["acceptedNames"];
  const NameConflict conflict = AcceptNames(NamesTakenFrom(registry, definition),
                                            At(definition, {"spec", "names"}), accepted);
  const bool free = conflict.reason.empty();
  const bool established = HasCondition(definition, "Established");
  SetCondition(definition, "NamesAccepted", free, free ? "NoConflicts" : conflict.reason,
               free ? "no conflicts found" : conflict.message, now);
  if (free && !established &&
      HasInvalidCaBundle(At(definition, {"spec", "conversion", "webhook", "clientConfig"}))) {
    SetCondition(definition, "Established", false, "InvalidCABundle",
                 "The conversion webhook CABundle is invalid", now);
  } else if (free) {
    SetCondition(definition, "Established", true, "InitialNamesAccepted",
                 "the initial names have been accepted", now);
  } else if (!established) {
    SetCondition(definition, "Established", false, "NotAccepted", "not all names are accepted",
                 now);
  }
  SettleApproval(definition, now);
  SettleSchemaCondition(definition, now);
}

}  // namespace pintle::server::kube

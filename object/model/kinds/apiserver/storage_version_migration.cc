#include <string>
#include <vector>

#include "absl/time/time.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"

namespace pintle::model {
namespace {

void ValidateMigration(const Json& object, const Json* /*old*/, FieldErrors& errors) {
  const std::string resource = StringAt(object, {"spec", "resource", "resource"});
  const std::string group = StringAt(object, {"spec", "resource", "group"});
  if (resource.empty()) {
    AddRequired(errors, "spec.resource.resource", "resource is required to be set");
  } else {
    AddComplaints(errors, "spec.resource.resource", resource, CheckDns1035Label(resource));
  }
  if (!group.empty())
    AddComplaints(errors, "spec.resource.group", group, CheckDns1123Subdomain(group));
}

void ValidateMigrationStatus(const Json& object, const Json& old, FieldErrors& errors) {
  const std::string version = StringAt(object, {"status", "resourceVersion"});
  const std::string before = StringAt(old, {"status", "resourceVersion"});
  if (version.starts_with('0') || version.find_first_not_of("0123456789") != std::string::npos)
    AddInvalid(errors, "status.resourceVersion", version,
               "resource version is not well formed: " + version);
  if (!before.empty() && version != before)
    AddInvalid(errors, "status.resourceVersion", version, "field is immutable");
  const auto reject = [&](const char* why) {
    AddInvalid(errors, "status.conditions", At(object, {"status", "conditions"}), why);
  };
  if (HasCondition(object, "Succeeded") && HasCondition(object, "Failed"))
    reject("Both success and failed conditions cannot be true at the same time");
  if (HasCondition(old, "Succeeded") && !HasCondition(object, "Succeeded"))
    reject("Success condition cannot be set to false once it is true");
  if (HasCondition(old, "Failed") && !HasCondition(object, "Failed"))
    reject("Failed condition cannot be set to false once it is true");
}

std::vector<Json> MigrationCells(const Json& object) {
  std::string resource = StringAt(object, {"spec", "resource", "resource"});
  if (const std::string group = StringAt(object, {"spec", "resource", "group"}); !group.empty())
    resource += "." + group;
  const char* state = "Unknown";
  for (const char* type : {"Running", "Failed", "Succeeded"}) {
    if (HasCondition(object, type)) state = type;
  }
  return {StringAt(object, {"metadata", "name"}), resource, state};
}

}  // namespace

Resource StorageVersionMigrationRow() {
  Resource row = PlainRow("storagemigration.k8s.io", "io.k8s.api.storagemigration.v1",
                          "StorageVersionMigration", "storageversionmigrations");
  row.namespaced = false;
  row.unconditional_update = false;
  row.unobeyed = "Pintle stores StorageVersionMigrations, but its controllers do not run them";
  row.reconciler = Reconciler::kControllerManager;
  GiveStatus(row, Json::object(), AllClientMetadata());
  row.subresources.back().validate = ValidateMigrationStatus;
  row.validate = ValidateMigration;
  row.columns = {NameColumn(), TextColumn("Resource", "The resource that is rewritten."),
                 TextColumn("Status", "Running, Succeeded or Failed.")};
  row.row = MigrationCells;
  return row;
}

}  // namespace pintle::model

// CSIDriver, CSINode and CSIStorageCapacity: what drivers for storage say of themselves.
#include <map>
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

void SetDriverDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  if (At(spec, {"volumeLifecycleModes"}).empty())
    spec["volumeLifecycleModes"] = Json::array({"Persistent"});
}

void ValidateTokenRequests(const Json& requests, FieldErrors& errors) {
  std::set<std::string> audiences;
  for (size_t i = 0; i < requests.size(); ++i) {
    const std::string at = Indexed("spec.tokenRequests", i);
    const std::string audience = StringAt(requests[i], {"audience"});
    if (!audiences.insert(audience).second) AddDuplicate(errors, at + ".audience", audience);
  }
}

void ValidateDriver(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidateTokenRequests(At(spec, {"tokenRequests"}), errors);
  for (const Json& mode : At(spec, {"volumeLifecycleModes"})) {
    if (mode == "Persistent" || mode == "Ephemeral") continue;
    AddNotSupported(errors, "spec.volumeLifecycleModes", mode, {"Persistent", "Ephemeral"});
  }
  if (spec.contains("serviceAccountTokenInSecrets") && At(spec, {"tokenRequests"}).empty())
    AddInvalid(errors, "spec.serviceAccountTokenInSecrets", spec["serviceAccountTokenInSecrets"],
               "serviceAccountTokenInSecrets is set but no tokenRequests are specified");
  if (old == nullptr) return;
  ValidateImmutable(At(spec, {"attachRequired"}), At(*old, {"spec", "attachRequired"}),
                    "spec.attachedRequired", errors);
}

void WarnOfCsiDriver(const Json& object, const Json* old, Warnings& warnings) {
  const Json& requests = At(object, {"spec", "tokenRequests"});
  if (requests.empty() || (old != nullptr && requests == At(*old, {"spec", "tokenRequests"})))
    return;
  if (At(object, {"spec", "serviceAccountTokenInSecrets"}).is_null())
    warnings.emplace_back(
        "spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true "
        "to prevent possible logging of tokens in volume attributes");
}

std::vector<Json> DriverCells(const Json& object) {
  const Json& spec = At(object, {"spec"});
  const auto joined = [](const Json& list, const char* member) {
    std::string text;
    for (const Json& each : list) {
      if (&each != &list.front()) text += ",";
      text += member == nullptr ? each.get<std::string>() : StringAt(each, {member});
    }
    return text;
  };
  const Json& tokens = At(spec, {"tokenRequests"});
  return {StringAt(object, {"metadata", "name"}),
          At(spec, {"attachRequired"}) != false,
          At(spec, {"podInfoOnMount"}) == true,
          At(spec, {"storageCapacity"}) == true,
          tokens.is_null() ? "<unset>" : joined(tokens, "audience"),
          At(spec, {"requiresRepublish"}) == true,
          OrNone(joined(At(spec, {"volumeLifecycleModes"}), nullptr)),
          ObjectAge(object)};
}

void ValidateNodeDriver(const Json& driver, const std::string& field, FieldErrors& errors) {
  const std::string id = StringAt(driver, {"nodeID"});
  if (id.size() > 256) AddInvalid(errors, field + ".nodeID", id, "must be 256 characters or less");
  std::set<Json> keys;
  for (const Json& key : At(driver, {"topologyKeys"})) {
    const std::string text = key.get<std::string>();
    if (text.empty()) AddRequired(errors, field);
    if (!keys.insert(key).second) AddDuplicate(errors, field, key);
    AddComplaints(errors, field, key, CheckQualifiedName(text));
  }
}

void ValidateCsiNode(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& drivers = At(object, {"spec", "drivers"});
  std::map<std::string, const Json*> old_drivers;
  if (old != nullptr) {
    for (const Json& each : At(*old, {"spec", "drivers"}))
      old_drivers[StringAt(each, {"name"})] = &each;
  }
  for (size_t i = 0; i < drivers.size(); ++i) {
    const std::string at = Indexed("spec.drivers", i);
    ValidateNodeDriver(drivers[i], at, errors);
    const std::string name = StringAt(drivers[i], {"name"});
    const auto known = old_drivers.extract(name);
    if (known.empty()) continue;
    // How many volumes fit may change while the driver runs.
    Json now = drivers[i];
    Json before = *known.mapped();
    now.erase("allocatable");
    before.erase("allocatable");
    ValidateImmutable(now, before, "spec.drivers", errors);
  }
}

Resource CsiRow(const char* kind, const char* plural) {
  Resource row = PlainRow("storage.k8s.io", "io.k8s.api.storage.v1", kind, plural);
  row.unconditional_update = false;
  row.unobeyed = "Pintle stores CSI objects, but its simulated nodes run no CSI drivers";
  return row;
}

}  // namespace

Resource CSIDriverRow() {
  Resource row = CsiRow("CSIDriver", "csidrivers");
  row.answers_deleted = true;
  row.namespaced = false;
  row.set_defaults = SetDriverDefaults;
  row.validate = ValidateDriver;
  row.warn = WarnOfCsiDriver;
  row.has_generation = true;  // it starts at 0
  row.prepare_for_create = [](Json& driver, absl::Time) { driver["metadata"].erase("generation"); };
  row.columns = {
      NameColumn(),
      {"AttachRequired", "boolean", "", "Whether volumes must be attached before mounting.", 0},
      {"PodInfoOnMount", "boolean", "", "Whether the driver receives pod information on mount.", 0},
      {"StorageCapacity", "boolean", "", "Whether the driver reports storage capacity.", 0},
      TextColumn("TokenRequests", "Audiences of the tokens that the driver requests."),
      {"RequiresRepublish", "boolean", "", "Whether volumes are republished periodically.", 0},
      TextColumn("Modes", "Volume lifecycle modes: Persistent, Ephemeral."),
      AgeColumn()};
  row.row = DriverCells;
  return row;
}

Resource CSINodeRow() {
  Resource row = CsiRow("CSINode", "csinodes");
  row.answers_deleted = true;
  row.namespaced = false;
  // Clients of 1.37 send an empty one, which older members could not rewrite.
  row.set_defaults = [](Json& node) {
    if (At(node, {"status"}).empty()) node.erase("status");
  };
  row.validate = ValidateCsiNode;
  row.columns = {
      NameColumn(), {"Drivers", "integer", "", "Number of CSI drivers.", 0}, AgeColumn()};
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), At(object, {"spec", "drivers"}).size(),
            ObjectAge(object)};
  };
  return row;
}

Resource CSIStorageCapacityRow() {
  Resource row = CsiRow("CSIStorageCapacity", "csistoragecapacities");
  row.columns = {NameColumn(), TextColumn("StorageClassName", "Name of the StorageClass."),
                 TextColumn("Capacity", "Available capacity.")};
  row.row = [](const Json& object) -> std::vector<Json> {
    const std::string capacity = StringAt(object, {"capacity"});
    return {StringAt(object, {"metadata", "name"}), StringAt(object, {"storageClassName"}),
            capacity.empty() ? "<unset>" : capacity};
  };
  return row;
}

}  // namespace pintle::model

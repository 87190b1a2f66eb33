#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "object/names.h"
#include "object/times.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/pod/pod_parts.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/scheduling/devices.h"

namespace pintle::server::kube {
namespace {

// Which nodes can use the devices is said in one of four ways.
void ValidateWhere(const Json& spec, FieldErrors& errors) {
  const std::string one =
      "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required";
  std::vector<std::string> said;
  const Json& node = At(spec, {"nodeName"});
  if (node == "") {
    AddInvalid(errors, "spec.nodeName", node, "must be either unset or set to a non-empty string");
  } else if (!node.is_null()) {
    said.push_back("`nodeName`");
  }
  const Json& selector = At(spec, {"nodeSelector"});
  if (!selector.is_null()) {
    said.push_back("`nodeSelector`");
    ValidateNodeSelector(selector, "spec.nodeSelector", errors);
    const Json& terms = At(selector, {"nodeSelectorTerms"});
    if (terms.size() != 1) {
      AddInvalid(errors, "spec.nodeSelector.nodeSelectorTerms", terms,
                 "must have exactly one node selector term");
    }
  }
  for (const char* name : {"allNodes", "perDeviceNodeSelection"}) {
    const Json& value = At(spec, {name});
    if (value == true) said.push_back("`" + std::string(name) + "`");
    if (value != false) continue;
    AddInvalid(errors, std::string("spec.") + name, value, "must be either unset or set to true");
  }
  if (said.empty()) return AddRequired(errors, "spec", one);
  if (said.size() == 1) return;
  AddInvalid(errors, "spec", "{" + absl::StrJoin(said, ", ") + "}",
             one + ", but multiple fields are set");
}

void ValidateDeviceNodes(const Json& spec, const Json& device, const std::string& field,
                         FieldErrors& errors) {
  const int ways = int{device.contains("nodeName")} + int{device.contains("nodeSelector")} +
                   int{device.contains("allNodes")};
  if (At(spec, {"perDeviceNodeSelection"}) != true) {
    if (ways == 0) return;
    return AddInvalid(errors, field, nullptr,
                      "`nodeName`, `nodeSelector` and `allNodes` can only be set if "
                      "`perDeviceNodeSelection` is set to true in the ResourceSlice spec");
  }
  if (ways != 1 || At(device, {"allNodes"}) == false)
    AddRequired(errors, field,
                "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when "
                "`perDeviceNodeSelection` is set to true in the ResourceSlice spec");
  ValidateNodeSelector(At(device, {"nodeSelector"}), field + ".nodeSelector", errors);
}

void ValidateRequestPolicies(const Json& device, const std::string& field, FieldErrors& errors) {
  if (At(device, {"allowMultipleAllocations"}) == true) return;
  for (const auto& [name, capacity] : At(device, {"capacity"}).items()) {
    if (capacity.contains("requestPolicy"))
      AddForbidden(errors, Keyed(field + ".capacity", name) + ".requestPolicy",
                   "allowMultipleAllocations must be true");
  }
}

void ValidateDevices(const Json& spec, FieldErrors& errors) {
  const Json& devices = At(spec, {"devices"});
  constexpr size_t kMostAttributes = 32;
  std::set<std::string> names;
  for (size_t i = 0; i < devices.size(); ++i) {
    const std::string at = Indexed("spec.devices", i);
    const std::string name = StringAt(devices[i], {"name"});
    ValidateDeviceNodes(spec, devices[i], at, errors);
    ValidateBindingConditions(devices[i], at, errors);
    ValidateRequestPolicies(devices[i], at, errors);
    if (!names.insert(name).second) AddDuplicate(errors, at, name);
    const Json& attributes = At(devices[i], {"attributes"});
    const size_t known = attributes.size() + At(devices[i], {"capacity"}).size();
    if (known > kMostAttributes) {
      AddInvalid(errors, at, known,
                 "the total number of attributes and capacities must not exceed 32");
    }
    for (const auto& [key, value] : attributes.items()) {
      if (value.size() == 1) continue;
      const std::string where = Keyed(at + ".attributes", key);
      if (value.empty()) {
        AddRequired(errors, where, "exactly one value must be specified");
      } else {
        AddInvalid(errors, where, value, "exactly one value must be specified");
      }
    }
  }
}

void ValidateResourceSlice(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidateWhere(spec, errors);
  ValidateDevices(spec, errors);
}

// kube-controller-manager counts from this time. Without it, it evicts nothing, or crashes.
void DateDeviceTaints(Json& slice, absl::Time now) {
  if (!At(slice, {"spec", "devices"}).is_array()) return;
  for (Json& device : slice["spec"]["devices"]) {
    if (!At(device, {"taints"}).is_array()) continue;
    for (Json& taint : device["taints"]) SetDefault(taint, "timeAdded", Rfc3339Seconds(now));
  }
}

}  // namespace

Resource ResourceSliceRow() {
  Resource row =
      PlainRow("resource.k8s.io", "io.k8s.api.resource.v1", "ResourceSlice", "resourceslices");
  row.namespaced = false;
  row.has_generation = true;
  row.unobeyed = "Pintle stores ResourceSlices, but its scheduler does not allocate devices";
  row.reconciler = Reconciler::kControllerManager;
  row.answers_deleted = true;
  row.prepare_for_create = DateDeviceTaints;
  row.date_update = [](Json& slice, const Json&, absl::Time now) { DateDeviceTaints(slice, now); };
  row.validate = ValidateResourceSlice;
  row.columns = {NameColumn(), TextColumn("Node", "The node that has the devices."),
                 TextColumn("Driver", "Driver of the devices."),
                 TextColumn("Pool", "Pool of the devices."), AgeColumn()};
  row.row = [](const Json& object, absl::Time now) -> std::vector<Json> {
    const Json& spec = At(object, {"spec"});
    return {StringAt(object, {"metadata", "name"}), StringAt(spec, {"nodeName"}),
            StringAt(spec, {"driver"}), StringAt(spec, {"pool", "name"}), ObjectAge(object, now)};
  };
  for (const char* name : {"nodeName", "driver"}) {
    row.field_labels.push_back({std::string("spec.") + name, [name](const Json& object) {
                                  return StringAt(object, {"spec", name});
                                }});
  }
  row.field_labels.push_back({"spec.pool.name", [](const Json& object) {
                                return StringAt(object, {"spec", "pool", "name"});
                              }});
  return row;
}

}  // namespace pintle::server::kube

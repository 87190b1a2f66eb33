#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/field_formats.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/scheduling/devices.h"
#include "object/model/kinds/warnings.h"
#include "object/names.h"
#include "object/quantity.h"
#include "object/text.h"
#include "object/times.h"

namespace pintle::model {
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
  if (At(spec, {"perDeviceNodeSelection"}) != true) {
    if (!device.contains("nodeName") && !device.contains("nodeSelector") &&
        !device.contains("allNodes"))
      return;
    return AddInvalid(errors, field, nullptr,
                      "`nodeName`, `nodeSelector` and `allNodes` can only be set if "
                      "`perDeviceNodeSelection` is set to true in the ResourceSlice spec");
  }
  constexpr const char* kOne =
      "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when "
      "`perDeviceNodeSelection` is set to true in the ResourceSlice spec";
  std::vector<std::string> ways;
  for (const char* name : {"nodeName", "nodeSelector", "allNodes"}) {
    const Json& value = At(device, {name});
    if (!value.is_null() && value != "" && value != false) ways.push_back(StrCat("`", name, "`"));
  }
  if (ways.empty()) AddRequired(errors, field, kOne);
  if (ways.size() > 1) AddInvalid(errors, field, StrCat("{", Join(ways, ", "), "}"), kOne);
  if (At(device, {"allNodes"}) == false)
    AddInvalid(errors, field + ".allNodes", false, "must be either unset or set to true");
  ValidateNodeSelector(At(device, {"nodeSelector"}), field + ".nodeSelector", errors);
}

// Zero if it is absent. Decoding has rejected what is no quantity.
Quantity CapacityAmount(const Json& value) {
  return Quantity::Parse(StringAt(value, {})).value_or(Quantity());
}

void ValidateRequestValues(const Json& policy, const Quantity& capacity, const std::string& field,
                           FieldErrors& errors) {
  const Json& values = ListWithin(policy, "validValues", 10);
  std::set<absl::int128> whole_amounts;
  const Json& fallback = At(policy, {"default"});
  for (size_t i = 0; i < values.size(); ++i) {
    const Quantity amount = CapacityAmount(values[i]);
    if (!whole_amounts.insert((amount.Thousandths() + 999) / 1000).second)
      AddDuplicate(errors, Indexed(field, i), values[i]);
    if (i > 0 && amount < CapacityAmount(values[i - 1]))
      AddInvalid(errors, Indexed(field, i), values[i], "values must be sorted in ascending order");
    if (capacity < amount)
      AddInvalid(errors, Indexed(field, i), values[i],
                 "option is larger than capacity value: " + capacity.Canonical());
  }
  if (std::ranges::count(values, CapacityAmount(fallback), CapacityAmount) == 0)
    AddInvalid(errors, field, fallback,
               "default value is not valid according to the requestPolicy");
}

// The scheduler divides by the step.
void ValidateRequestRange(const Json& policy, const Quantity& capacity, const std::string& field,
                          FieldErrors& errors) {
  const Json& range = At(policy, {"validRange"});
  if (!range.contains("min"))
    return AddRequired(errors, field + ".min", "required when validRange is defined");
  const auto reject = [&](const char* name, const Quantity& value, const std::string& why) {
    AddInvalid(errors, field + "." + name, value.Canonical(), why);
  };
  const std::string too_large = " is larger than capacity value: " + capacity.Canonical();
  const Quantity min = CapacityAmount(range["min"]);
  const Quantity fallback = CapacityAmount(At(policy, {"default"}));
  std::vector<Quantity> on_steps = {fallback};
  if (capacity < min) reject("min", min, "min" + too_large);
  if (fallback < min) reject("min", fallback, "default is less than min: " + min.Canonical());
  if (range.contains("max")) {
    const Quantity max = on_steps.emplace_back(CapacityAmount(range["max"]));
    if (capacity < max) reject("max", max, "max" + too_large);
    if (max < min) reject("max", min, "min is larger than max: " + max.Canonical());
    if (max < fallback) reject("max", fallback, "default is more than max: " + max.Canonical());
  }
  if (!range.contains("step")) return;
  const Quantity step = CapacityAmount(range["step"]);
  if (!(Quantity() < step)) return reject("step", step, "must be greater than zero");
  if (min.is_negative()) return reject("min", min, "must be greater than or equal to 0");
  Quantity second = min;
  second += step;
  if (capacity < second) reject("step", step, "one step " + second.Canonical() + too_large);
  for (const Quantity& amount : on_steps) {
    Quantity distance = amount;
    distance -= min;
    if (!distance.is_zero() && !distance.IsMultipleOf(step))
      reject("step", amount,
             "value is not a multiple of a given step (" + step.Canonical() + ") from (" +
                 min.Canonical() + ")");
  }
}

void ValidateRequestPolicies(const Json& device, const std::string& field, FieldErrors& errors) {
  for (const auto& [name, capacity] : At(device, {"capacity"}).items()) {
    const Json& policy = At(capacity, {"requestPolicy"});
    if (policy.is_null()) continue;
    const std::string at = Keyed(field + ".capacity", name) + ".requestPolicy";
    const bool has_values = !At(policy, {"validValues"}).empty();
    const bool has_range = policy.contains("validRange");
    const Quantity total = CapacityAmount(At(capacity, {"value"}));
    if (At(device, {"allowMultipleAllocations"}) != true) {
      AddForbidden(errors, at, "allowMultipleAllocations must be true");
    } else if (has_values && has_range) {
      AddForbidden(errors, at, "only one of validValues and validRange may be specified");
    } else if ((has_values || has_range) && !policy.contains("default")) {
      AddRequired(errors, at + ".default", "required when validValues or validRange is defined");
    } else if (has_values) {
      ValidateRequestValues(policy, total, at + ".validValues", errors);
    } else if (has_range) {
      ValidateRequestRange(policy, total, at + ".validRange", errors);
    }
  }
}

void ValidateDeviceAttributes(const Json& device, const std::string& field, FieldErrors& errors) {
  static const FieldFormat& key_format = *FindFieldFormat("attribute-key");
  constexpr size_t kMostAttributes = 32;
  const Json& attributes = At(device, {"attributes"});
  const size_t known = attributes.size() + At(device, {"capacity"}).size();
  if (known > kMostAttributes)
    AddInvalid(errors, field, known,
               "the total number of attributes and capacities must not exceed 32");
  for (const char* map : {"attributes", "capacity"}) {
    for (const auto& [key, value] : At(device, {map}).items())
      key_format.validate(key, StrCat(field, ".", map), errors);
  }
  for (const auto& [key, value] : attributes.items()) {
    if (value.size() != 1)
      AddInvalid(errors, Keyed(field + ".attributes", key), value,
                 "exactly one value must be specified");
  }
}

void ValidateDevices(const Json& spec, FieldErrors& errors) {
  constexpr size_t kMaxDevices = 128, kMaxAdvancedDevices = 64;
  const Json& devices = ListWithin(spec, "devices", kMaxDevices);
  bool is_advanced = false;
  for (size_t i = 0; i < devices.size(); ++i) {
    const std::string at = Indexed("spec.devices", i);
    ValidateDeviceNodes(spec, devices[i], at, errors);
    ValidateBindingConditions(devices[i], at, errors);
    ValidateRequestPolicies(devices[i], at, errors);
    ValidateDeviceAttributes(devices[i], at, errors);
    const Json& counters = ListWithin(devices[i], "consumesCounters", 2);
    ValidateUniqueItems(counters, "counterSet", at + ".consumesCounters", errors);
    is_advanced = is_advanced || !counters.empty() || !At(devices[i], {"taints"}).empty();
  }
  ValidateUniqueItems(devices, "name", "spec.devices", errors);
  if (is_advanced && devices.size() > kMaxAdvancedDevices)
    AddTooMany(errors, "spec.devices", devices.size(), kMaxAdvancedDevices);
}

void ValidateResourceSlice(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidateWhere(spec, errors);
  ValidateDevices(spec, errors);
  ValidateUniqueItems(ListWithin(spec, "sharedCounters", 8), "name", "spec.sharedCounters", errors);
  if (!At(spec, {"sharedCounters"}).empty() && !At(spec, {"devices"}).empty())
    AddInvalid(errors, "spec", "", "only one of `sharedCounters` or `devices` is allowed");
}

void WarnOfDriverCase(const Json& slice, const Json*, Warnings& warnings) {
  if (const std::string driver = StringAt(slice, {"spec", "driver"}); driver != Lower(driver))
    AddWarning(warnings, "spec.driver",
               StrCat("driver names should be lowercase; ", Quoted(driver),
                      " contains uppercase characters"));
}

// Those behind feature gates that are off. Returns whether it had any.
bool DropAlphaDeviceFields(Json& slice) {
  size_t dropped = 0;
  ForEach(MakeObject(slice, "spec"), "devices", [&](Json& device) {
    dropped += device.erase("nodeAllocatableResourceMappings");
    if (!device.contains("attributes")) return;
    for (Json& value : device["attributes"]) {
      for (const char* name : {"bools", "ints", "strings", "versions"})
        dropped += value.is_object() ? value.erase(name) : 0;
    }
  });
  return dropped > 0;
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
  row.prepare_for_create = [](Json& slice, absl::Time now) {
    DropAlphaDeviceFields(slice);
    DateDeviceTaints(slice, now);
  };
  row.prepare_for_update = [](Json& slice, Json old) {
    if (!DropAlphaDeviceFields(old)) DropAlphaDeviceFields(slice);
  };
  row.date_update = [](Json& slice, const Json&, absl::Time now) { DateDeviceTaints(slice, now); };
  row.validate = ValidateResourceSlice;
  row.warn = WarnOfDriverCase;
  row.columns = {NameColumn(), TextColumn("Node", "The node that has the devices."),
                 TextColumn("Driver", "Driver of the devices."),
                 TextColumn("Pool", "Pool of the devices."), AgeColumn()};
  row.row = [](const Json& object) -> std::vector<Json> {
    const Json& spec = At(object, {"spec"});
    return {StringAt(object, {"metadata", "name"}), StringAt(spec, {"nodeName"}),
            StringAt(spec, {"driver"}), StringAt(spec, {"pool", "name"}), ObjectAge(object)};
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

}  // namespace pintle::model

// DeviceClass, ResourceClaim and ResourceClaimTemplate. Their expressions are kept as they are:
// nothing here understands CEL.
#include <set>
#include <string>

#include "object/names.h"
#include "object/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/pod/volumes.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostDeviceItems = 32;  // of every list here but firstAvailable
constexpr size_t kMostAlternatives = 8;

void SetDeviceCount(Json& request) {
  SetDefault(request, "allocationMode", "ExactCount");
  if (request["allocationMode"] == "ExactCount" && IntAt(request, {"count"}) == 0) {
    request["count"] = 1;
  }
}

void SetClaimSpecDefaults(Json& spec) {
  const auto devices = spec.find("devices");
  if (devices == spec.end()) return;
  ForEach(*devices, "requests", [](Json& request) {
    if (request.contains("exactly")) SetDeviceCount(request["exactly"]);
    ForEach(request, "firstAvailable", SetDeviceCount);
  });
}

bool HasRoomFor(const Json& list, size_t most, const std::string& field, FieldErrors& errors) {
  if (list.size() <= most) return true;
  AddTooMany(errors, field, list.size(), most);
  return false;
}

void ValidateDeviceSelectors(const Json& selectors, const std::string& field, FieldErrors& errors) {
  constexpr size_t kMostBytes = 10 * 1024;
  if (!HasRoomFor(selectors, kMostDeviceItems, field, errors)) return;
  for (size_t i = 0; i < selectors.size(); ++i) {
    const std::string at = Indexed(field, i) + ".cel";
    const Json& expression = At(selectors[i], {"cel"});
    if (expression.is_null()) {
      AddRequired(errors, at);
    } else if (StringAt(expression, {"expression"}).size() > kMostBytes) {
      AddTooLong(errors, at + ".expression", static_cast<int>(kMostBytes));
    }
  }
}

void ValidateDeviceConfigs(const Json& configs, const std::string& field, FieldErrors& errors) {
  if (!HasRoomFor(configs, kMostDeviceItems, field, errors)) return;
  for (size_t i = 0; i < configs.size(); ++i) {
    const std::string at = Indexed(field, i) + ".opaque";
    const Json& opaque = At(configs[i], {"opaque"});
    if (opaque.is_null()) {
      AddRequired(errors, at);
      continue;
    }
    ValidateDriverName(StringAt(opaque, {"driver"}), at + ".driver", errors);
    const Json& parameters = At(opaque, {"parameters"});
    if (parameters.is_null()) {
      AddRequired(errors, at + ".parameters");
    } else if (!parameters.is_object()) {
      AddInvalid(errors, at + ".parameters", "<value omitted>", "must be a valid JSON object");
    }
  }
}

void ValidateDeviceWish(const Json& wish, const std::string& field, FieldErrors& errors) {
  const std::string device_class = StringAt(wish, {"deviceClassName"});
  if (device_class.empty()) {
    AddRequired(errors, field + ".deviceClassName");
  } else {
    AddComplaints(errors, field + ".deviceClassName", device_class,
                  CheckDns1123Subdomain(device_class));
  }
  ValidateDeviceSelectors(At(wish, {"selectors"}), field + ".selectors", errors);
  const std::string mode = StringAt(wish, {"allocationMode"});
  const int64_t count = IntAt(wish, {"count"});
  if (mode == "All") {
    if (count == 0) return;
    AddInvalid(errors, field + ".count", count,
               "must not be specified when allocationMode is 'All'");
  } else if (mode != "ExactCount") {
    AddNotSupported(errors, field + ".allocationMode", mode, {"All", "ExactCount"});
  } else if (count <= 0) {
    AddInvalid(errors, field + ".count", count, "must be greater than zero");
  }
}

void ValidateRequestName(const Json& request, const std::string& field, FieldErrors& errors) {
  const std::string name = StringAt(request, {"name"});
  if (name.empty()) return AddRequired(errors, field + ".name");
  AddComplaints(errors, field + ".name", name, CheckDns1123Label(name));
}

void ValidateAlternatives(const Json& alternatives, const std::string& field, FieldErrors& errors) {
  std::set<std::string> names;
  if (!HasRoomFor(alternatives, kMostAlternatives, field, errors)) return;
  for (size_t i = 0; i < alternatives.size(); ++i) {
    const std::string at = Indexed(field, i);
    ValidateRequestName(alternatives[i], at, errors);
    ValidateDeviceWish(alternatives[i], at, errors);
    const std::string name = StringAt(alternatives[i], {"name"});
    if (!names.insert(name).second) AddDuplicate(errors, at, name);
  }
}

void ValidateDeviceRequest(const Json& request, const std::string& field, FieldErrors& errors) {
  constexpr const char* kOne = "exactly one of `exactly` or `firstAvailable` is required";
  ValidateRequestName(request, field, errors);
  const Json& exactly = At(request, {"exactly"});
  const Json& alternatives = At(request, {"firstAvailable"});
  if (exactly.is_null() && alternatives.empty()) return AddRequired(errors, field, kOne);
  if (!exactly.is_null() && !alternatives.empty()) {
    return AddInvalid(errors, field, nullptr, std::string(kOne) + ", but multiple fields are set");
  }
  if (!exactly.is_null()) return ValidateDeviceWish(exactly, field + ".exactly", errors);
  ValidateAlternatives(alternatives, field + ".firstAvailable", errors);
}

// "request", or "request/alternative".
std::set<std::string> RequestNames(const Json& requests) {
  std::set<std::string> names;
  for (const Json& request : requests) {
    const std::string name = StringAt(request, {"name"});
    names.insert(name);
    for (const Json& each : At(request, {"firstAvailable"})) {
      names.insert(name + "/" + StringAt(each, {"name"}));
    }
  }
  return names;
}

void ValidateRequestNames(const Json& owner, const std::set<std::string>& known,
                          const std::string& field, FieldErrors& errors) {
  const Json& names = At(owner, {"requests"});
  for (size_t i = 0; i < names.size(); ++i) {
    if (known.contains(names[i].get<std::string>())) continue;
    AddInvalid(errors, Indexed(field + ".requests", i), names[i],
               "must be the name of a request in the claim or the name of a request and a "
               "subrequest separated by '/'");
  }
}

void ValidateDeviceClaim(const Json& devices, const std::string& field, FieldErrors& errors) {
  const Json& requests = At(devices, {"requests"});
  const std::set<std::string> names = RequestNames(requests);
  std::set<std::string> seen;
  if (HasRoomFor(requests, kMostDeviceItems, field + ".requests", errors)) {
    for (size_t i = 0; i < requests.size(); ++i) {
      const std::string at = Indexed(field + ".requests", i);
      ValidateDeviceRequest(requests[i], at, errors);
      const std::string name = StringAt(requests[i], {"name"});
      if (!seen.insert(name).second) AddDuplicate(errors, at, name);
    }
  }
  const Json& constraints = At(devices, {"constraints"});
  HasRoomFor(constraints, kMostDeviceItems, field + ".constraints", errors);
  for (size_t i = 0; i < constraints.size(); ++i) {
    const std::string at = Indexed(field + ".constraints", i);
    ValidateRequestNames(constraints[i], names, at, errors);
    if (At(constraints[i], {"matchAttribute"}).is_null() &&
        At(constraints[i], {"distinctAttribute"}).is_null()) {
      AddRequired(errors, at + ".matchAttribute");
    }
  }
  const Json& configs = At(devices, {"config"});
  ValidateDeviceConfigs(configs, field + ".config", errors);
  for (size_t i = 0; i < configs.size(); ++i) {
    ValidateRequestNames(configs[i], names, Indexed(field + ".config", i), errors);
  }
}

void ValidateResourceClaim(const Json& object, const Json* old, FieldErrors& errors) {
  if (old != nullptr) {
    return ValidateImmutableField("resource.v1.ResourceClaim", "spec", object, *old, "", errors);
  }
  ValidateDeviceClaim(At(object, {"spec", "devices"}), "spec.devices", errors);
}

std::string ClaimState(const Json& claim) {
  const bool deleted = !At(claim, {"metadata", "deletionTimestamp"}).is_null();
  if (At(claim, {"status", "allocation"}).is_null()) return deleted ? "deleted" : "pending";
  const bool reserved = !At(claim, {"status", "reservedFor"}).empty();
  return std::string(deleted ? "deleted," : "") + "allocated" + (reserved ? ",reserved" : "");
}

Resource DeviceRow(const char* kind, const char* plural) {
  Resource row = PlainRow("resource.k8s.io", "io.k8s.api.resource.v1", kind, plural);
  row.unobeyed =
      "Pintle stores DeviceClasses and ResourceClaims, but its scheduler does not allocate devices";
  row.reconciler = Reconciler::kControllerManager;
  row.answers_deleted = true;
  return row;
}

}  // namespace

Resource DeviceClassRow() {
  Resource row = DeviceRow("DeviceClass", "deviceclasses");
  row.namespaced = false;
  row.has_generation = true;
  row.validate = [](const Json& object, const Json*, FieldErrors& errors) {
    ValidateDeviceSelectors(At(object, {"spec", "selectors"}), "spec.selectors", errors);
    ValidateDeviceConfigs(At(object, {"spec", "config"}), "spec.config", errors);
  };
  return row;
}

Resource ResourceClaimRow() {
  Resource row = DeviceRow("ResourceClaim", "resourceclaims");
  GiveStatus(row, Json::object(), AllClientMetadata());
  row.set_defaults = [](Json& object) { SetClaimSpecDefaults(MakeObject(object, "spec")); };
  row.validate = ValidateResourceClaim;
  row.columns = {NameColumn(), TextColumn("State", "pending, allocated, reserved, deleted."),
                 AgeColumn()};
  row.row = [](const Json& object, absl::Time now) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), ClaimState(object), ObjectAge(object, now)};
  };
  return row;
}

Resource ResourceClaimTemplateRow() {
  Resource row = DeviceRow("ResourceClaimTemplate", "resourceclaimtemplates");
  row.set_defaults = [](Json& object) {
    SetClaimSpecDefaults(MakeObject(MakeObject(object, "spec"), "spec"));
  };
  row.validate = [](const Json& object, const Json* old, FieldErrors& errors) {
    ValidateDeviceClaim(At(object, {"spec", "spec", "devices"}), "spec.spec.devices", errors);
    if (old != nullptr)
      ValidateImmutableField("resource.v1.ResourceClaimTemplate", "spec", object, *old, "", errors);
  };
  return row;
}

}  // namespace pintle::server::kube

// DeviceClass, ResourceClaim and ResourceClaimTemplate.
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/rule_walker.h"
#include "object/model/kinds/scheduling/devices.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"

namespace pintle::model {
namespace {

void SetDeviceCount(Json& request) {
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

void ValidateDeviceWish(const Json& wish, const std::string& field, FieldErrors& errors) {
  ValidateDeviceTolerations(wish, field, errors);
  const std::string mode = StringAt(wish, {"allocationMode"});
  const int64_t count = IntAt(wish, {"count"});
  if (mode == "All") {
    if (count == 0) return;
    AddInvalid(errors, field + ".count", count,
               "must not be specified when allocationMode is 'All'");
  } else if (mode == "ExactCount" && count <= 0) {
    AddInvalid(errors, field + ".count", count, "must be greater than zero");
  }
}

void ValidateDeviceRequest(const Json& request, const std::string& field, FieldErrors& errors) {
  constexpr const char* kOne = "exactly one of `exactly` or `firstAvailable` is required";
  const Json& exactly = At(request, {"exactly"});
  const Json& alternatives = At(request, {"firstAvailable"});
  if (exactly.is_null() && alternatives.empty()) return AddRequired(errors, field, kOne);
  if (!exactly.is_null() && !alternatives.empty()) {
    return AddInvalid(errors, field, nullptr, std::string(kOne) + ", but multiple fields are set");
  }
  ValidateFields("io.k8s.api.resource.v1.ExactDeviceRequest", exactly, field + ".exactly", errors);
  if (!exactly.is_null()) return ValidateDeviceWish(exactly, field + ".exactly", errors);
  const Json& wishes = ListWithin(request, "firstAvailable", 8);
  for (size_t i = 0; i < wishes.size(); ++i)
    ValidateDeviceWish(wishes[i], Indexed(field + ".firstAvailable", i), errors);
  ValidateUniqueItems(wishes, "name", field + ".firstAvailable", errors);
}

void ValidateDeviceClaim(const Json& devices, const std::string& field, FieldErrors& errors) {
  const Json& requests = ListWithin(devices, "requests", kMaxDeviceRequests);
  const std::set<std::string> names = DeviceRequestNames(At(devices, {"requests"}));
  for (size_t i = 0; i < requests.size(); ++i)
    ValidateDeviceRequest(requests[i], Indexed(field + ".requests", i), errors);
  ValidateUniqueItems(requests, "name", field + ".requests", errors);
  const Json& constraints = ListWithin(devices, "constraints", kMaxDeviceRequests);
  for (size_t i = 0; i < constraints.size(); ++i) {
    const std::string at = Indexed(field + ".constraints", i);
    ValidateDeviceRequestNames(constraints[i], names, at, errors);
    if (At(constraints[i], {"matchAttribute"}).is_null() &&
        At(constraints[i], {"distinctAttribute"}).is_null()) {
      AddRequired(errors, at,
                  R"(exactly one of "matchAttribute" or "distinctAttribute" is required)");
    }
  }
  const Json& configs = ListWithin(devices, "config", kMaxDeviceRequests);
  for (size_t i = 0; i < configs.size(); ++i) {
    ValidateDeviceRequestNames(configs[i], names, Indexed(field + ".config", i), errors);
  }
}

void ValidateResourceClaim(const Json& object, const Json* old, FieldErrors& errors) {
  if (old == nullptr) ValidateDeviceClaim(At(object, {"spec", "devices"}), "spec.devices", errors);
}

void ValidateDeviceClaimTemplate(const Json& object, const Json*, FieldErrors& errors) {
  for (const auto& [name, value] : At(object, {"spec", "metadata"}).items()) {
    const std::string field = "spec.metadata." + (name == "uid" ? "uID" : name);  // sic
    if (name == "labels") {
      ValidateLabels(value, field, errors);
    } else if (name == "annotations") {
      ValidateAnnotations(value, field, errors);
    } else if (!value.empty()) {
      AddForbidden(errors, field, "cannot be set");
    }
  }
  ValidateDeviceClaim(At(object, {"spec", "spec", "devices"}), "spec.spec.devices", errors);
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
  return row;
}

Resource ResourceClaimRow() {
  Resource row = DeviceRow("ResourceClaim", "resourceclaims");
  GiveStatus(row, Json::object(), AllClientMetadata());
  row.subresources.back().keep = DropDeallocatedDevices;
  row.subresources.back().validate = ValidateClaimStatusUpdate;
  row.set_defaults = [](Json& object) { SetClaimSpecDefaults(MakeObject(object, "spec")); };
  row.validate = ValidateResourceClaim;
  row.columns = {NameColumn(), TextColumn("State", "pending, allocated, reserved, deleted."),
                 AgeColumn()};
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), ClaimState(object), ObjectAge(object)};
  };
  return row;
}

Resource ResourceClaimTemplateRow() {
  Resource row = DeviceRow("ResourceClaimTemplate", "resourceclaimtemplates");
  row.set_defaults = [](Json& object) {
    SetClaimSpecDefaults(MakeObject(MakeObject(object, "spec"), "spec"));
  };
  row.validate = ValidateDeviceClaimTemplate;
  return row;
}

}  // namespace pintle::model

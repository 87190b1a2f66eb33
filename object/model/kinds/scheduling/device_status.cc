// Rules for a change of a ResourceClaim's status.
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/scheduling/devices.h"
#include "object/model/kinds/typed_equal.h"

namespace pintle::model {
namespace {

void ValidateAllocation(const Json& claim, FieldErrors& errors) {
  const Json& allocation = At(claim, {"status", "allocation"});
  const std::set<std::string> names =
      DeviceRequestNames(At(claim, {"spec", "devices", "requests"}));
  const Json& results = ListWithin(At(allocation, {"devices"}), "results", kMaxDeviceRequests);
  for (size_t i = 0; i < results.size(); ++i) {
    const std::string at = Indexed("status.allocation.devices.results", i);
    ValidateDeviceRequestName(At(results[i], {"request"}), names, at + ".request", errors);
    ValidateBindingConditions(results[i], at, errors);
  }
  const Json& configs = ListWithin(At(allocation, {"devices"}), "config", 2 * kMaxDeviceRequests);
  for (size_t i = 0; i < configs.size(); ++i)
    ValidateDeviceRequestNames(configs[i], names, Indexed("status.allocation.devices.config", i),
                               errors);
  ValidateNodeSelector(At(allocation, {"nodeSelector"}), "status.allocation.nodeSelector", errors);
}

Json DeviceIdOf(const Json& device) {
  return {{"Driver", StringAt(device, {"driver"})},
          {"Pool", StringAt(device, {"pool"})},
          {"Device", StringAt(device, {"device"})},
          {"ShareID", StringAt(device, {"shareID"})}};
}

std::set<Json> AllocatedDeviceIds(const Json& status) {
  std::set<Json> ids;
  for (const Json& result : At(status, {"allocation", "devices", "results"}))
    ids.insert(DeviceIdOf(result));
  return ids;
}

void ValidateClaimConsumers(const Json& claim, const Json& old, FieldErrors& errors) {
  const std::string field = "status.reservedFor";
  const Json &status = At(claim, {"status"}), &before = At(old, {"status", "reservedFor"});
  if (At(status, {"reservedFor"}).empty()) return;
  const Json& consumers = ListWithin(status, "reservedFor", 256);
  ValidateUniqueItems(consumers, "uid", field, errors);
  if (At(status, {"allocation"}).is_null())
    return AddForbidden(errors, field, "may not be specified when `allocated` is not set");
  if (At(old, {"metadata", "deletionTimestamp"}).is_null()) return;
  const std::set<Json> known(before.begin(), before.end());
  for (const Json& consumer : consumers) {
    if (!known.contains(consumer))
      return AddForbidden(errors, field,
                          "new entries may not be added while `deallocationRequested` or "
                          "`deletionTimestamp` are set");
  }
}

void ValidateDeviceStatuses(const Json& status, FieldErrors& errors) {
  const std::set<Json> allocated = AllocatedDeviceIds(status);
  std::set<Json> seen;
  const Json& devices = At(status, {"devices"});
  for (size_t i = 0; i < devices.size(); ++i) {
    const Json id = DeviceIdOf(devices[i]);
    if (!allocated.contains(id))
      AddInvalid(errors, Indexed("status.devices", i), id,
                 "must be an allocated device in the claim");
    if (!seen.insert(id).second) AddDuplicate(errors, Indexed("status.devices", i), id);
  }
}

}  // namespace

// The controller that deallocates a claim may not know the statuses that drivers have added.
void DropDeallocatedDevices(Json& claim, const Json& old, absl::Time /*now*/) {
  if (!At(claim, {"status", "devices"}).is_array()) return;
  Json& status = claim["status"];
  std::set<Json> released = AllocatedDeviceIds(At(old, {"status"}));
  for (const Json& id : AllocatedDeviceIds(status)) released.erase(id);
  std::erase_if(status["devices"].get_ref<Json::array_t&>(),
                [&](const Json& device) { return released.contains(DeviceIdOf(device)); });
  if (status["devices"].empty()) status.erase("devices");
}

void ValidateClaimStatusUpdate(const Json& claim, const Json& old, FieldErrors& errors) {
  const Json& status = At(claim, {"status"});
  const Json& before = At(old, {"status"});
  const Json& allocation = At(status, {"allocation"});
  if (!before.contains("allocation")) {
    ValidateAllocation(claim, errors);
  } else if (!allocation.is_null() &&
             !TypedFieldEqual("resource.v1.ResourceClaimStatus", "allocation", status, before)) {
    AddInvalid(errors, "status.allocation", allocation, "field is immutable");
  }
  ValidateClaimConsumers(claim, old, errors);
  ValidateDeviceStatuses(status, errors);
}

}  // namespace pintle::model

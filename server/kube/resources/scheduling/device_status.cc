// Rules for a change of a ResourceClaim's status.
#include <set>
#include <string>

#include "server/kube/document/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/pod/pod_parts.h"
#include "server/kube/resources/scheduling/devices.h"
#include "server/kube/resources/typed_equal.h"

namespace pintle::server::kube {
namespace {

void ValidateAllocation(const Json& claim, FieldErrors& errors) {
  const Json& allocation = At(claim, {"status", "allocation"});
  const std::set<std::string> names =
      DeviceRequestNames(At(claim, {"spec", "devices", "requests"}));
  const Json& results = At(allocation, {"devices", "results"});
  for (size_t i = 0; i < results.size(); ++i) {
    const std::string at = Indexed("status.allocation.devices.results", i);
    ValidateDeviceRequestName(At(results[i], {"request"}), names, at + ".request", errors);
    ValidateBindingConditions(results[i], at, errors);
  }
  const Json& configs = At(allocation, {"devices", "config"});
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

void ValidateDeviceStatuses(const Json& status, FieldErrors& errors) {
  std::set<Json> allocated, seen;
  for (const Json& result : At(status, {"allocation", "devices", "results"}))
    allocated.insert(DeviceIdOf(result));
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
  if (allocation.is_null() && !At(status, {"reservedFor"}).empty() && status != before)
    AddForbidden(errors, "status.reservedFor", "may not be specified when `allocated` is not set");
  if (At(status, {"devices"}) != At(before, {"devices"})) ValidateDeviceStatuses(status, errors);
}

}  // namespace pintle::server::kube

// Rules that resource claims, their status and resource slices share. Pure; any thread.
#pragma once

#include <set>
#include <string>

#include "object/model/kinds/resource.h"

namespace pintle::model {

inline constexpr size_t kMaxDeviceRequests = 32;

// parent[name], or null if it has more than `max_items`, which is then its only error.
const Json& ListWithin(const Json& parent, const char* name, size_t max_items);
// Unlike the schema's unique=<key>, it reports the item and not its key.
void ValidateUniqueItems(const Json& list, const char* key, const std::string& field,
                         FieldErrors& errors);

// "request", and "request/alternative".
std::set<std::string> DeviceRequestNames(const Json& requests);
void ValidateDeviceRequestName(const Json& name, const std::set<std::string>& known,
                               const std::string& field, FieldErrors& errors);
// Of owner.requests.
void ValidateDeviceRequestNames(const Json& owner, const std::set<std::string>& known,
                                const std::string& field, FieldErrors& errors);

void ValidateDeviceTolerations(const Json& owner, const std::string& field, FieldErrors& errors);
// bindingConditions and bindingFailureConditions.
void ValidateBindingConditions(const Json& owner, const std::string& field, FieldErrors& errors);

// device_status.cc
void DropDeallocatedDevices(Json& claim, const Json& old, absl::Time now);
void ValidateClaimStatusUpdate(const Json& claim, const Json& old, FieldErrors& errors);

}  // namespace pintle::model

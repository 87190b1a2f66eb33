// Rules that resource claims, their status and resource slices share. Pure; any thread.
#pragma once

#include <set>
#include <string>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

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

void ValidateClaimStatusUpdate(const Json& claim, const Json& old,
                               FieldErrors& errors);  // device_status.cc

}  // namespace pintle::server::kube

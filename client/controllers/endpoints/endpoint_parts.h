// What Endpoints and EndpointSlices say of a Service's pods in the same words. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "client/json.h"

namespace pintle::client::controllers {

inline constexpr const char* kHeadlessLabel = "service.kubernetes.io/headless";

// The Service's ports as this pod has them: {port, protocol} with name and appProtocol where given.
// A port whose name the pod does not know is left out.
std::vector<Json> PortsOfPod(const Json& service, const Json& pod);
Json ReferenceTo(const Json& pod);
// The name that the pod has below the Service's own; empty: none.
std::string_view HostnameWithin(const Json& service, const Json& pod);

}  // namespace pintle::client::controllers

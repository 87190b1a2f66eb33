// The EndpointSlices that a Service should have, with few writes for few changes.
//
// Endpoints are grouped by the ports they share, at most kMostEndpoints a slice. One that stays
// stays where it is; new ones go into slices that change anyway, then into the fullest that holds
// them all, then into new ones. A slice that would be deleted is used instead of a new one. Names
// are derived from the owner, so that a create whose answer was lost makes nothing twice.
// Pure. Source: kube-controller-manager's endpointslice and endpointslicemirroring controllers.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "client/controllers/framework/plan.h"

namespace pintle::client::controllers {

inline constexpr size_t kMostEndpoints = 100;  // of one slice, as upstream's default
inline constexpr const char* kServiceNameLabel = "kubernetes.io/service-name";
inline constexpr const char* kManagedByLabel = "endpointslice.kubernetes.io/managed-by";
inline constexpr const char* kSliceManager = "endpointslice-controller.k8s.io";
inline constexpr const char* kMirrorManager = "endpointslicemirroring-controller.k8s.io";

// What shares a slice: {"addressType": …, "ports": […]}.
using EndpointsByPorts = std::map<Json, std::vector<Json>>;

struct SliceSource {
  const ResourceType& type;  // the owner's: a Service, or the Endpoints that are mirrored
  const Json& owner;
  const char* manager;
  EndpointsByPorts endpoints;
};

using ZoneOf = std::function<std::string(std::string_view node)>;
// For a Service with a selector; `pods` match it. A Service without endpoints has an empty slice.
SliceSource SlicesFromPods(const Json& service, const std::vector<ObjectPtr>& pods,
                           const ZoneOf& zone_of);
// For a Service without one: what somebody wrote into its Endpoints.
SliceSource SlicesFromEndpoints(const Json& endpoints);
// Whether Endpoints without a selector are to be mirrored at all.
bool IsMirrored(const Json& endpoints);

// `existing`: the slices of that Service and that manager.
std::vector<Action> ReconcileSlices(const SliceSource& source,
                                    const std::vector<ObjectPtr>& existing);

}  // namespace pintle::client::controllers

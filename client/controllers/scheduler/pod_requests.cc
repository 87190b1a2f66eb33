#include "client/controllers/scheduler/pod_requests.h"

#include <algorithm>

#include "client/controllers/framework/pod_util.h"
#include "object/quantity.h"

namespace pintle::client::controllers {
namespace {

Amount AmountOf(const Json& value) {
  const absl::StatusOr<Quantity> quantity =
      value.is_number() ? Quantity::Parse(Dump(value)) : Quantity::Parse(Str(value, ""));
  return quantity.ok() ? quantity->Thousandths() : 0;
}

void AddAmounts(ResourceAmounts& sum, const ResourceAmounts& more) {
  for (const auto& [name, amount] : more) sum[name] += amount;
}

void RaiseAmounts(ResourceAmounts& peak, const ResourceAmounts& other) {
  for (const auto& [name, amount] : other) peak[name] = std::max(peak[name], amount);
}

ResourceAmounts ContainerRequests(const Json& pod, const Json& container, const Json& statuses) {
  ResourceAmounts requests = AmountsOf(At(container, "resources.requests"));
  for (const Json& status : statuses) {
    if (Str(status, "name") != Str(container, "name") || At(status, "resources").is_null())
      continue;
    const Json& resize = FindCondition(At(pod, "status.conditions"), "PodResizePending");
    if (Str(resize, "reason") == "Infeasible") requests.clear();  // the kubelet will never grant it
    RaiseAmounts(requests, AmountsOf(At(status, "resources.requests")));
    RaiseAmounts(requests, AmountsOf(At(status, "allocatedResources")));
  }
  return requests;
}

}  // namespace

ResourceAmounts AmountsOf(const Json& resource_list) {
  ResourceAmounts amounts;
  if (!resource_list.is_object()) return amounts;
  for (const auto& [name, quantity] : resource_list.items()) amounts[name] = AmountOf(quantity);
  return amounts;
}

ResourceAmounts PodRequests(const Json& pod) {
  ResourceAmounts running;  // sidecars keep running beside everything that starts after them
  ResourceAmounts peak;
  for (const Json& container : Array(pod, "spec.initContainers")) {
    ResourceAmounts step =
        ContainerRequests(pod, container, Array(pod, "status.initContainerStatuses"));
    AddAmounts(step, running);
    RaiseAmounts(peak, step);
    if (IsSidecar(container)) running = step;
  }
  for (const Json& container : Array(pod, "spec.containers")) {
    AddAmounts(running, ContainerRequests(pod, container, Array(pod, "status.containerStatuses")));
  }
  RaiseAmounts(peak, running);
  // A pod-level limit is the request for a resource that nothing else requests.
  peak.merge(AmountsOf(At(pod, "spec.resources.limits")));
  RaiseAmounts(peak, AmountsOf(At(pod, "spec.resources.requests")));
  AddAmounts(peak, AmountsOf(At(pod, "spec.overhead")));
  return peak;
}

}  // namespace pintle::client::controllers

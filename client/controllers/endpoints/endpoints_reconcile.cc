#include "client/controllers/endpoints/endpoints_reconcile.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "client/controllers/endpoints/endpoint_parts.h"
#include "client/controllers/framework/pod_util.h"

namespace pintle::client::controllers {
namespace {

constexpr const char* kOverCapacity = "endpoints.kubernetes.io/over-capacity";
constexpr size_t kMostAddresses = 1000;  // of one object, as upstream

Json AddressOf(const Json& service, const Json& pod) {
  Json address{{"ip", std::string(Str(pod, "status.podIP"))}, {"targetRef", ReferenceTo(pod)}};
  const std::string_view node = Str(pod, "spec.nodeName");
  if (!node.empty()) address["nodeName"] = std::string(node);
  const std::string_view hostname = HostnameWithin(service, pod);
  if (!hostname.empty()) address["hostname"] = std::string(hostname);
  return address;
}

struct Subset {
  std::vector<Json> ready;
  std::vector<Json> not_ready;
};

// By port (as JSON text, so that the order is that of the bytes), then by address.
using ByPort = std::map<Json, Subset>;

void AddPod(const Json& service, const Json& pod, ByPort& subsets) {
  const bool publish = Bool(service, "spec.publishNotReadyAddresses");
  if (IsFinished(pod) || Str(pod, "status.podIP").empty() || (Deleting(pod) && !publish)) return;
  const bool ready = publish || IsReady(pod);
  const Json address = AddressOf(service, pod);
  const auto add = [&](const Json& port) {
    Subset& subset = subsets[port];
    (ready ? subset.ready : subset.not_ready).push_back(address);
  };
  if (Array(service, "spec.ports").empty()) return add(Json());  // headless without ports
  for (const Json& port : PortsOfPod(service, pod)) add(port);
}

Json Sorted(std::vector<Json> addresses) {
  std::sort(addresses.begin(), addresses.end(), [](const Json& a, const Json& b) {
    return std::pair(Str(a, "ip"), Str(a, "targetRef.uid")) <
           std::pair(Str(b, "ip"), Str(b, "targetRef.uid"));
  });
  return Json(std::move(addresses));
}

size_t CountAddresses(const Json& subsets, const char* list) {
  size_t count = 0;
  for (const Json& subset : subsets) count += Array(subset, list).size();
  return count;
}

// Cuts object[list] of each subset by the same share, so that `most` are left of all.
void KeepShare(Json& subsets, const char* list, size_t most) {
  const size_t total = CountAddresses(subsets, list);
  size_t left = most;
  for (Json& subset : subsets) {
    const auto addresses = subset.find(list);
    if (addresses == subset.end()) continue;
    const size_t share = std::min((addresses->size() * most + total - 1) / total, left);
    left -= share;
    if (share == 0) {
      subset.erase(list);
    } else if (share < addresses->size()) {
      addresses->erase(addresses->begin() + static_cast<std::ptrdiff_t>(share), addresses->end());
    }
  }
}

// Those that are ready go first. Whether any had to go.
bool Truncate(Json& subsets) {
  const size_t ready = CountAddresses(subsets, "addresses");
  const size_t not_ready = CountAddresses(subsets, "notReadyAddresses");
  if (ready + not_ready <= kMostAddresses) return false;
  if (ready > kMostAddresses) KeepShare(subsets, "addresses", kMostAddresses);
  KeepShare(subsets, "notReadyAddresses", kMostAddresses - std::min(ready, kMostAddresses));
  Json kept = Json::array();
  for (Json& subset : subsets) {
    if (subset.contains("addresses") || subset.contains("notReadyAddresses"))
      kept.push_back(std::move(subset));
  }
  subsets = std::move(kept);
  return true;
}

}  // namespace

Json EndpointSubsets(const Json& service, const std::vector<ObjectPtr>& pods) {
  ByPort by_port;
  for (const ObjectPtr& pod : pods) AddPod(service, *pod, by_port);
  // Ports with the very same addresses share a subset.
  std::map<Json, Json> ports_by_addresses;
  for (auto& [port, subset] : by_port) {
    Json addresses = Json::object();
    if (!subset.ready.empty()) addresses["addresses"] = Sorted(std::move(subset.ready));
    if (!subset.not_ready.empty()) {
      addresses["notReadyAddresses"] = Sorted(std::move(subset.not_ready));
    }
    Json& ports = ports_by_addresses[addresses];
    if (ports.is_null()) ports = Json::array();
    if (!port.is_null()) ports.push_back(port);
  }
  Json subsets = Json::array();
  for (auto& [addresses, ports] : ports_by_addresses) {
    Json subset = addresses;
    if (!ports.empty()) subset["ports"] = ports;
    subsets.push_back(std::move(subset));
  }
  return subsets;
}

Json DesiredEndpoints(const Json& service, const std::vector<ObjectPtr>& pods,
                      const Json& current) {
  Json endpoints = current.is_object() ? current : Json::object();
  Json& metadata = endpoints["metadata"];
  metadata["name"] = std::string(Name(service));
  metadata["namespace"] = std::string(Namespace(service));
  Json labels = At(service, "metadata.labels");
  if (!labels.is_object()) labels = Json::object();
  if (Str(service, "spec.clusterIP") == "None") labels[kHeadlessLabel] = "";
  if (labels.empty()) {
    metadata.erase("labels");
  } else {
    metadata["labels"] = std::move(labels);
  }
  Json& subsets = endpoints["subsets"];
  subsets = EndpointSubsets(service, pods);
  const auto annotations = metadata.find("annotations");
  if (Truncate(subsets)) {
    metadata["annotations"][kOverCapacity] = "truncated";
  } else if (annotations != metadata.end() && annotations->is_object()) {
    annotations->erase(kOverCapacity);
  }
  return endpoints;
}

}  // namespace pintle::client::controllers

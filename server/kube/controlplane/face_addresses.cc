#include "server/kube/controlplane/face_addresses.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "object/model/document/path.h"
#include "object/model/kinds/validation.h"
#include "object/text.h"
#include "server/kube/controlplane/default_objects.h"
#include "server/kube/meta/member_error.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/read_range.h"
#include "server/kube/storage/server_leases.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kName = "kubernetes";
constexpr const char* kServiceLabel = "kubernetes.io/service-name";

const Resource& EndpointsKind() { return *FindResource("", "v1", "endpoints"); }
const Resource& SliceKind() { return *FindResource("discovery.k8s.io", "v1", "endpointslices"); }

std::string HostOf(const KubeOptions& options) {
  const std::string& address = options.advertised_address;
  return address.substr(0, address.rfind(':'));
}

// {"addresses": [{"ip": …}], "ports": […]}: both what a façade announces and a part of Endpoints.
Json OwnSubset(const KubeOptions& options) {
  const ApiPort port = ApiPortOf(options);
  return {
      {"addresses", Json::array({{{"ip", HostOf(options)}}})},
      {"ports", Json::array({{{"name", port.name}, {"port", port.number}, {"protocol", "TCP"}}})}};
}

// Subsets by their ports, so that façades at the same port share one.
std::map<Json, Json> ByPorts(const std::vector<Json>& announced) {
  std::map<Json, std::map<std::string, Json>> sorted;
  for (const Json& subset : announced) {
    for (const Json& address : At(subset, {"addresses"}))
      sorted[At(subset, {"ports"})][StringAt(address, {"ip"})] = address;
  }
  std::map<Json, Json> addresses;
  for (auto& [ports, by_ip] : sorted) {
    Json& list = addresses[ports] = Json::array();
    for (auto& [ip, address] : by_ip) list.push_back(std::move(address));
  }
  return addresses;
}

// One slice has one set of ports: the first has the Service's name, as upstream's only one has.
std::vector<Json> SlicesOf(const std::map<Json, Json>& by_ports) {
  std::vector<Json> slices;
  for (const auto& [ports, addresses] : by_ports) {
    Json endpoints = Json::array();
    for (const Json& address : addresses)
      endpoints.push_back(
          {{"addresses", Json::array({address["ip"]})}, {"conditions", {{"ready", true}}}});
    const std::string suffix = slices.empty() ? "" : StrCat("-", IntAt(ports.at(0), {"port"}));
    slices.push_back(
        {{"metadata", {{"name", kName + suffix}, {"labels", {{kServiceLabel, kName}}}}},
         {"addressType", Contains(StringAt(addresses.at(0), {"ip"}), ":") ? "IPv6" : "IPv4"},
         {"endpoints", std::move(endpoints)},
         {"ports", ports}});
  }
  return slices;
}

// What of an object is ours to say, over what is stored; nothing when it says so already. Without
// the checks of a client's write: they refuse addresses of loopback, where a façade may well be.
Result<Done> SettleObject(const Resource& resource, const Json& wanted, const StoreView& view,
                          absl::Time now, StoreTxn& txn) {
  const ObjectKey where{"default", Name(wanted)};
  KUBE_ASSIGN_OR_RETURN(std::optional<Stored> stored, ReadObject(view, resource, where));
  Json object = stored ? stored->object
                       : Json{{"kind", resource.kind},
                              {"apiVersion", resource.group_version()},
                              {"metadata", {{"name", where.name}, {"namespace", "default"}}}};
  object["metadata"]["labels"] = wanted["metadata"]["labels"];
  for (const auto& [name, value] : wanted.items()) {
    if (name != "metadata") object[name] = value;
  }
  if (stored) {
    if (object == stored->object) return Done{};
    if (resource.has_generation)
      object["metadata"]["generation"] = IntAt(object, {"metadata", "generation"}) + 1;
    (void)AddRewrite(resource, *stored, object, txn);  // or it stays as it is
    return Done{};
  }
  PrepareMetaForCreate(resource, object, now);
  std::string key = StorageKey(resource, where);
  txn.guards.push_back({key, 0});
  txn.puts.push_back({std::move(key), EncodeStored(resource, object), kv::LeaseId()});
  return Done{};
}

Result<Done> DropOtherSlices(const std::vector<Json>& wanted, const StoreView& view,
                             StoreTxn& txn) {
  KUBE_ASSIGN_OR_RETURN(
      std::vector<Stored> stored,
      ReadRange(view, SliceKind(),
                {StorageKey(SliceKind(), {"default", kName}),
                 StorageKey(SliceKind(), {"default", StrCat(kName, ".")})}));  // "-" is before "."
  for (const Stored& each : stored) {
    const std::string name = Name(each.object);
    const bool ours = At(each.object, {"metadata", "labels", kServiceLabel}) == kName;
    const bool stays = std::any_of(wanted.begin(), wanted.end(),
                                   [&](const Json& slice) { return Name(slice) == name; });
    if (!ours || stays) continue;
    std::string key = StorageKey(SliceKind(), {"default", name});
    txn.guards.push_back({key, each.mod_revision});
    txn.deletes.push_back(std::move(key));
  }
  return Done{};
}

std::string AnnouncementKey(const FaceContext& face) {
  return StrCat(kServerLeases, face.options.advertised_address);
}

// Puts this member's announcement if it is not there under this lease. Returns all others.
Result<std::vector<Json>> Announce(const FaceContext& face, kv::LeaseId lease,
                                   const StoreView& view, StoreTxn& txn) {
  const std::string own_key = AnnouncementKey(face);
  const Json own = Json::array({OwnSubset(face.options)});
  KUBE_ASSIGN_OR_RETURN(const PairPage found, ReadPairs(view, {.range = ServerLeaseRange()}));
  std::vector<Json> subsets;
  bool announced = false;
  for (const StoredPair& pair : found.pairs) {
    const Json object = ParseStored(pair.value);
    if (pair.key != own_key) {
      for (const Json& subset : At(object, {"subsets"})) subsets.push_back(subset);
    } else if (face.is_stopping) {
      txn.deletes.push_back(own_key);
    } else {
      announced = pair.lease == lease && At(object, {"subsets"}) == own;
    }
  }
  if (!announced && !face.is_stopping)
    txn.puts.push_back({own_key,
                        EncodeStored({{"kind", "Endpoints"},
                                      {"apiVersion", "v1"},
                                      {"metadata", {{"name", face.options.advertised_address}}},
                                      {"subsets", own}}),
                        lease});
  return subsets;
}

template <typename Subsets>
std::set<std::string> IpsOfSubsets(const Subsets& subsets) {
  std::set<std::string> ips;
  for (const Json& subset : subsets) ips.merge(ValuesOf(At(subset, {"addresses"}), "ip"));
  return ips;
}

Result<StoreTxn> PlanAddresses(const FaceContext& face, kv::LeaseId lease, const StoreView& view) {
  const KubeOptions& options = face.options;
  StoreTxn txn;
  KUBE_ASSIGN_OR_RETURN(std::vector<Json> announced, Announce(face, lease, view, txn));
  const Json own = OwnSubset(options);
  if (!face.is_stopping || announced.empty()) announced.push_back(own);
  // kube-apiserver announces no port, and lists every address with its own. That is left as it is.
  bool has_upstream = false;
  for (Json& subset : announced) has_upstream |= SetDefault(subset, "ports", own["ports"]);
  if (has_upstream) {
    KUBE_ASSIGN_OR_RETURN(const std::optional<Stored> stored,
                          ReadObject(view, EndpointsKind(), {"default", kName}));
    if (stored && IpsOfSubsets(At(stored->object, {"subsets"})) == IpsOfSubsets(announced))
      return txn;
  }
  const std::map<Json, Json> by_ports = ByPorts(announced);
  Json subsets = Json::array();
  for (const auto& [ports, addresses] : by_ports)
    subsets.push_back({{"addresses", addresses}, {"ports", ports}});
  const absl::Time now = options.now();
  // Slices for it are written here; nobody else is to mirror them.
  const Json labels = {{"endpointslice.kubernetes.io/skip-mirror", "true"}};
  KUBE_RETURN_IF_ERROR(SettleObject(
      EndpointsKind(),
      {{"metadata", {{"name", kName}, {"labels", labels}}}, {"subsets", std::move(subsets)}}, view,
      now, txn));
  const std::vector<Json> slices = SlicesOf(by_ports);
  for (const Json& slice : slices)
    KUBE_RETURN_IF_ERROR(SettleObject(SliceKind(), slice, view, now, txn));
  KUBE_RETURN_IF_ERROR(DropOtherSlices(slices, view, txn));
  return txn;
}

}  // namespace

ApiPort ApiPortOf(const KubeOptions& options) {
  const std::string& address = options.advertised_address;
  ApiPort port{options.secure ? "https" : "http", options.secure ? 443 : 80, 0};
  ParseInteger(std::string_view(address).substr(address.rfind(':') + 1), port.number);
  return port;
}

bool IsAnnounced(const FaceContext& face) {
  return face.store.view().Count({AnnouncementKey(face), ""}).value_or(0) > 0;
}

void FaceAddresses::Run(const RoundPtr& round) {
  if (!face_.options.publishes_endpoint || !IsIpAddress(HostOf(face_.options))) return;
  if (lease_.value() == 0) return GrantLease(round);
  face_.store.RenewLease(lease_, ResumeIn(round, [this, round](const absl::StatusOr<int64_t>& ttl) {
                           const bool expired = ttl.ok() && *ttl <= 0;
                           expired ? GrantLease(round) : Settle(round);
                         }));
}

void FaceAddresses::GrantLease(const RoundPtr& round) {
  face_.store.GrantLease(kLeaseTtl,
                         ResumeIn(round, [this, round](const absl::StatusOr<kv::LeaseId>& lease) {
                           lease_ = lease.value_or(kv::LeaseId());
                           if (lease.ok()) Settle(round);
                         }));
}

void FaceAddresses::Settle(const RoundPtr& round) {
  const Result<StoreTxn> txn = PlanAddresses(face_, lease_, face_.store.view());
  if (txn.ok()) CommitIn(round, face_.store, AsDefaultObjects(*txn));
}

}  // namespace pintle::server::kube

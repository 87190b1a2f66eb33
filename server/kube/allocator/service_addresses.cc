#include "server/kube/allocator/service_addresses.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "object/text.h"
#include "server/kube/allocator/ip_records.h"
#include "server/kube/allocator/service_families.h"
#include "server/kube/allocator/service_ranges.h"
#include "server/kube/document/path.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/resources/field_error.h"

namespace pintle::server::kube {
namespace {

ObjectKey KeyOfService(const Json& service) {
  return {StringAt(service, {"metadata", "namespace"}), Name(service)};
}

StatusError InvalidService(const Json& service, std::string field, const Json& value,
                           std::string_view detail) {
  FieldErrors errors;
  AddInvalid(errors, std::move(field), value, detail);
  return InvalidKind("", "Service", Name(service), errors);
}

// The cluster IPs of one write.
struct IpChange {
  const StoreView& view;
  const absl::Time now;
  StoreTxn& txn;
  LegacyIpBitmap bitmap;

  // A member of an old release deletes a Service without its record.
  Result<bool> IsFree(const IpAddress& ip, const IpRecord& record) const {
    if (bitmap.IsTaken(ip)) return false;
    if (record.mod_revision == 0) return true;
    if (record.service_key.empty() || !record.is_settled) return false;
    KUBE_ASSIGN_OR_RETURN(const kv::EncodedKeyValue parent, ReadPair(view, record.service_key));
    return parent == nullptr;
  }

  Result<Done> Take(const Json& service, const std::string& text, const ServiceRanges& ranges) {
    const auto refuse = [&](std::string_view why) {
      return InvalidService(service, "spec.clusterIPs", At(service, {"spec", "clusterIPs"}),
                            StrCat("failed to allocate IP ", text, ": ", why));
    };
    const std::optional<IpAddress> ip = IpAddress::Parse(text);
    if (!ip || std::ranges::none_of(ranges.usable, [&](const IpPrefix& range) {
          return OffsetIn(range, *ip).has_value();
        }))
      return refuse("the provided network does not match the current range");
    const ObjectKey key = KeyOfService(service);
    const bool is_reserved = *ip == AddressAt(ranges.defaults.front(), 0) &&
                             (key.name_space != "default" || key.name != "kubernetes");
    KUBE_ASSIGN_OR_RETURN(const IpRecord record, IpRecord::Read(view, *ip, now));
    KUBE_ASSIGN_OR_RETURN(const bool is_free, IsFree(*ip, record));
    if (is_reserved || !is_free) return refuse("provided IP is already allocated");
    PutIpRecord(*ip, key, record.mod_revision, now, txn);
    bitmap.Mark(*ip, true);
    return Done{};
  }

  Result<std::string> TakeAny(const Json& service, bool is_v6, const ServiceRanges& ranges) {
    const IpAddress reserved = AddressAt(ranges.defaults.front(), 0);
    for (const IpPrefix& range : ranges.usable) {
      if (range.address.is_v6 != is_v6) continue;
      const auto is_free = [&](uint64_t offset) {
        const IpAddress ip = AddressAt(range, offset);
        if (ip == reserved || bitmap.IsTaken(ip)) return false;
        const auto found = view.Range(
            {.range = {.key = StorageKey(IpAddressResource(), {"", ip.ToString()}), .end = {}},
             .count_only = true});
        return !found.ok() || found->count == 0;  // the guard decides
      };
      const uint64_t size = UsableAddresses(range);
      const std::optional<uint64_t> offset =
          PickOffset(size, size < 16 ? 0 : std::clamp<uint64_t>((size + 2) / 16, 16, 256), is_free);
      if (!offset) continue;
      const IpAddress ip = AddressAt(range, *offset);
      PutIpRecord(ip, KeyOfService(service), 0, now, txn);
      bitmap.Mark(ip, true);
      return ip.ToString();
    }
    return InternalError(StrCat("failed to allocate a serviceIP for Service ",
                                Quoted(Name(service)), ": range is full"));
  }

  Result<Done> TakeAll(Json& service, const std::vector<IpAddress>& held,
                       const ServiceRanges& ranges) {
    Json& spec = service["spec"];
    if (StringAt(spec, {"type"}) == "ExternalName") {
      spec.erase("clusterIP");
      spec.erase("clusterIPs");
      return Done{};
    }
    if (StringAt(spec, {"clusterIP"}) == "None") return Done{};
    Json ips = Json::array();
    const Json& asked = At(spec, {"clusterIPs"});
    for (const Json& family : At(spec, {"ipFamilies"})) {
      std::string ip = ips.size() < asked.size() ? StringAt(asked[ips.size()], {}) : "";
      if (ip.empty()) {
        KUBE_ASSIGN_OR_RETURN(ip, TakeAny(service, family == "IPv6", ranges));
      } else if (std::ranges::count(held, IpAddress::Parse(ip)) == 0) {
        KUBE_RETURN_IF_ERROR(Take(service, ip, ranges));
      }
      ips.push_back(std::move(ip));
    }
    if (ips.empty()) return Done{};
    spec["clusterIP"] = ips.front();
    spec["clusterIPs"] = std::move(ips);
    return Done{};
  }

  // A record of another Service stays: the two had the same address.
  Result<Done> Release(const Json& old, const std::vector<IpAddress>& kept) {
    for (const IpAddress& ip : ClusterIpsOf(old)) {
      if (std::ranges::count(kept, ip) > 0) continue;
      KUBE_ASSIGN_OR_RETURN(const IpRecord record, IpRecord::Read(view, ip, now));
      if (record.service_key == StorageKey(ServiceResource(), KeyOfService(old)))
        DeleteIpRecord(ip.ToString(), record.mod_revision, txn);
      bitmap.Mark(ip, false);
    }
    bitmap.AddTo(txn);
    return Done{};
  }
};

// The node ports of one write. Most Services have none, so the bitmap is read on demand.
struct PortChange {
  const StoreView& view;
  const PortRange range;
  std::set<int64_t> held;  // by the Service, before or by now
  std::optional<NodePorts> ports{};

  Result<Done> Load() {
    if (ports) return Done{};
    KUBE_ASSIGN_OR_RETURN(ports, NodePorts::Load(view, range));
    if (ports->was_corrupt())
      return InternalError("the node port bitmap cannot be read, and is being repaired");
    return Done{};
  }

  // `number`, or a free one if it is 0.
  Result<int64_t> Take(int64_t number, const std::string& field, const Json& service) {
    if (held.contains(number)) return number;
    KUBE_RETURN_IF_ERROR(Load());
    if (number == 0) {
      number = ports->TakeAny().value_or(0);
      if (number == 0) return InternalError("failed to allocate a nodePort: range is full");
    } else if (!range.Contains(number)) {
      return InvalidService(
          service, field, number,
          StrCat("provided port is not in the valid range. The range of valid ports is ",
                 range.ToString()));
    } else if (ports->IsTaken(number)) {
      return InvalidService(service, field, number, "provided port is already allocated");
    }
    ports->Mark(number, true);
    held.insert(number);
    return number;
  }

  Result<Done> TakeAll(Json& service) {
    Json& spec = service["spec"];
    const std::string type = StringAt(spec, {"type"});
    if (type != "NodePort" && type != "LoadBalancer") return Done{};
    // A load balancer may do without; a port that asks for one gets it all the same.
    const bool gets_all =
        type == "NodePort" || At(spec, {"allocateLoadBalancerNodePorts"}) != false;
    const std::set<int64_t> held_before = held;
    std::map<int64_t, int64_t> by_port;  // one number serves a port in every protocol
    // Requested numbers first, so that a random one cannot take them.
    for (const bool random : {false, true}) {
      for (size_t i = 0; i < At(spec, {"ports"}).size() && (!random || gets_all); ++i) {
        Json& port = spec["ports"][i];
        const int64_t asked = IntAt(port, {"nodePort"});
        if ((asked == 0) != random) continue;
        int64_t& number = by_port[IntAt(port, {"port"})];
        if (number == 0 || !random) {
          KUBE_ASSIGN_OR_RETURN(number,
                                Take(asked, StrCat("spec.ports[", i, "].nodePort"), service));
        }
        port["nodePort"] = number;
      }
    }
    if (type == "LoadBalancer" && StringAt(spec, {"externalTrafficPolicy"}) == "Local") {
      const int64_t asked = IntAt(spec, {"healthCheckNodePort"});
      const bool is_new = !held_before.contains(asked);
      if (is_new && held.contains(asked))
        return InvalidService(service, "spec.healthCheckNodePort", asked,
                              "provided port is already allocated");
      KUBE_ASSIGN_OR_RETURN(spec["healthCheckNodePort"],
                            Take(asked, "spec.healthCheckNodePort", service));
    }
    return Done{};
  }

  Result<Done> Release(const std::set<int64_t>& kept, StoreTxn& txn) {
    for (const int64_t number : held) {
      if (kept.contains(number)) continue;
      KUBE_RETURN_IF_ERROR(Load());
      ports->Mark(number, false);
    }
    if (ports) ports->AddTo(txn);
    return Done{};
  }
};

}  // namespace

Result<Done> ServiceAddresses::Allocate(const StoreView& view, Json& service, const Json* old,
                                        absl::Time now, StoreTxn& txn) const {
  const Json none;
  const Json& before = old == nullptr ? none : *old;
  KUBE_ASSIGN_OR_RETURN(const ServiceRanges current, ServiceRanges::Read(view, ranges));
  KUBE_RETURN_IF_ERROR(SettleIpFamilies(service, old, current.defaults));
  KUBE_ASSIGN_OR_RETURN(LegacyIpBitmap bitmap,
                        LegacyIpBitmap::Load(view, ranges.front(), needs_legacy_bitmap()));
  IpChange ips{view, now, txn, std::move(bitmap)};
  KUBE_RETURN_IF_ERROR(ips.TakeAll(service, ClusterIpsOf(before), current));
  KUBE_RETURN_IF_ERROR(ips.Release(before, ClusterIpsOf(service)));
  PortChange ports{view, node_ports, HeldNodePorts(before)};
  KUBE_RETURN_IF_ERROR(ports.TakeAll(service));
  return ports.Release(HeldNodePorts(service), txn);
}

Result<Done> ServiceAddresses::Release(const StoreView& view, const Json& old, absl::Time now,
                                       StoreTxn& txn) const {
  KUBE_ASSIGN_OR_RETURN(LegacyIpBitmap bitmap,
                        LegacyIpBitmap::Load(view, ranges.front(), needs_legacy_bitmap()));
  IpChange ips{view, now, txn, std::move(bitmap)};
  KUBE_RETURN_IF_ERROR(ips.Release(old, {}));
  return PortChange{view, node_ports, HeldNodePorts(old)}.Release({}, txn);
}

std::string ServiceAddresses::FirstIp(const StoreView& view) const {
  const Result<ServiceRanges> current = ServiceRanges::Read(view, ranges);
  return AddressAt((current.ok() ? current->defaults : ranges).front(), 0).ToString();
}

}  // namespace pintle::server::kube

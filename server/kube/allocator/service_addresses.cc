#include "server/kube/allocator/service_addresses.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "object/model/document/path.h"
#include "object/model/kinds/core/service_network.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"
#include "server/kube/allocator/ip_records.h"
#include "server/kube/allocator/service_families.h"
#include "server/kube/allocator/service_ranges.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

ObjectKey KeyOfService(const Json& service) {
  return {StringAt(service, {"metadata", "namespace"}), Name(service)};
}

// The cluster IPs of one write.
struct IpChange {
  const StoreView& view;
  const absl::Time now;
  StoreTxn& txn;
  LegacyIpBitmap bitmap{};

  // A record outlives its Service if kube-apiserver died between its two writes.
  Result<bool> IsFree(const IpAddress& ip, const IpRecord& record) const {
    if (bitmap.IsTaken(ip)) return false;
    if (record.mod_revision == 0) return true;
    if (record.service_key.empty() || !record.is_settled) return false;
    KUBE_ASSIGN_OR_RETURN(const StoredPair parent, ReadPair(view, record.service_key));
    return !parent;
  }

  Result<Done> Take(const Json& service, const std::string& text, const ServiceRanges& ranges) {
    const auto refuse = [&](std::string_view why) {
      FieldErrors errors;
      AddInvalid(errors, "spec.clusterIPs", At(service, {"spec", "clusterIPs"}),
                 StrCat("failed to allocate IP ", text, ": ", why));
      return InvalidKind("", "Service", Name(service), errors);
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
    return Done{};
  }

  Result<std::string> TakeAny(const Json& service, bool is_v6, const ServiceRanges& ranges) {
    const IpAddress reserved = AddressAt(ranges.defaults.front(), 0);
    for (const IpPrefix& range : ranges.usable) {
      if (range.address.is_v6 != is_v6) continue;
      const auto is_free = [&](uint64_t offset) {
        const IpAddress ip = AddressAt(range, offset);
        if (ip == reserved || bitmap.IsTaken(ip)) return false;
        const std::string key = StorageKey(IpAddressResource(), {"", ip.ToString()});
        return view.Count({key, ""}).value_or(0) == 0;  // the guard decides
      };
      const uint64_t size = UsableAddresses(range);
      const std::optional<uint64_t> offset =
          PickOffset(size, size < 16 ? 0 : std::clamp<uint64_t>((size + 2) / 16, 16, 256), is_free);
      if (!offset) continue;
      const IpAddress ip = AddressAt(range, *offset);
      PutIpRecord(ip, KeyOfService(service), 0, now, txn);
      return ip.ToString();
    }
    return InternalError(StrCat("failed to allocate a serviceIP for Service ",
                                Quoted(Name(service)), ": range is full"));
  }

  // The Service has its first `held` addresses already. Validation rejects a change of those.
  Result<Done> TakeAll(Json& service, size_t held, const ServiceRanges& ranges) {
    Json& spec = service["spec"];
    if (!NeedsClusterIp(service) || ServiceClusterIp(service) == "None") return Done{};
    Json ips = Json::array();
    const Json& asked = At(spec, {"clusterIPs"});
    for (const Json& family : At(spec, {"ipFamilies"})) {
      std::string ip = ips.size() < asked.size() ? StringAt(asked[ips.size()], {}) : "";
      if (ip.empty()) {
        KUBE_ASSIGN_OR_RETURN(ip, TakeAny(service, family == "IPv6", ranges));
      } else if (ips.size() >= held) {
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
    }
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
  KUBE_ASSIGN_OR_RETURN(LegacyIpBitmap bitmap, LegacyIpBitmap::Load(view));
  IpChange ips{view, now, txn, std::move(bitmap)};
  const size_t held = NeedsClusterIp(before) ? At(before, {"spec", "clusterIPs"}).size() : 0;
  KUBE_RETURN_IF_ERROR(ips.TakeAll(service, held, current));
  return ips.Release(before, ClusterIpsOf(service));
}

Result<Done> ServiceAddresses::Release(const StoreView& view, const Json& old, absl::Time now,
                                       StoreTxn& txn) const {
  return IpChange{view, now, txn}.Release(old, {});
}

std::string ServiceAddresses::FirstIp(const StoreView& view) const {
  const Result<ServiceRanges> current = ServiceRanges::Read(view, ranges);
  return AddressAt((current.ok() ? current->defaults : ranges).front(), 0).ToString();
}

}  // namespace pintle::server::kube

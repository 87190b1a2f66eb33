#include "server/kube/allocator/service_ranges.h"

#include <algorithm>
#include <string>
#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/read_range.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kDefaultCidr = "kubernetes";
constexpr int kMaxHostBits = 62;  // only the start of a larger range is allocated at random

const Resource& ServiceCidrs() {
  static const Resource& row = *FindResource("networking.k8s.io", "v1", "servicecidrs");
  return row;
}

std::vector<IpPrefix> RangesOf(const Json& service_cidr) {
  std::vector<IpPrefix> ranges;
  for (const Json& text : At(service_cidr, {"spec", "cidrs"})) {
    if (const auto range = IpPrefix::Parse(StringAt(text, {}))) ranges.push_back(range->Masked());
  }
  return ranges;
}

bool IsReady(const Json& service_cidr) {
  return !IsBeingDeleted(service_cidr) &&
         std::ranges::none_of(At(service_cidr, {"status", "conditions"}), [](const Json& each) {
           return At(each, {"type"}) == "Ready" && At(each, {"status"}) != "True";
         });
}

bool Widens(const std::vector<IpPrefix>& wanted, const std::vector<IpPrefix>& stored) {
  if (wanted == stored || wanted.size() < stored.size()) return false;
  for (size_t i = 0; i < stored.size(); ++i) {
    if (wanted[i].length > stored[i].length || !wanted[i].Contains(stored[i].address)) return false;
  }
  return true;
}

}  // namespace

absl::StatusOr<std::vector<IpPrefix>> ParseServiceRanges(std::string_view text) {
  const auto invalid = [text](std::string_view why) {
    return absl::InvalidArgumentError(StrCat("service-cluster-ip-range '", text, "' ", why));
  };
  std::vector<IpPrefix> ranges;
  for (const std::string_view part : Split(text, ',')) {
    const std::optional<IpPrefix> range = IpPrefix::Parse(Trim(part));
    if (!range || range->address.is_v4_mapped())
      return invalid("is not a CIDR like 10.96.0.0/16, or two like 10.96.0.0/16,fd00::/108");
    if (UsableAddresses(*range) < 2) return invalid("is too small");
    ranges.push_back(range->Masked());
  }
  if (ranges.size() > 2 ||
      (ranges.size() == 2 && ranges[0].address.is_v6 == ranges[1].address.is_v6))
    return invalid("has more than one range of an IP family");
  return ranges;
}

uint64_t UsableAddresses(const IpPrefix& range) {
  const uint64_t all = uint64_t{1} << std::min(range.address.bits() - range.length, kMaxHostBits);
  const uint64_t unusable = range.address.is_v6 ? 1 : 2;  // IPv4 has a broadcast address
  return all > unusable ? all - unusable : 0;
}

IpAddress AddressAt(const IpPrefix& range, uint64_t offset) {
  IpAddress address = range.address;
  size_t byte = static_cast<size_t>(address.bits()) / 8;
  for (uint64_t host = offset + 1; host != 0; host >>= 8)
    address.bytes[--byte] |= static_cast<uint8_t>(host);
  return address;
}

std::optional<uint64_t> OffsetIn(const IpPrefix& range, const IpAddress& address) {
  if (!range.Contains(address) || address == range.address) return std::nullopt;
  uint64_t host = 0;
  for (size_t i = 0; i < static_cast<size_t>(address.bits()) / 8; ++i)
    host = host << 8 | static_cast<uint8_t>(address.bytes[i] ^ range.address.bytes[i]);
  if (!address.is_v6 && host > UsableAddresses(range)) return std::nullopt;
  return host - 1;
}

Result<ServiceRanges> ServiceRanges::Read(const StoreView& view,
                                          const std::vector<IpPrefix>& configured) {
  KUBE_ASSIGN_OR_RETURN(std::vector<Stored> stored,
                        ReadRange(view, ServiceCidrs(), CollectionRange(ServiceCidrs(), "")));
  const auto is_default = [](const Stored& each) { return Name(each.object) == kDefaultCidr; };
  std::stable_partition(stored.begin(), stored.end(), is_default);
  ServiceRanges ranges;
  if (!stored.empty() && is_default(stored.front()))
    ranges.defaults = RangesOf(stored.front().object);
  if (ranges.defaults.empty()) ranges.defaults = ranges.usable = configured;
  for (const Stored& each : stored) {
    if (!IsReady(each.object)) continue;
    for (const IpPrefix& range : RangesOf(each.object)) ranges.usable.push_back(range);
  }
  return ranges;
}

StoreTxn PlanDefaultServiceCidr(const StoreView& view, const std::vector<IpPrefix>& configured,
                                bool may_widen, absl::Time now) {
  const Resource& row = ServiceCidrs();
  const Result<std::optional<Stored>> found = ReadObject(view, row, {"", kDefaultCidr});
  if (!found.ok()) return {};
  const std::optional<Stored>& stored = *found;
  if (stored && !(may_widen && Widens(configured, RangesOf(stored->object)))) return {};
  Json object = stored ? stored->object
                       : Json{{"kind", row.kind},
                              {"apiVersion", row.group_version()},
                              {"metadata", {{"name", kDefaultCidr}}}};
  Json& cidrs = MakeObject(object, "spec")["cidrs"] = Json::array();
  for (const IpPrefix& range : configured) cidrs.push_back(range.ToString());
  if (stored) {
    StoreTxn txn;
    (void)AddRewrite(row, *stored, object, txn);  // or it stays as it is
    return txn;
  }
  PrepareMetaForCreate(row, object, now);
  SetCondition(object, "Ready", true, "", "Kubernetes default Service CIDR is ready", now);
  const std::string key = StorageKey(row, {"", kDefaultCidr});
  return {.guards = {{key, 0}},
          .puts = {{key, EncodeStored(row, object), kv::LeaseId()}},
          .deletes = {}};
}

}  // namespace pintle::server::kube

#include "server/kube/allocator/ip_records.h"

#include <utility>

#include "object/model/document/path.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/allocator/service_ranges.h"
#include "server/kube/meta/object_meta.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kManagedBy = "ipaddress.kubernetes.io/managed-by";
constexpr const char* kAllocator = "ipallocator.k8s.io";
constexpr absl::Duration kLongestRequest = absl::Minutes(1);  // of kube-apiserver

bool FitsLegacyBitmap(const IpPrefix& range) { return !range.address.is_v6 && range.length >= 12; }

}  // namespace

const Resource& IpAddressResource() {
  static const Resource& row = *FindResource("networking.k8s.io", "v1", "ipaddresses");
  return row;
}

const Resource& ServiceResource() {
  static const Resource& row = *FindResource("", "v1", "services");
  return row;
}

std::vector<IpAddress> ClusterIpsOf(const Json& service) {
  std::vector<IpAddress> ips;
  const Json& spec = At(service, {"spec"});
  if (StringAt(spec, {"type"}) == "ExternalName") return ips;
  const Json& listed = At(spec, {"clusterIPs"});
  for (const Json& text : listed.empty() ? Json::array({At(spec, {"clusterIP"})}) : listed) {
    if (const auto ip = IpAddress::Parse(StringAt(text, {}))) ips.push_back(*ip);
  }
  return ips;
}

IpRecord IpRecord::Of(const kv::KeyValueView& pair, absl::Time now) {
  const Json object = ParseStored(pair.value);
  const Json& parent = At(object, {"spec", "parentRef"});
  IpRecord record{pair.mod_revision};
  if (At(object, {"metadata", "labels", kManagedBy}) == kAllocator &&
      StringAt(parent, {"group"}).empty() && At(parent, {"resource"}) == "services") {
    record.service_key = StorageKey(ServiceResource(),
                                    {StringAt(parent, {"namespace"}), StringAt(parent, {"name"})});
  }
  const absl::Time created = TimeOf(At(object, {"metadata", "creationTimestamp"})).value_or(now);
  record.is_settled = IsOwnValue(pair.value) || now - created > kLongestRequest;
  return record;
}

Result<IpRecord> IpRecord::Read(const StoreView& view, const IpAddress& ip, absl::Time now) {
  KUBE_ASSIGN_OR_RETURN(const StoredPair pair,
                        ReadPair(view, StorageKey(IpAddressResource(), {"", ip.ToString()})));
  return pair ? Of(pair, now) : IpRecord();
}

void PutIpRecord(const IpAddress& ip, const ObjectKey& service, int64_t replaced, absl::Time now,
                 StoreTxn& txn) {
  const Resource& row = IpAddressResource();
  const Json labels = {{"ipaddress.kubernetes.io/ip-family", ip.is_v6 ? "IPv6" : "IPv4"},
                       {kManagedBy, kAllocator}};
  const Json parent = {
      {"resource", "services"}, {"namespace", service.name_space}, {"name", service.name}};
  Json object = {{"kind", row.kind},
                 {"apiVersion", row.group_version()},
                 {"metadata", {{"name", ip.ToString()}, {"labels", labels}}},
                 {"spec", {{"parentRef", parent}}}};
  PrepareMetaForCreate(row, object, now);
  std::string key = StorageKey(row, {"", ip.ToString()});
  txn.guards.push_back({key, replaced});
  txn.puts.push_back({std::move(key), EncodeStored(row, object), kv::LeaseId()});
}

void DeleteIpRecord(std::string_view ip, int64_t mod_revision, StoreTxn& txn) {
  std::string key = StorageKey(IpAddressResource(), {"", std::string(ip)});
  txn.guards.push_back({key, mod_revision});
  txn.deletes.push_back(std::move(key));
}

Result<LegacyIpBitmap> LegacyIpBitmap::Load(const StoreView& view) {
  LegacyIpBitmap bitmap;
  RangeAllocation& stored = bitmap.stored_;
  KUBE_ASSIGN_OR_RETURN(stored, RangeAllocation::Load(view, "/registry/ranges/serviceips"));
  if (!stored.is_own) return bitmap;
  const std::optional<IpPrefix> covered = IpPrefix::Parse(stored.range);
  if (covered && FitsLegacyBitmap(*covered)) bitmap.range_ = covered->Masked();
  return bitmap;
}

bool LegacyIpBitmap::IsTaken(const IpAddress& ip) const {
  const std::optional<uint64_t> offset = range_ ? OffsetIn(*range_, ip) : std::nullopt;
  return offset && stored_.bits.Test(*offset);
}

void LegacyIpBitmap::AddRemovalTo(StoreTxn& txn) const {
  if (!stored_.is_own) return;
  txn.guards.push_back({stored_.key, stored_.mod_revision});
  txn.deletes.push_back(stored_.key);
}

}  // namespace pintle::server::kube

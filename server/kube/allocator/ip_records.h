// What records that a cluster IP is taken: an IPAddress object, as in kube-apiserver. Releases up
// before 1.0.0 stored a bitmap, which counts until AddressRepair has converted it. One thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "object/model/formats/ip_address.h"
#include "server/kube/allocator/range_allocation.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

const Resource& IpAddressResource();
const Resource& ServiceResource();

// None of a headless or an ExternalName Service.
std::vector<IpAddress> ClusterIpsOf(const Json& service);

struct IpRecord {
  int64_t mod_revision = 0;   // 0: the address is free
  std::string service_key{};  // empty: its parent is no Service, or the allocator did not make it
  // Its Service would exist by now. kube-apiserver writes the record first; Pintle writes both at
  // once.
  bool is_settled = false;

  static IpRecord Of(const kv::KeyValueView& pair, absl::Time now);
  static Result<IpRecord> Read(const StoreView& view, const IpAddress& ip, absl::Time now);
};

// `replaced`: the revision of the record that is there, or 0.
void PutIpRecord(const IpAddress& ip, const ObjectKey& service, int64_t replaced, absl::Time now,
                 StoreTxn& txn);
void DeleteIpRecord(std::string_view ip, int64_t mod_revision, StoreTxn& txn);

class LegacyIpBitmap {
 public:
  // Only Pintle's own bitmap is in force. One that kube-apiserver wrote is left alone.
  static Result<LegacyIpBitmap> Load(const StoreView& view);

  bool IsTaken(const IpAddress& ip) const;
  // Once every Service has its IPAddress. Does nothing to kube-apiserver's.
  void AddRemovalTo(StoreTxn& txn) const;

 private:
  RangeAllocation stored_;
  std::optional<IpPrefix> range_;  // unset: it is not in force
};

}  // namespace pintle::server::kube

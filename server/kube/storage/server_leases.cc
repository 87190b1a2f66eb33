#include "server/kube/storage/server_leases.h"

#include <algorithm>
#include <string>

#include "server/kube/storage/stored_decoder.h"

namespace pintle::server::kube {

kv::KeyRange ServerLeaseRange() { return {std::string(kServerLeases), "/registry/masterleases0"}; }

bool HasKubeApiServer(const StoreView& view) {
  const absl::StatusOr<kv::RangeResult> found =
      view.WithMissingKeys().Range({.range = ServerLeaseRange()});
  return found.ok() && std::ranges::any_of(found->kvs, [](const kv::EncodedKeyValue& encoded) {
           kv::KeyValueView pair;
           return kv::ParseKeyValue(*encoded, pair) && !IsOwnValue(pair.value);
         });
}

}  // namespace pintle::server::kube

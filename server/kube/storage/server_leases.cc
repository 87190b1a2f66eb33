#include "server/kube/storage/server_leases.h"

#include <algorithm>
#include <string>

#include "server/kube/storage/stored_decoder.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

kv::KeyRange ServerLeaseRange() { return {std::string(kServerLeases), "/registry/masterleases0"}; }

bool HasKubeApiServer(const StoreView& view) {
  const Result<PairPage> found = ReadPairs(view.WithMissingKeys(), {.range = ServerLeaseRange()});
  return found.ok() && !std::ranges::all_of(found->pairs, IsOwnValue, &StoredPair::value);
}

}  // namespace pintle::server::kube

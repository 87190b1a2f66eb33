#include "server/kube/storage/read_range.h"

#include <utility>

#include "server/kube/meta/member_error.h"

namespace pintle::server::kube {

Result<std::vector<Stored>> ReadRange(const StoreView& view, const Resource& resource,
                                      kv::KeyRange range) {
  KUBE_ASSIGN_OR_RETURN(const PairPage found, ReadPairs(view, {.range = std::move(range)}));
  std::vector<Stored> all;
  all.reserve(found.pairs.size());
  for (const StoredPair& pair : found.pairs) {
    if (IsSealed(pair.value)) return SealedError(pair, /*for_list=*/true);
    KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(resource, pair));
    all.push_back({std::move(object), pair.mod_revision, pair});
  }
  return all;
}

}  // namespace pintle::server::kube

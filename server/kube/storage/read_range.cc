#include "server/kube/storage/read_range.h"

#include <utility>

#include "server/kube/meta/member_error.h"

namespace pintle::server::kube {

Result<std::vector<Stored>> ReadRange(const StoreView& view, const Resource& resource,
                                      kv::KeyRange range) {
  return ReadRange(view, resource, std::move(range), [](std::string_view) { return true; });
}

Result<std::vector<Stored>> ReadRange(const StoreView& view, const Resource& resource,
                                      kv::KeyRange range,
                                      absl::FunctionRef<bool(std::string_view value)> is_wanted) {
  KUBE_ASSIGN_OR_RETURN(const PairPage found, ReadPairs(view, {.range = std::move(range)}));
  std::vector<Stored> all;
  for (const StoredPair& pair : found.pairs) {
    if (IsSealed(pair.value)) return SealedError(pair, /*for_list=*/true);
    if (!is_wanted(pair.value)) continue;
    KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(resource, pair));
    all.push_back({std::move(object), pair.mod_revision, pair});
  }
  return all;
}

}  // namespace pintle::server::kube

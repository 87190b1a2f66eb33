#include "server/kube/storage/read_range.h"

#include <utility>

#include "server/kube/meta/member_error.h"

namespace pintle::server::kube {

Result<std::vector<Stored>> ReadRange(const StoreView& view, const Resource& resource,
                                      kv::KeyRange range) {
  kv::RangeRequest request;
  request.range = std::move(range);
  absl::StatusOr<kv::RangeResult> found = view.Range(request);
  if (!found.ok()) return FromMember(found.status(), false);
  std::vector<Stored> all;
  all.reserve(found->kvs.size());
  for (const kv::EncodedKeyValue& pair : found->kvs) {
    kv::KeyValueView parsed;
    if (!kv::ParseKeyValue(*pair, parsed))
      return InternalError("unreadable key-value pair in the store");
    if (IsSealed(parsed.value)) return SealedError(parsed, /*for_list=*/true);
    KUBE_ASSIGN_OR_RETURN(Json object, DecodeStored(resource, parsed));
    all.push_back({std::move(object), parsed.mod_revision, pair});
  }
  return all;
}

}  // namespace pintle::server::kube

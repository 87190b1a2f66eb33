#include "server/kube/apiextensions/converted_objects.h"

#include "base/hash64.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/text.h"
#include "server/kube/storage/cache_slot.h"

namespace pintle::server::kube {
namespace {

// A change to the CRD's spec makes all earlier results unreachable.
uint64_t FormOf(const Resource& resource) {
  return base::Hash64(StrCat(resource.crd->identity, "/", resource.version), 0);
}

}  // namespace

kv::EncodedKeyValue ConvertedObjects::Find(const Resource& resource,
                                           const kv::KeyValueView& stored) {
  return cache_.Get(CacheSlot(FormOf(resource), stored.key, stored.mod_revision));
}

std::unique_ptr<ConvertedObjects::Duty> ConvertedObjects::Begin(const Resource& resource,
                                                                const kv::KeyValueView& stored,
                                                                Told told) {
  const kv::Revision place = CacheSlot(FormOf(resource), stored.key, stored.mod_revision);
  base::ReleasableMutexLock lock(mutex_);
  if (kv::EncodedKeyValue known = cache_.Get(place)) {
    lock.Release();
    told(std::move(known));
    return nullptr;
  }
  const auto [entry, is_new] = under_way_.try_emplace({place.main, place.sub});
  if (is_new) return std::make_unique<Duty>(*this, place);
  entry->second.push_back(std::move(told));
  return nullptr;
}

void ConvertedObjects::Publish(kv::Revision place, const kv::EncodedKeyValue& result) {
  kv::ValueCache::Written converted{.revision = place, .pair = result};
  if (result != nullptr) cache_.Put({&converted, 1});
  base::ReleasableMutexLock lock(mutex_);
  auto entry = under_way_.extract({place.main, place.sub});
  lock.Release();
  for (Told& told : entry.mapped()) told(result);
}

}  // namespace pintle::server::kube

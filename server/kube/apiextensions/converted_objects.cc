#include "server/kube/apiextensions/converted_objects.h"

#include "base/hash64.h"
#include "object/text.h"
#include "server/kube/resources/structural/custom_shape.h"

namespace pintle::server::kube {
namespace {

// A change to the CRD's spec makes all earlier results unreachable.
kv::Revision PlaceOfConverted(const Resource& resource, const kv::KeyValueView& stored) {
  const uint64_t seed = base::Hash64(StrCat(resource.crd->identity, "/", resource.version), 0);
  return {stored.mod_revision, static_cast<int64_t>(base::Hash64(stored.key, seed) >> 16)};
}

}  // namespace

kv::EncodedKeyValue ConvertedObjects::Find(const Resource& resource,
                                           const kv::KeyValueView& stored) {
  return cache_.Get(PlaceOfConverted(resource, stored));
}

std::unique_ptr<ConvertedObjects::Duty> ConvertedObjects::Begin(const Resource& resource,
                                                                const kv::KeyValueView& stored,
                                                                Told told) {
  const kv::Revision place = PlaceOfConverted(resource, stored);
  std::unique_lock lock(mutex_);
  if (kv::EncodedKeyValue known = cache_.Get(place)) {
    lock.unlock();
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
  std::unique_lock lock(mutex_);
  auto entry = under_way_.extract({place.main, place.sub});
  lock.unlock();
  for (Told& told : entry.mapped()) told(result);
}

}  // namespace pintle::server::kube

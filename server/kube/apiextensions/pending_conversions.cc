#include "server/kube/apiextensions/pending_conversions.h"

namespace pintle::server::kube {

std::unique_ptr<PendingConversions::Duty> PendingConversions::Begin(const ServedObjects& served,
                                                                    const kv::KeyValueView& stored,
                                                                    Told told) {
  const DerivedCache::Slot slot =
      served.SlotOf(ServedObjects::kServed, stored.key, stored.mod_revision);
  base::ReleasableMutexLock lock(mutex_);
  if (const std::optional<ServedPair> known = served.Find(stored)) {
    lock.Release();
    told(kv::ShareKeyValue(*known));
    return nullptr;
  }
  const auto [entry, is_new] = waiters_.try_emplace({slot.main, slot.sub});
  if (is_new) return std::make_unique<Duty>(*this, slot);
  entry->second.push_back(std::move(told));
  return nullptr;
}

void PendingConversions::Publish(DerivedCache::Slot slot, const kv::EncodedKeyValue& result) {
  base::ReleasableMutexLock lock(mutex_);
  auto entry = waiters_.extract({slot.main, slot.sub});
  lock.Release();
  for (Told& told : entry.mapped()) told(result);
}

}  // namespace pintle::server::kube

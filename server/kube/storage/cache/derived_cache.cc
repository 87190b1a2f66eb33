#include "server/kube/storage/cache/derived_cache.h"

#include <array>

#include "base/hash64.h"

namespace pintle::server::kube {

DerivedCache::DerivedCache(size_t budget_bytes)
    : budget_bytes_(budget_bytes),
      entries_(budget_bytes - budget_bytes / 8),
      conversions_(budget_bytes / 16),
      sizes_(budget_bytes / 16) {}

DerivedCache::Admission DerivedCache::AdmissionFor(size_t entry_bytes, size_t value_bytes) {
  return entry_bytes <= value_bytes / 8 ? Admission::kAlways : Admission::kSampled;
}

// The hash only has to tell apart the forms of the objects that one transaction has written.
DerivedCache::Slot DerivedCache::SlotOf(uint64_t form, std::string_view key, int64_t mod_revision) {
  constexpr uint64_t kHashBits = (uint64_t{1} << 48) - 1;
  return {mod_revision, static_cast<int64_t>(base::Hash64(key, form) & kHashBits)};
}

std::atomic<uint32_t>& DerivedCache::corrections(std::string_view group) {
  return corrections_[base::Hash64(group, 0) % corrections_.size()];
}

void DerivedCache::Add(Slot slot, const base::SharedBytes& entry, Admission admission) {
  if (admission == Admission::kAlways) return Replace(slot, entry, {});
  entries_.Offer(std::array{kv::RecordSlot{slot, entry}});
}

void DerivedCache::Replace(Slot slot, const base::SharedBytes& entry, Slot outdated) {
  kv::ValueCache::Written written{
      .revision = slot, .pair = entry, .outdated = outdated, .outdated_bytes = entry->size()};
  entries_.Put({&written, 1});
}

}  // namespace pintle::server::kube

// DerivedCache: everything that has been derived from one revision of an object, within one budget.
//
// An entry never changes and is never invalidated: its slot names the object's revision and all
// else that it depends on (served_objects.h). Entries hold decrypted data, and are never written to
// a disk. Owner: Store. Threads: any. Reasons: docs/decisions/0040-read-path.md.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/shared_bytes.h"
#include "kv/record/value_cache.h"
#include "server/kube/storage/cache/item_sizes.h"

namespace pintle::server::kube {

class DerivedCache {
 public:
  static constexpr size_t kDefaultBytes = size_t{112} << 20;

  // What a full cache does with a new entry.
  enum class Admission {
    kSampled,  // it takes a few, so that a list that is larger than the cache still finds most
    kAlways,   // for an entry that saves much more than it costs
  };
  // An entry that is much smaller than the value that would otherwise be read is always admitted.
  static Admission AdmissionFor(size_t entry_bytes, size_t value_bytes);

  // `form` tells apart what is derived from the same revision.
  using Slot = kv::Revision;
  static Slot SlotOf(uint64_t form, std::string_view key, int64_t mod_revision);

  explicit DerivedCache(size_t budget_bytes);

  base::SharedBytes Find(Slot slot) { return entries_.Get(slot); }  // null: it is not here
  void Add(Slot slot, const base::SharedBytes& entry, Admission admission);
  // For a new revision. The entry at `outdated` is dropped soon, when its watchers have seen it.
  void Replace(Slot slot, const base::SharedBytes& entry, Slot outdated);
  // True while an entry that may never be used displaces nothing.
  bool is_mostly_empty() const { return entries_.bytes() < budget_bytes_ / 4; }

  // A sixteenth of the budget, for webhooks' results that are small beside their objects. Among the
  // other entries, a list of those objects would evict them, and each costs a call to get back.
  kv::ValueCache& conversions() { return conversions_; }
  ItemSizes& sizes() { return sizes_; }
  // How often a conversion webhook of the API group has contradicted a cached result. Groups may
  // share a counter, which only costs them entries.
  std::atomic<uint32_t>& corrections(std::string_view group);

 private:
  const size_t budget_bytes_;
  kv::ValueCache entries_;
  kv::ValueCache conversions_;
  ItemSizes sizes_;
  std::array<std::atomic<uint32_t>, 1024> corrections_{};
};

}  // namespace pintle::server::kube

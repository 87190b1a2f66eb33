#include "server/kube/storage/cache/item_sizes.h"

#include <sys/mman.h>

#include <algorithm>

#include "base/check.h"

namespace pintle::server::kube {
namespace {

// The high 40 of the slot's 48 bits. The others are implied by the bucket.
uint64_t SizeTagOf(kv::Revision slot) { return static_cast<uint64_t>(slot.sub) >> 8; }

}  // namespace

ItemSizes::ItemSizes(size_t budget_bytes)
    : count_(std::max<size_t>(budget_bytes / sizeof(Bucket), 256)),
      buckets_(static_cast<Bucket*>(mmap(nullptr, count_ * sizeof(Bucket), PROT_READ | PROT_WRITE,
                                         MAP_PRIVATE | MAP_ANONYMOUS, -1, 0))) {
  PINTLE_CHECK(buckets_ != MAP_FAILED, "out of memory");
}

ItemSizes::~ItemSizes() { munmap(buckets_, count_ * sizeof(Bucket)); }

ItemSizes::Bucket& ItemSizes::BucketOf(kv::Revision slot) const {
  return buckets_[static_cast<uint64_t>(slot.sub) % count_];
}

void ItemSizes::Put(kv::Revision slot, size_t size) {
  if (size >> kSizeBits != 0) return;
  const Entry entry{slot.main, SizeTagOf(slot), size};
  Bucket& bucket = BucketOf(slot);
  const std::lock_guard lock(mutex_);
  for (Entry& each : bucket) {
    if (each.size != 0 && each.tag != entry.tag) continue;
    each = entry;
    return;
  }
  bucket[++evictions_ % bucket.size()] = entry;
}

size_t ItemSizes::Get(kv::Revision slot) const {
  const Bucket& bucket = BucketOf(slot);
  const std::lock_guard lock(mutex_);
  for (const Entry& each : bucket) {
    if (each.tag == SizeTagOf(slot) && each.revision == slot.main) return each.size;
  }
  return 0;
}

}  // namespace pintle::server::kube

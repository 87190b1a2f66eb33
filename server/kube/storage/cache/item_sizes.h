// ItemSizes: the sizes of protobuf messages, for many more objects than DerivedCache can hold.
// A protobuf list starts with its length, and would otherwise read and transcode everything twice.
//
// A table of fixed size, which forgets what it has no room for. Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <mutex>

#include "kv/types.h"

namespace pintle::server::kube {

class ItemSizes {
 public:
  explicit ItemSizes(size_t budget_bytes);
  ~ItemSizes();
  ItemSizes(const ItemSizes&) = delete;
  ItemSizes& operator=(const ItemSizes&) = delete;

  // `slot`: as in DerivedCache. Replaces the size of another version of the object.
  void Put(kv::Revision slot, size_t size);
  size_t Get(kv::Revision slot) const;  // 0: unknown

 private:
  static constexpr int kSizeBits = 24;
  struct Entry {
    int64_t revision;
    uint64_t tag : 64 - kSizeBits;
    uint64_t size : kSizeBits;  // 0: free
  };
  using Bucket = std::array<Entry, 4>;

  Bucket& BucketOf(kv::Revision slot) const;

  const size_t count_;
  Bucket* const buckets_;  // mapped, so that unused pages cost no memory
  mutable std::mutex mutex_;
  size_t evictions_ = 0;
};

}  // namespace pintle::server::kube

// RangeAllocation: a stored bitmap of the numbers of a range that are taken, in kube-apiserver's
// format: Go's big.Int, with bit i for offset i. A change is part of the transaction of its
// Service, guarded by the bitmap's revision. One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "object/model/kinds/status_error.h"
#include "server/kube/meta/model.h"
#include "server/kube/storage/store_txn.h"
#include "server/kube/storage/store_view.h"

namespace pintle::server::kube {

// Bits as big-endian bytes without leading zeros.
class Bitmap {
 public:
  Bitmap() = default;
  explicit Bitmap(std::string big_endian) : bytes_(std::move(big_endian)) {}

  bool Test(uint64_t bit) const;
  void Set(uint64_t bit);
  void Clear(uint64_t bit);
  const std::string& big_endian() const { return bytes_; }

 private:
  std::string bytes_;
};

struct RangeAllocation {
  std::string key;
  std::string range{};  // "30000-32767"; empty: the value is absent or corrupt
  Bitmap bits{};
  int64_t mod_revision = 0;  // 0: absent
  bool is_own = false;       // Pintle wrote it
  bool changed = false;

  static Result<RangeAllocation> Load(const StoreView& view, std::string key);

  bool is_corrupt() const { return mod_revision != 0 && range.empty(); }
  void Mark(uint64_t offset, bool taken);
  // The guard and the new value, if it has changed.
  void AddTo(StoreTxn& txn) const;
};

// A random one of the offsets below `size` for which `is_free` holds. As upstream, the first
// `reserved` ones come last, since manifests name them. nullopt: none is free.
std::optional<uint64_t> PickOffset(uint64_t size, uint64_t reserved,
                                   absl::FunctionRef<bool(uint64_t)> is_free);

}  // namespace pintle::server::kube

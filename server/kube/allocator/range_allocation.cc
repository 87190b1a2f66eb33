#include "server/kube/allocator/range_allocation.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "object/model/document/path.h"
#include "server/kube/meta/random.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

bool Bitmap::Test(uint64_t bit) const {
  const uint64_t byte = bit / 8;
  if (byte >= bytes_.size()) return false;
  return (static_cast<unsigned char>(bytes_[bytes_.size() - 1 - byte]) >> (bit % 8)) & 1;
}

void Bitmap::Set(uint64_t bit) {
  const uint64_t byte = bit / 8;
  if (byte >= bytes_.size()) bytes_.insert(0, byte + 1 - bytes_.size(), '\0');
  char& at = bytes_[bytes_.size() - 1 - byte];
  at = static_cast<char>(static_cast<unsigned char>(at) | (1u << (bit % 8)));
}

void Bitmap::Clear(uint64_t bit) {
  if (!Test(bit)) return;
  char& at = bytes_[bytes_.size() - 1 - bit / 8];
  at = static_cast<char>(static_cast<unsigned char>(at) & ~(1u << (bit % 8)));
  bytes_.erase(0, bytes_.find_first_not_of('\0') == std::string::npos
                      ? bytes_.size()
                      : bytes_.find_first_not_of('\0'));
}

Result<RangeAllocation> RangeAllocation::Load(const StoreView& view, std::string key) {
  KUBE_ASSIGN_OR_RETURN(const StoredPair pair, ReadPair(view, key));
  RangeAllocation allocation{std::move(key)};
  if (!pair) return allocation;
  if (IsSealed(pair.value)) return SealedError(pair, true);
  allocation.mod_revision = pair.mod_revision;
  allocation.is_own = IsOwnValue(pair.value);
  const Json object = ParseStored(pair.value);
  if (std::string bytes; absl::Base64Unescape(StringAt(object, {"data"}), &bytes)) {
    allocation.range = StringAt(object, {"range"});
    allocation.bits = Bitmap(std::move(bytes));
  }
  return allocation;
}

void RangeAllocation::Mark(uint64_t offset, bool taken) {
  if (bits.Test(offset) == taken) return;
  taken ? bits.Set(offset) : bits.Clear(offset);
  changed = true;
}

std::optional<uint64_t> PickOffset(uint64_t size, uint64_t reserved,
                                   absl::FunctionRef<bool(uint64_t)> is_free) {
  reserved = std::min(reserved, size);
  for (const auto& [first, count] :
       {std::pair(reserved, size - reserved), std::pair(uint64_t{0}, reserved)}) {
    const uint64_t start = count == 0 ? 0 : RandomBelow(count);
    for (uint64_t i = 0; i < count; ++i) {
      if (const uint64_t offset = first + (start + i) % count; is_free(offset)) return offset;
    }
  }
  return std::nullopt;
}

void RangeAllocation::AddTo(StoreTxn& txn) const {
  if (!changed) return;
  const Json object = {{"kind", "RangeAllocation"},
                       {"apiVersion", "v1"},
                       {"metadata", Json::object()},
                       {"range", range},
                       {"data", absl::Base64Escape(bits.big_endian())}};
  txn.guards.push_back({key, mod_revision});
  txn.puts.push_back({key, EncodeStored(object), kv::LeaseId()});
}

}  // namespace pintle::server::kube

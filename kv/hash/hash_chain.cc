#include "kv/hash/hash_chain.h"

#include <array>
#include <bit>

#include "base/hash64.h"

namespace pintle::kv {
namespace {

// Added to the seed of a change's key, so that a deletion is not a put of nothing.
constexpr uint64_t kPutSalt = 1;
constexpr uint64_t kDeleteSalt = 2;

static_assert(std::endian::native == std::endian::little, "what is hashed is little-endian");

}  // namespace

uint64_t NextHash(uint64_t previous, std::span<const BackendBatch::Op> changes, Sequence position,
                  uint64_t term) {
  uint64_t hash = previous;
  for (const BackendBatch::Op& change : changes) {
    if (change.value == nullptr) {
      hash = base::Hash64(change.key, hash + kDeleteSalt);
    } else {
      hash = base::Hash64(*change.value, base::Hash64(change.key, hash + kPutSalt));
    }
  }
  const std::array<uint64_t, 3> end{position.value(), term, changes.size()};
  return base::Hash64({reinterpret_cast<const char*>(end.data()), sizeof(end)}, hash);
}

}  // namespace pintle::kv

// KeyHead: eight bytes of a key as a number, in the keys' order. Who compares many keys compares
// these first: they lie together, and keys do not.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace pintle::kv {

// Of what follows the first `from` bytes; what is missing counts as zeros. So unequal heads say the
// order of keys that are equal before them, and equal ones say nothing.
inline uint64_t KeyHead(std::string_view key, size_t from) {
  static_assert(std::endian::native == std::endian::little);
  uint64_t head = 0;
  if (key.size() >= from + sizeof(head)) {  // nearly always, and one instruction
    std::memcpy(&head, key.data() + from, sizeof(head));
  } else if (from < key.size()) {
    std::memcpy(&head, key.data() + from, key.size() - from);
  }
  return __builtin_bswap64(head);
}

}  // namespace pintle::kv

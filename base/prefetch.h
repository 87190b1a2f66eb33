// Prefetch: starts loading memory into the processor's cache. It never faults, and changes no
// result. What another thread wrote, or this one a batch ago, is rarely in the cache any more.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace pintle::base {

inline constexpr size_t kCacheLineBytes = 64;

// Beyond the limit, the processor notices by itself that the bytes are read in order.
[[gnu::always_inline]] inline void Prefetch(const void* address, size_t size) {
  constexpr size_t kMaxBytes = 2048;
  const char* const bytes = static_cast<const char*>(address);
  size = std::min(size, kMaxBytes);
  for (size_t at = 0; at < size; at += kCacheLineBytes) __builtin_prefetch(bytes + at);
  __builtin_prefetch(bytes + size);
}

[[gnu::always_inline]] inline void Prefetch(std::string_view bytes) {
  Prefetch(bytes.data(), bytes.size());
}

}  // namespace pintle::base

// Whether this is an AddressSanitizer build. Pools and shared buffers then give each object its own
// allocation, so that it is poisoned when it is released.
#pragma once

namespace pintle::base {

#if defined(__SANITIZE_ADDRESS__)
inline constexpr bool kAddressSanitizer = true;
#elif defined(__has_feature)
inline constexpr bool kAddressSanitizer = __has_feature(address_sanitizer);
#else
inline constexpr bool kAddressSanitizer = false;
#endif

}  // namespace pintle::base

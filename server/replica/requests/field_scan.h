// HasFieldThat: looks through a request in its wire format. Every write is scanned so, and parsing
// it would add several percent to its cost. Pure; any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/byte_codec.h"

namespace pintle::server::replica {

// True also if in doubt: the message is malformed, or has a field that is neither a varint nor
// bytes, or one with a number above 15, such as a compare's range_end.
template <typename Predicate>
[[gnu::always_inline]] inline bool HasFieldThat(std::string_view message,
                                                const Predicate& predicate) {
  const char* const end = message.data() + message.size();
  for (const char* at = message.data(); at < end;) {
    const uint32_t tag = static_cast<uint8_t>(*at++);
    if ((tag & 0x85) != 0 || at == end) return true;
    uint64_t number = static_cast<uint8_t>(*at) & 0x7fU;
    for (unsigned shift = 7; (*at++ & 0x80) != 0; shift += 7) {
      if (at == end || shift > 63) return true;
      number |= uint64_t{static_cast<uint8_t>(*at) & 0x7fU} << shift;
    }
    base::WireField field{.number = tag >> 3, .wire_type = tag & 7};
    if (field.wire_type == 0) {
      field.integer = number;
    } else {
      if (number > static_cast<uint64_t>(end - at)) return true;
      field.bytes = {at, number};
      at += number;
    }
    if (predicate(field)) return true;
  }
  return false;
}

// The field is a compare's target, and that is its value or unknown.
inline bool IsValueTarget(const base::WireField& field) {
  return field.number == 2 && field.integer > 2 && field.integer != 4;
}

}  // namespace pintle::server::replica

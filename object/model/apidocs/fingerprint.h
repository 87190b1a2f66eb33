// Fingerprint: 128 bits that tell sequences of texts apart, the same in every process. It is not
// cryptographic.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/hash64.h"

namespace pintle::model {

class Fingerprint {
 public:
  Fingerprint& Add(std::string_view text) {
    for (uint64_t& half : halves_) half = base::Hash64(text, half);
    return *this;
  }

  // In upper-case hex.
  std::string text() const {
    std::string digits;
    for (const uint64_t half : halves_) {
      for (int shift = 60; shift >= 0; shift -= 4)
        digits += "0123456789ABCDEF"[(half >> shift) & 15];
    }
    return digits;
  }

 private:
  std::array<uint64_t, 2> halves_ = {1, 2};
};

}  // namespace pintle::model

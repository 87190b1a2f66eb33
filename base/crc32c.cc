#include "base/crc32c.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>

namespace pintle::base {
namespace {

constexpr uint32_t kReversedPolynomial = 0x82f63b78;

// Polynomials modulo the CRC's; the highest bit is x^0.
constexpr uint32_t MultiplyPolynomials(uint32_t a, uint32_t b) {
  uint32_t product = 0;
  for (; a != 0; a <<= 1) {
    product ^= b & -(a >> 31);
    b = (b >> 1) ^ (kReversedPolynomial & -(b & 1));
  }
  return product;
}

// Appending 2^i bytes multiplies a checksum by the i-th of these.
constexpr std::array<uint32_t, 32> kShiftFactors = [] {
  std::array<uint32_t, 32> factors{uint32_t{1} << (31 - 8)};
  for (size_t i = 1; i < factors.size(); ++i)
    factors[i] = MultiplyPolynomials(factors[i - 1], factors[i - 1]);
  return factors;
}();

}  // namespace

uint32_t ExtendCrc32c(uint32_t crc, std::string_view bytes) {
  constexpr size_t kMaxBytesPerCall = size_t{1} << 30;  // ISA-L takes the length as an int
  // ISA-L inverts neither the initial value nor the result.
  crc = ~crc;
  while (!bytes.empty()) {
    const size_t size = std::min(bytes.size(), kMaxBytesPerCall);
    // NOLINTNEXTLINE(*-const-cast): it only reads them
    auto* const data = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes.data()));
    crc = crc32_iscsi(data, static_cast<int>(size), crc);
    bytes.remove_prefix(size);
  }
  return ~crc;
}

uint32_t ConcatCrc32c(uint32_t first, uint32_t second, uint32_t second_bytes) {
  for (; second_bytes != 0; second_bytes &= second_bytes - 1)
    first = MultiplyPolynomials(first, kShiftFactors[std::countr_zero(second_bytes)]);
  return first ^ second;
}

}  // namespace pintle::base

#include "net/http2/huffman.h"

#include <array>
#include <cstddef>
#include <cstdint>

namespace pintle::net {
namespace {

constexpr uint16_t kEndOfString = 256;
constexpr int kShortestCode = 5;
constexpr int kLongestCode = 30;

// The code is canonical, so each symbol's length in bits defines it.
constexpr std::array<uint8_t, kEndOfString + 1> kCodeLengths = {
    13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28,
    28, 28, 28, 28, 28, 28, 28, 28, 6,  10, 10, 12, 13, 6,  8,  11, 10, 10, 8,  11, 8,  6,  6,  6,
    5,  5,  5,  6,  6,  6,  6,  6,  6,  6,  7,  8,  15, 6,  12, 10, 13, 6,  7,  7,  7,  7,  7,  7,
    7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  8,  7,  8,  13, 19, 13, 14, 6,
    15, 5,  6,  5,  6,  5,  6,  6,  6,  5,  7,  7,  6,  6,  6,  5,  6,  7,  6,  5,  5,  6,  7,  7,
    7,  7,  7,  15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23,
    24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22, 22, 23, 23, 21,
    23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
    26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24,
    21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23,
    26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30};

struct HuffmanCode {
  uint16_t symbol = 0;
  uint16_t length = 0;
};

struct HuffmanTables {
  std::array<HuffmanCode, 256> by_first_byte{};         // length 0: the code is longer
  std::array<uint16_t, kCodeLengths.size()> symbols{};  // in the order of their codes
  // By length: the code after its last one, and the index in `symbols` after its last one.
  std::array<uint32_t, kLongestCode + 1> end_code{};
  std::array<uint32_t, kLongestCode + 1> end_index{};
};

constexpr HuffmanTables kHuffman = [] {
  HuffmanTables tables;
  uint32_t code = 0;
  uint32_t index = 0;
  for (uint16_t length = 1; length <= kLongestCode; ++length, code <<= 1) {
    for (uint16_t symbol = 0; symbol <= kEndOfString; ++symbol) {
      if (kCodeLengths[symbol] != length) continue;
      for (uint32_t rest = 0; length <= 8 && rest < 1U << (8 - length); ++rest)
        tables.by_first_byte[code << (8 - length) | rest] = {symbol, length};
      tables.symbols[index++] = symbol;
      ++code;
    }
    tables.end_code[length] = code;
    tables.end_index[length] = index;
  }
  return tables;
}();

HuffmanCode LongCodeAt(uint64_t bits) {
  uint16_t length = 9;
  while (bits >> (64 - length) >= kHuffman.end_code[length]) ++length;
  const uint64_t from_end = kHuffman.end_code[length] - (bits >> (64 - length));
  return {kHuffman.symbols[kHuffman.end_index[length] - from_end], length};
}

}  // namespace

bool DecodeHuffman(std::string_view coded, std::string& buffer, std::string_view& text) {
  const size_t max_bytes = coded.size() * 8 / kShortestCode;
  if (buffer.size() < max_bytes) buffer.resize(max_bytes);
  char* out = buffer.data();
  const char* in = coded.data();
  const char* const end = in + coded.size();
  uint64_t bits = 0;  // the next ones, from the top
  int count = 0;
  while (true) {
    if (count < kLongestCode) {
      for (; count <= 56 && in != end; count += 8)
        bits |= uint64_t{static_cast<uint8_t>(*in++)} << (56 - count);
    }
    HuffmanCode code = kHuffman.by_first_byte[bits >> 56];
    if (code.length == 0) {
      code = LongCodeAt(bits);
      if (code.symbol == kEndOfString) return false;
    }
    if (code.length > count) break;
    *out++ = static_cast<char>(code.symbol);
    bits <<= code.length;
    count -= code.length;
  }
  text = {buffer.data(), static_cast<size_t>(out - buffer.data())};
  return count < 8 && bits == ~(~uint64_t{0} >> count);  // the padding is all ones
}

}  // namespace pintle::net

// WireText: single values of JSON's text as protobuf's bytes. Private to the transcoder.
//
// Each function reads a value that stands in a PaddedJson (json_scan.h) and writes it without its
// tag; the caller has seen to room for it, and for sixteen bytes behind it. Pure; any thread.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

namespace pintle::model {

// Where reading and writing are: two registers, as what is written could be anything that has an
// address. `in` null: it cannot go on.
struct WirePlace {
  const char* in;
  char* out;
};

inline uint32_t VarintBytes(uint64_t value) {
  return (static_cast<uint32_t>(std::bit_width(value | 1)) + 6) / 7;
}

inline char* PutVarint(char* out, uint64_t value) {
  for (; value > 0x7f; value >>= 7) *out++ = static_cast<char>(value | 0x80);
  *out++ = static_cast<char>(value);
  return out;
}

// `at.in` at a backslash, and then behind its escape.
WirePlace CopyEscape(WirePlace at);

// From inside a string to behind its closing quotation mark, without its escapes.
inline WirePlace CopyText(WirePlace at) {
  for (;;) {
#ifdef __SSE2__
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at.in));
    _mm_storeu_si128(reinterpret_cast<__m128i*>(at.out), bytes);
    const __m128i quotes = _mm_cmpeq_epi8(bytes, _mm_set1_epi8('"'));
    const __m128i escapes = _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\'));
    const int found = _mm_movemask_epi8(_mm_or_si128(quotes, escapes));
    const int copied = found == 0 ? 16 : __builtin_ctz(static_cast<unsigned>(found));
    at.in += copied;
    at.out += copied;
    if (found == 0) continue;
#else
    while (*at.in != '"' && *at.in != '\\') *at.out++ = *at.in++;
#endif
    if (*at.in == '"') return {at.in + 1, at.out};
    at = CopyEscape(at);
    if (at.in == nullptr) return at;
  }
}

// An integer; a fraction is cut off. `end`: of the text.
WirePlace PutInteger(WirePlace at, const char* end);
WirePlace PutDouble(WirePlace at, const char* end);

// The content of these messages: Quantity{1: text}, IntOrString{1: type, 2: number, 3: text} and
// Time{1: seconds, 2: nanoseconds}, of which nothing is left when the text is no time.
WirePlace PutQuantity(WirePlace at, const char* end);
WirePlace PutIntOrString(WirePlace at, const char* end);
WirePlace PutTime(WirePlace at);

// In place. Returns the end of the bytes: `begin` when the text is no base64.
char* DecodeBase64(char* begin, const char* end);

}  // namespace pintle::model

#include "object/model/document/json_scan.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>

namespace pintle::model {
namespace {

// Sixty-four bytes of a text, a bit each, the first in the lowest.
struct Marks {
  uint64_t quotes = 0, backslashes = 0, opening = 0, closing = 0;
};

Marks ReadMarks(const char* at) {
  Marks marks;
#ifdef __SSE2__
  const auto bits = [](__m128i found) {
    return uint64_t{static_cast<uint16_t>(_mm_movemask_epi8(found))};
  };
#pragma GCC unroll 4
  for (int shift = 0; shift < 64; shift += 16) {
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at + shift));
    // One bit is all that brackets and braces differ in.
    const __m128i folded = _mm_or_si128(bytes, _mm_set1_epi8('{' ^ '['));
    marks.quotes |= bits(_mm_cmpeq_epi8(bytes, _mm_set1_epi8('"'))) << shift;
    marks.backslashes |= bits(_mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\'))) << shift;
    marks.opening |= bits(_mm_cmpeq_epi8(folded, _mm_set1_epi8('{'))) << shift;
    marks.closing |= bits(_mm_cmpeq_epi8(folded, _mm_set1_epi8('}'))) << shift;
  }
#else
  for (int i = 0; i < 64; ++i) {
    marks.quotes |= uint64_t{at[i] == '"'} << i;
    marks.backslashes |= uint64_t{at[i] == '\\'} << i;
    marks.opening |= uint64_t{at[i] == '{' || at[i] == '['} << i;
    marks.closing |= uint64_t{at[i] == '}' || at[i] == ']'} << i;
  }
#endif
  return marks;
}

// Takes away the quotation marks that a backslash stands before. `escaped`: whether the first byte
// is, and then whether the first of the next sixty-four is.
void DropEscapedQuotes(Marks& marks, bool& escaped) {
  uint64_t backslashes = marks.backslashes;
  if (std::exchange(escaped, false)) {
    marks.quotes &= ~uint64_t{1};
    backslashes &= ~uint64_t{1};
  }
  while (backslashes != 0) {
    const uint64_t first = backslashes & -backslashes;
    const uint64_t behind = first << 1;
    escaped = behind == 0;
    marks.quotes &= ~behind;
    backslashes &= ~(first | behind);
  }
}

// From each quotation mark on, up to the next one, all bits are set.
uint64_t FillBetween(uint64_t quotes) {
#pragma GCC unroll 6
  for (int step = 0; step < 6; ++step) quotes ^= quotes << (1 << step);
  return quotes;
}

// Field ownership is most of what is skipped, and dense with braces: what would be a branch for
// each of them is arithmetic for sixty-four bytes at a time.
const char* SkipNested(const char* at, const char* end) {
  bool escaped = false;
  uint64_t in_string = 0;  // all bits or none
  for (int depth = 0; at < end; at += 64) {
    Marks marks = ReadMarks(at);
    DropEscapedQuotes(marks, escaped);
    const uint64_t strings = FillBetween(marks.quotes) ^ in_string;
    in_string = (strings >> 63) != 0 ? ~uint64_t{0} : 0;
    uint64_t opening = marks.opening & ~strings;
    uint64_t closing = marks.closing & ~strings;
    const uint64_t empty = depth > 0 ? opening & closing >> 1 : 0;  // "{}" changes nothing
    opening &= ~empty;
    closing &= ~(empty << 1);
    for (uint64_t rest = opening | closing; rest != 0; rest &= rest - 1) {
      depth += (opening & rest & -rest) != 0 ? 1 : -1;
      if (depth > 0) continue;
      at += std::countr_zero(rest) + 1;
      return at <= end ? at : nullptr;
    }
  }
  return nullptr;
}

// From a backslash in a string. Text with many escapes, such as an embedded file, would otherwise
// cost a mispredicted branch for each of them.
const char* SkipEscapedString(const char* at, const char* end) {
  for (bool escaped = false; at < end; at += 64) {
    Marks marks = ReadMarks(at);
    DropEscapedQuotes(marks, escaped);
    if (marks.quotes == 0) continue;
    at += std::countr_zero(marks.quotes) + 1;
    return at <= end ? at : nullptr;
  }
  return nullptr;
}

bool EndsScalar(char c) { return c == ',' || c == '}' || c == ']' || c == '"' || c <= ' '; }

}  // namespace

const char* SkipJsonValue(const char* at, const char* end) {
  if (at >= end) return nullptr;
  if (*at == '{' || *at == '[') return SkipNested(at, end);
  if (*at == '"') {
    at = FindJsonQuote(at + 1);
    if (*at == '\\') return SkipEscapedString(at, end);
    return at < end ? at + 1 : nullptr;
  }
  const char* const begin = at;
  while (!EndsScalar(*at)) ++at;
  return at > begin ? at : nullptr;
}

std::string_view LeadingJsonValue(std::string_view text) {
  constexpr size_t kReadAhead = 64;
  if (text.size() <= kReadAhead) return {};
  const char* const end = SkipNested(text.data(), text.data() + text.size() - kReadAhead);
  return end == nullptr ? std::string_view() : std::string_view(text.data(), end);
}

std::string_view FindJsonMember(const PaddedJson& text, std::string_view name) {
  const char* at = SkipJsonSpace(text.begin());
  if (*at != '{') return {};
  while (at < text.end()) {
    at = SkipJsonSpace(at + 1);
    if (at >= text.end() || *at != '"') return {};
    const char* const name_end = FindJsonStringEnd(at + 1);
    const bool found = std::string_view(at + 1, static_cast<size_t>(name_end - at - 1)) == name;
    at = SkipJsonSpace(name_end + 1);
    if (*at != ':') return {};
    at = SkipJsonSpace(at + 1);
    const char* const value = at;
    at = SkipJsonValue(at, text.end());
    if (at == nullptr) return {};
    if (found) return {value, static_cast<size_t>(at - value)};
    at = SkipJsonSpace(at);
    if (*at != ',') return {};
  }
  return {};
}

void AppendPrettyJson(std::string_view json, int level, std::string& out) {
  const auto new_line = [&] {
    out += '\n';
    out.append(2 * static_cast<size_t>(std::max(level, 0)), ' ');
  };
  for (size_t i = 0; i < json.size();) {
    const char c = json[i];
    size_t taken = 1;
    const bool opens = c == '{' || c == '[';
    if (c == '"') {
      while (i + taken < json.size() && json[i + taken] != '"')
        taken += json[i + taken] == '\\' ? 2 : 1;
      ++taken;
    } else if (opens && i + 1 < json.size() && json[i + 1] == c + 2) {
      taken = 2;  // nothing in it
    } else if (c == '}' || c == ']') {
      --level;
      new_line();
    }
    out += json.substr(i, taken);
    i += taken;
    if (c == ':') out += ' ';
    if (opens && taken == 1) ++level;
    if (c == ',' || (opens && taken == 1)) new_line();
  }
}

}  // namespace pintle::model

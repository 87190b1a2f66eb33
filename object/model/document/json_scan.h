// JsonScan: steps over the text of a JSON document, for those who need no document of it.
//
// Purpose: finding where a string or a value ends, sixteen bytes at a time. Nothing is checked that
// does not have to be: whoever must know whether a text is JSON parses it (decode.h).
//
// Text has to stand in a PaddedJson: behind it there is a quotation mark, so that every string
// ends, and some bytes more, so that whole words can be read. Functions are pure; any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

namespace pintle::model {

// A text with what the functions below want behind it, for as long as this lives.
class PaddedJson {
 public:
  explicit PaddedJson(std::string& text) : text_(text), size_(text.size()) {
    text_.append(kPadding, '"');
  }
  ~PaddedJson() { text_.resize(size_); }
  PaddedJson(const PaddedJson&) = delete;
  PaddedJson& operator=(const PaddedJson&) = delete;

  const char* begin() const { return text_.data(); }
  const char* end() const { return text_.data() + size_; }

 private:
  static constexpr size_t kPadding = 64;

  std::string& text_;
  const size_t size_;
};

// Other control characters are no JSON at all, and passed over with the rest.
inline const char* SkipJsonSpace(const char* at) {
  while (static_cast<unsigned char>(*at) <= ' ') [[unlikely]]++ at;
  return at;
}

// The next quotation mark or backslash at `at` or behind it.
inline const char* FindJsonQuote(const char* at) {
#ifdef __SSE2__
  for (;; at += 16) {
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const __m128i quotes = _mm_cmpeq_epi8(bytes, _mm_set1_epi8('"'));
    const __m128i escapes = _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\'));
    const int found = _mm_movemask_epi8(_mm_or_si128(quotes, escapes));
    if (found != 0) return at + __builtin_ctz(static_cast<unsigned>(found));
  }
#else
  while (*at != '"' && *at != '\\') ++at;
  return at;
#endif
}

// From inside a string to its closing quotation mark.
inline const char* FindJsonStringEnd(const char* at) {
  for (at = FindJsonQuote(at); *at == '\\'; at = FindJsonQuote(at + 2)) continue;
  return at;
}

// Behind the value that begins at `at`; null when the text ends first.
const char* SkipJsonValue(const char* at, const char* end);

// The object or array with which `text` begins. This needs no padding, and so it is empty if that
// value ends within the text's last 64 bytes.
std::string_view LeadingJsonValue(std::string_view text);

// The value of a member of the object that is the whole text; empty when there is none.
std::string_view FindJsonMember(const PaddedJson& text, std::string_view name);

// Appends compact JSON as people read it: a member a line, two spaces a level. `level`: of the line
// on which it begins.
void AppendPrettyJson(std::string_view json, int level, std::string& out);

}  // namespace pintle::model

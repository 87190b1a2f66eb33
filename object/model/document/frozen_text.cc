#include "object/model/document/frozen_text.h"

#include <simdjson.h>

#include <algorithm>
#include <cstring>

#include "object/model/document/json.h"
#include "object/model/document/json_escapes.h"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

namespace pintle::model {
namespace {

constexpr size_t kMaxFrozenBytes = size_t{1} << 22;  // what Node::name_size can hold
constexpr size_t kZeroPadding = 16;                  // ends every token, and lets words be read
constexpr size_t kMinBytesPerNode = 6;

// The next quotation mark, backslash or control character.
const char* FindStringStop(const char* at) {
#ifdef __SSE2__
  for (;; at += 16) {
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const __m128i quotes = _mm_cmpeq_epi8(bytes, _mm_set1_epi8('"'));
    const __m128i escapes = _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\'));
    const __m128i controls = _mm_cmpeq_epi8(_mm_min_epu8(bytes, _mm_set1_epi8(0x1f)), bytes);
    const int found = _mm_movemask_epi8(_mm_or_si128(_mm_or_si128(quotes, escapes), controls));
    if (found != 0) return at + __builtin_ctz(static_cast<unsigned>(found));
  }
#else
  while (*at != '"' && *at != '\\' && static_cast<unsigned char>(*at) >= ' ') ++at;
  return at;
#endif
}

// These return the end of what begins at `at`, or null if AppendJson would not have written it.
inline const char* ScanFrozenString(const char* at, bool& is_escaped) {
  for (at = FindStringStop(at + 1); *at != '"'; at = FindStringStop(at + 2)) {
    if (*at != '\\' || EscapedBy(at[1]) == '\0' || at[1] == '/') return nullptr;
    is_escaped = true;
  }
  return at + 1;
}

const char* ScanFrozenWord(const char* at, std::string_view word) {
  return std::memcmp(at, word.data(), word.size()) == 0 ? at + word.size() : nullptr;
}

const char* ScanFrozenNumber(const char* at) {
  constexpr ptrdiff_t kSafeDigits = 18;
  const char* const digits = *at == '-' ? at + 1 : at;
  const char* end = digits;
  while (*end >= '0' && *end <= '9') ++end;
  const bool is_whole = end > digits && *end != '.' && *end != 'e' && *end != 'E';
  if (is_whole && end - digits <= kSafeDigits && (*digits != '0' || end == at + 1)) return end;
  const std::string_view text(at, std::strspn(at, "0123456789+-.eE"));
  const Json number = NumberOfText(text);
  return number.is_number() && number.dump() == text ? at + text.size() : nullptr;
}

[[gnu::noinline]] bool IsBeforeUnescaped(std::string_view left, std::string_view right) {
  std::string buffers[2];
  return FrozenValue::Unescape(left, buffers[0]) < FrozenValue::Unescape(right, buffers[1]);
}

// Both are escaped. That matters only if they first differ inside an escape.
inline bool IsNameBefore(std::string_view left, std::string_view right) {
  const auto [a, b] = std::ranges::mismatch(left, right);
  if (a == left.end() || b == right.end()) return b != right.end();
  if (*a == '\\' || *b == '\\' || a[-1] == '\\') return IsBeforeUnescaped(left, right);
  return static_cast<unsigned char>(*a) < static_cast<unsigned char>(*b);
}

class FrozenScanner {
 public:
  using Node = FrozenText::Node;

  FrozenScanner(const char* text, Node* nodes, size_t capacity, int max_depth)
      : text_(text), next_(nodes), limit_(nodes + capacity), max_depth_(max_depth) {}

  // `level`: how many values enclose it.
  const char* Value(const char* at, int level, size_t name_size, bool name_is_escaped) {
    if (next_ == limit_) return nullptr;
    Node* const node = next_++;
    bool is_escaped = false;
    uint32_t depth = 0;
    const char* end = nullptr;
    if (*at == '"') {
      end = ScanFrozenString(at, is_escaped);
    } else if (*at == '{' || *at == '[') {
      if (level >= max_depth_) return nullptr;
      end = at[1] == *at + 2 ? at + 2  // "{}" or "[]"
            : *at == '{'     ? Members(at, level, depth)
                             : Items(at, level, depth);
      ++depth;
    } else {
      end = *at == 't'   ? ScanFrozenWord(at, "true")
            : *at == 'f' ? ScanFrozenWord(at, "false")
            : *at == 'n' ? ScanFrozenWord(at, "null")
                         : ScanFrozenNumber(at);
    }
    if (end == nullptr) return nullptr;
    *node = {.begin = static_cast<uint32_t>(at - text_),
             .end = static_cast<uint32_t>(end - text_),
             .count = static_cast<uint32_t>(next_ - node),
             .name_size = static_cast<uint32_t>(name_size & (kMaxFrozenBytes - 1)),
             .depth = static_cast<uint8_t>(depth),
             .name_is_escaped = name_is_escaped,
             .is_escaped = is_escaped,
             .proof = nullptr};
    return end;
  }

 private:
  const char* Members(const char* at, int level, uint32_t& depth) {
    std::string_view previous;
    do {
      if (*++at != '"') return nullptr;
      bool is_escaped = false;
      const char* const colon = ScanFrozenString(at, is_escaped);
      if (colon == nullptr || *colon != ':') return nullptr;
      const std::string_view name(at + 1, colon - 1);
      if (level > 0 && previous.data() != nullptr && !IsNameBefore(previous, name)) return nullptr;
      previous = name;
      const Node* const member = next_;
      at = Value(colon + 1, level + 1, name.size(), is_escaped);
      if (at == nullptr) return nullptr;
      depth = std::max<uint32_t>(depth, member->depth);
    } while (*at == ',');
    return *at == '}' ? at + 1 : nullptr;
  }

  const char* Items(const char* at, int level, uint32_t& depth) {
    do {
      const Node* const item = next_;
      at = Value(at + 1, level + 1, 0, false);
      if (at == nullptr) return nullptr;
      depth = std::max<uint32_t>(depth, item->depth);
    } while (*at == ',');
    return *at == ']' ? at + 1 : nullptr;
  }

  const char* const text_;
  Node* next_;
  const Node* const limit_;
  const int max_depth_;
};

}  // namespace

FrozenText::Ptr FrozenText::Scan(std::string_view json, int max_depth) {
  if (json.empty() || json.size() >= kMaxFrozenBytes || !simdjson::validate_utf8(json)) return {};
  auto* const made = new FrozenText;
  Ptr owner(made);
  made->text_.reserve(json.size() + kZeroPadding);
  made->text_.append(json).append(kZeroPadding, '\0');
  const size_t capacity = json.size() / kMinBytesPerNode + 8;
  made->nodes_ = std::make_unique_for_overwrite<Node[]>(capacity);
  FrozenScanner scanner(made->data(), made->nodes_.get(), capacity,
                        std::min(max_depth, int{UINT8_MAX}));
  if (scanner.Value(made->data(), 0, 0, false) != made->data() + json.size()) return {};
  return owner;
}

void FrozenText::Release() const {
  if (owners_.fetch_sub(1, std::memory_order_acq_rel) == 1) delete this;
}

size_t FrozenValue::size() const {
  size_t count = 0;
  for (FrozenValue part = begin(); part != end(); ++part) ++count;
  return count;
}

std::optional<FrozenValue> FrozenValue::Find(std::string_view member_name) const {
  std::string buffer;
  for (const FrozenValue member : *this) {
    if (member.name(buffer) == member_name) return member;
  }
  return std::nullopt;
}

std::string_view FrozenValue::Unescape(std::string_view written, std::string& buffer) {
  buffer.resize(written.size());
  char* out = buffer.data();
  for (const char* at = written.begin(); at != written.end(); ++at)
    *out++ = *at == '\\' ? EscapedBy(*++at) : *at;
  return {buffer.data(), out};
}

}  // namespace pintle::model

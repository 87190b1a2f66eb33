#include "object/model/document/json_write.h"

#include <simdjson.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstring>

#include "object/model/document/json.h"

namespace pintle::model {
namespace {

// Eight bytes at a time: none of them is a control character, a quotation mark, a backslash, or
// beyond ASCII.
bool IsPlainWord(const char* at) {
  constexpr uint64_t kOnes = 0x0101010101010101, kHigh = 0x8080808080808080;
  uint64_t word;
  std::memcpy(&word, at, sizeof word);
  const uint64_t quotes = word ^ (kOnes * '"'), backslashes = word ^ (kOnes * '\\');
  const uint64_t odd = word | (word - kOnes * 0x20) | (quotes - kOnes) | (backslashes - kOnes);
  return (odd & kHigh) == 0;
}

bool IsPlain(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte >= 0x20 && byte < 0x80 && c != '"' && c != '\\';
}

// From `at` to the first byte that cannot be copied as it is.
const char* FindOdd(const char* at, const char* end) {
  const bool is_long = end - at >= 8;
  while (end - at >= 8 && IsPlainWord(at)) at += 8;
  if (is_long && end - at < 8 && IsPlainWord(end - 8)) return end;
  while (at != end && IsPlain(*at)) ++at;
  return at;
}

// What is written gathers here first: a string that grows by single characters is slow.
class JsonWriter {
 public:
  explicit JsonWriter(std::string& out) : out_(out) {}
  ~JsonWriter() { out_.append(gathered_, size_); }
  JsonWriter(const JsonWriter&) = delete;
  JsonWriter& operator=(const JsonWriter&) = delete;

  void Value(const Json& value) {
    switch (value.type()) {
      case Json::value_t::object:
        return Members(value.get_ref<const Json::object_t&>());
      case Json::value_t::array:
        return Items(value.get_ref<const Json::array_t&>());
      case Json::value_t::string:
        return String(value.get_ref<const std::string&>());
      case Json::value_t::number_integer:
        return Number(value.get_ref<const int64_t&>());
      case Json::value_t::number_unsigned:
        return Number(value.get_ref<const uint64_t&>());
      case Json::value_t::boolean:
        return Put(value.get<bool>() ? std::string_view("true") : "false");
      default:
        Put(value.dump());
    }
  }

  void String(std::string_view text) {
    // A file in a ConfigMap has many escapes, and would be copied each time that `out_` grows.
    if (text.size() > sizeof gathered_) out_.reserve(out_.size() + size_ + text.size() * 5 / 4);
    Put('"');
    const char* const end = text.data() + text.size();
    for (const char* at = text.data(); at != end;) {
      const char* const odd = FindOdd(at, end);
      Put({at, static_cast<size_t>(odd - at)});
      if (odd == end) break;
      at = std::find_if(odd, end, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
      if (const std::string_view run(odd, at); !run.empty() && simdjson::validate_utf8(run)) {
        Put(run);
        continue;
      }
      const char letter = *odd == '\n' ? 'n' : *odd == '\t' ? 't' : *odd == '\r' ? 'r' : *odd;
      if (letter == *odd && letter != '"' && letter != '\\')
        return Rest({odd, static_cast<size_t>(end - odd)});
      Put('\\');
      Put(letter);
      at = odd + 1;
    }
    Put('"');
  }

 private:
  // From a rare control character on, or from bytes that are no UTF-8.
  void Rest(std::string_view text) {
    const std::string written = Json(text).dump(-1, ' ', false, Json::error_handler_t::replace);
    Put(std::string_view(written).substr(1));
  }

  template <typename Integer>
  void Number(Integer number) {
    char digits[24];
    const char* const end = std::to_chars(digits, digits + sizeof digits, number).ptr;
    Put({digits, static_cast<size_t>(end - digits)});
  }

  void Members(const Json::object_t& object) {
    if (const std::optional<FrozenValue> frozen = object.frozen()) return Put(frozen->text());
    char before = '{';
    for (const auto& [name, value] : object) {
      Put(before);
      before = ',';
      String(name);
      Put(':');
      Value(value);
    }
    if (before == '{') Put('{');
    Put('}');
  }

  void Items(const Json::array_t& items) {
    char before = '[';
    for (const Json& item : items) {
      Put(before);
      before = ',';
      Value(item);
    }
    if (before == '[') Put('[');
    Put(']');
  }

  void Put(char c) {
    if (size_ == sizeof gathered_) Flush();
    gathered_[size_++] = c;
  }

  void Put(std::string_view text) {
    if (text.size() > sizeof gathered_ - size_) {
      Flush();
      if (text.size() > sizeof gathered_) {
        // With room for the closing brackets, for which all would be copied again.
        out_.reserve(out_.size() + text.size() + sizeof gathered_);
        out_ += text;
        return;
      }
    }
    std::memcpy(gathered_ + size_, text.data(), text.size());
    size_ += text.size();
  }

  void Flush() {
    out_.append(gathered_, size_);
    size_ = 0;
  }

  std::string& out_;
  size_t size_ = 0;
  char gathered_[1024];
};

}  // namespace

void AppendJson(const Json& value, std::string& out) { JsonWriter(out).Value(value); }

void AppendJsonString(std::string_view text, std::string& out) {
  const char* const end = text.data() + text.size();
  if (FindOdd(text.data(), end) != end) return JsonWriter(out).String(text);
  out += '"';
  out += text;
  out += '"';
}

bool AppendJsonMember(const Json& object, std::string_view name, std::string& out) {
  if (const std::optional<FrozenValue> frozen = FrozenOf(object)) {
    const std::optional<FrozenValue> member = frozen->Find(name);
    if (member) out += member->text();
    return member.has_value();
  }
  const auto member = object.find(name);
  if (member != object.end()) AppendJson(*member, out);
  return member != object.end();
}

std::string Dump(const Json& value) {
  std::string text;
  AppendJson(value, text);
  return text;
}

}  // namespace pintle::model

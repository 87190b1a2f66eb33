#include "object/model/document/json_compact.h"

#include <simdjson.h>

#include "object/model/document/json.h"

namespace pintle::model {
namespace {

bool IsOneJsonValue(std::string_view text) {
  // A parser allocates about fifteen times the size of its text, so only small ones are kept.
  constexpr size_t kMaxReusedBytes = size_t{64} << 10;
  thread_local simdjson::dom::parser reused;
  simdjson::dom::parser fresh;
  simdjson::dom::parser& parser = text.size() <= kMaxReusedBytes ? reused : fresh;
  if (parser.parse(text.data(), text.size()).error() == simdjson::SUCCESS) return true;
  // The slower parser also takes numbers of more than 64 bits, but stops at a zero byte.
  return text.find('\0') == std::string_view::npos && Json::accept(text);
}

}  // namespace

bool AppendCompactJson(std::string_view text, std::string& out) {
  // Both parsers may skip a byte order mark.
  if (text.empty() || text.front() == '\xEF' || !IsOneJsonValue(text)) return false;
  const size_t begin = out.size();
  size_t size = 0;
  out.resize(begin + text.size() + simdjson::SIMDJSON_PADDING);
  const bool is_done =
      simdjson::minify(text.data(), text.size(), &out[begin], size) == simdjson::SUCCESS;
  out.resize(is_done ? begin + size : begin);
  return is_done;
}

}  // namespace pintle::model

#include "object/yaml_text.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>

#include "base/bounded_json.h"
#include "object/text.h"
#include "object/yaml_scalar.h"

namespace pintle::inline object {
namespace {

// Characters that JSON leaves as they are and YAML may not have, or takes for line breaks.
struct YamlEscape {
  std::string_view bytes, written;
};
constexpr YamlEscape kYamlEscapes[] = {{"\x7F", "\\x7F"},           {"\xC2\x85", "\\N"},
                                       {"\xE2\x80\xA8", "\\L"},     {"\xE2\x80\xA9", "\\P"},
                                       {"\xEF\xBB\xBF", "\\uFEFF"}, {"\xEF\xBF\xBE", "\\uFFFE"},
                                       {"\xEF\xBF\xBF", "\\uFFFF"}};

bool IsC1(std::string_view text, size_t at) {
  return text[at] == '\xC2' && at + 1 < text.size() && static_cast<uint8_t>(text[at + 1]) < 0xA0;
}

std::string QuotedYaml(std::string_view text) {
  static constexpr char kDigits[] = "0123456789ABCDEF";
  const std::string json = base::DumpJson(text);
  std::string out;
  for (size_t i = 0; i < json.size();) {
    const std::string_view rest = std::string_view(json).substr(i);
    const auto* escape =
        std::find_if(std::begin(kYamlEscapes), std::end(kYamlEscapes),
                     [&](const YamlEscape& e) { return rest.starts_with(e.bytes); });
    if (escape != std::end(kYamlEscapes)) {
      out += escape->written;
      i += escape->bytes.size();
    } else if (IsC1(json, i)) {
      const auto byte = static_cast<uint8_t>(json[i + 1]);
      out += {'\\', 'x', kDigits[byte >> 4], kDigits[byte & 15]};
      i += 2;
    } else {
      out += json[i++];
    }
  }
  return out;
}

// Whether it stands for itself without quotes. Rather too few than too many.
bool IsPlainScalar(std::string_view text) {
  if (text.empty() || text.back() == ' ' || text.back() == ':' || text == "<<" ||
      text.starts_with(".."))
    return false;
  const auto is_letter = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  if (!is_letter(text[0]) && text[0] != '/' && text[0] != '_' && text[0] != '.' && text[0] != '$')
    return false;
  for (const char c : text) {
    if (static_cast<uint8_t>(c) < 0x20 || static_cast<uint8_t>(c) > 0x7E) return false;
  }
  if (Contains(text, ": ") || Contains(text, " #")) return false;
  if (text == "." || Lower(text) == ".nan" || Lower(text) == ".inf" || Lower(text) == "null")
    return false;
  // Dates are texts here and times elsewhere.
  const bool like_date = text.size() >= 8 && text[4] == '-' && text[0] >= '0' && text[0] <= '9';
  return !like_date && std::holds_alternative<std::string_view>(PlainYamlScalar(text));
}

}  // namespace

std::string YamlText(std::string_view text) {
  return IsPlainScalar(text) ? std::string(text) : QuotedYaml(text);
}

bool NeedsYamlEscape(std::string_view text) {
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<uint8_t>(text[i]);
    if ((byte < 0x20 && byte != '\n' && byte != '\t') || IsC1(text, i)) return true;
  }
  return std::any_of(std::begin(kYamlEscapes), std::end(kYamlEscapes),
                     [&](const YamlEscape& escape) { return Contains(text, escape.bytes); });
}

}  // namespace pintle::inline object

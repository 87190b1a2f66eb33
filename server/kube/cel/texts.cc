// What Kubernetes adds to CEL for texts: search, formats, and keys of JSON patches.
#include <re2/re2.h>

#include <array>
#include <cstdio>

#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "base/status_macros.h"
#include "server/kube/cel/functions.h"
#include "server/kube/openapi/json_write.h"

namespace pintle::server::kube {
namespace {

using Json = nlohmann::json;
using Type = CelValue::Type;

const std::string* PlainText(const CelValue& value) {
  return value.type == Type::kJson && value.json->is_string()
             ? value.json->get_ptr<const std::string*>()
             : nullptr;
}

// Up to `most` matches, or all when that is negative.
CelResult FindMatches(CelArguments arguments, int64_t most) {
  const std::string* text = PlainText(arguments[0]);
  const std::string* pattern = PlainText(arguments[1]);
  if (text == nullptr || pattern == nullptr) return NoCelOverload();
  const re2::RE2 expression("(" + *pattern + ")", re2::RE2::Quiet);
  if (!expression.ok()) return absl::InvalidArgumentError(expression.error());
  Json found = Json::array();
  re2::StringPiece rest(*text);
  std::string match;
  while (most-- != 0 && re2::RE2::FindAndConsume(&rest, expression, &match)) {
    if (found.size() == kMaxCelListItems) return CelCostExceeded();
    found.push_back(match);
    if (match.empty()) {  // stands before every character
      if (rest.empty()) break;
      rest.remove_prefix(1);
    }
  }
  return CelValue::Of(std::move(found));
}

CelResult FindFirst(CelArguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(const CelValue found, FindMatches(arguments, 1));
  return CelValue::Of(found.json->empty() ? Json("") : found.json->front());
}

CelResult FindAll(CelArguments arguments) {
  if (arguments.size() == 2) return FindMatches(arguments, -1);
  if (!arguments[2].is_integer()) return NoCelOverload();
  return FindMatches(arguments.first(2), arguments[2].json->get<int64_t>());
}

std::string ShownValue(const Json& value) {
  if (value.is_string()) return value.get<std::string>();
  if (!value.is_structured()) return Dump(value);
  std::string text;
  for (auto it = value.begin(); it != value.end(); ++it) {
    if (!text.empty()) text += ", ";
    if (value.is_object()) text += it.key() + ": ";
    text += ShownValue(*it);
  }
  return value.is_object() ? "{" + text + "}" : "[" + text + "]";
}

absl::StatusOr<std::string> FormatNumber(char verb, int precision, const Json& value) {
  std::array<char, 400> buffer;
  int length = 0;
  if (verb == 'f' || verb == 'e') {
    if (!value.is_number()) return NoCelOverload();
    length = std::snprintf(buffer.data(), buffer.size(), verb == 'f' ? "%.*f" : "%.*e", precision,
                           value.get<double>());
  } else if (value.is_number_integer()) {
    const auto number = static_cast<unsigned long long>(value.get<int64_t>());  // NOLINT
    const char* const form = verb == 'x'   ? "%llx"
                             : verb == 'X' ? "%llX"
                             : verb == 'o' ? "%llo"
                                           : "%lld";
    length = std::snprintf(buffer.data(), buffer.size(), form, number);
  } else {
    return NoCelOverload();
  }
  return std::string(buffer.data(), static_cast<size_t>(length));
}

// '%s has %d'.format([a, b])
CelResult Format(CelArguments arguments) {
  constexpr int kMostDigits = 60;
  const std::string* text = PlainText(arguments[0]);
  if (text == nullptr || !arguments[1].is_list()) return NoCelOverload();
  const Json& values = *arguments[1];
  std::string out;
  size_t next = 0;
  for (size_t at = 0; at < text->size(); ++at) {
    if ((*text)[at] != '%') {
      out += (*text)[at];
      continue;
    }
    int precision = 6;
    const size_t digits = ++at;
    if (at < text->size() && (*text)[at] == '.') {
      at = text->find_first_not_of("0123456789", at + 1);
      if (at == std::string::npos || at - digits > 3 ||
          !absl::SimpleAtoi(text->substr(digits + 1, at - digits - 1), &precision) ||
          precision > kMostDigits)
        return absl::InvalidArgumentError("could not parse formatting clause");
    }
    const char verb = at < text->size() ? (*text)[at] : '\0';
    if (verb == '%') {
      out += '%';
      continue;
    }
    if (std::string_view("sdfexXo").find(verb) == std::string_view::npos || verb == '\0')
      return absl::InvalidArgumentError(
          "could not parse formatting clause: unrecognized formatting clause");
    if (next == values.size())
      return absl::InvalidArgumentError("index " + std::to_string(next) + " out of range");
    const Json& value = values[next++];
    if (verb == 's') {
      out += ShownValue(value);
      continue;
    }
    PINTLE_ASSIGN_OR_RETURN(const std::string number, FormatNumber(verb, precision, value));
    out += number;
  }
  return CelValue::Of(std::move(out));
}

// As one segment of a JSON pointer.
CelResult EscapeKey(CelArguments arguments) {
  const std::string* key = PlainText(arguments[0]);
  if (key == nullptr) return NoCelOverload();
  return CelValue::Of(absl::StrReplaceAll({key->data(), key->size()}, {{"~", "~0"}, {"/", "~1"}}));
}

constexpr CelKnownFunction kMoreTextFunctions[] = {
    {"find", 2, 2, FindFirst},
    {"findAll", 2, 3, FindAll},
    {"format", 2, 2, Format},
    {"jsonpatch.escapeKey", 1, 1, EscapeKey},
};

}  // namespace

std::span<const CelKnownFunction> CelMoreTextFunctions() { return kMoreTextFunctions; }

}  // namespace pintle::server::kube

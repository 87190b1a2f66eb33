// The string functions of the language and of cel-go's extension, version 2.
#include <algorithm>
#include <cstring>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "object/model/cel/library/overload.h"
#include "object/model/cel/library/string_format.h"
#include "object/model/cel/utf8.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

constexpr size_t kAbsent = std::string_view::npos;

// Linear, unlike string_view::find.
size_t FindBytes(std::string_view text, std::string_view part, size_t from = 0) {
  if (part.empty()) return from;
  const void* found = memmem(text.data() + from, text.size() - from, part.data(), part.size());
  return found == nullptr ? kAbsent
                          : static_cast<size_t>(static_cast<const char*>(found) - text.data());
}

Value OutOfRange(int64_t index) { return Value::Error(StrCat("index out of range: ", index)); }

Value Slice(const Call& call, int64_t begin, int64_t end) {
  const std::string_view text = call.Scan(0);
  const auto length = static_cast<int64_t>(CountCodePoints(text));
  if (begin < 0 || begin > length) return OutOfRange(begin);
  const std::string_view rest = text.substr(OffsetOfCodePoint(text, static_cast<size_t>(begin)));
  return call[0].Substring(
      rest.substr(0, OffsetOfCodePoint(rest, static_cast<size_t>(end - begin))));
}

Value CharAt(const Call& call) {
  return Slice(call, call[1].integer(), std::min<int64_t>(call[1].integer(), INT32_MAX) + 1);
}

Value Substring(const Call& call) {
  if (call.size() == 2) return Slice(call, call[1].integer(), INT64_MAX);
  const int64_t begin = call[1].integer(), end = call[2].integer();
  if (begin > end)
    return Value::Error(StrCat("invalid substring range. start: ", begin, ", end: ", end));
  if (end > static_cast<int64_t>(CountCodePoints(call[0].text()))) return OutOfRange(end);
  return Slice(call, begin, end);
}

template <bool Backwards>
Value IndexInString(const Call& call) {
  const std::string_view text = call.Scan(0), part = call[1].text();
  const auto length = static_cast<int64_t>(CountCodePoints(text));
  const int64_t from = call.size() == 3 ? call[2].integer() : Backwards ? length : 0;
  if (part.empty()) return Value::Int(from);
  if (from < 0) return OutOfRange(from);
  if (call.size() == 3 && from >= length) return Value::Int(-1);
  if (Backwards && !call.budget.Scan(text.size() * part.size())) return {};
  const size_t offset = OffsetOfCodePoint(text, static_cast<size_t>(from));
  const size_t found = Backwards ? text.rfind(part, offset) : FindBytes(text, part, offset);
  return Value::Int(
      found == kAbsent ? -1 : static_cast<int64_t>(CountCodePoints(text.substr(0, found))));
}

template <char (*Change)(unsigned char)>
Value ChangeCase(const Call& call) {
  std::string text(call[0].text());
  for (char& c : text) c = Change(static_cast<unsigned char>(c));
  return call.NewString(std::move(text));
}

Value TrimSpace(const Call& call) {
  constexpr std::string_view kSpaces[] = {
      " ",      "\t",     "\n",     "\v",     "\f",     "\r",     "\xc2\x85", "\u00a0", "\u1680",
      "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005", "\u2006",   "\u2007", "\u2008",
      "\u2009", "\u200a", "\u2028", "\u2029", "\u202f", "\u205f", "\u3000"};
  std::string_view text = call[0].text();
  for (size_t before = kAbsent; before != text.size() && call.budget.Step();) {
    before = text.size();
    for (const std::string_view space : kSpaces) {
      if (text.starts_with(space)) text.remove_prefix(space.size());
      if (text.ends_with(space)) text.remove_suffix(space.size());
    }
  }
  return call[0].Substring(text);
}

// An empty `old` matches before each code point and at the end.
Value Replace(const Call& call) {
  const std::string_view old = call[1].text(), replacement = call[2].text();
  std::string_view rest = call.Scan(0);
  std::string result;
  uint64_t left = call.size() == 4 ? call[3].unsigned_integer() : Size().max;  // negative: all
  for (size_t at = FindBytes(rest, old); at != kAbsent && left > 0; --left) {
    if (!call.budget.Allocate(at + replacement.size())) return {};
    result.append(rest.substr(0, at)).append(replacement);
    rest.remove_prefix(at + old.size());
    at = !old.empty() ? FindBytes(rest, old) : rest.empty() ? kAbsent : OffsetOfCodePoint(rest, 1);
  }
  call.budget.Allocate(rest.size());
  result.append(rest);
  return Value::String(std::move(result));
}

// An empty separator gives the code points.
Value SplitString(const Call& call) {
  const std::string_view separator = call[1].text();
  std::string_view rest = call.Scan(0);
  const uint64_t limit = call.size() == 3 ? call[2].unsigned_integer() : Size().max;
  if (limit == 0 || (rest.empty() && separator.empty())) return call.NewList({});
  Value::List parts;
  while (parts.size() + 1 < limit && call.budget.Allocate(sizeof(Value))) {
    const size_t at = separator.empty() ? OffsetOfCodePoint(rest, 1) : FindBytes(rest, separator);
    if (at >= rest.size()) break;
    parts.push_back(call[0].Substring(rest.substr(0, at)));
    rest.remove_prefix(at + separator.size());
  }
  parts.push_back(call[0].Substring(rest));
  return Value::OfList(std::move(parts));
}

Value JoinStrings(const Call& call) {
  const std::string_view separator = call.size() == 2 ? call[1].text() : "";
  std::string result;
  for (size_t i = 0; i < call[0].size(); ++i) {
    const Value item = call[0].At(i);
    if (!item.is(Kind::kString)) return Value::Error("join: invalid input");
    if (!call.budget.Allocate(item.text().size() + separator.size())) return {};
    result.append(i == 0 ? "" : separator).append(item.text());
  }
  return Value::String(std::move(result));
}

Value EscapePointerKey(const Call& call) {
  return call.NewString(
      absl::StrReplaceAll(std::string(call[0].text()), {{"~", "~0"}, {"/", "~1"}}));
}

Estimate ScansSecond(Extents arguments) { return {ScanCost(arguments[1].size.max)}; }

Estimate Searches(Extents arguments) {
  return {SaturatingMultiply(ScansFirst(arguments).cost, ScansSecond(arguments).cost)};
}

Estimate Splits(Extents arguments) {
  const uint64_t length = arguments[0].size.max;
  const std::optional<int64_t> limit = arguments.size() == 3 ? arguments[2].literal : std::nullopt;
  return {ScanCost(SaturatingMultiply(length, 2)),
          Size{0, limit ? static_cast<uint64_t>(*limit) : length}};
}

Estimate Replaces(Extents arguments) {
  const uint64_t length = arguments[0].size.max, old = arguments[1].size.min;
  const uint64_t replacement = arguments[2].size.max;
  uint64_t result = length;
  if (old == 0) {
    result = SaturatingAdd(length, SaturatingMultiply(SaturatingAdd(length, 1), replacement));
  } else if (replacement > old) {
    result = SaturatingMultiply(length / old + (length % old != 0 ? 1 : 0), replacement);
  }
  return {ScanCost(SaturatingMultiply(length, 2)), Size{0, result}};
}

Estimate Joins(Extents arguments) {
  const uint64_t count = arguments[0].size.max;
  uint64_t length = SaturatingMultiply(count, arguments[0].item_size);
  if (arguments.size() == 2 && count > 0)
    length = SaturatingAdd(length, SaturatingMultiply(count - 1, arguments[1].size.max));
  return {ScanCost(length), Size{0, length}};
}

Estimate Quotes(Extents arguments) {
  const uint64_t length = arguments[0].size.max;
  return {ScanCost(length), Size{2, SaturatingAdd(SaturatingMultiply(length, 2), 2)}};
}

}  // namespace

Library StringLibrary() {
  return {{"contains", "string.(string) bool",
           [](const Call& call) {
             return Value::Bool(FindBytes(call.Scan(0), call[1].text()) != kAbsent);
           },
           Searches},
          {"startsWith", "string.(string) bool",
           [](const Call& call) { return Value::Bool(call[0].text().starts_with(call[1].text())); },
           ScansSecond},
          {"endsWith", "string.(string) bool",
           [](const Call& call) { return Value::Bool(call[0].text().ends_with(call[1].text())); },
           ScansSecond},
          {"charAt", "string.(int) string", CharAt},
          {"substring", "string.(int) string", Substring, RewritesFirst},
          {"substring", "string.(int, int) string", Substring, RewritesFirst},
          {"indexOf", "string.(string) int", IndexInString<false>, ScansFirst},
          {"indexOf", "string.(string, int) int", IndexInString<false>, ScansFirst},
          {"lastIndexOf", "string.(string) int", IndexInString<true>, ScansFirst},
          {"lastIndexOf", "string.(string, int) int", IndexInString<true>, ScansFirst},
          {"lowerAscii", "string.() string", ChangeCase<absl::ascii_tolower>, RewritesFirst},
          {"upperAscii", "string.() string", ChangeCase<absl::ascii_toupper>, RewritesFirst},
          {"trim", "string.() string", TrimSpace, RewritesFirst},
          {"replace", "string.(string, string) string", Replace, Replaces},
          {"replace", "string.(string, string, int) string", Replace, Replaces},
          {"split", "string.(string) list<string>", SplitString, Splits},
          {"split", "string.(string, int) list<string>", SplitString, Splits},
          {"join", "list<string>.() string", JoinStrings, Joins},
          {"join", "list<string>.(string) string", JoinStrings, Joins},
          {"format", "string.(list<dyn>) string",
           [](const Call& call) { return FormatString(call[0].text(), call[1], call.budget); },
           ScansFirst},
          {"strings.quote", "(string) string",
           [](const Call& call) { return call.NewString(QuoteString(call[0].text())); }, Quotes},
          {"jsonpatch.escapeKey", "(string) string", EscapePointerKey, RewritesFirst, "",
           Availability::kPatches}};
}

}  // namespace pintle::model::cel

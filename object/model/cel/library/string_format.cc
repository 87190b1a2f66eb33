#include "object/model/cel/library/string_format.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "object/model/cel/utf8.h"
#include "object/model/cel/value_text.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

constexpr int64_t kMaxPrecision = 1100;  // more digits than a double has

struct Clause {
  char verb = 's';
  int precision = 6;
};

// Why `verb` cannot print that kind; empty: it can.
std::string ClauseProblem(char verb, Kind kind) {
  const bool is_whole = kind == Kind::kInt || kind == Kind::kUint;
  const bool is_real = kind == Kind::kDouble || kind == Kind::kString;  // "NaN", "Infinity"
  const auto unless = [&](bool fits, std::string_view rule) {
    if (fits || kind == Kind::kDyn) return std::string();
    return StrCat("error during formatting: ", rule, ", was given ", KindName(kind));
  };
  switch (verb) {
    case 's':
      return unless(kind != Kind::kOptional && kind != Kind::kOpaque,
                    "string clause can only be used on strings, bools, bytes, ints, doubles, maps, "
                    "lists, types, durations, and timestamps");
    case 'd':
      return unless(is_whole, "decimal clause can only be used on integers");
    case 'o':
      return unless(is_whole, "octal clause can only be used on integers");
    case 'b':
      return unless(is_whole || kind == Kind::kBool,
                    "only integers and bools can be formatted as binary");
    case 'x':
    case 'X':
      return unless(is_whole || kind == Kind::kString || kind == Kind::kBytes,
                    "only integers, byte buffers, and strings can be formatted as hex");
    case 'f':
      return unless(is_real, "fixed-point clause can only be used on doubles");
    case 'e':
      return unless(is_real, "scientific clause can only be used on doubles");
    default:
      return StrCat("could not parse formatting clause: unrecognized formatting clause \"",
                    std::string(1, verb), "\"");
  }
}

// Gives `clause` each clause with the index of its argument, and appends the rest to `out`.
// Returns the first problem.
std::string WalkFormat(std::string_view format, size_t arguments, std::string& out,
                       absl::FunctionRef<std::string(Clause, size_t)> clause) {
  for (size_t at = 0, index = 0; at < format.size(); ++at) {
    if (format[at] != '%' || (++at < format.size() && format[at] == '%')) {
      out += format[at];
      continue;
    }
    if (index == arguments) return StrCat("index ", index, " out of range");
    int64_t precision = Clause().precision;
    if (at < format.size() && format[at] == '.') {
      const size_t digits = at + 1;
      at = std::min(format.find_first_not_of("0123456789", digits), format.size());
      if (!ParseInteger(format.substr(digits, at - digits), precision) || precision > kMaxPrecision)
        return "could not parse formatting clause: error while parsing precision";
    }
    if (at == format.size()) return "unexpected end of string";
    std::string problem = clause({format[at], static_cast<int>(precision)}, index++);
    if (!problem.empty()) return problem;
  }
  return {};
}

std::string WholeText(const Value& number, char verb) {
  const bool is_negative = number.is(Kind::kInt) && number.integer() < 0;
  uint64_t rest = is_negative ? 0 - number.unsigned_integer() : number.unsigned_integer();
  const uint64_t base = verb == 'b' ? 2 : verb == 'o' ? 8 : verb == 'd' ? 10 : 16;
  std::string text;
  do {
    text.insert(text.begin(), "0123456789abcdef"[rest % base]);
    rest /= base;
  } while (rest != 0);
  return is_negative ? "-" + text : text;
}

// "1,234.50", or "1.234500×10⁰³", which always has six digits.
std::string RealText(double number, Clause clause) {
  if (std::isnan(number)) return "NaN";
  const std::string sign = number < 0 ? "-" : "";
  if (std::isinf(number)) return sign + "∞";
  if (clause.verb == 'f') {
    std::string text = absl::StrFormat("%.*f", clause.precision, std::abs(number));
    for (size_t at = std::min(text.find('.'), text.size()); at > 3; at -= 3)
      text.insert(at - 3, 1, ',');
    return sign + text;
  }
  const std::string text = absl::StrFormat("%.6e", std::abs(number));
  const size_t mark = text.find('e');
  return StrCat(sign, text.substr(0, mark), "×10",
                absl::StrReplaceAll(text.substr(mark + 1), {{"+", ""},
                                                            {"-", "⁻"},
                                                            {"0", "⁰"},
                                                            {"1", "¹"},
                                                            {"2", "²"},
                                                            {"3", "³"},
                                                            {"4", "⁴"},
                                                            {"5", "⁵"},
                                                            {"6", "⁶"},
                                                            {"7", "⁷"},
                                                            {"8", "⁸"},
                                                            {"9", "⁹"}}));
}

std::optional<double> RealOf(const Value& value) {
  if (value.is(Kind::kDouble)) return value.real();
  if (value.text() == "NaN") return NAN;
  if (value.text() == "Infinity") return INFINITY;
  if (value.text() == "-Infinity") return -INFINITY;
  return std::nullopt;
}

// As Go's %q: also escapes what is not printable.
std::string QuoteAndEscape(std::string_view text) {
  static const RE2& printable = *new RE2(R"([\pL\pM\pN\pP\pS ]*)");
  const std::string quoted = QuoteString(text);
  std::string out;
  for (re2::StringPiece rest(quoted); !rest.empty();) {
    const char* const start = rest.data();
    RE2::Consume(&rest, printable);
    out.append(start, rest.data());
    if (rest.empty()) break;
    const std::string_view tail(rest.data(), rest.size());
    const size_t length = OffsetOfCodePoint(tail, 1);
    const uint32_t code = DecodeCodePoint(tail.substr(0, length));
    const int digits = code < 0x80 ? 2 : code < 0x10000 ? 4 : 8;
    absl::StrAppendFormat(&out, "\\%c%0*x",
                          digits == 2   ? 'x'
                          : digits == 4 ? 'u'
                                        : 'U',
                          digits, code);
    rest.remove_prefix(length);
  }
  return out;
}

Value ShowContainer(const Value& container, Budget& budget);

// Inside a list or map a value is written like a literal.
Value ShowItem(const Value& item, Budget& budget) {
  if (item.is(Kind::kList) || item.has_entries()) return ShowContainer(item, budget);
  if (item.is(Kind::kDouble) && std::isfinite(item.real()))
    return Value::String(absl::StrFormat("%.6f", item.real()));
  Value plain = ToStringValue(item);
  if (plain.is_error()) return plain;
  if (!budget.Step(4 * plain.text().size())) return Value::Error("out of budget");
  const std::string quoted = QuoteAndEscape(plain.text());
  if (item.is(Kind::kString) || item.is(Kind::kDouble)) return Value::String(quoted);
  if (item.is(Kind::kBytes)) return Value::String("b" + quoted);
  if (!item.is(Kind::kDuration) && !item.is(Kind::kTimestamp)) return plain;
  return Value::String(StrCat(ToString(*TypeOf(item.kind())), "(", quoted, ")"));
}

Value ShowContainer(const Value& container, Budget& budget) {
  const bool is_list = container.is(Kind::kList);
  std::vector<std::string> parts;
  Value last;
  container.ForEach([&](const Value& key, const Value& item) {
    last = ShowItem(item, budget);
    parts.push_back(is_list ? std::string(last.text())
                            : StrCat(ShowItem(key, budget).text(), ":", last.text()));
    return budget.Allocate(parts.back().size() + sizeof(std::string)) && !last.is_error();
  });
  if (last.is_error()) return last;
  if (!is_list) std::ranges::sort(parts);
  return Value::String(StrCat(is_list ? "[" : "{", Join(parts, ", "), is_list ? "]" : "}"));
}

Value ShowArgument(const Value& argument, Clause clause, Budget& budget) {
  if (argument.is_error()) return argument;
  if (std::string problem = ClauseProblem(clause.verb, argument.kind()); !problem.empty())
    return Value::Error(std::move(problem));
  if (clause.verb == 's')
    return argument.is(Kind::kList) || argument.has_entries() ? ShowContainer(argument, budget)
                                                              : ToStringValue(argument);
  if (clause.verb == 'f' || clause.verb == 'e') {
    const std::optional<double> number = RealOf(argument);
    if (!number) return Value::Error(ClauseProblem(clause.verb, Kind::kBytes));
    const std::string text = RealText(*number, clause);
    // Upstream takes the precision of %e for its width.
    const size_t width = clause.verb == 'e' ? static_cast<size_t>(clause.precision) : 0;
    return Value::String(std::string(width - std::min(width, CountCodePoints(text)), ' ') + text);
  }
  std::string text = argument.is_text() ? absl::BytesToHexString(std::string(argument.text()))
                                        : WholeText(argument, clause.verb);
  if (clause.verb == 'X') absl::AsciiStrToUpper(&text);
  return Value::String(std::move(text));
}

}  // namespace

Value FormatString(std::string_view format, const Value& arguments, Budget& budget) {
  std::string out;
  std::string problem = WalkFormat(format, arguments.size(), out, [&](Clause clause, size_t index) {
    const Value shown = ShowArgument(arguments.At(index), clause, budget);
    if (shown.is_error()) return std::string(shown.text());
    out += shown.text();
    return std::string(budget.Allocate(shown.text().size()) ? "" : "out of budget");
  });
  budget.Allocate(format.size());
  return problem.empty() ? Value::String(std::move(out)) : Value::Error(std::move(problem));
}

std::string CheckFormatString(std::string_view format, std::span<const Type* const> arguments) {
  std::string ignored;
  size_t used = 0;
  std::string problem =
      WalkFormat(format, arguments.size(), ignored, [&](Clause clause, size_t index) {
        ++used;
        const Kind kind = arguments[index]->kind;
        return ClauseProblem(clause.verb, kind == Kind::kObject ? Kind::kOpaque : kind);
      });
  if (!problem.empty() || used == arguments.size()) return problem;
  return StrCat("too many arguments supplied to string.format (expected ", used, ", got ",
                arguments.size(), ")");
}

std::string QuoteString(std::string_view text) {
  constexpr std::string_view kSpecial = "\a\b\f\n\r\t\v\\\"", kNames = "abfnrtv\\\"";
  std::string quoted = "\"";
  for (const char c : text) {
    const size_t special = kSpecial.find(c);
    if (special != std::string_view::npos) quoted += '\\';
    quoted += special == std::string_view::npos ? c : kNames[special];
  }
  return quoted + "\"";
}

}  // namespace pintle::model::cel

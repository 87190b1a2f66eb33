#include "server/kube/cel/functions.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/time/time.h"
#include "server/kube/openapi/json_write.h"

namespace pintle::server::kube {
namespace {

using Json = nlohmann::json;
using Type = CelValue::Type;

absl::Status NoOverload() { return NoCelOverload(); }

const std::string* TextOf(const CelValue& value) {
  return value.type == Type::kJson && value.json->is_string()
             ? value.json->get_ptr<const std::string*>()
             : nullptr;
}

// --- Comparison
// Nothing: they cannot be compared.
std::optional<int> Compare(const CelValue& a, const CelValue& b) {
  if (a.type != b.type || a.type == Type::kQuantity) return std::nullopt;
  const Json& left = *a;
  const Json& right = *b;
  const bool same = (left.is_number() && right.is_number()) ||
                    (left.is_string() && right.is_string()) ||
                    (left.is_boolean() && right.is_boolean());
  if (!same) return std::nullopt;
  return left < right ? -1 : right < left ? 1 : 0;
}

template <bool (*Holds)(int order)>
CelResult Ordered(CelArguments arguments) {
  const std::optional<int> order = Compare(arguments[0], arguments[1]);
  if (!order) return NoOverload();
  return CelValue::Of(Holds(*order));
}
bool IsLess(int order) { return order < 0; }
bool IsLessOrEqual(int order) { return order <= 0; }
bool IsGreater(int order) { return order > 0; }
bool IsGreaterOrEqual(int order) { return order >= 0; }

CelResult Equals(CelArguments arguments) {
  if (arguments[0].type != arguments[1].type) return CelValue::Of(false);
  if (arguments[0].type != Type::kQuantity) return CelValue::Of(*arguments[0] == *arguments[1]);
  const CelResult order = FindCelFunction("compareTo", 2)(arguments);
  return order.ok() ? CelValue::Of(**order == 0) : order;
}
CelResult Differs(CelArguments arguments) {
  const CelResult same = Equals(arguments);
  return same.ok() ? CelValue::Of(**same == false) : same;
}

CelResult IsIn(CelArguments arguments) {
  const Json& in = *arguments[1];
  if (in.is_object()) {
    const std::string* key = TextOf(arguments[0]);
    return CelValue::Of(key != nullptr && in.contains(*key));
  }
  if (!arguments[1].is_list()) return NoOverload();
  return CelValue::Of(std::find(in.begin(), in.end(), *arguments[0]) != in.end());
}

CelResult ItemAt(CelArguments arguments) {
  if (arguments[0].type == Type::kOptional) return FindCelFunction("[?]", 2)(arguments);
  const Json& whole = *arguments[0];
  if (const std::string* key = TextOf(arguments[1]); key != nullptr && whole.is_object()) {
    const auto found = whole.find(*key);
    if (found == whole.end()) return absl::InvalidArgumentError("no such key: " + *key);
    return CelValue{{arguments[0].json, &*found}, Type::kJson};
  }
  if (!whole.is_array() || !arguments[1].is_integer()) return NoOverload();
  const int64_t index = arguments[1].json->get<int64_t>();
  if (index < 0 || static_cast<size_t>(index) >= whole.size())
    return absl::InvalidArgumentError("index out of bounds: " + std::to_string(index));
  return CelValue{{arguments[0].json, &whole[static_cast<size_t>(index)]}, Type::kJson};
}

// --- Arithmetic
CelResult AddTimes(const CelValue& a, const CelValue& b, int64_t sign) {
  // A plain integer passes: a time that was an element of a list has lost its type.
  if (!a.json->is_number_integer() || !b.json->is_number_integer()) return NoOverload();
  if (sign < 0 && a.type == Type::kDuration && b.type == Type::kTimestamp) return NoOverload();
  const auto x = a.json->get<int64_t>(), y = b.json->get<int64_t>();
  int64_t sum = 0;
  if (sign < 0 ? __builtin_sub_overflow(x, y, &sum) : __builtin_add_overflow(x, y, &sum))
    return absl::InvalidArgumentError("return error for overflow");
  const bool both_moments = a.type == Type::kTimestamp && b.type == Type::kTimestamp;
  if (both_moments) return sign < 0 ? CelResult(CelValue::Of(sum, Type::kDuration)) : NoOverload();
  const bool is_moment = a.type == Type::kTimestamp || b.type == Type::kTimestamp;
  return CelValue::Of(sum, is_moment ? Type::kTimestamp : Type::kDuration);
}

template <typename Whole, typename Broken>
CelResult Calculate(CelArguments arguments, Whole whole, Broken broken) {
  if (!arguments[0].is_number() || !arguments[1].is_number()) return NoOverload();
  if (!arguments[0].is_integer() || !arguments[1].is_integer())
    return CelValue::Of(broken(arguments[0].json->get<double>(), arguments[1].json->get<double>()));
  int64_t result = 0;
  if (whole(arguments[0].json->get<int64_t>(), arguments[1].json->get<int64_t>(), &result))
    return absl::InvalidArgumentError("return error for overflow");
  return CelValue::Of(result);
}

CelResult Plus(CelArguments arguments) {
  if (arguments[0].type != Type::kJson || arguments[1].type != Type::kJson)
    return AddTimes(arguments[0], arguments[1], 1);
  const Json& a = *arguments[0];
  const Json& b = *arguments[1];
  if (a.is_string() && b.is_string())
    return CelValue::Of(a.get_ref<const std::string&>() + b.get_ref<const std::string&>());
  if (a.is_array() && b.is_array()) {
    Json joined = a;
    joined.insert(joined.end(), b.begin(), b.end());
    return CelValue::Of(std::move(joined));
  }
  return Calculate(
      arguments,
      [](int64_t x, int64_t y, int64_t* sum) { return __builtin_add_overflow(x, y, sum); },
      [](double x, double y) { return x + y; });
}

CelResult Minus(CelArguments arguments) {
  if (arguments[0].type != Type::kJson || arguments[1].type != Type::kJson)
    return AddTimes(arguments[0], arguments[1], -1);
  return Calculate(
      arguments,
      [](int64_t x, int64_t y, int64_t* out) { return __builtin_sub_overflow(x, y, out); },
      [](double x, double y) { return x - y; });
}

CelResult Times(CelArguments arguments) {
  return Calculate(
      arguments,
      [](int64_t x, int64_t y, int64_t* out) { return __builtin_mul_overflow(x, y, out); },
      [](double x, double y) { return x * y; });
}

bool IsZeroNumber(const CelValue& value) { return value.is_integer() && *value == 0; }

CelResult Divide(CelArguments arguments) {
  if (IsZeroNumber(arguments[1])) return absl::InvalidArgumentError("division by zero");
  return Calculate(
      arguments,
      [](int64_t x, int64_t y, int64_t* out) {
        if (y == -1) return __builtin_sub_overflow(int64_t{0}, x, out);
        *out = x / y;
        return false;
      },
      [](double x, double y) { return x / y; });
}

CelResult Modulo(CelArguments arguments) {
  if (!arguments[0].is_integer() || !arguments[1].is_integer()) return NoOverload();
  if (IsZeroNumber(arguments[1])) return absl::InvalidArgumentError("modulus by zero");
  const int64_t by = arguments[1].json->get<int64_t>();
  return CelValue::Of(by == -1 ? int64_t{0} : arguments[0].json->get<int64_t>() % by);
}

CelResult Negate(CelArguments arguments) {
  if (!arguments[0].is_number() && arguments[0].type != Type::kDuration) return NoOverload();
  const CelValue zero = CelValue::Of(0, arguments[0].type);
  const CelValue both[] = {zero, arguments[0]};
  return Minus(both);
}

CelResult Not(CelArguments arguments) {
  if (!arguments[0].json->is_boolean()) return NoOverload();
  return CelValue::Of(!arguments[0].json->get<bool>());
}

// --- Texts. Positions count characters; texts in definitions are ASCII nearly always.
int64_t CharactersIn(std::string_view text) {
  return std::count_if(text.begin(), text.end(),
                       [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; });
}

// The byte at which character `index` begins.
size_t ByteOf(std::string_view text, int64_t index) {
  size_t at = 0;
  for (; at < text.size(); ++at) {
    const bool begins = (static_cast<unsigned char>(text[at]) & 0xC0) != 0x80;
    if (begins && index-- == 0) return at;
  }
  return at;
}

CelResult Size(CelArguments arguments) {
  if (const std::string* text = TextOf(arguments[0])) return CelValue::Of(CharactersIn(*text));
  if (!arguments[0].is_collection()) return NoOverload();
  return CelValue::Of(static_cast<int64_t>(arguments[0].json->size()));
}

template <bool (*Holds)(std::string_view text, std::string_view part)>
CelResult TextTest(CelArguments arguments) {
  const std::string* text = TextOf(arguments[0]);
  const std::string* part = TextOf(arguments[1]);
  if (text == nullptr || part == nullptr) return NoOverload();
  return CelValue::Of(Holds(*text, *part));
}
bool HasPart(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}
bool BeginsWith(std::string_view text, std::string_view part) { return text.starts_with(part); }
bool EndsWithPart(std::string_view text, std::string_view part) { return text.ends_with(part); }

CelResult Matches(CelArguments arguments) {
  const std::string* text = TextOf(arguments[0]);
  const std::string* pattern = TextOf(arguments[1]);
  if (text == nullptr || pattern == nullptr) return NoOverload();
  const re2::RE2 expression(*pattern, re2::RE2::Quiet);
  if (!expression.ok()) return absl::InvalidArgumentError(expression.error());
  return CelValue::Of(re2::RE2::PartialMatch(*text, expression));
}

template <std::string (*Change)(std::string_view text)>
CelResult ChangedText(CelArguments arguments) {
  const std::string* text = TextOf(arguments[0]);
  return text == nullptr ? CelResult(NoOverload()) : CelValue::Of(Change(*text));
}
std::string LowerAscii(std::string_view text) { return absl::AsciiStrToLower(std::string(text)); }
std::string UpperAscii(std::string_view text) { return absl::AsciiStrToUpper(std::string(text)); }
std::string Trimmed(std::string_view text) {
  std::string copy(text);
  absl::StripAsciiWhitespace(&copy);
  return copy;
}

CelResult Replace(CelArguments arguments) {
  const std::string* text = TextOf(arguments[0]);
  const std::string* from = TextOf(arguments[1]);
  const std::string* to = TextOf(arguments[2]);
  if (text == nullptr || from == nullptr || to == nullptr || from->empty()) return NoOverload();
  std::string out;
  for (size_t at = 0;;) {
    const size_t found = text->find(*from, at);
    out.append(*text, at, found - at);
    if (found == std::string::npos) return CelValue::Of(std::move(out));
    out += *to;
    if (out.size() > kMaxCelStringBytes) return CelCostExceeded();
    at = found + from->size();
  }
}

CelResult SplitText(CelArguments arguments) {
  const std::string* text = TextOf(arguments[0]);
  const std::string* by = TextOf(arguments[1]);
  if (text == nullptr || by == nullptr || by->empty()) return NoOverload();
  Json parts = Json::array();
  for (size_t at = 0;;) {
    const size_t found = text->find(*by, at);
    parts.push_back(text->substr(at, found - at));
    if (found == std::string::npos) return CelValue::Of(std::move(parts));
    if (parts.size() == kMaxCelListItems) return CelCostExceeded();
    at = found + by->size();
  }
}

CelResult Substring(CelArguments arguments) {
  const std::string* text = TextOf(arguments[0]);
  if (text == nullptr || !arguments[1].is_integer() || !arguments.back().is_integer())
    return NoOverload();
  const int64_t size = CharactersIn(*text);
  const int64_t from = arguments[1].json->get<int64_t>();
  const int64_t to = arguments.size() > 2 ? arguments[2].json->get<int64_t>() : size;
  if (from < 0 || to < from || to > size)
    return absl::InvalidArgumentError("index out of range: " + std::to_string(from));
  const size_t begin = ByteOf(*text, from);
  return CelValue::Of(text->substr(begin, ByteOf(*text, to) - begin));
}

CelResult IndexOf(CelArguments arguments) {
  if (arguments[0].is_list()) {
    const Json& list = *arguments[0];
    const auto found = std::find(list.begin(), list.end(), *arguments[1]);
    return CelValue::Of(found == list.end() ? int64_t{-1} : int64_t{found - list.begin()});
  }
  const std::string* text = TextOf(arguments[0]);
  const std::string* part = TextOf(arguments[1]);
  if (text == nullptr || part == nullptr) return NoOverload();
  const size_t found = text->find(*part);
  return CelValue::Of(found == std::string::npos
                          ? int64_t{-1}
                          : CharactersIn(std::string_view(*text).substr(0, found)));
}

CelResult Join(CelArguments arguments) {
  if (!arguments[0].is_list()) return NoOverload();
  const std::string* between = arguments.size() > 1 ? TextOf(arguments[1]) : nullptr;
  if (arguments.size() > 1 && between == nullptr) return NoOverload();
  std::string out;
  bool first = true;
  for (const Json& each : *arguments[0]) {
    if (!each.is_string()) return NoOverload();
    if (!std::exchange(first, false) && between != nullptr) out += *between;
    out += each.get_ref<const std::string&>();
    if (out.size() > kMaxCelStringBytes) return CelCostExceeded();
  }
  return CelValue::Of(std::move(out));
}

// --- Lists
CelResult IsSorted(CelArguments arguments) {
  if (!arguments[0].is_list()) return NoOverload();
  return CelValue::Of(std::is_sorted(arguments[0].json->begin(), arguments[0].json->end()));
}

CelResult Sum(CelArguments arguments) {
  CelValue sum = CelValue::Of(0);
  if (!arguments[0].is_list()) return NoOverload();
  for (const Json& each : *arguments[0]) {
    const CelValue both[] = {sum, CelValue::Of(each)};
    CelResult next = Plus(both);
    if (!next.ok()) return next;
    sum = *std::move(next);
  }
  return sum;
}

template <bool kMost>
CelResult Extreme(CelArguments arguments) {
  const Json& list = *arguments[0];
  if (!arguments[0].is_list()) return NoOverload();
  if (list.empty())
    return absl::InvalidArgumentError(kMost ? "max called on empty list"
                                            : "min called on empty list");
  return CelValue::Of(kMost ? *std::max_element(list.begin(), list.end())
                            : *std::min_element(list.begin(), list.end()));
}

// --- Conversions
CelResult ToInt(CelArguments arguments) {
  const CelValue& value = arguments[0];
  if (value.is_time()) return CelValue::Of(value.json->get<int64_t>() / int64_t{1'000'000'000});
  if (value.is_integer()) return CelValue::Of(value.json->get<int64_t>());
  if (value.is_number()) return CelIntegerOf(value.json->get<double>());
  if (!value.is_string()) return NoOverload();
  int64_t number = 0;
  const std::string* text = TextOf(value);
  if (text == nullptr || !absl::SimpleAtoi(*text, &number))
    return absl::InvalidArgumentError("type conversion error");
  return CelValue::Of(number);
}

CelResult ToDouble(CelArguments arguments) {
  if (arguments[0].is_number()) return CelValue::Of(arguments[0].json->get<double>());
  double number = 0;
  const std::string* text = TextOf(arguments[0]);
  if (text == nullptr || !absl::SimpleAtod(*text, &number))
    return absl::InvalidArgumentError("type conversion error");
  return CelValue::Of(number);
}

CelResult ToText(CelArguments arguments) {
  const CelValue& value = arguments[0];
  if (value.is_string()) return value;
  if (value.json->is_structured() || value.type == Type::kQuantity) return NoOverload();
  if (value.type == Type::kJson) return CelValue::Of(Dump(*value.json));
  const absl::Duration span = absl::Nanoseconds(value.json->get<int64_t>());
  if (value.type == Type::kDuration) return CelValue::Of(Dump(absl::ToDoubleSeconds(span)) + "s");
  return CelValue::Of(
      absl::FormatTime(absl::RFC3339_full, absl::UnixEpoch() + span, absl::UTCTimeZone()));
}

CelResult ToDuration(CelArguments arguments) {
  if (arguments[0].type == Type::kDuration) return arguments[0];
  const std::string* text = TextOf(arguments[0]);
  absl::Duration span;
  if (text == nullptr || !absl::ParseDuration(*text, &span))
    return absl::InvalidArgumentError("invalid duration");
  return CelValue::Of(absl::ToInt64Nanoseconds(span), Type::kDuration);
}

CelResult ToTimestamp(CelArguments arguments) {
  if (arguments[0].type == Type::kTimestamp) return arguments[0];
  const std::string* text = TextOf(arguments[0]);
  absl::Time time;
  std::string error;
  if (text == nullptr || !absl::ParseTime(absl::RFC3339_full, *text, &time, &error))
    return absl::InvalidArgumentError("invalid timestamp");
  return CelValue::Of(absl::ToUnixNanos(time), Type::kTimestamp);
}

template <int64_t kNanoseconds>
CelResult DurationIn(CelArguments arguments) {
  if (arguments[0].type != Type::kDuration) return NoOverload();
  return CelValue::Of(arguments[0].json->get<int64_t>() / kNanoseconds);
}

CelResult Same(CelArguments arguments) { return arguments[0]; }

constexpr CelKnownFunction kFunctions[] = {
    {"==", 2, 2, Equals},
    {"!=", 2, 2, Differs},
    {"<", 2, 2, Ordered<IsLess>},
    {"<=", 2, 2, Ordered<IsLessOrEqual>},
    {">", 2, 2, Ordered<IsGreater>},
    {">=", 2, 2, Ordered<IsGreaterOrEqual>},
    {"in", 2, 2, IsIn},
    {"[]", 2, 2, ItemAt},
    {"+", 2, 2, Plus},
    {"-", 2, 2, Minus},
    {"-", 1, 1, Negate},
    {"*", 2, 2, Times},
    {"/", 2, 2, Divide},
    {"%", 2, 2, Modulo},
    {"!", 1, 1, Not},
    {"size", 1, 1, Size},
    {"contains", 2, 2, TextTest<HasPart>},
    {"startsWith", 2, 2, TextTest<BeginsWith>},
    {"endsWith", 2, 2, TextTest<EndsWithPart>},
    {"matches", 2, 2, Matches},
    {"lowerAscii", 1, 1, ChangedText<LowerAscii>},
    {"upperAscii", 1, 1, ChangedText<UpperAscii>},
    {"trim", 1, 1, ChangedText<Trimmed>},
    {"replace", 3, 3, Replace},
    {"split", 2, 2, SplitText},
    {"substring", 2, 3, Substring},
    {"indexOf", 2, 2, IndexOf},
    {"join", 1, 2, Join},
    {"isSorted", 1, 1, IsSorted},
    {"sum", 1, 1, Sum},
    {"min", 1, 1, Extreme<false>},
    {"max", 1, 1, Extreme<true>},
    {"int", 1, 1, ToInt},
    {"uint", 1, 1, ToInt},
    {"double", 1, 1, ToDouble},
    {"string", 1, 1, ToText},
    {"dyn", 1, 1, Same},
    {"duration", 1, 1, ToDuration},
    {"timestamp", 1, 1, ToTimestamp},
    {"getMilliseconds", 1, 1, DurationIn<1'000'000>},
    {"getSeconds", 1, 1, DurationIn<1'000'000'000>},
    {"getMinutes", 1, 1, DurationIn<60'000'000'000>},
    {"getHours", 1, 1, DurationIn<3'600'000'000'000>},
};

}  // namespace

std::span<const CelKnownFunction> CelCoreFunctions() { return kFunctions; }

CelResult CelIntegerOf(double number) {
  const bool fits = number >= -0x1p63 && number < 0x1p63;  // false for NaN
  if (!fits) return absl::InvalidArgumentError("integer overflow");
  return CelValue::Of(static_cast<int64_t>(number));
}

CelFunction FindCelFunction(std::string_view name, size_t arguments) {
  const std::span<const CelKnownFunction> all[] = {CelCoreFunctions(), CelQuantityFunctions(),
                                                   CelOptionalFunctions(), CelMoreTextFunctions()};
  for (const std::span<const CelKnownFunction>& functions : all) {
    for (const CelKnownFunction& known : functions) {
      if (known.name == name && arguments >= known.least && arguments <= known.most)
        return known.function;
    }
  }
  return nullptr;
}

}  // namespace pintle::server::kube

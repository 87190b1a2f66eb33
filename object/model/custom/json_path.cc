#include "object/model/custom/json_path.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "object/text.h"
#include "re2/re2.h"

namespace pintle::model {
namespace {

constexpr int kMostPathSteps = 256;
constexpr int64_t kMostVisitedValues = 100'000;

bool EndsPathName(char c) { return Contains(" \t\r\n.,[]$@{}", std::string_view(&c, 1)); }

bool StartsPathName(std::string_view text) {
  if (text.empty()) return false;
  const auto c = static_cast<unsigned char>(text[0]);
  return c == '_' || c >= 0x80 || absl::ascii_isalnum(c);
}

std::string_view TakePrefix(std::string_view& text, size_t size) {
  const std::string_view prefix = text.substr(0, size);
  text.remove_prefix(prefix.size());
  return prefix;
}

// The quote that closes the one at `open`, or npos.
size_t ClosingQuote(std::string_view text, size_t open) {
  for (size_t i = open + 1; i < text.size() && text[i] != '\n'; ++i) {
    if (text[i] == text[open] && text[i - 1] != '\\') return i;
  }
  return std::string_view::npos;
}

// nullopt: Go's templates cannot compare the two, or have no such operator.
std::optional<bool> CompareInFilter(const Json& left, std::string_view op, const Json& right) {
  const bool same_kind =
      left.type() == right.type() || (left.is_number_integer() && right.is_number_integer());
  if (!same_kind || left.is_structured() || left.is_null()) return std::nullopt;
  if (op == "==" || op == "!=") return (left == right) == (op == "==");
  if (left.is_boolean()) return std::nullopt;
  if (op == "<" || op == ">=") return (left < right) == (op == "<");
  if (op == ">" || op == "<=") return (right < left) == (op == ">");
  return std::nullopt;
}

}  // namespace

// Each function appends to `steps`, and returns false for a syntax error.
class JsonPath::Parser {
 public:
  // `text` is what stands between a template's outer braces. Only its first action counts.
  bool Template(std::string_view text, Steps& steps) {
    const std::string closed = StrCat(text, "}");
    std::string_view rest = closed;
    if (!Action(rest, steps)) return false;
    for (size_t open = rest.find('{'); open != std::string_view::npos; open = rest.find('{')) {
      rest.remove_prefix(open + 1);
      if (Steps unused; !Action(rest, unused)) return false;
    }
    return true;
  }

 private:
  // Consumes `text` up to and including the closing brace.
  bool Action(std::string_view& text, Steps& steps) {
    while (!text.starts_with('}')) {
      if (text.empty() || --budget_ < 0 || !OneStep(text, steps)) return false;
    }
    text.remove_prefix(1);
    return true;
  }

  bool OneStep(std::string_view& text, Steps& steps) {
    const char first = text[0];
    if (text.starts_with("[?(")) return Filter(text, steps);
    if (text.starts_with("..")) {
      if (!steps.empty() && steps.back().kind == Step::Kind::kDescend) return false;
      steps.push_back({.kind = Step::Kind::kDescend});
      text.remove_prefix(2);
      if (StartsPathName(text)) Member(text, steps);
      return true;
    }
    if (first == '.' || first == ' ' || first == '@' || first == '$') {
      text.remove_prefix(1);
      if (first == '.') Member(text, steps);
      return true;
    }
    if (first != '[') return Literal(text, steps);
    const size_t close = text.find_first_of("]\n");
    if (close == std::string_view::npos || text[close] != ']') return false;
    return Brackets(TakePrefix(text, close + 1).substr(1, close - 1), steps);
  }

  static void Member(std::string_view& text, Steps& steps) {
    size_t size = 0;
    while (size < text.size() && !EndsPathName(text[size])) size += text[size] == '\\' ? 2U : 1U;
    Step step{.name = std::string(TakePrefix(text, size))};
    if (step.name == "*") step.kind = Step::Kind::kAll;
    std::erase(step.name, '\\');
    steps.push_back(std::move(step));
  }

  static bool Literal(std::string_view& text, Steps& steps) {
    Step& step = steps.emplace_back(Step{.kind = Step::Kind::kLiteral});
    if (text[0] == '"' || text[0] == '\'') {
      const size_t close = ClosingQuote(text, 0);
      std::string unquoted;
      if (close == std::string_view::npos ||
          !absl::CUnescape(std::string(TakePrefix(text, close + 1).substr(1, close - 1)),
                           &unquoted))
        return false;
      step.literal = std::move(unquoted);
    } else if (Contains("+-0123456789", text.substr(0, 1))) {
      std::string_view digits = TakePrefix(text, text.find_first_not_of(".0123456789", 1));
      if (digits.starts_with('+')) digits.remove_prefix(1);
      int64_t integer = 0;
      double number = 0;
      if (!ParseNumber(digits, number)) return false;
      step.literal = ParseInteger(digits, integer) ? Json(integer) : Json(number);
    } else {
      if (!StartsPathName(text)) return false;
      const auto size =
          static_cast<size_t>(std::ranges::find_if(text, EndsPathName) - text.begin());
      const std::string_view word = TakePrefix(text, size);
      if (word != "true" && word != "false") step.kind = Step::Kind::kIdentifier;
      step.literal = word == "true";
    }
    return true;
  }

  // `*`, `0`, `1:3`, `::2`, `'name'`, or several of them with commas.
  bool Brackets(std::string_view inner, Steps& steps) {
    if (Contains(inner, ",")) {
      Step members{.kind = Step::Kind::kUnion};
      for (const std::string_view part : Split(inner, ',')) {
        if (!Template(StrCat("[", Trim(part), "]"), members.operands.emplace_back())) return false;
      }
      steps.push_back(std::move(members));
      return true;
    }
    if (inner.starts_with('\'') && inner.find('\'', 1) == inner.size() - 1)
      return Template(StrCat(".", inner.substr(1, inner.size() - 2)), steps);
    static const RE2& slice = *new RE2(R"((-?\d+)?(?:(:)(-?\d+)?(?::(-?\d+)?)?)?)");
    std::string begin, colon, end, stride;
    if (!RE2::FullMatch(inner == "*" ? ":" : std::string(inner), slice, &begin, &colon, &end,
                        &stride))
      return false;
    Step& step = steps.emplace_back(Step{.kind = Step::Kind::kSlice});
    if ((!begin.empty() && !ParseInteger(begin, step.begin)) ||
        (!end.empty() && !ParseInteger(end, step.end.emplace())) ||
        (!stride.empty() && !ParseInteger(stride, step.stride)))
      return false;
    step.begin = std::min<int64_t>(step.begin, INT32_MAX);
    step.stride = std::min<int64_t>(step.stride, INT32_MAX);
    if (colon.empty() && step.begin != -1) step.end = step.begin + 1;
    return true;
  }

  // Only the first quoted text can hide a parenthesis.
  bool Filter(std::string_view& text, Steps& steps) {
    text.remove_prefix(std::string_view("[?(").size());
    size_t close = text.find_first_of("\"')\n");
    if (close != std::string_view::npos && (text[close] == '"' || text[close] == '\''))
      close = text.find_first_of(")\n", ClosingQuote(text, close));
    if (close == std::string_view::npos || text.substr(close, 2) != ")]") return false;
    const std::string inner(TakePrefix(text, close + 2).substr(0, close));
    static const RE2& comparison = *new RE2("([^!<>=]+)([!<>=]+)(.+)");
    Step step{.kind = Step::Kind::kFilter, .operands = std::vector<Steps>(2)};
    std::string left = inner, right;
    RE2::FullMatch(inner, comparison, &left, &step.name, &right);
    if (!Template(left, step.operands[0]) || !Template(right, step.operands[1])) return false;
    steps.push_back(std::move(step));
    return true;
  }

  int budget_ = kMostPathSteps;
};

// Each function returns false if the path fails on this object.
class JsonPath::Evaluator {
 public:
  using Values = std::vector<const Json*>;

  bool Follow(const Steps& steps, Values& values) {
    for (const Step& step : steps) {
      if (step.kind == Step::Kind::kIdentifier) return false;
      Values next;
      if (step.kind == Step::Kind::kUnion && !Union(step, values, next)) return false;
      for (size_t i = 0; step.kind != Step::Kind::kUnion && i < values.size(); ++i) {
        const size_t before = next.size();
        if (!OneStep(step, *values[i], next) || !Charge(1 + next.size() - before)) return false;
      }
      values = std::move(next);
    }
    return true;
  }

 private:
  bool Charge(size_t values) { return (budget_ -= static_cast<int64_t>(values)) >= 0; }

  bool Union(const Step& step, const Values& values, Values& found) {
    for (const Steps& member : step.operands) {
      Values part = values;
      if (!Follow(member, part)) return false;
      found.insert(found.end(), part.begin(), part.end());
    }
    return true;
  }

  bool OneStep(const Step& step, const Json& value, Values& found) {
    if (step.kind == Step::Kind::kSlice) return value.is_null() || Slice(step, value, found);
    if (step.kind == Step::Kind::kFilter) return Filter(step, value, found);
    if (step.kind == Step::Kind::kLiteral) found.push_back(&step.literal);
    if (step.kind == Step::Kind::kDescend) Descend(value, found);
    if (step.kind == Step::Kind::kAll && value.is_structured()) {
      for (const Json& each : value) found.push_back(&each);
    }
    if (step.kind == Step::Kind::kField && value.is_object()) {
      if (const auto member = value.find(step.name); member != value.end())
        found.push_back(&*member);
    }
    return true;
  }

  static void Descend(const Json& value, Values& found) {
    if (!value.is_structured() || value.empty()) return;
    found.push_back(&value);
    for (const Json& each : value) Descend(each, found);
  }

  static bool Slice(const Step& step, const Json& list, Values& found) {
    if (!list.is_array()) return false;
    const auto size = static_cast<int64_t>(list.size());
    const auto place = [size](int64_t index) { return index < 0 ? size + index : index; };
    const int64_t begin = place(step.begin), end = place(step.end.value_or(size));
    if (begin == end) return true;
    if (begin < 0 || begin > end || end > size || step.stride <= 0) return false;
    for (int64_t i = begin; i < end; i += step.stride)
      found.push_back(&list[static_cast<size_t>(i)]);
    return true;
  }

  bool Filter(const Step& step, const Json& list, Values& found) {
    if (!list.is_array() || !Charge(list.size())) return false;
    for (const Json& item : list) {
      Values left = {&item}, right = {&item};
      const bool has_left = Follow(step.operands[0], left);
      if (step.name.empty()) {
        if (!left.empty()) found.push_back(&item);
        continue;
      }
      if (!has_left || left.size() > 1) return false;
      if (left.empty()) continue;
      if (!Follow(step.operands[1], right) || right.size() > 1) return false;
      if (right.empty()) continue;
      const std::optional<bool> passes = CompareInFilter(*left[0], step.name, *right[0]);
      if (!passes) return false;
      if (*passes) found.push_back(&item);
    }
    return true;
  }

  int64_t budget_ = kMostVisitedValues;
};

std::optional<JsonPath> JsonPath::Parse(std::string_view text) {
  JsonPath path;
  return Parser().Template(text, path.steps_) ? std::optional(std::move(path)) : std::nullopt;
}

std::optional<JsonPath> JsonPath::OfNames(std::string_view text) {
  if (!text.starts_with('.') || std::ranges::count(text, '.') > kMostPathSteps) return std::nullopt;
  JsonPath path;
  for (const std::string_view name : Split(text.substr(1), '.'))
    path.steps_.push_back({.name = std::string(name)});
  return path;
}

std::vector<const Json*> JsonPath::Find(const Json& object) const {
  std::vector<const Json*> found = {&object};
  if (!Evaluator().Follow(steps_, found)) found.clear();
  return found;
}

const Json& JsonPath::First(const Json& object) const {
  static const Json kNothing;
  const std::vector<const Json*> found = Find(object);
  return found.empty() ? kNothing : *found.front();
}

void JsonPath::Set(Json& object, Json value) const {
  Json* place = &object;
  for (const Step& step : steps_) {
    if (!place->is_object()) *place = Json::object();
    place = &(*place)[step.name];
  }
  *place = std::move(value);
}

}  // namespace pintle::model

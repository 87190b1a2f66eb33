#include "server/kube/custom/json_path.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_replace.h"
#include "object/text.h"
#include "server/kube/openapi/json_limits.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostSteps = 64;
constexpr size_t kMostFound = 1000;

// 'text' or "text" without its quotes; nullopt for anything else.
std::optional<std::string> Unquote(std::string_view text) {
  if (text.size() < 2 || (text[0] != '\'' && text[0] != '"') || text.back() != text[0])
    return std::nullopt;
  return std::string(text.substr(1, text.size() - 2));
}

// The closing bracket of the one at `text[0]`, quotes minded; npos: none.
size_t ClosingBracket(std::string_view text) {
  char quote = 0;
  for (size_t i = 1; i < text.size(); ++i) {
    if (quote != 0) {
      if (text[i] == quote) quote = 0;
    } else if (text[i] == '\'' || text[i] == '"') {
      quote = text[i];
    } else if (text[i] == ']') {
      return i;
    }
  }
  return std::string_view::npos;
}

// The member of that name; else a value that equals nothing.
const Json& Member(const Json& value, const std::string& name) {
  static const Json kNone(Json::value_t::discarded);
  if (!value.is_object()) return kNone;
  const auto found = value.find(name);
  return found == value.end() ? kNone : *found;
}

}  // namespace

// `@.type=="Ready"`, `@.port>80`, `@.name`.
std::optional<JsonPath::Step> JsonPath::ParseFilter(std::string_view inner) {
  if (!inner.starts_with('@')) return std::nullopt;
  Step step{.kind = Step::Kind::kFilter};
  const size_t at = std::min(inner.find_first_of("=!<>"), inner.size());
  const size_t end = std::min(inner.find_first_not_of("=!<>", at), inner.size());
  for (const std::string_view part : Split(Trim(inner.substr(1, at - 1)), '.')) {
    if (!part.empty()) step.filter_path.emplace_back(part);
  }
  step.comparison = inner.substr(at, end - at);
  if (step.comparison.empty()) return step;
  const std::string_view wanted = Trim(inner.substr(end));
  const std::optional<std::string> text = Unquote(wanted);
  step.wanted = text ? Json(*text) : ParseBoundedJson(wanted);
  return step.wanted.is_discarded() ? std::nullopt : std::optional(step);
}

// `?(…)`, `*`, `0`, `1:3`, `'a.b'`. Of a union such as `0,1` only the first counts: callers use the
// first match.
std::optional<JsonPath::Step> JsonPath::ParseBrackets(std::string_view inner) {
  if (inner.starts_with("?(") && inner.ends_with(')'))
    return ParseFilter(Trim(inner.substr(2, inner.size() - 3)));
  inner = Trim(inner.substr(0, inner.find(',')));
  if (inner == "*") return Step{.kind = Step::Kind::kAll};
  if (const std::optional<std::string> name = Unquote(inner))
    return Step{.name = absl::StrReplaceAll(*name, {{"\\.", "."}})};
  Step step{.kind = Step::Kind::kSlice};
  const size_t colon = inner.find(':');
  const std::string_view first = inner.substr(0, colon);
  if (!first.empty() && !ParseInteger(first, step.begin)) return std::nullopt;
  step.begin = std::min<int64_t>(step.begin, INT32_MAX);
  if (colon == std::string_view::npos) {
    if (step.begin != -1) step.end = step.begin + 1;
    return step;
  }
  const std::string_view second = inner.substr(colon + 1, inner.find(':', colon + 1) - colon - 1);
  if (!second.empty() && !ParseInteger(second, step.end.emplace())) return std::nullopt;
  return step;
}

std::optional<JsonPath> JsonPath::Parse(std::string_view text) {
  text = Trim(text);
  if (text.starts_with('{') && text.ends_with('}')) text = text.substr(1, text.size() - 2);
  if (text.starts_with('$')) text.remove_prefix(1);
  JsonPath path;
  while (!text.empty()) {
    if (path.steps_.size() == kMostSteps) return std::nullopt;
    if (text[0] == '[') {
      const size_t end = ClosingBracket(text);
      if (end == std::string_view::npos) return std::nullopt;
      std::optional<Step> step = ParseBrackets(Trim(text.substr(1, end - 1)));
      if (!step) return std::nullopt;
      path.steps_.push_back(*std::move(step));
      text.remove_prefix(end + 1);
      continue;
    }
    if (text[0] != '.') return std::nullopt;
    text.remove_prefix(1);
    if (text.starts_with('.')) {
      path.steps_.push_back({.kind = Step::Kind::kDescend});
      continue;
    }
    Step step;
    size_t i = 0;
    for (; i < text.size() && text[i] != '.' && text[i] != '['; ++i) {
      if (text[i] == '\\' && i + 1 < text.size()) ++i;  // "a\.b" is one name
      step.name += text[i];
    }
    text.remove_prefix(i);
    if (step.name.empty()) return text.empty() ? std::optional(path) : std::nullopt;
    if (step.name == "*") step.kind = Step::Kind::kAll;
    path.steps_.push_back(std::move(step));
  }
  return path;
}

bool JsonPath::Step::Accepts(const Json& item) const {
  const Json* value = &item;
  for (const std::string& part : filter_path) value = &Member(*value, part);
  if (value->is_discarded()) return false;
  if (comparison.empty()) return true;
  if (*value == wanted) return comparison == "==" || comparison == "<=" || comparison == ">=";
  if (comparison == "!=") return true;
  const bool is_ordered =
      value->is_number() ? wanted.is_number() : value->is_string() && wanted.is_string();
  return is_ordered && comparison[0] == (*value < wanted ? '<' : '>');
}

void JsonPath::Follow(const Step& step, const Json& value, std::vector<const Json*>& found) {
  if (!value.is_structured() || found.size() >= kMostFound) return;
  if (step.kind == Step::Kind::kField) {
    if (const Json& field = Member(value, step.name); !field.is_discarded())
      found.push_back(&field);
  } else if (step.kind == Step::Kind::kSlice) {
    const auto size = static_cast<int64_t>(value.is_array() ? value.size() : 0);
    const auto place = [size](int64_t index) { return index < 0 ? size + index : index; };
    const int64_t end = std::min(size, place(step.end.value_or(size)));
    for (int64_t i = place(step.begin); i >= 0 && i < end; ++i)
      found.push_back(&value[static_cast<size_t>(i)]);
  } else if (step.kind == Step::Kind::kDescend) {
    found.push_back(&value);
    for (const Json& part : value) Follow(step, part, found);
  } else {
    for (const Json& item : value) {
      if (step.Accepts(item)) found.push_back(&item);
    }
  }
}

std::vector<const Json*> JsonPath::Find(const Json& object) const {
  std::vector<const Json*> found = {&object};
  for (const Step& step : steps_) {
    std::vector<const Json*> next;
    for (const Json* value : found) {
      if (next.size() < kMostFound) Follow(step, *value, next);
    }
    found = std::move(next);
  }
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

}  // namespace pintle::server::kube

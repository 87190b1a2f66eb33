#include "server/kube/custom/json_path.h"

#include <algorithm>
#include <utility>

#include "server/kube/meta/text.h"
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

// `@.type=="Ready"`, `*`, `0`, `'a.b'`.
std::optional<JsonPath::Step> JsonPath::ParseBrackets(std::string_view inner) {
  Step step;
  if (inner == "*") {
    step.kind = Step::Kind::kAll;
    return step;
  }
  if (std::optional<std::string> name = Unquote(inner)) {
    step.name = *std::move(name);
    return step;
  }
  if (ParseInteger(inner, step.index)) {
    step.kind = Step::Kind::kIndex;
    return step;
  }
  if (!inner.starts_with("?(") || !inner.ends_with(')')) return std::nullopt;
  inner = Trim(inner.substr(2, inner.size() - 3));
  const size_t equals = inner.find("==");
  const size_t at = equals != std::string_view::npos ? equals : inner.find("!=");
  if (at == std::string_view::npos || !inner.starts_with("@.")) return std::nullopt;
  step.kind = Step::Kind::kFilter;
  step.equal = equals != std::string_view::npos;
  for (std::string_view part : Split(Trim(inner.substr(2, at - 2)), '.'))
    step.filter_path.emplace_back(part);
  const std::string_view wanted = Trim(inner.substr(at + 2));
  if (std::optional<std::string> text = Unquote(wanted)) {
    step.wanted = *std::move(text);
  } else {
    step.wanted = ParseBoundedJson(wanted);
    if (step.wanted.is_discarded()) return std::nullopt;
  }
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

void JsonPath::Follow(const Step& step, const Json& value, std::vector<const Json*>& found) {
  switch (step.kind) {
    case Step::Kind::kField:
      if (const Json& field = Member(value, step.name); !field.is_discarded())
        found.push_back(&field);
      return;
    case Step::Kind::kIndex: {
      const int64_t size = static_cast<int64_t>(value.size());
      const int64_t index = step.index < 0 ? size + step.index : step.index;
      if (value.is_array() && index >= 0 && index < size)
        found.push_back(&value[static_cast<size_t>(index)]);
      return;
    }
    case Step::Kind::kAll:
    case Step::Kind::kFilter:
      break;
  }
  if (!value.is_structured()) return;
  for (const Json& item : value) {
    const Json* compared = &item;
    for (const std::string& part : step.filter_path) compared = &Member(*compared, part);
    if (step.kind == Step::Kind::kAll || (*compared == step.wanted) == step.equal)
      found.push_back(&item);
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

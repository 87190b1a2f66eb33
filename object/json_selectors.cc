#include "object/json_selectors.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string_view>

#include "object/dotted_path.h"
#include "object/path.h"
#include "object/text.h"

namespace pintle::inline object {
namespace {

bool ExpressionMatches(const Json& expression, const Json& labels) {
  const std::string_view op = Str(expression, "operator");
  const Json& value = At(labels, {Str(expression, "key")});
  const Json& values = At(expression, "values");
  const bool listed = std::find(values.begin(), values.end(), value) != values.end();
  if (op == "In") return !value.is_null() && listed;
  if (op == "NotIn") return value.is_null() || !listed;
  if (op == "Exists") return !value.is_null();
  return op == "DoesNotExist" && value.is_null();
}

}  // namespace

bool MatchesRequirement(const Json& requirement, const Json& labels) {
  const std::string_view op = Str(requirement, "operator");
  if (op != "Gt" && op != "Lt") return ExpressionMatches(requirement, labels);
  const Json& value = At(labels, {Str(requirement, "key")});
  const Json& values = Array(requirement, "values");
  int64_t have = 0;
  int64_t want = 0;
  if (values.size() != 1 || !ParseInteger(Str(value, ""), have) ||
      !ParseInteger(Str(values[0], ""), want)) {
    return false;
  }
  return op == "Gt" ? have > want : have < want;
}

bool MatchesMap(const Json& wanted, const Json& labels) {
  if (!wanted.is_object()) return true;
  for (const auto& [key, value] : wanted.get_ref<const Json::object_t&>()) {
    if (At(labels, {std::string_view(key)}) != value) return false;
  }
  return true;
}

bool SelectorMatches(const Json& selector, const Json& labels) {
  if (!MatchesMap(At(selector, "matchLabels"), labels)) return false;
  for (const Json& expression : At(selector, "matchExpressions")) {
    if (!ExpressionMatches(expression, labels)) return false;
  }
  return true;
}

bool MatchesLabelSelector(const Json& selector, const Json& labels) {
  return selector.is_object() && SelectorMatches(selector, labels);
}

bool IsEmptySelector(const Json& selector) {
  return At(selector, "matchLabels").empty() && At(selector, "matchExpressions").empty();
}

}  // namespace pintle::inline object

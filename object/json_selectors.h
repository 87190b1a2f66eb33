// The label selectors and node selectors in objects, as Kubernetes evaluates them. `labels` may be
// null. The templates also take the API server's document type. Pure; any thread.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "object/json.h"

namespace pintle::inline object {

// Null if there is none. The name may contain dots.
template <typename AnyJson>
const AnyJson& MemberOf(const AnyJson& object, std::string_view name) {
  static const AnyJson& null = *new AnyJson();
  const auto found = object.find(name);
  return found == object.end() ? null : *found;
}

// A plain map (Service.spec.selector, nodeSelector): every pair must be there.
template <typename AnyJson>
bool MatchesMap(const AnyJson& wanted, const AnyJson& labels) {
  if (!wanted.is_object()) return true;
  return std::ranges::all_of(
      wanted.template get_ref<const typename AnyJson::object_t&>(),
      [&](const auto& pair) { return MemberOf(labels, pair.first) == pair.second; });
}

// One of matchExpressions. An operator that is not known matches nothing.
template <typename AnyJson>
bool MatchesExpression(const AnyJson& expression, const AnyJson& labels) {
  const auto text_of = [&](std::string_view name) {
    const auto* text = MemberOf(expression, name).template get_ptr<const std::string*>();
    return text == nullptr ? std::string_view() : std::string_view(*text);
  };
  const std::string_view op = text_of("operator");
  const AnyJson& value = MemberOf(labels, text_of("key"));
  const AnyJson& values = MemberOf(expression, "values");
  const bool listed = std::find(values.begin(), values.end(), value) != values.end();
  if (op == "In") return !value.is_null() && listed;
  if (op == "NotIn") return value.is_null() || !listed;
  if (op == "Exists") return !value.is_null();
  return op == "DoesNotExist" && value.is_null();
}

// A LabelSelector {matchLabels, matchExpressions} against a map of labels. An empty or null
// selector matches everything, as in webhook configurations.
template <typename AnyJson>
bool SelectorMatches(const AnyJson& selector, const AnyJson& labels) {
  const AnyJson& expressions = MemberOf(selector, "matchExpressions");
  return MatchesMap(MemberOf(selector, "matchLabels"), labels) &&
         std::all_of(expressions.begin(), expressions.end(),
                     [&](const AnyJson& each) { return MatchesExpression(each, labels); });
}

template <typename AnyJson>
bool IsEmptySelector(const AnyJson& selector) {
  return MemberOf(selector, "matchLabels").empty() &&
         MemberOf(selector, "matchExpressions").empty();
}

// As SelectorMatches, but a null selector matches nothing.
bool MatchesLabelSelector(const Json& selector, const Json& labels);

// A NodeSelectorRequirement {key, operator, values} with In, NotIn, Exists, DoesNotExist, Gt and
// Lt.
bool MatchesRequirement(const Json& requirement, const Json& labels);

}  // namespace pintle::inline object

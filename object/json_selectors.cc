#include "object/json_selectors.h"

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string_view>

#include "object/dotted_path.h"
#include "object/text.h"

namespace pintle::inline object {

bool MatchesRequirement(const Json& requirement, const Json& labels) {
  const std::string_view op = Str(requirement, "operator");
  if (op != "Gt" && op != "Lt") return MatchesExpression(requirement, labels);
  const Json& value = MemberOf(labels, Str(requirement, "key"));
  const Json& values = Array(requirement, "values");
  int64_t have = 0;
  int64_t want = 0;
  if (values.size() != 1 || !ParseInteger(Str(value, ""), have) ||
      !ParseInteger(Str(values[0], ""), want)) {
    return false;
  }
  return op == "Gt" ? have > want : have < want;
}

bool MatchesLabelSelector(const Json& selector, const Json& labels) {
  return selector.is_object() && SelectorMatches(selector, labels);
}

}  // namespace pintle::inline object

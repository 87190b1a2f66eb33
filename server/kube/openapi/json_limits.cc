#include "server/kube/openapi/json_limits.h"

#include <algorithm>
#include <string>

#include "base/bounded_json.h"
#include "server/kube/openapi/json_repair.h"

namespace pintle::server::kube {

JsonSize MeasureJson(const nlohmann::json& value, int max_depth) {
  JsonSize size;
  if (value.is_string()) size.bytes += value.get_ref<const std::string&>().size();
  if (!value.is_structured()) return size;
  for (auto member = value.begin(); max_depth > 0 && member != value.end(); ++member) {
    const JsonSize inner = MeasureJson(*member, max_depth - 1);
    size.bytes += inner.bytes + (value.is_object() ? member.key().size() + 3 : 1);
    size.depth = std::max(size.depth, inner.depth);
  }
  ++size.depth;
  return size;
}

nlohmann::json ParseBoundedJson(std::string_view text) {
  constexpr int kMaxDepth = kMaxJsonDepth + 10;  // an object inside a review
  nlohmann::json parsed = base::ParseJson(text, kMaxDepth);
  if (!parsed.is_discarded()) return parsed;
  const std::optional<std::string> repaired = ReplaceInvalidCharacters(text);
  return repaired ? base::ParseJson(*repaired, kMaxDepth) : parsed;
}

}  // namespace pintle::server::kube

#include "object/model/document/json_limits.h"

#include <algorithm>
#include <string>

#include "base/bounded_json.h"
#include "object/model/document/json.h"
#include "object/model/document/json_repair.h"

namespace pintle::model {

JsonSize MeasureJson(const Json& value, int max_depth) {
  JsonSize size;
  if (value.is_string()) size.bytes += value.get_ref<const std::string&>().size();
  if (!value.is_structured()) return size;
  if (const std::optional<FrozenValue> frozen = FrozenOf(value))
    return {frozen->text().size(), frozen->depth()};
  const auto add = [&](const Json& part, size_t overhead) {
    const JsonSize inner = MeasureJson(part, max_depth - 1);
    size.bytes += inner.bytes + overhead;
    size.depth = std::max(size.depth, inner.depth);
  };
  if (max_depth > 0 && value.is_object()) {
    for (const auto& [name, member] : value.get_ref<const Json::object_t&>())
      add(member, name.size() + 3);
  } else if (max_depth > 0) {
    for (const Json& item : value.get_ref<const Json::array_t&>()) add(item, 1);
  }
  ++size.depth;
  return size;
}

Json ParseJsonText(std::string_view text, int max_depth) {
  if (base::JsonIsDeeperThan(text, max_depth)) return Json::value_t::discarded;
  return Json::parse(text, nullptr, /*allow_exceptions=*/false);
}

Json ParseBoundedJson(std::string_view text) {
  constexpr int kMaxDepth = kMaxJsonDepth + 10;  // an object inside a review
  Json parsed = ParseJsonText(text, kMaxDepth);
  if (!parsed.is_discarded()) return parsed;
  const std::optional<std::string> repaired = ReplaceInvalidCharacters(text);
  return repaired ? ParseJsonText(*repaired, kMaxDepth) : parsed;
}

}  // namespace pintle::model

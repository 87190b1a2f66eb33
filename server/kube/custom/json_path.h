// JsonPath: the small language of printer columns, selectable fields and /scale: `.spec.replicas`,
// `.status.conditions[?(@.type=="Ready")].status`, `.spec.ports[*].port`, `.metadata.labels.a\.b`,
// `.data['a.b']`, `.items[1:]`, `..name`. Immutable; any thread. Source: kubectl's JSONPath.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/kube/resources/resource.h"

namespace pintle::server::kube {

class JsonPath {
 public:
  // nullopt: not of this language.
  static std::optional<JsonPath> Parse(std::string_view text);

  // All values that it leads to, in order.
  std::vector<const Json*> Find(const Json& object) const;
  // The first, or null.
  const Json& First(const Json& object) const;
  // Sets the value at a path of plain names; makes what is missing on the way.
  void Set(Json& object, Json value) const;

 private:
  struct Step {
    enum class Kind { kField, kSlice, kAll, kDescend, kFilter };
    Kind kind = Kind::kField;
    std::string name;                      // kField
    int64_t begin = 0;                     // kSlice; negative: from the end
    std::optional<int64_t> end;            // kSlice; none: to the end
    std::vector<std::string> filter_path;  // kFilter: the field that is compared
    std::string comparison;                // kFilter: "==", "<", …; empty: the field exists
    Json wanted;                           // kFilter

    bool Accepts(const Json& item) const;
  };

  static std::optional<Step> ParseFilter(std::string_view inner);
  static std::optional<Step> ParseBrackets(std::string_view inner);
  static void Follow(const Step& step, const Json& value, std::vector<const Json*>& found);

  std::vector<Step> steps_;
};

}  // namespace pintle::server::kube

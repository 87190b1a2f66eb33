// JsonPath: the small language of printer columns and selectable fields: `.spec.replicas`,
// `.status.conditions[?(@.type=="Ready")].status`, `.spec.ports[*].port`, `.metadata.labels.a\.b`,
// `.items[1:]`, `..name`. Immutable; any thread. Source: client-go's JSONPath, whose template is
// this text in braces. Limits: 256 steps in a path, and 100,000 values visited in an object.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/kinds/resource.h"

namespace pintle::model {

class JsonPath {
 public:
  // nullopt: not of this language.
  static std::optional<JsonPath> Parse(std::string_view text);
  // A path of /scale, where each dot begins a name and no other character has a meaning.
  // nullopt: it has no name, or too many.
  static std::optional<JsonPath> OfNames(std::string_view text);

  // All values that it leads to, in order. None if a step fails, as an index beyond a list does.
  // They are parts of `object`, or literals of this path.
  std::vector<const Json*> Find(const Json& object) const;
  // The first, or null.
  const Json& First(const Json& object) const;
  // Sets the value at a path from OfNames; makes what is missing on the way.
  void Set(Json& object, Json value) const;

 private:
  class Parser;
  class Evaluator;

  struct Step {
    enum class Kind { kField, kSlice, kAll, kDescend, kFilter, kUnion, kLiteral, kIdentifier };
    Kind kind = Kind::kField;
    std::string name{};            // kField; of kFilter, the operator, or empty for "exists"
    int64_t begin = 0;             // kSlice; negative: from the end
    std::optional<int64_t> end{};  // kSlice; none: to the end
    int64_t stride = 1;            // kSlice
    std::vector<std::vector<Step>> operands{};  // the sides of kFilter, or the members of kUnion
    Json literal{};
  };
  using Steps = std::vector<Step>;

  Steps steps_;
};

}  // namespace pintle::model

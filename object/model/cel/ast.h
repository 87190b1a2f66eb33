// Node: the syntax tree of an expression. The parser builds it and the checker annotates it; from
// then on it is immutable and any thread may read it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "object/model/cel/type.h"
#include "object/model/cel/value.h"

namespace re2 {
class RE2;
}

namespace pintle::model::cel {

struct Message;
struct Overload;

enum class Op : uint8_t {
  kLiteral,
  kIdentifier,
  kSelect,          // children[0].name
  kOptionalSelect,  // children[0].?name
  kHas,             // has(children[0].name)
  kCall,            // also operators. The receiver of a method is children[0]
  kAnd,
  kOr,
  kConditional,
  kList,
  kMap,      // key, value, key, value, ...
  kMessage,  // name{names[0]: children[0], ...}
  kMacro,    // children[0].name(names..., children[1]...)
};

enum class Macro : uint8_t {
  kAll,
  kExists,
  kExistsOne,
  kFilter,
  kTransformList,  // also map()
  kTransformMap,
  kTransformMapEntry,
  kSortBy,
  kOptMap,
  kOptFlatMap,
};

struct Node {
  Op op = Op::kLiteral;
  Macro macro = Macro::kAll;
  bool is_method = false;
  bool is_optional = false;  // written with "?" in a list, map or message
  uint32_t offset = 0;       // in the text, for error messages
  uint32_t depth = 1;
  std::string name{};
  std::vector<std::string> names{};
  std::vector<Node> children{};
  std::optional<Value> constant{};  // of a literal, and of what the checker could compute

  // From the checker.
  TypePtr type{};
  size_t slot = 0;  // of a variable, or of a macro's first one
  std::vector<const Overload*> overloads{};
  std::shared_ptr<const re2::RE2> pattern{};  // a constant regular expression
  const Message* message = nullptr;

  // Of a macro: the condition that comes before the transformation; null: none.
  const Node* filter() const { return children.size() == 3 ? &children[1] : nullptr; }
};

// Why an expression does not compile.
struct CompileError {
  uint32_t offset = 0;
  std::string message;
};

}  // namespace pintle::model::cel

// Type: the static type of an expression, and how a JSON value with a schema is read.
// Immutable once it is shared; any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace pintle::model::cel {

// Of types and of values.
enum class Kind : uint8_t {
  kNull,
  kBool,
  kInt,
  kUint,
  kDouble,
  kString,
  kBytes,
  kDuration,
  kTimestamp,
  kList,
  kMap,
  kObject,
  kOptional,
  kOpaque,  // a library's own, such as a quantity
  kType,
  kDyn,       // types only
  kVariable,  // types only: not inferred yet
  kError,     // values only
};

struct Type;
using TypePtr = std::shared_ptr<const Type>;

struct Type {
  Kind kind = Kind::kDyn;
  std::vector<TypePtr> parameters{};  // the element; or key and value
  std::string name{};                 // of an object or an opaque type
  size_t variable = 0;                // kVariable: which one
  bool nullable = false;              // a protobuf wrapper of a scalar

  // Objects. Two object types are the same only if they are one instance, or open.
  std::map<std::string, TypePtr, std::less<>> fields{};  // by their names in JSON
  bool is_open = false;                                  // has every field, as dyn

  // From a schema. These do not tell types apart.
  uint64_t max_size = 0;                 // elements or bytes, for cost estimates
  bool is_unordered = false;             // a list of type set or map
  std::vector<std::string> list_keys{};  // of a list of type map

  const Type& element() const { return *parameters.back(); }
  // `identifier` is escaped: "x__dash__y", "__namespace__". Null: there is none.
  const TypePtr* FindField(std::string_view identifier) const;
};

const TypePtr& TypeOf(Kind kind);  // one without parameters
TypePtr ListOf(TypePtr element);
TypePtr MapOf(TypePtr key, TypePtr value);
TypePtr OptionalOf(TypePtr value);
TypePtr ObjectOf(std::string name, std::map<std::string, TypePtr, std::less<>> fields);
TypePtr OpaqueNamed(std::string_view name);

bool SameType(const Type& a, const Type& b);
std::string ToString(const Type& type);  // "list(string)"
std::string_view KindName(Kind kind);    // as type() names it

// The JSON name that an identifier stands for. Nothing: it is not escaped correctly.
std::optional<std::string> UnescapeField(std::string_view identifier);
bool IsReservedWord(std::string_view word);

}  // namespace pintle::model::cel

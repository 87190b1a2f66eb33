// Overload: one signature of a function, with its implementation and its cost. Each file of this
// directory is a table of them. Immutable; any thread.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "object/model/cel/budget.h"
#include "object/model/cel/value.h"

namespace re2 {
class RE2;
}

namespace pintle::model::cel {

// The arguments of a call, the receiver first. None is an error, and each is of the kind that the
// signature names; the elements of a list may be of any.
struct Call {
  std::span<const Value> arguments;
  Budget& budget;
  const re2::RE2* pattern;  // the second argument, if it is a constant regular expression

  const Value& operator[](size_t index) const { return arguments[index]; }
  size_t size() const { return arguments.size(); }
  // The text of an argument that is about to be read from end to end.
  std::string_view Scan(size_t index) const;
  // Results that are charged to the budget.
  Value NewString(std::string text) const;
  Value NewList(Value::List items) const;
};

// --- Cost, in kube-apiserver's units. One formula serves for estimates and for real calls.

inline constexpr uint64_t kListCost = 10, kMapCost = 30, kMessageCost = 40;

struct Size {
  uint64_t min = 0, max = std::numeric_limits<uint64_t>::max();
};

// What is known of an argument.
struct Extent {
  Size size;
  uint64_t item_size = 0;            // the longest string in a list
  uint64_t item_cost = 1;            // of comparing one item of a list
  std::optional<int64_t> literal{};  // a constant int
};
using Extents = std::span<const Extent>;

struct Estimate {
  uint64_t cost = 0;
  std::optional<Size> size{};  // of the result
};

uint64_t SaturatingAdd(uint64_t a, uint64_t b);
uint64_t SaturatingMultiply(uint64_t a, uint64_t b);
uint64_t ScanCost(uint64_t characters);
Estimate ScansFirst(Extents arguments);
Estimate RewritesFirst(Extents arguments);  // the result is at most as long

// --- Tables

enum class Availability : uint8_t {
  kAlways,
  kStored,   // Environment::is_stored
  kPatches,  // Environment::has_patch_types
};

struct Declaration {
  std::string_view name;
  // "(string, int) list<string>", or "string.(int) string" for a method. A and B are type
  // variables, and T stands for each of `types` in turn.
  std::string_view signature;
  Value (*function)(const Call& call);
  Estimate (*cost)(Extents arguments) = nullptr;  // null: 1
  std::string_view types{};                       // "int uint double"
  Availability availability = Availability::kAlways;
};
using Library = std::vector<Declaration>;

inline constexpr std::string_view kOrderedTypes =
    "bool int uint double string bytes duration timestamp";

Library AuthorizerLibrary();
Library ConversionLibrary();
Library ListLibrary();
Library NamedFormatLibrary();
Library NetworkLibrary();
Library OperatorLibrary();
Library OptionalLibrary();
Library QuantityLibrary();
Library RegexLibrary();
Library SemverLibrary();
Library StringLibrary();
Library TimeLibrary();
Library UrlLibrary();

struct Overload : Declaration {
  bool is_method = false;
  std::vector<TypePtr> parameters{};
  TypePtr result{};
  size_t type_variables = 0;

  bool Accepts(std::span<const Value> arguments) const;
  uint64_t ActualCost(std::span<const Value> arguments) const;
};

std::span<const Overload> FindOverloads(std::string_view function);

}  // namespace pintle::model::cel

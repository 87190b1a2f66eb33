// Arithmetic, comparison, indexing, `in` and size().
#include <algorithm>
#include <cmath>
#include <compare>

#include "object/model/cel/comparison.h"
#include "object/model/cel/library/overload.h"
#include "object/model/cel/utf8.h"
#include "object/model/cel/value_text.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

template <char Operator, typename Integer>
const char* Calculate(Integer a, Integer b, Integer& result) {
  constexpr bool kSigned = std::is_signed_v<Integer>;
  bool overflows = false;
  if constexpr (Operator == '+') {
    overflows = __builtin_add_overflow(a, b, &result);
  } else if constexpr (Operator == '-') {
    overflows = __builtin_sub_overflow(a, b, &result);
  } else if constexpr (Operator == '*') {
    overflows = __builtin_mul_overflow(a, b, &result);
  } else {
    if (b == 0) return Operator == '/' ? "division by zero" : "modulus by zero";
    overflows =
        kSigned && a == std::numeric_limits<Integer>::min() && b == static_cast<Integer>(-1);
    if (!overflows) result = Operator == '/' ? a / b : a % b;
  }
  if (!overflows) return nullptr;
  return kSigned ? "integer overflow" : "unsigned integer overflow";
}

// Of two numbers, or two durations, of one kind.
template <char Operator>
Value Arithmetic(const Call& call) {
  const Value &left = call[0], &right = call[1];
  if (left.is(Kind::kDouble)) {
    const double a = left.real(), b = right.real();
    return Value::Double(Operator == '+'   ? a + b
                         : Operator == '-' ? a - b
                         : Operator == '*' ? a * b
                                           : a / b);
  }
  if (left.is(Kind::kUint)) {
    uint64_t result = 0;
    const char* error =
        Calculate<Operator>(left.unsigned_integer(), right.unsigned_integer(), result);
    return error != nullptr ? Value::Error(error) : Value::Uint(result);
  }
  int64_t result = 0;
  if (const char* error = Calculate<Operator>(left.integer(), right.integer(), result))
    return Value::Error(error);
  return left.is(Kind::kInt) ? Value::Int(result) : Value::Duration(result);
}

Value Negate(const Call& call) {
  if (call[0].is(Kind::kDouble)) return Value::Double(-call[0].real());
  int64_t result = 0;
  const char* error = Calculate<'-'>(int64_t{0}, call[0].integer(), result);
  return error != nullptr ? Value::Error(error) : Value::Int(result);
}

Value JoinTexts(const Call& call) {
  if (!call.budget.Allocate(call[0].text().size() + call[1].text().size())) return {};
  std::string text = StrCat(call[0].text(), call[1].text());
  return call[0].is(Kind::kBytes) ? Value::Bytes(std::move(text)) : Value::String(std::move(text));
}

template <bool (*Holds)(std::partial_ordering)>
Value Ordered(const Call& call) {
  if (call[0].is_text()) call.budget.Scan(std::min(call[0].text().size(), call[1].text().size()));
  const std::partial_ordering order = *Compare(call[0], call[1]);
  if (order == std::partial_ordering::unordered)
    return Value::Error("NaN values cannot be ordered");
  return Value::Bool(Holds(order));
}

constexpr bool IsLess(std::partial_ordering order) { return order < 0; }
constexpr bool IsAtMost(std::partial_ordering order) { return order <= 0; }
constexpr bool IsGreater(std::partial_ordering order) { return order > 0; }
constexpr bool IsAtLeast(std::partial_ordering order) { return order >= 0; }

template <bool Wanted>
Value Equality(const Call& call) {
  return Value::Bool(Equal(call[0], call[1], call.budget) == Wanted);
}

// A list takes any number that is whole. Nothing: the key is absent.
std::optional<Value> LookUp(const Value& container, const Value& key, Budget& budget) {
  if (key.is_text()) budget.Scan(key.text().size());
  if (container.has_entries()) return container.Find(key);
  if (!container.is(Kind::kList)) return Value::NoSuchOverload();
  if (!key.is_number() || (key.is(Kind::kDouble) && std::trunc(key.real()) != key.real()))
    return Value::Error(StrCat("unsupported index type '", key.type_name(), "' in list"));
  if (Compare(key, Value::Int(0)) == std::partial_ordering::less ||
      Compare(key, Value::Uint(container.size())) != std::partial_ordering::less)
    return std::nullopt;
  return container.At(key.is(Kind::kDouble) ? static_cast<size_t>(key.real())
                                            : key.unsigned_integer());
}

template <bool AlwaysOptional>
Value Index(const Call& call) {
  const bool through_optional = call[0].is(Kind::kOptional);
  const Value* container = through_optional ? call[0].optional() : &call[0];
  if (container == nullptr) return call[0];
  const std::optional<Value> found = LookUp(*container, call[1], call.budget);
  if (found && found->is(Kind::kBytes)) call.budget.Allocate(found->text().size());
  if (AlwaysOptional || through_optional) return found ? Value::Some(*found) : Value::None();
  if (found) return *found;
  return Value::Error(StrCat(container->has_entries() ? "no such key: " : "index out of bounds: ",
                             ToStringValue(call[1]).text().substr(0, 1024)));
}

Value InList(const Call& call) {
  bool found = false;
  for (size_t i = 0; i < call[1].size() && !found && call.budget.ok(); ++i)
    found = Equal(call[0], call[1].At(i), call.budget);
  return Value::Bool(found);
}

Value SizeOf(const Call& call) {
  if (call[0].is(Kind::kString))
    return Value::Int(static_cast<int64_t>(CountCodePoints(call.Scan(0))));
  return Value::Int(
      static_cast<int64_t>(call[0].is_text() ? call[0].text().size() : call[0].size()));
}

Estimate ScansShorter(Extents arguments) {
  return {ScanCost(std::min(arguments[0].size.max, arguments[1].size.max))};
}

Estimate JoinsLists(Extents arguments) {
  const Size &left = arguments[0].size, &right = arguments[1].size;
  return {1, Size{SaturatingAdd(left.min, right.min), SaturatingAdd(left.max, right.max)}};
}

Estimate JoinsTexts(Extents arguments) {
  const Size size = *JoinsLists(arguments).size;
  return {ScanCost(size.max), size};
}

Library Comparisons() {
  Library library;
  for (const auto& [name, function] :
       {std::pair("_<_", &Ordered<IsLess>), std::pair("_<=_", &Ordered<IsAtMost>),
        std::pair("_>_", &Ordered<IsGreater>), std::pair("_>=_", &Ordered<IsAtLeast>)}) {
    library.push_back({name, "(T, T) bool", function, ScansShorter, kOrderedTypes});
    library.push_back({name, "(int, T) bool", function, nullptr, "uint double"});
    library.push_back({name, "(uint, T) bool", function, nullptr, "int double"});
    library.push_back({name, "(double, T) bool", function, nullptr, "int uint"});
  }
  return library;
}

}  // namespace

Library OperatorLibrary() {
  Library library = {
      {"_+_", "(T, T) T", Arithmetic<'+'>, nullptr, "int uint double duration"},
      {"_-_", "(T, T) T", Arithmetic<'-'>, nullptr, "int uint double duration"},
      {"_*_", "(T, T) T", Arithmetic<'*'>, nullptr, "int uint double"},
      {"_/_", "(T, T) T", Arithmetic<'/'>, nullptr, "int uint double"},
      {"_%_", "(T, T) T", Arithmetic<'%'>, nullptr, "int uint"},
      {"-_", "(T) T", Negate, nullptr, "int double"},
      {"!_", "(bool) bool", [](const Call& call) { return Value::Bool(!call[0].is_true()); }},
      {"_+_", "(T, T) T", JoinTexts, JoinsTexts, "string bytes"},
      {"_+_", "(list<A>, list<A>) list<A>",
       [](const Call& call) { return Concatenate(call[0], call[1], call.budget); }, JoinsLists},
      {"_==_", "(A, A) bool", Equality<true>, ScansShorter},
      {"_!=_", "(A, A) bool", Equality<false>, ScansShorter},
      {"_?_:_", "(bool, A, A) A", nullptr},  // the evaluator's own
      {"_[_]", "(list<A>, int) A", Index<false>},
      {"_[_]", "(map<A, B>, A) B", Index<false>},
      {"_[_]", "(optional<list<A>>, int) optional<A>", Index<false>},
      {"_[_]", "(optional<map<A, B>>, A) optional<B>", Index<false>},
      {"_[?_]", "(list<A>, int) optional<A>", Index<true>},
      {"_[?_]", "(map<A, B>, A) optional<B>", Index<true>},
      {"_[?_]", "(optional<list<A>>, int) optional<A>", Index<true>},
      {"_[?_]", "(optional<map<A, B>>, A) optional<B>", Index<true>},
      {"@in", "(A, list<A>) bool", InList,
       [](Extents arguments) { return Estimate{arguments[1].size.max}; }},
      {"@in", "(A, map<A, B>) bool",
       [](const Call& call) {
         return Value::Bool(LookUp(call[1], call[0], call.budget).has_value());
       }},
      {"size", "(T) int", SizeOf, nullptr, "string bytes"},
      {"size", "(list<A>) int", SizeOf},
      {"size", "(map<A, B>) int", SizeOf},
      {"size", "T.() int", SizeOf, nullptr, "string bytes"},
      {"size", "list<A>.() int", SizeOf},
      {"size", "map<A, B>.() int", SizeOf}};
  const Library comparisons = Comparisons();
  library.insert(library.end(), comparisons.begin(), comparisons.end());
  return library;
}

}  // namespace pintle::model::cel

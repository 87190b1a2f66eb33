// Optional values. `.?`, optMap and optFlatMap are syntax, and so the evaluator's.
#include "object/model/cel/library/overload.h"

namespace pintle::model::cel {
namespace {

bool IsZeroValue(const Value& value) {
  if (value.is_text()) return value.text().empty();
  if (value.is(Kind::kList) || value.has_entries()) return value.size() == 0;
  if (value.is(Kind::kDouble)) return value.real() == 0;
  if (value.is(Kind::kTimestamp))
    return value.time() == absl::FromCivil(absl::CivilDay(1), absl::UTCTimeZone());
  return value.kind() <= Kind::kDuration && value.integer() == 0;
}

Value ValueOfOptional(const Call& call) {
  return call[0].optional() != nullptr ? *call[0].optional()
                                       : Value::Error("optional.none() dereference");
}

template <bool Last>
Value EndOfList(const Call& call) {
  const size_t size = call[0].size();
  return size == 0 ? Value::None() : Value::Some(call[0].At(Last ? size - 1 : 0));
}

Value Unwrap(const Call& call) {
  Value::List values;
  for (size_t i = 0; i < call[0].size() && call.budget.Step(); ++i) {
    const Value item = call[0].At(i);
    if (!item.is(Kind::kOptional)) return Value::NoSuchOverload();
    if (item.optional() != nullptr) values.push_back(*item.optional());
  }
  return call.NewList(std::move(values));
}

}  // namespace

Library OptionalLibrary() {
  return {{"optional.of", "(A) optional<A>", [](const Call& call) { return Value::Some(call[0]); }},
          {"optional.ofNonZeroValue", "(A) optional<A>",
           [](const Call& call) {
             return IsZeroValue(call[0]) ? Value::None() : Value::Some(call[0]);
           }},
          {"optional.none", "() optional<A>", [](const Call&) { return Value::None(); }},
          {"hasValue", "optional<A>.() bool",
           [](const Call& call) { return Value::Bool(call[0].optional() != nullptr); }},
          {"value", "optional<A>.() A", ValueOfOptional},
          {"or", "optional<A>.(optional<A>) optional<A>", nullptr},  // the evaluator's own
          {"orValue", "optional<A>.(A) A", nullptr},
          {"first", "list<A>.() optional<A>", EndOfList<false>},
          {"last", "list<A>.() optional<A>", EndOfList<true>},
          {"optional.unwrap", "(list<optional<A>>) list<A>", Unwrap},
          {"unwrapOpt", "list<optional<A>>.() list<A>", Unwrap}};
}

}  // namespace pintle::model::cel

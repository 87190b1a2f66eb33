// Kubernetes' quantity library.
#include <string>

#include "object/model/cel/library/overload.h"
#include "object/quantity.h"

namespace pintle::model::cel {
namespace {

struct QuantityValue {
  static constexpr std::string_view kTypeName = "kubernetes.Quantity";
  Quantity amount;
  bool operator==(const QuantityValue&) const = default;
};

// A quantity, or an int.
Quantity AmountOf(const Value& value) {
  return value.is(Kind::kInt) ? Quantity::Whole(value.integer())
                              : value.opaque<QuantityValue>().amount;
}

Value ParseQuantity(const Call& call) {
  const absl::StatusOr<Quantity> amount = Quantity::Parse(call[0].text());
  return amount.ok() ? Value::Opaque(QuantityValue{*amount})
                     : Value::Error(std::string(amount.status().message()));
}

int OrderOfQuantities(const Quantity& left, const Quantity& right) {
  return left == right ? 0 : left < right ? -1 : 1;
}
int OrderOfQuantities(const Call& call) {
  return OrderOfQuantities(AmountOf(call[0]), AmountOf(call[1]));
}

Value SignOfQuantity(const Call& call) {
  return Value::Int(OrderOfQuantities(AmountOf(call[0]), Quantity()));
}

Value QuantityAsInteger(const Call& call) {
  const std::optional<int64_t> number = AmountOf(call[0]).AsInteger();
  return number ? Value::Int(*number) : Value::Error("cannot convert value to integer");
}

template <bool Adds>
Value CombineQuantities(const Call& call) {
  Quantity result = AmountOf(call[0]);
  return Value::Opaque(
      QuantityValue{Adds ? result += AmountOf(call[1]) : result -= AmountOf(call[1])});
}

}  // namespace

Library QuantityLibrary() {
  return {
      {"quantity", "(string) kubernetes.Quantity", ParseQuantity, ScansFirst},
      {"isQuantity", "(string) bool",
       [](const Call& call) { return Value::Bool(!ParseQuantity(call).is_error()); }, ScansFirst},
      {"sign", "(kubernetes.Quantity) int", SignOfQuantity},
      // Documented as a method, and earlier releases of Pintle took it as one.
      {"sign", "kubernetes.Quantity.() int", SignOfQuantity, nullptr, "", Availability::kStored},
      {"asInteger", "kubernetes.Quantity.() int", QuantityAsInteger},
      {"isInteger", "kubernetes.Quantity.() bool",
       [](const Call& call) { return Value::Bool(AmountOf(call[0]).AsInteger().has_value()); }},
      {"asApproximateFloat", "kubernetes.Quantity.() double",
       [](const Call& call) { return Value::Double(AmountOf(call[0]).AsDouble()); }},
      {"add", "kubernetes.Quantity.(T) kubernetes.Quantity", CombineQuantities<true>, nullptr,
       "kubernetes.Quantity int"},
      {"sub", "kubernetes.Quantity.(T) kubernetes.Quantity", CombineQuantities<false>, nullptr,
       "kubernetes.Quantity int"},
      {"compareTo", "kubernetes.Quantity.(kubernetes.Quantity) int",
       [](const Call& call) { return Value::Int(OrderOfQuantities(call)); }},
      {"isLessThan", "kubernetes.Quantity.(kubernetes.Quantity) bool",
       [](const Call& call) { return Value::Bool(OrderOfQuantities(call) < 0); }},
      {"isGreaterThan", "kubernetes.Quantity.(kubernetes.Quantity) bool",
       [](const Call& call) { return Value::Bool(OrderOfQuantities(call) > 0); }}};
}

}  // namespace pintle::model::cel

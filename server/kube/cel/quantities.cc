// Kubernetes' quantities in CEL: "500m", "1Gi".
#include "base/status_macros.h"
#include "server/kube/cel/functions.h"
#include "server/kube/resources/quantity.h"

namespace pintle::server::kube {
namespace {

using Json = nlohmann::json;
using Type = CelValue::Type;

// What takes a quantity takes a whole number, too.
absl::StatusOr<Quantity> QuantityOf(const CelValue& value) {
  if (value.type == Type::kQuantity)
    return Quantity::Parse(value.json->get_ref<const std::string&>());
  if (value.type == Type::kJson && value.json->is_number_integer())
    return Quantity::Whole(value.json->get<int64_t>());
  return NoCelOverload();
}

CelResult MakeQuantity(CelArguments arguments) {
  if (arguments[0].type != Type::kJson || !arguments[0].json->is_string()) return NoCelOverload();
  PINTLE_ASSIGN_OR_RETURN(const Quantity quantity,
                          Quantity::Parse(arguments[0].json->get_ref<const std::string&>()));
  return CelValue::Of(quantity.Canonical(), Type::kQuantity);
}

CelResult IsQuantity(CelArguments arguments) {
  if (!arguments[0].is_string()) return NoCelOverload();
  return CelValue::Of(MakeQuantity(arguments).ok());
}

CelResult CompareQuantities(CelArguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(const Quantity a, QuantityOf(arguments[0]));
  PINTLE_ASSIGN_OR_RETURN(const Quantity b, QuantityOf(arguments[1]));
  return CelValue::Of(a < b ? -1 : b < a ? 1 : 0);
}

template <int kOrder>
CelResult HasOrder(CelArguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(const CelValue order, CompareQuantities(arguments));
  return CelValue::Of(*order == kOrder);
}

template <bool kMore>
CelResult ChangeQuantity(CelArguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(Quantity sum, QuantityOf(arguments[0]));
  PINTLE_ASSIGN_OR_RETURN(const Quantity change, QuantityOf(arguments[1]));
  if (kMore) {
    sum += change;
  } else {
    sum -= change;
  }
  return CelValue::Of(sum.Canonical(), Type::kQuantity);
}

CelResult SignOf(CelArguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(const Quantity quantity, QuantityOf(arguments[0]));
  return CelValue::Of(quantity.is_negative() ? -1 : quantity.is_zero() ? 0 : 1);
}

CelResult IsInteger(CelArguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(const Quantity quantity, QuantityOf(arguments[0]));
  return CelValue::Of(quantity.is_whole());
}

CelResult AsInteger(CelArguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(const Quantity quantity, QuantityOf(arguments[0]));
  if (!quantity.is_whole()) return absl::InvalidArgumentError("cannot convert value to integer");
  return CelIntegerOf(quantity.AsDouble());
}

CelResult AsApproximateFloat(CelArguments arguments) {
  PINTLE_ASSIGN_OR_RETURN(const Quantity quantity, QuantityOf(arguments[0]));
  return CelValue::Of(quantity.AsDouble());
}

constexpr CelKnownFunction kQuantityFunctions[] = {
    {"quantity", 1, 1, MakeQuantity},
    {"isQuantity", 1, 1, IsQuantity},
    {"compareTo", 2, 2, CompareQuantities},
    {"isLessThan", 2, 2, HasOrder<-1>},
    {"isGreaterThan", 2, 2, HasOrder<1>},
    {"add", 2, 2, ChangeQuantity<true>},
    {"sub", 2, 2, ChangeQuantity<false>},
    {"sign", 1, 1, SignOf},
    {"isInteger", 1, 1, IsInteger},
    {"asInteger", 1, 1, AsInteger},
    {"asApproximateFloat", 1, 1, AsApproximateFloat},
};

}  // namespace

std::span<const CelKnownFunction> CelQuantityFunctions() { return kQuantityFunctions; }

}  // namespace pintle::server::kube

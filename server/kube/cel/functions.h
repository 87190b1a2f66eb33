// The functions that CEL expressions may call, operators included. Private to this folder.
#pragma once

#include <memory>
#include <nlohmann/json.hpp>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace pintle::server::kube {

// A value under evaluation: shared with the object it comes from, or made on the way.
struct CelValue {
  enum class Type {
    kJson,
    kDuration,   // nanoseconds
    kTimestamp,  // the same, since 1970
    kQuantity,   // its text
    kOptional,   // a list of it, or of nothing
  };
  std::shared_ptr<const nlohmann::json> json;
  Type type = Type::kJson;

  static CelValue Of(nlohmann::json value, Type type = Type::kJson) {
    return {std::make_shared<const nlohmann::json>(std::move(value)), type};
  }
  // Part of something that outlives the evaluation.
  static CelValue Borrow(const nlohmann::json& value) {
    return {std::shared_ptr<const nlohmann::json>(std::shared_ptr<void>(), &value), Type::kJson};
  }
  const nlohmann::json& operator*() const { return *json; }

  // Ask these, not `json`: the other types are stored as JSON numbers, strings and lists too.
  bool is_number() const { return type == Type::kJson && json->is_number(); }
  bool is_integer() const { return type == Type::kJson && json->is_number_integer(); }
  bool is_string() const { return type == Type::kJson && json->is_string(); }
  bool is_list() const { return type == Type::kJson && json->is_array(); }
  bool is_collection() const { return type == Type::kJson && json->is_structured(); }
  bool is_time() const { return type == Type::kDuration || type == Type::kTimestamp; }
};

using CelResult = absl::StatusOr<CelValue>;
using CelArguments = std::span<const CelValue>;

using CelFunction = CelResult (*)(CelArguments arguments);
// Null: there is none of that name with so many arguments. "[?]" reads what may be absent.
CelFunction FindCelFunction(std::string_view name, size_t arguments);

struct CelKnownFunction {
  std::string_view name;
  size_t least, most;  // arguments
  CelFunction function;
};
std::span<const CelKnownFunction> CelCoreFunctions();      // functions.cc
std::span<const CelKnownFunction> CelQuantityFunctions();  // quantities.cc
std::span<const CelKnownFunction> CelOptionalFunctions();  // optionals.cc
std::span<const CelKnownFunction> CelMoreTextFunctions();  // texts.cc

// Truncates; an error if the result does not fit in 64 bits.
CelResult CelIntegerOf(double number);

// For functions whose result can be many times their arguments. The evaluator charges the others
// afterwards.
inline constexpr size_t kMaxCelStringBytes = size_t{16} << 20;
inline constexpr size_t kMaxCelListItems = 1'000'000;
inline absl::Status CelCostExceeded() {
  return absl::ResourceExhaustedError(
      "validation failed due to running out of cost budget, no further validation rules will be "
      "run");
}

inline absl::Status NoCelOverload() { return absl::InvalidArgumentError("no such overload"); }

}  // namespace pintle::server::kube

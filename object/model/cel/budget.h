// Budget: what the expressions for one object, or for one policy binding, may use together.
//
// Cost is counted in kube-apiserver's units, so that the same expressions pass. Those units leave
// out deep comparisons and copies, so steps and bytes are bounded separately.
// Owner: one request. Thread: the request's.
#pragma once

#include <cstdint>

namespace pintle::model::cel {

inline constexpr uint64_t kObjectCostLimit = 10'000'000;
inline constexpr uint64_t kMatchConditionCostLimit = 2'500'000;
inline constexpr uint64_t kExpressionCostLimit = 1'000'000;

class Budget {
 public:
  static constexpr uint64_t kMaxSteps = 50'000'000;  // a value visited, or kBytesPerStep read
  static constexpr uint64_t kBytesPerStep = 32;
  static constexpr uint64_t kMaxBytes = uint64_t{128} << 20;
  static constexpr int kMaxNestedExpressions = 32;  // a policy's variables, each using another

  explicit Budget(uint64_t cost) : cost_left_(cost) {}

  // Each returns ok().
  bool Charge(uint64_t cost);
  bool Step(uint64_t steps = 1);
  bool Scan(uint64_t bytes) { return Step(1 + bytes / kBytesPerStep); }
  bool Allocate(uint64_t bytes);

  bool ok() const { return !exhausted_ && !expression_too_costly(); }
  // No further expression can run.
  bool exhausted() const { return exhausted_; }
  // The current or last one has passed kExpressionCostLimit.
  bool expression_too_costly() const { return expression_cost_ > kExpressionCostLimit; }

  // What was allocated since `mark` is garbage, or else lives as long as the budget.
  uint64_t allocation_mark() const { return temporary_bytes_; }
  void Release(uint64_t mark) { temporary_bytes_ = mark; }
  void Retain(uint64_t mark);

  // Around each evaluation. Returns what EndExpression needs to resume an outer one.
  uint64_t BeginExpression();
  void EndExpression(uint64_t outer);

 private:
  uint64_t cost_left_;
  uint64_t expression_cost_ = 0;
  uint64_t steps_left_ = kMaxSteps;
  uint64_t temporary_bytes_ = 0, retained_bytes_ = 0;
  int nesting_ = 0;
  bool exhausted_ = false;
};

}  // namespace pintle::model::cel

#include "object/model/cel/budget.h"

#include <algorithm>
#include <utility>

namespace pintle::model::cel {

bool Budget::Charge(uint64_t cost) {
  cost = std::min(cost, kExpressionCostLimit + 1);
  expression_cost_ += cost;
  exhausted_ = exhausted_ || cost > cost_left_;
  cost_left_ -= std::min(cost, cost_left_);
  return ok();
}

bool Budget::Step(uint64_t steps) {
  exhausted_ = exhausted_ || steps > steps_left_;
  steps_left_ -= std::min(steps, steps_left_);
  return ok();
}

bool Budget::Allocate(uint64_t bytes) {
  temporary_bytes_ += std::min(bytes, kMaxBytes + 1);
  exhausted_ = exhausted_ || temporary_bytes_ + retained_bytes_ > kMaxBytes;
  return Scan(bytes);
}

void Budget::Retain(uint64_t mark) {
  retained_bytes_ += temporary_bytes_ - mark;
  temporary_bytes_ = mark;
}

uint64_t Budget::BeginExpression() {
  if (++nesting_ > kMaxNestedExpressions) exhausted_ = true;
  return std::exchange(expression_cost_, 0);
}

void Budget::EndExpression(uint64_t outer) {
  if (--nesting_ > 0) expression_cost_ = outer;
}

}  // namespace pintle::model::cel

// Program: a compiled CEL expression. Immutable; any thread.
// Source: the CEL language definition, and kubernetes.io/docs/reference/using-api/cel.
#pragma once

#include <initializer_list>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "object/model/cel/budget.h"
#include "object/model/cel/environment.h"
#include "object/model/cel/value.h"

namespace pintle::model::cel {

struct Node;
class Program;
using ProgramPtr = std::shared_ptr<const Program>;

class Program {
 public:
  static constexpr size_t kMaxCodePoints = 100'000;

  // The error's message is worded as upstream's: "ERROR: <input>:1:5: undefined field 'x' ...".
  static absl::StatusOr<ProgramPtr> Compile(std::string_view text, const Environment& environment,
                                            CompileBudget& budget);
  ~Program();

  const TypePtr& type() const;
  // Whether it has one of these types, or may have one if the environment is_stored.
  bool Yields(std::initializer_list<Kind> kinds) const;
  bool Uses(size_t variable) const { return used_[variable]; }
  // See cost_estimate.h.
  uint64_t MaxCost(const Type& self) const;

  // `variables`: in the order of the environment. The result may point into them and into this
  // program. It is an error if the budget does not suffice.
  Value Evaluate(std::span<const Value> variables, Budget& budget) const;

 private:
  Program();

  std::unique_ptr<Node> root_;
  std::vector<bool> used_;
  size_t slots_ = 0;
  bool is_stored_ = false;
};

}  // namespace pintle::model::cel

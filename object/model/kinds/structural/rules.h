// RuleSet: the x-kubernetes-validations of one schema, compiled against its types. The schema
// outlives it. Immutable; any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/statusor.h"
#include "object/model/cel/program/program.h"
#include "object/model/kinds/structural/schema.h"

namespace pintle::model {

struct CompiledRule {
  absl::StatusOr<cel::ProgramPtr> program;
  absl::StatusOr<cel::ProgramPtr> message = cel::ProgramPtr();  // null: it has none

  bool uses_old_self() const { return program.ok() && (*program)->Uses(1); }
};

// Those of one node of the schema.
struct NodeRules {
  cel::TypePtr type;  // of `self`; null: CEL cannot see this node
  uint64_t min_json_bytes = 0;
  std::vector<CompiledRule> rules;  // as in ValueRules::expressions
};

class RuleSet {
 public:
  RuleSet(const StructuralSchema& root, bool is_stored, cel::CompileBudget& budget);

  // Null: it has none.
  const NodeRules* Find(const StructuralSchema& node) const;

  // Whether ratcheting has ever excused one. Until then, no update needs a second run for warnings.
  mutable std::atomic<bool> has_excused = false;

 private:
  std::map<const StructuralSchema*, NodeRules> nodes_;
};

}  // namespace pintle::model

// AdmissionCompiler: compiles the CEL expressions of one admission policy or webhook configuration.
// Owner and thread: whoever reads that object. What it returns is immutable.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "object/model/cel/program/program.h"
#include "object/model/kinds/resource.h"

namespace pintle::model {

// The variables, in the order in which their values are given.
enum class AdmissionVariable {
  kObject,
  kOldObject,
  kRequest,
  kNamespaceObject,
  kParams,
  kAuthorizer,
  kRequestResource,
  kVariables,
  kCount
};

enum class ExpressionUse {
  kCondition,
  kVariable,
  kValidation,
  kMessage,
  kAuditValue,
  kApplyConfiguration,
  kJsonPatch
};

struct AdmissionExpression {
  std::string text;  // empty: there is none
  absl::StatusOr<cel::ProgramPtr> program;
};

class AdmissionCompiler {
 public:
  // `policy`: its spec; null for webhooks. `is_stored`: see cel::Environment.
  AdmissionCompiler(const Json& policy, bool is_stored);

  AdmissionExpression Compile(std::string text, ExpressionUse use);
  // Later expressions can use it as variables.<name>.
  AdmissionExpression AddVariable(const std::string& name, std::string text);

 private:
  const bool has_params_, mutates_, is_stored_;
  const std::shared_ptr<cel::Type> variables_;
  cel::CompileBudget budget_;
};

// Adds an error unless it compiled. A blank one is the caller's to reject.
void ValidateCompiled(const AdmissionExpression& expression, const std::string& field,
                      FieldErrors& errors);

}  // namespace pintle::model

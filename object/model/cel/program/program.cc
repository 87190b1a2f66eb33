#include "object/model/cel/program/program.h"

#include <algorithm>
#include <string>
#include <utility>

#include "object/model/cel/lexer.h"
#include "object/model/cel/parser.h"
#include "object/model/cel/program/checker.h"
#include "object/model/cel/program/cost_estimate.h"
#include "object/model/cel/program/evaluator.h"
#include "object/model/cel/program/literal_checks.h"
#include "object/model/cel/utf8.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

// With its line, and a mark below the place.
absl::Status DescribeCompileError(std::string_view text, const CompileError& error) {
  const std::string_view before = text.substr(0, error.offset);
  const size_t line_start = before.rfind('\n') + 1;  // 0 if there is none
  const size_t column = CountCodePoints(before.substr(line_start));
  const std::string_view line = text.substr(line_start, text.find('\n', line_start) - line_start);
  return absl::InvalidArgumentError(StrCat("ERROR: <input>:", std::ranges::count(before, '\n') + 1,
                                           ":", column + 1, ": ", error.message, "\n | ", line,
                                           "\n | ", std::string(column, '.'), "^"));
}

}  // namespace

Program::Program() : root_(std::make_unique<Node>()) {}
Program::~Program() = default;

absl::StatusOr<ProgramPtr> Program::Compile(std::string_view text, const Environment& environment,
                                            CompileBudget& budget) {
  if (const size_t size = CountCodePoints(text); size > kMaxCodePoints)
    return absl::InvalidArgumentError(
        StrCat("ERROR: <input>:-1:0: expression code point size exceeds limit: size: ", size,
               ", limit ", kMaxCodePoints));
  std::vector<Token> tokens;
  if (const auto error = Tokenize(text, tokens)) return DescribeCompileError(text, *error);
  budget.tokens -= static_cast<int64_t>(tokens.size());
  if (budget.tokens < 0)
    return absl::InvalidArgumentError(StrCat("the expressions of this object have more than ",
                                             CompileBudget().tokens, " tokens"));
  const std::shared_ptr<Program> program(new Program);
  Node& root = *program->root_;
  if (const auto error = Parse(tokens, root)) return DescribeCompileError(text, *error);
  if (environment.has_bindings) ExpandBindings(root);
  CheckResult checked = Check(environment, tokens.size(), root);
  if (checked.error) return DescribeCompileError(text, *checked.error);
  if (const auto error = CheckLiterals(environment, budget, root))
    return DescribeCompileError(text, *error);
  program->used_ = std::move(checked.used);
  program->slots_ = checked.slots;
  program->is_stored_ = environment.is_stored;
  return ProgramPtr(program);
}

const TypePtr& Program::type() const { return root_->type; }

bool Program::Yields(std::initializer_list<Kind> kinds) const {
  const Kind kind = type()->kind;
  return std::ranges::find(kinds, kind) != kinds.end() || (is_stored_ && kind == Kind::kDyn);
}

uint64_t Program::MaxCost(const Type& self) const { return EstimateCost(*root_, self); }

Value Program::Evaluate(std::span<const Value> variables, Budget& budget) const {
  std::vector<Value> slots(variables.begin(), variables.end());
  slots.resize(slots_);
  const uint64_t mark = budget.allocation_mark();
  const uint64_t outer = budget.BeginExpression();
  Value result = cel::Evaluate(*root_, slots, budget);
  if (budget.exhausted()) {
    result = Value::Error(
        "validation failed due to running out of cost budget, no further validation rules will be "
        "run");
  } else if (!budget.ok()) {
    result = Value::Error("operation cancelled: actual cost limit exceeded");
  }
  budget.EndExpression(outer);
  if (result.is(Kind::kBool) || result.is_error()) budget.Release(mark);
  return result;
}

}  // namespace pintle::model::cel

#include "object/model/cel/program/literal_checks.h"

#include <re2/re2.h>

#include <algorithm>
#include <string>
#include <utility>

#include "object/model/cel/library/regex.h"
#include "object/model/cel/library/string_format.h"
#include "object/model/cel/program/evaluator.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

bool IsConversion(std::string_view function) {
  constexpr std::string_view kNames[] = {"bool", "bytes",  "double",    "duration", "dyn",
                                         "int",  "string", "timestamp", "type",     "uint"};
  return std::ranges::find(kNames, function) != std::end(kNames);
}

const Type& UnwrappedType(const Node& entry) {
  const Type& type = *entry.type;
  return entry.is_optional && type.kind == Kind::kOptional ? type.element() : type;
}

std::optional<CompileError> CheckSameTypes(const Node& literal) {
  const size_t stride = literal.op == Op::kMap ? 2 : 1;
  for (size_t i = stride; i < literal.children.size(); ++i) {
    const Type& first = UnwrappedType(literal.children[i % stride]);
    const Type& type = UnwrappedType(literal.children[i]);
    if (!SameType(first, type))
      return CompileError{literal.children[i].offset, StrCat("expected type '", ToString(first),
                                                             "' but found '", ToString(type), "'")};
  }
  return std::nullopt;
}

std::optional<CompileError> CompilePattern(Node& call, CompileBudget& budget) {
  const Node& argument = call.children[1];
  if (!argument.constant || !argument.constant->is(Kind::kString)) return std::nullopt;
  if (budget.regex_instructions < 0)
    return CompileError{argument.offset, "the regular expressions of this object are too large"};
  call.pattern = CompileRegex(argument.constant->text(), budget);
  if (call.pattern->ok()) return std::nullopt;
  return CompileError{argument.offset, StrCat("invalid ", call.name, " argument")};
}

std::optional<CompileError> CheckFormatCall(const Node& call) {
  const Node& format = call.children[0];
  const Node& arguments = call.children[1];
  if (format.op != Op::kLiteral || arguments.op != Op::kList) return std::nullopt;
  std::vector<const Type*> types;
  types.reserve(arguments.children.size());
  for (const Node& each : arguments.children) types.push_back(each.type.get());
  std::string problem = CheckFormatString(format.constant->text(), types);
  if (problem.empty()) return std::nullopt;
  return CompileError{call.offset, std::move(problem)};
}

std::optional<CompileError> CheckIndex(const Node& index) {
  constexpr Kind kKeys[] = {Kind::kString, Kind::kInt, Kind::kUint, Kind::kBool, Kind::kDouble};
  if (!index.constant || std::ranges::find(kKeys, index.constant->kind()) != std::end(kKeys))
    return std::nullopt;
  return CompileError{index.offset,
                      StrCat("invalid qualifier type: ", KindName(index.constant->kind()))};
}

std::optional<CompileError> Fold(Node& node) {
  if (!std::ranges::all_of(node.children, [](auto& each) { return each.constant.has_value(); }))
    return std::nullopt;
  Budget budget(kExpressionCostLimit);
  Value value = Evaluate(node, {}, budget);
  if (value.is_error() && node.op == Op::kCall)
    return CompileError{node.children[0].offset,
                        StrCat("invalid ", node.name, " argument: ", value.text())};
  if (budget.ok() && !value.is_error()) node.constant = std::move(value);
  return std::nullopt;
}

std::optional<CompileError> CheckLiteralsIn(Node& node, bool may_mix, CompileBudget& budget) {
  const bool is_format = node.op == Op::kCall && node.name == "format";
  for (Node& child : node.children) {
    if (auto error = CheckLiteralsIn(child, may_mix || is_format, budget)) return error;
  }
  if (node.op == Op::kList || node.op == Op::kMap) {
    if (auto error = may_mix ? std::nullopt : CheckSameTypes(node)) return error;
    return Fold(node);
  }
  if (node.op != Op::kCall) return std::nullopt;
  if (is_format) return CheckFormatCall(node);
  if (node.name == "_[_]" || node.name == "_[?_]") return CheckIndex(node.children[1]);
  if (node.name == "matches" || node.name == "find" || node.name == "findAll")
    return CompilePattern(node, budget);
  return IsConversion(node.name) ? Fold(node) : std::nullopt;
}

}  // namespace

std::optional<CompileError> CheckLiterals(const Environment& environment, CompileBudget& budget,
                                          Node& root) {
  return CheckLiteralsIn(root, environment.is_stored, budget);
}

}  // namespace pintle::model::cel

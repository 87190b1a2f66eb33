#include "object/model/cel/program/checker.h"

#include <algorithm>
#include <string>
#include <utility>

#include "object/model/cel/library/messages.h"
#include "object/model/cel/library/overload.h"
#include "object/model/cel/parser.h"
#include "object/model/cel/unifier.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

constexpr int64_t kStepsPerToken = 300;
constexpr int64_t kStepsPerExpression = 5000;

// What a name such as `int` evaluates to.
std::optional<Value> BuiltInConstant(std::string_view name) {
  constexpr std::string_view kTypes[] = {"bool",
                                         "bytes",
                                         "double",
                                         "google.protobuf.Duration",
                                         "google.protobuf.Timestamp",
                                         "int",
                                         "list",
                                         "map",
                                         "net.CIDR",
                                         "net.IP",
                                         "null_type",
                                         "optional_type",
                                         "string",
                                         "type",
                                         "uint"};
  if (name == "google.protobuf.NullValue.NULL_VALUE") return Value::Int(0);
  const auto* found = std::ranges::find(kTypes, name);
  if (found == std::end(kTypes)) return std::nullopt;
  return Value::Borrowing(Kind::kType, *found);
}

// Stops at the first error; nodes that it has not typed by then are dyn.
class Checker {
 public:
  Checker(const Environment& environment, size_t tokens)
      : environment_(environment),
        scope_(environment.variables),
        types_(kStepsPerExpression + kStepsPerToken * static_cast<int64_t>(tokens)),
        result_{.slots = scope_.size(), .used = std::vector<bool>(scope_.size())} {}

  CheckResult Run(Node& root) {
    Visit(root);
    Finalize(root);
    if (types_.gave_up()) result_.error = {0, "the expression's types are too complex"};
    return std::move(result_);
  }

 private:
  TypePtr Visit(Node& node) {
    node.type = result_.error ? Dyn() : types_.Resolve(Infer(node));
    return node.type;
  }

  TypePtr Infer(Node& node) {
    switch (node.op) {
      case Op::kLiteral:
        return TypeOf(node.constant->kind());
      case Op::kIdentifier:
        if (TypePtr type = ResolveName(node)) return type;
        return Undeclared(node);
      case Op::kSelect:
        if (TypePtr type = ResolveName(node)) return type;
        return Selection(node);
      case Op::kOptionalSelect:
        return Selection(node);
      case Op::kHas:
        Selection(node);
        return TypeOf(Kind::kBool);
      case Op::kAnd:
      case Op::kOr:
        for (Node& operand : node.children) ExpectBool(operand);
        return TypeOf(Kind::kBool);
      case Op::kConditional:
      case Op::kCall:
        return Call(node);
      case Op::kList:
        return ListOf(CommonType(node, 0, 1));
      case Op::kMap:
        return MapOf(CommonType(node, 0, 2), CommonType(node, 1, 2));
      case Op::kMessage:
        return MessageLiteral(node);
      case Op::kMacro:
        return Comprehension(node);
    }
    return Dyn();
  }

  // Null: it names neither a variable nor a constant.
  TypePtr ResolveName(Node& node) {
    std::string name = QualifiedName(node);
    size_t slot = scope_.size();
    while (slot > 0 && scope_[slot - 1].name != name) --slot;
    if (slot == 0) node.constant = BuiltInConstant(name);
    if (slot == 0 && !node.constant) return nullptr;
    node.op = Op::kIdentifier;
    node.name = std::move(name);
    node.children.clear();
    if (node.constant) return TypeOf(node.constant->kind());
    node.slot = slot - 1;
    if (node.slot < result_.used.size()) result_.used[node.slot] = true;
    return scope_[node.slot].type;
  }

  TypePtr Selection(Node& node) {
    TypePtr operand = Visit(node.children[0]);
    const bool through_optional = operand->kind == Kind::kOptional;
    if (through_optional) operand = TypePtr(operand->parameters[0]);
    TypePtr field = Dyn();
    if (operand->kind == Kind::kMap) {
      field = operand->parameters[1];
    } else if (operand->kind == Kind::kObject) {
      const TypePtr* found = operand->FindField(node.name);
      if (found == nullptr) return Fail(node, StrCat("undefined field '", node.name, "'"));
      field = *found;
    } else if (!IsDynamic(operand)) {
      return Fail(node, StrCat("type '", Text(operand), "' does not support field selection"));
    }
    return through_optional || node.op == Op::kOptionalSelect ? OptionalOf(field) : field;
  }

  bool IsAvailable(const Overload& overload) const {
    if (overload.availability == Availability::kStored) return environment_.is_stored;
    return overload.availability != Availability::kPatches || environment_.has_patch_types;
  }

  bool IsFunction(std::string_view name) const {
    return std::ranges::any_of(FindOverloads(name),
                               [this](const Overload& each) { return IsAvailable(each); });
  }

  // The parser takes optional.of(x) for a method of `optional`.
  void ResolveNamespace(Node& call) const {
    if (!call.is_method) return;
    std::string name = StrCat(QualifiedName(call.children[0]), ".", call.name);
    if (!IsFunction(name)) return;
    call.name = std::move(name);
    call.is_method = false;
    call.children.erase(call.children.begin());
  }

  TypePtr Call(Node& call) {
    if (call.op == Op::kConditional) call.name = "_?_:_";
    ResolveNamespace(call);
    std::vector<TypePtr> arguments;
    arguments.reserve(call.children.size());
    for (Node& argument : call.children) arguments.push_back(Visit(argument));
    if (!IsFunction(call.name)) return Undeclared(call);
    TypePtr result;
    for (const Overload& overload : FindOverloads(call.name)) {
      if (!IsAvailable(overload) || overload.is_method != call.is_method) continue;
      const TypePtr candidate = TryOverload(overload, arguments);
      if (candidate == nullptr) continue;
      call.overloads.push_back(&overload);
      result = result == nullptr || SameType(*result, *candidate) ? candidate : Dyn();
    }
    return result != nullptr ? result : NoOverload(call, arguments);
  }

  // Its result; null: it does not take these arguments.
  TypePtr TryOverload(const Overload& overload, const std::vector<TypePtr>& arguments) {
    if (overload.parameters.size() != arguments.size()) return nullptr;
    std::vector<TypePtr> variables(overload.type_variables);
    for (TypePtr& each : variables) each = types_.NewVariable();
    std::vector<TypePtr> parameters = overload.parameters;
    for (TypePtr& each : parameters) each = types_.Instantiate(each, variables);
    if (!types_.Unify(arguments, parameters)) return nullptr;
    return types_.Resolve(types_.Instantiate(overload.result, variables));
  }

  TypePtr NoOverload(const Node& call, const std::vector<TypePtr>& arguments) {
    std::vector<std::string> names;
    for (size_t i = call.is_method ? 1 : 0; i < arguments.size(); ++i)
      names.push_back(Text(arguments[i]));
    const std::string receiver = call.is_method ? Text(arguments[0]) + "." : "";
    return Fail(call, StrCat("found no matching overload for '", call.name, "' applied to '",
                             receiver, "(", Join(names, ", "), ")'"));
  }

  // Of an item of a literal, which is an optional if it is marked with "?".
  TypePtr EntryType(Node& entry) {
    TypePtr type = Visit(entry);
    if (!entry.is_optional || type->kind == Kind::kDyn) return type;
    if (type->kind == Kind::kOptional) return type->parameters[0];
    return Mismatch(entry, OptionalOf(type), type);
  }

  TypePtr CommonType(Node& literal, size_t first, size_t stride) {
    TypePtr common;
    for (size_t i = first; i < literal.children.size(); i += stride) {
      const TypePtr type = EntryType(literal.children[i]);
      if (common == nullptr) {
        common = type;
      } else {
        common = types_.Unify(common, type) ? types_.MoreGeneral(common, type) : Dyn();
      }
    }
    return common != nullptr ? common : types_.NewVariable();
  }

  TypePtr MessageLiteral(Node& node) {
    node.message = FindMessage(node.name, environment_.has_patch_types);
    if (node.message == nullptr) return Undeclared(node);
    for (size_t i = 0; i < node.children.size(); ++i) {
      Node& value = node.children[i];
      const TypePtr given = EntryType(value);
      const TypePtr* field = node.message->fields->FindField(node.names[i]);
      if (field == nullptr) return Fail(value, StrCat("undefined field '", node.names[i], "'"));
      if (!types_.Unify(*field, given))
        return Fail(value, StrCat("expected type of field '", node.names[i], "' is '", Text(*field),
                                  "' but provided type is '", Text(given), "'"));
    }
    return node.message->TypeNamed(node.name);
  }

  // The key and the value of what a macro runs over.
  std::pair<TypePtr, TypePtr> RangeTypes(const Node& macro, const TypePtr& range) {
    const bool wants_optional = macro.macro == Macro::kOptMap || macro.macro == Macro::kOptFlatMap;
    if (IsDynamic(range)) return {Dyn(), Dyn()};
    if (range->kind == (wants_optional ? Kind::kOptional : Kind::kList))
      return {TypeOf(Kind::kInt), range->parameters[0]};
    if (range->kind == Kind::kMap && !wants_optional && macro.macro != Macro::kSortBy)
      return {range->parameters[0], range->parameters[1]};
    Fail(macro.children[0], StrCat("expression of type '", Text(range),
                                   "' cannot be range of a comprehension (must be list, map, or "
                                   "dynamic)"));
    return {Dyn(), Dyn()};
  }

  TypePtr Comprehension(Node& macro) {
    const TypePtr range = Visit(macro.children[0]);
    const auto [key, value] = RangeTypes(macro, range);
    macro.slot = scope_.size();
    const bool has_two = macro.names.size() == 2;
    scope_.push_back({macro.names[0], has_two || range->kind == Kind::kMap ? key : value});
    if (has_two) scope_.push_back({macro.names[1], value});
    result_.slots = std::max(result_.slots, scope_.size());
    if (macro.filter() != nullptr) ExpectBool(macro.children[1]);
    TypePtr result = MacroResult(macro, scope_[macro.slot].type);
    scope_.resize(macro.slot);
    return result;
  }

  TypePtr MacroResult(Node& macro, TypePtr first_variable) {
    Node& body = macro.children.back();
    switch (macro.macro) {
      case Macro::kFilter:
        ExpectBool(body);
        return ListOf(std::move(first_variable));
      case Macro::kSortBy:
        Visit(body);
        return ListOf(std::move(first_variable));
      case Macro::kTransformList:
        return ListOf(Visit(body));
      case Macro::kTransformMap:
        return MapOf(std::move(first_variable), Visit(body));
      case Macro::kTransformMapEntry:
        return Expect(body, MapOf(types_.NewVariable(), types_.NewVariable()));
      case Macro::kOptMap:
        return OptionalOf(Visit(body));
      case Macro::kOptFlatMap:
        return Expect(body, OptionalOf(types_.NewVariable()));
      default:
        return ExpectBool(body);
    }
  }

  TypePtr Expect(Node& node, const TypePtr& wanted) {
    const TypePtr type = Visit(node);
    return types_.Unify(type, wanted) ? wanted : Mismatch(node, wanted, type);
  }
  TypePtr ExpectBool(Node& node) { return Expect(node, TypeOf(Kind::kBool)); }

  // A variable that is used like this becomes dyn.
  bool IsDynamic(const TypePtr& type) {
    return type->kind == Kind::kDyn || (type->kind == Kind::kVariable && types_.Unify(Dyn(), type));
  }

  void Finalize(Node& node) {
    if (result_.error) return;
    node.type = types_.Resolve(node.type, /*is_final=*/true);
    for (Node& child : node.children) Finalize(child);
  }

  static const TypePtr& Dyn() { return TypeOf(Kind::kDyn); }
  std::string Text(const TypePtr& type) { return ToString(*types_.Resolve(type)); }

  TypePtr Fail(const Node& node, std::string message) {
    if (!result_.error) result_.error = {node.offset, std::move(message)};
    return Dyn();
  }
  TypePtr Undeclared(const Node& node) {
    return Fail(node, StrCat("undeclared reference to '", node.name, "' (in container '')"));
  }
  TypePtr Mismatch(const Node& node, const TypePtr& wanted, const TypePtr& found) {
    return Fail(node, StrCat("expected type '", Text(wanted), "' but found '", Text(found), "'"));
  }

  const Environment& environment_;
  std::vector<Variable> scope_;  // by slot
  Unifier types_;
  CheckResult result_;
};

}  // namespace

CheckResult Check(const Environment& environment, size_t tokens, Node& root) {
  return Checker(environment, tokens).Run(root);
}

}  // namespace pintle::model::cel

#include "object/model/cel/program/evaluator.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "object/model/cel/comparison.h"
#include "object/model/cel/library/lists.h"
#include "object/model/cel/library/messages.h"
#include "object/model/cel/library/overload.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

class Evaluator {
 public:
  Evaluator(std::span<Value> slots, Budget& budget) : slots_(slots), budget_(budget) {}

  Value Run(const Node& node) {
    if (!budget_.Step()) return Value::Borrowing(Kind::kError, "out of budget");
    if (node.constant) return *node.constant;
    switch (node.op) {
      case Op::kIdentifier:
        budget_.Charge(1);
        return slots_[node.slot];
      case Op::kSelect:
      case Op::kOptionalSelect:
      case Op::kHas:
        return Select(node);
      case Op::kAnd:
      case Op::kOr:
        return Logic(node);
      case Op::kConditional: {
        Value condition = Condition(node.children[0]);
        return condition.is_error() ? condition : Run(node.children[condition.is_true() ? 1 : 2]);
      }
      case Op::kList:
        return BuildList(node);
      case Op::kMap:
      case Op::kMessage:
        return BuildEntries(node);
      case Op::kMacro:
        return RunMacro(node);
      default:
        return node.is_method && (node.name == "or" || node.name == "orValue") ? Alternative(node)
                                                                               : Invoke(node);
    }
  }

 private:
  // A bool or an error, so whatever it has built is garbage.
  Value Condition(const Node& node) {
    const uint64_t mark = budget_.allocation_mark();
    Value value = Run(node);
    budget_.Release(mark);
    return value.is(Kind::kBool) || value.is_error() ? value : Value::NoSuchOverload();
  }

  // One decisive operand hides the errors of all others. Returns false once that has happened.
  static bool Combine(bool decisive, Value operand, Value& result) {
    const bool decides = !operand.is_error() && operand.is_true() == decisive;
    if (decides || (operand.is_error() && !result.is_error())) result = std::move(operand);
    return !decides;
  }

  Value Logic(const Node& node) {
    const bool decisive = node.op == Op::kOr;
    Value result = Value::Bool(!decisive);
    for (const Node& operand : node.children) {
      if (!Combine(decisive, Condition(operand), result)) break;
    }
    return result;
  }

  Value Select(const Node& node) {
    Value operand = Run(node.children[0]);
    const bool is_optional = node.op == Op::kOptionalSelect || operand.is(Kind::kOptional);
    if (operand.is(Kind::kOptional))
      operand = operand.optional() == nullptr ? Value() : Value(*operand.optional());
    if (operand.is_error()) return operand;
    std::optional<Value> field;
    if (operand.has_entries()) field = operand.Find(Value::Borrowing(Kind::kString, node.name));
    if (field && field->is(Kind::kBytes)) budget_.Allocate(field->text().size());  // decoded anew
    if (field && field->is_error()) return *field;
    if (node.op == Op::kHas) return Value::Bool(field.has_value());
    budget_.Charge(1);
    if (is_optional) return field ? Value::Some(*field) : Value::None();
    if (field) return *field;
    if (operand.schema() != nullptr && operand.schema()->name == "JSONPatch" &&
        node.name != "value")
      return Value::String("");  // a Go struct upstream
    return Value::Error(StrCat("no such key: ", node.name));
  }

  // optional.or(other) and optional.orValue(value) evaluate their argument only if they need it.
  Value Alternative(const Node& node) {
    Value first = Run(node.children[0]);
    if (!first.is(Kind::kOptional)) return first.is_error() ? first : Value::NoSuchOverload();
    if (first.optional() == nullptr) return Run(node.children[1]);
    return node.name == "or" ? first : *first.optional();
  }

  Value Invoke(const Node& node) {
    absl::InlinedVector<Value, 3> arguments;
    for (const Node& child : node.children) {
      arguments.push_back(Run(child));
      if (arguments.back().is_error()) return arguments.back();
    }
    const auto overload = std::ranges::find_if(
        node.overloads, [&](const Overload* each) { return each->Accepts(arguments); });
    if (overload == node.overloads.end())
      return Value::Error(StrCat("no such overload: ", node.name));
    // Upstream looks in a constant list at no cost.
    const bool is_lookup = node.name == "@in" && node.children[1].constant;
    if (!budget_.Charge(is_lookup ? 0 : (*overload)->ActualCost(arguments))) return {};
    return (*overload)->function({arguments, budget_, node.pattern.get()});
  }

  // Nothing: an empty optional that is marked with "?".
  std::optional<Value> Entry(const Node& node) {
    Value value = Run(node);
    if (!node.is_optional || value.is_error()) return value;
    if (!value.is(Kind::kOptional)) return Value::NoSuchOverload();
    return value.optional() == nullptr ? std::nullopt : std::optional(*value.optional());
  }

  Value BuildList(const Node& node) {
    Value::List items;
    for (const Node& child : node.children) {
      std::optional<Value> item = Entry(child);
      if (item && item->is_error()) return *item;
      if (item) items.push_back(*std::move(item));
    }
    budget_.Charge(kListCost);
    budget_.Allocate(sizeof(Value) * items.size());
    return Value::OfList(std::move(items));
  }

  Value BuildEntries(const Node& node) {
    Value::Entries entries;
    for (size_t i = 0; i < node.children.size(); ++i) {
      Value key = node.op == Op::kMap ? Run(node.children[i++])
                                      : Value::Borrowing(Kind::kString, node.names[i]);
      if (key.is_error()) return key;
      std::optional<Value> value = Entry(node.children[i]);
      if (value && value->is_error()) return *value;
      if (value) entries.emplace_back(std::move(key), *std::move(value));
    }
    budget_.Charge(node.op == Op::kMap ? kMapCost : kMessageCost);
    if (node.op == Op::kMap) return MakeMap(std::move(entries), /*last_wins=*/true, budget_);
    Value message = node.message->Build(std::move(entries), budget_);
    if (node.message->result == nullptr) message.set_schema(node.type.get());
    return message;
  }

  Value RunMacro(const Node& node) {
    Value range = Run(node.children[0]);
    if (range.is_error()) return range;
    if (node.macro == Macro::kOptMap || node.macro == Macro::kOptFlatMap)
      return MapOptional(node, range);
    if (!range.is(Kind::kList) && !range.has_entries())
      return Value::Error(StrCat("got '", range.type_name(), "', expected iterable type"));
    if (node.macro == Macro::kAll || node.macro == Macro::kExists) return Quantify(node, range);
    return Collect(node, range);
  }

  Value MapOptional(const Node& node, const Value& range) {
    if (!range.is(Kind::kOptional)) return Value::NoSuchOverload();
    if (range.optional() == nullptr) return range;
    slots_[node.slot] = *range.optional();
    Value result = Run(node.children[1]);
    return node.macro == Macro::kOptMap ? Value::Some(std::move(result)) : result;
  }

  // Binds the macro's variables to each element, until `body` returns false.
  void Iterate(const Node& node, const Value& range, uint64_t cost,
               absl::FunctionRef<bool()> body) {
    const bool has_two = node.names.size() == 2;
    range.ForEach([&](const Value& key, const Value& value) {
      slots_[node.slot] = has_two || range.has_entries() ? key : value;
      if (has_two) slots_[node.slot + 1] = value;
      if (value.is(Kind::kBytes)) budget_.Scan(value.text().size());
      return budget_.Charge(cost) && body();
    });
  }

  Value Quantify(const Node& node, const Value& range) {
    const bool decisive = node.macro == Macro::kExists;
    Value result = Value::Bool(!decisive);
    Iterate(node, range, decisive ? 4 : 3,
            [&] { return Combine(decisive, Condition(node.children[1]), result); });
    return result;
  }

  // The macros that visit every element: first the pairs of variable and body, then the result.
  Value Collect(const Node& node, const Value& range) {
    const bool only_tests = node.macro == Macro::kFilter || node.macro == Macro::kExistsOne;
    const Node* test = only_tests ? &node.children[1] : node.filter();
    const bool builds_list = node.macro == Macro::kFilter || node.macro == Macro::kTransformList;
    Value::Entries found;
    Value last;
    Iterate(node, range, 0, [&] {
      last = test == nullptr ? Value::Bool(true) : Condition(*test);
      if (!last.is_true()) return !last.is_error();
      if (!only_tests) last = Run(node.children.back());
      found.emplace_back(slots_[node.slot], last);
      const Value& kept = found.back().first;
      budget_.Allocate(sizeof(found[0]) + (kept.is(Kind::kBytes) ? kept.text().size() : 0));
      return budget_.Charge(builds_list ? kListCost + 2 : 2) && !last.is_error();
    });
    return last.is_error() ? last : Gather(node.macro, std::move(found));
  }

  Value Gather(Macro macro, Value::Entries found) {
    if (macro == Macro::kExistsOne) return Value::Bool(found.size() == 1);
    if (macro == Macro::kSortBy) return SortedBySecond(std::move(found), budget_);
    if (macro == Macro::kTransformMap) return MakeMap(std::move(found), false, budget_);
    Value::List items;
    Value::Entries entries;
    for (auto& [variable, result] : found) {
      if (macro != Macro::kTransformMapEntry) {
        items.push_back(std::move(macro == Macro::kFilter ? variable : result));
        continue;
      }
      if (!result.has_entries()) return Value::NoSuchOverload();
      result.ForEach([&](const Value& key, const Value& value) {
        entries.emplace_back(key, value);
        return budget_.Allocate(sizeof(entries[0]));
      });
    }
    if (macro == Macro::kTransformMapEntry) return MakeMap(std::move(entries), false, budget_);
    return Value::OfList(std::move(items));
  }

  const std::span<Value> slots_;
  Budget& budget_;
};

}  // namespace

Value Evaluate(const Node& root, std::span<Value> slots, Budget& budget) {
  return Evaluator(slots, budget).Run(root);
}

}  // namespace pintle::model::cel

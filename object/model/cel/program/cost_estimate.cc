#include "object/model/cel/program/cost_estimate.h"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "object/model/cel/library/overload.h"
#include "object/model/cel/utf8.h"

namespace pintle::model::cel {
namespace {

// Where in the schema a value comes from.
struct SchemaPlace {
  bool is_traced = false;
  const Type* type = nullptr;  // null: unknown
};

// The sizes inside a list or map that the expression builds.
struct EntrySizes {
  Size keys, values;
};

struct Bounds {
  uint64_t cost = 0;
  std::optional<Size> size{};
  SchemaPlace place{};
  std::optional<EntrySizes> entries{};
};

Size Widen(Size a, Size b) { return {std::min(a.min, b.min), std::max(a.max, b.max)}; }

std::optional<EntrySizes> Widen(const Bounds& a, const Bounds& b) {
  if (!a.entries || !b.entries) return std::nullopt;
  return EntrySizes{Widen(a.entries->keys, b.entries->keys),
                    Widen(a.entries->values, b.entries->values)};
}

bool HasFixedSize(const Type& type) {
  if (type.kind == Kind::kOptional) return HasFixedSize(type.element());
  return (type.kind >= Kind::kBool && type.kind <= Kind::kDouble) || type.kind == Kind::kDuration ||
         type.kind == Kind::kTimestamp;
}

class CostEstimator {
 public:
  explicit CostEstimator(const Type& self) : self_(self) {}

  Bounds Visit(const Node& node) {
    Bounds bounds = OfOperation(node);
    if (bounds.size) return bounds;
    if (bounds.place.type != nullptr) {
      bounds.size = Size{0, bounds.place.type->max_size};
    } else if (HasFixedSize(*node.type)) {
      bounds.size = Size{1, 1};
    } else if (node.op == Op::kIdentifier && !node.constant && locals_.contains(node.slot)) {
      bounds.size = locals_[node.slot].size;
    }
    return bounds;
  }

 private:
  Bounds OfOperation(const Node& node) {
    switch (node.op) {
      case Op::kLiteral: {
        const Value& value = *node.constant;
        uint64_t size = value.is_text() ? value.text().size() : 1;
        if (value.is(Kind::kString)) size = CountCodePoints(value.text());
        return {.size = Size{size, size}};
      }
      case Op::kIdentifier: {
        const auto local = node.constant ? locals_.end() : locals_.find(node.slot);
        return {.cost = 1,
                .place = local == locals_.end() ? SchemaPlace{true, &self_} : local->second.place};
      }
      case Op::kSelect:
        return OfSelection(node);
      case Op::kOptionalSelect:
        return {.cost = SaturatingAdd(Visit(node.children[0]).cost, 1)};
      case Op::kConditional:
        return OfConditional(node);
      case Op::kCall:
        return OfCall(node);
      case Op::kList:
      case Op::kMap:
        return OfContainer(node);
      case Op::kMacro:
        return OfMacro(node);
      default: {
        uint64_t cost = node.op == Op::kMessage ? kMessageCost : 0;
        for (const Node& child : node.children) cost = SaturatingAdd(cost, Visit(child).cost);
        return {.cost = cost};
      }
    }
  }

  // Upstream takes the first step from a computed value for `self`. Real CRDs pass only thanks to
  // that, so it is the same here.
  template <typename Step>
  SchemaPlace Follow(const SchemaPlace& from, Step step) const {
    if (!from.is_traced) return {true, &self_};
    return {true, from.type == nullptr ? nullptr : step(*from.type)};
  }

  SchemaPlace ElementOf(const SchemaPlace& from) const {
    return Follow(
        from, [](const Type& type) { return type.parameters.empty() ? nullptr : &type.element(); });
  }

  Bounds OfSelection(const Node& node) {
    const Bounds operand = Visit(node.children[0]);
    const Kind kind = node.children[0].type->kind;
    return {.cost = SaturatingAdd(operand.cost, kind == Kind::kMap || kind == Kind::kObject),
            .place = Follow(operand.place, [&](const Type& type) {
              const TypePtr* field = type.FindField(node.name);
              return field == nullptr ? nullptr : field->get();
            })};
  }

  Bounds OfConditional(const Node& node) {
    const Bounds yes = Visit(node.children[1]), no = Visit(node.children[2]);
    return {.cost = SaturatingAdd(Visit(node.children[0]).cost, std::max(yes.cost, no.cost)),
            .size = Widen(yes.size.value_or(Size()), no.size.value_or(Size())),
            .entries = Widen(yes, no)};
  }

  Extent ExtentOf(const Node& node, const Bounds& bounds) const {
    Extent extent{.size = bounds.size.value_or(Size())};
    const Type& type = *node.type;
    if (type.kind == Kind::kOpaque && !bounds.size) extent.size = {1, 1};
    if (node.op == Op::kLiteral && type.kind == Kind::kInt)
      extent.literal = node.constant->integer();
    if (type.kind != Kind::kList) return extent;
    const Type* item = bounds.place.is_traced ? ElementOf(bounds.place).type : nullptr;
    extent.item_size = item == nullptr ? Size().max : item->max_size;
    const bool has_text =
        type.element().kind == Kind::kString || type.element().kind == Kind::kBytes;
    extent.item_cost = SaturatingAdd(1, has_text ? ScanCost(extent.item_size) : 0);
    return extent;
  }

  // `macro`: from ExpandBindings.
  Bounds OfBinding(const Node& macro) {
    const Bounds value = Visit(macro.children[0].children.back());
    locals_[macro.slot] = value;
    Bounds body = Visit(macro.children[1]);
    body.cost = SaturatingAdd(body.cost, SaturatingAdd(value.cost, kListCost));
    return body;
  }

  Bounds OfCall(const Node& node) {
    if (node.children.size() == 1 && node.children[0].op == Op::kMacro &&
        node.children[0].name == "bind")
      return OfBinding(node.children[0]);
    Bounds result;
    std::vector<Bounds> arguments;
    std::vector<Extent> extents;
    for (const Node& child : node.children) {
      arguments.push_back(Visit(child));
      extents.push_back(ExtentOf(child, arguments.back()));
      result.cost = SaturatingAdd(result.cost, arguments.back().cost);
    }
    uint64_t own_cost = 0;
    for (const Overload* overload : node.overloads) {
      const Estimate estimate = overload->cost == nullptr ? Estimate{1} : overload->cost(extents);
      own_cost = std::max(own_cost, estimate.cost);
      if (estimate.size) result.size = Widen(result.size.value_or(*estimate.size), *estimate.size);
    }
    result.cost = SaturatingAdd(result.cost, own_cost);
    if (node.name == "dyn") {
      result.size = arguments[0].size;
      result.entries = arguments[0].entries;
    } else if (node.name == "_+_") {
      result.entries = Widen(arguments[0], arguments[1]);
    } else if (node.name == "_[_]" && node.children[0].type->kind != Kind::kOptional) {
      result.place = ElementOf(arguments[0].place);
      if (arguments[0].entries) result.size = arguments[0].entries->values;
    }
    return result;
  }

  Bounds OfContainer(const Node& node) {
    const bool is_map = node.op == Op::kMap;
    const uint64_t count = node.children.size() / (is_map ? 2 : 1);
    const Size none{count == 0 ? 0 : Size().max, 0};
    Bounds bounds{.cost = is_map ? kMapCost : kListCost, .size = Size{count, count}};
    EntrySizes entries{is_map ? none : Size{1, 1}, none};
    for (size_t i = 0; i < node.children.size(); ++i) {
      const Bounds child = Visit(node.children[i]);
      bounds.cost = SaturatingAdd(bounds.cost, child.cost);
      Size& sizes = is_map && i % 2 == 0 ? entries.keys : entries.values;
      sizes = Widen(sizes, child.size.value_or(Size()));
    }
    bounds.entries = entries;
    return bounds;
  }

  void BindLocals(const Node& macro, const Bounds& range) {
    const bool is_list = macro.children[0].type->kind == Kind::kList;
    Bounds key{.place = Follow(range.place, [&](const Type& type) {
                 return !is_list && type.kind == Kind::kMap ? type.parameters[0].get() : nullptr;
               })};
    Bounds value{.place = ElementOf(range.place)};
    if (range.entries) {
      key.size = range.entries->keys;
      value.size = range.entries->values;
    }
    const bool has_two = macro.names.size() == 2;
    locals_[macro.slot] = has_two || !is_list ? key : value;
    if (has_two) locals_[macro.slot + 1] = value;
  }

  Bounds OfMacro(const Node& macro) {
    const Bounds range = Visit(macro.children[0]);
    if (macro.macro == Macro::kOptMap || macro.macro == Macro::kOptFlatMap) {
      locals_[macro.slot] = {};
      const uint64_t fixed = kListCost + (macro.macro == Macro::kOptMap ? 3 : 2);
      return {.cost = SaturatingAdd(SaturatingMultiply(2, range.cost),
                                    SaturatingAdd(Visit(macro.children[1]).cost, fixed))};
    }
    BindLocals(macro, range);
    const Bounds body = Visit(macro.children.back());
    const auto [once, for_each] = Overhead(macro.macro);
    uint64_t step = SaturatingAdd(body.cost, for_each);
    if (macro.filter() != nullptr) step = SaturatingAdd(step, Visit(*macro.filter()).cost);
    const Size count = range.size.value_or(Size());
    Bounds bounds{.cost = SaturatingAdd(SaturatingAdd(range.cost, once),
                                        SaturatingMultiply(count.max, step))};
    if (macro.type->kind == Kind::kBool) return bounds;
    bounds.size = count;
    if (macro.type->kind != Kind::kList) return bounds;
    const Node variable{
        .op = Op::kIdentifier, .type = macro.type->parameters[0], .slot = macro.slot};
    const Bounds item = macro.macro == Macro::kTransformList ? body : Visit(variable);
    bounds.entries = {{0, 1}, {0, item.size.value_or(Size()).max}};
    return bounds;
  }

  // What upstream's expansion of a macro costs once, and for each element.
  static std::pair<uint64_t, uint64_t> Overhead(Macro macro) {
    switch (macro) {
      case Macro::kAll:
        return {1, 3};
      case Macro::kExists:
        return {1, 4};
      case Macro::kExistsOne:
        return {2, 2};
      case Macro::kFilter:
        return {kListCost + 1, kListCost + 3};
      case Macro::kTransformMap:
        return {kMapCost + 1, 3};
      case Macro::kTransformMapEntry:
        return {kMapCost + 1, 2};
      default:
        return {kListCost + 1, kListCost + 2};
    }
  }

  const Type& self_;
  std::map<size_t, Bounds> locals_;  // by slot
};

}  // namespace

uint64_t EstimateCost(const Node& root, const Type& self) {
  return CostEstimator(self).Visit(root).cost;
}

}  // namespace pintle::model::cel

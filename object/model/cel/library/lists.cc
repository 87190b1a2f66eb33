#include "object/model/cel/library/lists.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "object/model/cel/comparison.h"
#include "object/model/cel/library/overload.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

constexpr uint64_t kBytesPerItem = sizeof(Value);

// False if an element cannot be ordered with the first, or the budget has run out.
bool ForEachOrdered(const Call& call, absl::FunctionRef<void(const Value&)> visit) {
  const Value first = call[0].size() == 0 ? Value() : call[0].At(0);
  for (size_t i = 0; i < call[0].size(); ++i) {
    const Value item = call[0].At(i);
    if (!call.budget.Scan(item.is_text() ? item.text().size() : 0) || !Compare(first, item))
      return false;
    visit(item);
  }
  return true;
}

Value IsSorted(const Call& call) {
  Value previous;
  bool sorted = true;
  const bool ordered = ForEachOrdered(call, [&](const Value& item) {
    sorted = sorted && Compare(previous, item) != std::partial_ordering::greater;
    previous = item;
  });
  return ordered ? Value::Bool(sorted) : Value::NoSuchOverload();
}

template <bool Largest>
Value Extreme(const Call& call) {
  if (call[0].size() == 0)
    return Value::Error(StrCat(Largest ? "max" : "min", " called on empty list"));
  Value best = call[0].At(0);
  const bool ordered = ForEachOrdered(call, [&](const Value& item) {
    if (Compare(item, best) ==
        (Largest ? std::partial_ordering::greater : std::partial_ordering::less))
      best = item;
  });
  return ordered ? best : Value::NoSuchOverload();
}

Value Sum(const Call& call, Value zero) {
  Value operands[] = {std::move(zero), {}};
  const auto add = std::ranges::find_if(FindOverloads("_+_"), [&](const Overload& each) {
    return each.parameters[0]->kind == operands[0].kind() &&
           each.parameters[1]->kind == operands[0].kind();
  });
  for (size_t i = 0; i < call[0].size() && !operands[0].is_error() && call.budget.Step(); ++i) {
    operands[1] = call[0].At(i);
    if (!add->Accepts(operands)) return Value::NoSuchOverload();
    operands[0] = add->function({operands, call.budget, nullptr});
  }
  return operands[0];
}

template <bool Backwards>
int64_t IndexInList(const Value& list, const Value& wanted, Budget& budget) {
  for (size_t i = 0; i < list.size() && budget.ok(); ++i) {
    const size_t index = Backwards ? list.size() - 1 - i : i;
    if (Equal(list.At(index), wanted, budget)) return static_cast<int64_t>(index);
  }
  return -1;
}

template <bool Backwards>
Value IndexOfItem(const Call& call) {
  return Value::Int(IndexInList<Backwards>(call[0], call[1], call.budget));
}

// Whether some item of `items` is in `list`, or else whether some item is not.
bool AnyItem(bool is_in, const Value& list, const Value& items, Budget& budget) {
  for (size_t i = 0; i < items.size() && budget.Step(); ++i) {
    if ((IndexInList<false>(list, items.At(i), budget) >= 0) == is_in) return true;
  }
  return false;
}

Value AreEquivalent(const Call& call) {
  return Value::Bool(!AnyItem(false, call[0], call[1], call.budget) &&
                     !AnyItem(false, call[1], call[0], call.budget));
}

// The items from `begin` to `end`, as long as the budget lasts.
Value::List ItemsOf(const Value& list, size_t begin, size_t end, Budget& budget) {
  Value::List items;
  for (size_t i = begin; i < end && budget.ok(); ++i) {
    items.push_back(list.At(i));
    budget.Allocate(kBytesPerItem +
                    (items.back().is(Kind::kBytes) ? items.back().text().size() : 0));
  }
  return items;
}

Value::List ItemsOf(const Value& list, Budget& budget) {
  return ItemsOf(list, 0, list.size(), budget);
}

Value SliceList(const Call& call) {
  const int64_t begin = call[1].integer(), end = call[2].integer();
  if (begin < 0 || begin > end || call[2].unsigned_integer() > call[0].size())
    return Value::Error(
        StrCat("cannot slice(", begin, ", ", end, "), list is length ", call[0].size()));
  return Value::OfList(
      ItemsOf(call[0], call[1].unsigned_integer(), call[2].unsigned_integer(), call.budget));
}

void AppendFlattened(const Value& list, int64_t depth, Budget& budget, Value::List& out) {
  for (Value& item : ItemsOf(list, budget)) {
    if (depth > 0 && item.is(Kind::kList)) {
      AppendFlattened(item, depth - 1, budget, out);
    } else {
      out.push_back(std::move(item));
    }
  }
}

Value Flatten(const Call& call) {
  const int64_t depth = call.size() == 2 ? call[1].integer() : 1;
  if (depth < 0) return Value::Error("level must be non-negative");
  Value::List items;
  AppendFlattened(call[0], depth, call.budget, items);
  return Value::OfList(std::move(items));
}

Value Distinct(const Call& call) {
  Value::List unique;
  for (Value& item : ItemsOf(call[0], call.budget)) {
    if (std::ranges::none_of(unique,
                             [&](const Value& seen) { return Equal(seen, item, call.budget); }))
      unique.push_back(std::move(item));
    if (!call.budget.ok()) break;
  }
  return Value::OfList(std::move(unique));
}

Value Reverse(const Call& call) {
  Value::List items = ItemsOf(call[0], call.budget);
  std::ranges::reverse(items);
  return Value::OfList(std::move(items));
}

Value Sort(const Call& call) {
  Value::Entries pairs;
  for (const Value& item : ItemsOf(call[0], call.budget)) pairs.emplace_back(item, item);
  return SortedBySecond(std::move(pairs), call.budget);
}

Value Range(const Call& call) {
  Value::List numbers;
  for (int64_t i = 0; i < call[0].integer() && call.budget.Allocate(kBytesPerItem); ++i)
    numbers.push_back(Value::Int(i));
  return Value::OfList(std::move(numbers));
}

Estimate CopiesList(Extents arguments) {
  const uint64_t items = arguments[0].size.max;
  return {SaturatingAdd(kListCost + 1, items), Size{0, items}};
}

Estimate ComparesOwnItems(Extents arguments) {
  const uint64_t items = arguments[0].size.max;
  const uint64_t pairs = SaturatingMultiply(items, items);
  return {SaturatingAdd(kListCost + 1, SaturatingMultiply(2, pairs)), Size{0, items}};
}

Estimate CountsUpTo(Extents arguments) {
  if (!arguments[0].literal) return {kListCost + 1};  // the new list is charged as it is made
  const auto items = static_cast<uint64_t>(std::max<int64_t>(0, *arguments[0].literal));
  return {SaturatingAdd(kListCost + 1, items), Size{items, items}};
}

Estimate Traverses(Extents arguments) {
  return {SaturatingMultiply(arguments[0].size.max, arguments[0].item_cost)};
}

template <uint64_t Times>
Estimate ComparesPairs(Extents arguments) {
  const uint64_t pairs = SaturatingMultiply(arguments[0].size.max, arguments[1].size.max);
  return {SaturatingAdd(1, SaturatingMultiply(Times, pairs))};
}

}  // namespace

Value SortedBySecond(Value::Entries pairs, Budget& budget) {
  const auto comparisons = static_cast<uint64_t>(std::bit_width(pairs.size()));
  for (const auto& [item, key] : pairs) {
    if (key.kind() != pairs[0].second.kind() || !Compare(key, key))
      return Value::Error("list elements must be comparable and have the same type");
    if (!budget.Scan(comparisons * (key.is_text() ? key.text().size() : Budget::kBytesPerStep)))
      return {};
  }
  std::stable_sort(pairs.begin(), pairs.end(),
                   [](const auto& a, const auto& b) { return KeyLess(a.second, b.second); });
  Value::List items;
  items.reserve(pairs.size());
  for (auto& pair : pairs) items.push_back(std::move(pair.first));
  return Value::OfList(std::move(items));
}

Library ListLibrary() {
  return {
      {"isSorted", "list<T>.() bool", IsSorted, Traverses, kOrderedTypes},
      {"min", "list<T>.() T", Extreme<false>, Traverses, kOrderedTypes},
      {"max", "list<T>.() T", Extreme<true>, Traverses, kOrderedTypes},
      {"sum", "list<int>.() int", [](const Call& call) { return Sum(call, Value::Int(0)); },
       Traverses},
      {"sum", "list<uint>.() uint", [](const Call& call) { return Sum(call, Value::Uint(0)); },
       Traverses},
      {"sum", "list<double>.() double",
       [](const Call& call) { return Sum(call, Value::Double(0)); }, Traverses},
      {"sum", "list<duration>.() duration",
       [](const Call& call) { return Sum(call, Value::Duration(0)); }, Traverses},
      {"indexOf", "list<A>.(A) int", IndexOfItem<false>, Traverses},
      {"lastIndexOf", "list<A>.(A) int", IndexOfItem<true>, Traverses},
      // New expressions may use it from Kubernetes 1.38.
      {"includes", "A.(B) bool",
       [](const Call& call) {
         if (call[0].kind() != Kind::kList)
           return Value::Bool(Equal(call[0], call[1], call.budget));
         return Value::Bool(IndexInList<false>(call[0], call[1], call.budget) >= 0);
       },
       Traverses, "", Availability::kStored},
      {"sets.contains", "(list<A>, list<A>) bool",
       [](const Call& call) { return Value::Bool(!AnyItem(false, call[0], call[1], call.budget)); },
       ComparesPairs<1>},
      {"sets.intersects", "(list<A>, list<A>) bool",
       [](const Call& call) { return Value::Bool(AnyItem(true, call[0], call[1], call.budget)); },
       ComparesPairs<1>},
      {"sets.equivalent", "(list<A>, list<A>) bool", AreEquivalent, ComparesPairs<2>},
      {"slice", "list<A>.(int, int) list<A>", SliceList, CopiesList},
      {"flatten", "list<list<A>>.() list<A>", Flatten, CopiesList},
      {"flatten", "list<dyn>.(int) list<dyn>", Flatten, CopiesList},
      {"distinct", "list<A>.() list<A>", Distinct, ComparesOwnItems},
      {"reverse", "list<A>.() list<A>", Reverse, CopiesList},
      {"sort", "list<T>.() list<T>", Sort, ComparesOwnItems, kOrderedTypes},
      {"lists.range", "(int) list<int>", Range, CountsUpTo}};
}

}  // namespace pintle::model::cel

#include "object/model/cel/comparison.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <string>
#include <utility>

#include "object/model/cel/json_values.h"
#include "object/model/cel/value_text.h"
#include "object/model/document/json_write.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

double AsDouble(const Value& number) {
  if (number.is(Kind::kDouble)) return number.real();
  return number.is(Kind::kInt) ? static_cast<double>(number.integer())
                               : static_cast<double>(number.unsigned_integer());
}

std::partial_ordering CompareNumbers(const Value& left, const Value& right) {
  if (left.is(Kind::kDouble) || right.is(Kind::kDouble)) return AsDouble(left) <=> AsDouble(right);
  const auto place = [](const Value& number) {
    return std::pair(number.is(Kind::kUint) || number.integer() >= 0, number.unsigned_integer());
  };
  return place(left) <=> place(right);
}

bool IsMapKey(const Value& key) {
  return key.is(Kind::kNull) || Compare(key, key) == std::partial_ordering::equivalent;
}

// What identifies an item in a list of type set or map.
std::string ItemIdentity(const Type& list, const Value& item, Budget& budget) {
  const uint64_t mark = budget.allocation_mark();
  std::string identity;
  if (list.list_keys.empty()) identity = Dump(ToJson(item, budget).value_or(nullptr));
  for (const std::string& name : list.list_keys) {
    if (!item.has_entries()) break;
    if (item.json() == nullptr) {
      const Value key = item.Find(Value::Borrowing(Kind::kString, name)).value_or(Value());
      identity += Dump(ToJson(key, budget).value_or(nullptr));
    } else if (const auto key = item.json()->find(name); key != item.json()->end()) {
      identity += Dump(*key);
    }
    identity += ',';
  }
  budget.Release(mark);
  budget.Allocate(identity.size() + 4 * sizeof(Value));
  return identity;
}

bool EqualInAnyOrder(const Value& left, const Value& right, Budget& budget) {
  const uint64_t mark = budget.allocation_mark();
  std::multimap<std::string, size_t> unmatched;
  for (size_t i = 0; i < left.size() && budget.ok(); ++i)
    unmatched.emplace(ItemIdentity(*left.schema(), left.At(i), budget), i);
  for (size_t i = 0; i < right.size() && budget.ok(); ++i) {
    const Value item = right.At(i);
    const auto match = unmatched.find(ItemIdentity(*left.schema(), item, budget));
    if (match == unmatched.end() || !Equal(left.At(match->second), item, budget)) break;
    unmatched.erase(match);
  }
  budget.Release(mark);
  return unmatched.empty() && budget.ok();
}

bool EqualLists(const Value& left, const Value& right, Budget& budget) {
  if (left.schema() != nullptr && left.schema()->is_unordered)
    return EqualInAnyOrder(left, right, budget);
  for (size_t i = 0; i < left.size(); ++i) {
    if (!Equal(left.At(i), right.At(i), budget)) return false;
  }
  return true;
}

// Both are walked in the order of their keys.
bool EqualEntries(const Value& left, const Value& right, Budget& budget) {
  if (!budget.Step(2 * right.size())) return false;
  Value::Entries others;
  right.ForEach([&](const Value& key, const Value& value) {
    others.emplace_back(key, value);
    return !value.is(Kind::kBytes) || budget.Scan(value.text().size());
  });
  auto other = others.begin();
  left.ForEach([&](const Value& key, const Value& value) {
    if (other == others.end() || !Equal(key, other->first, budget) ||
        !Equal(value, other->second, budget))
      return false;
    ++other;
    return true;
  });
  return other == others.end() && budget.ok();
}

}  // namespace

bool Equal(const Value& left, const Value& right, Budget& budget) {
  if (!budget.Step()) return false;
  if (left.is_number() && right.is_number()) return CompareNumbers(left, right) == 0;
  if (left.has_entries() && right.has_entries())
    return left.size() == right.size() && EqualEntries(left, right, budget);
  if (left.kind() != right.kind()) return false;
  switch (left.kind()) {
    case Kind::kNull:
      return true;
    case Kind::kList:
      return left.size() == right.size() && EqualLists(left, right, budget);
    case Kind::kOptional:
      if (left.optional() == nullptr || right.optional() == nullptr)
        return left.optional() == right.optional();
      return Equal(*left.optional(), *right.optional(), budget);
    case Kind::kOpaque:
      return left.OpaqueEquals(right);
    case Kind::kString:
    case Kind::kBytes:
    case Kind::kType:
      return left.text().size() == right.text().size() && budget.Scan(left.text().size()) &&
             left.text() == right.text();
    default:
      return Compare(left, right) == std::partial_ordering::equivalent;
  }
}

std::optional<std::partial_ordering> Compare(const Value& left, const Value& right) {
  if (left.is_number() && right.is_number()) return CompareNumbers(left, right);
  if (left.kind() != right.kind()) return std::nullopt;
  if (left.is_text()) return left.text() <=> right.text();
  if (left.is(Kind::kBool) || left.is(Kind::kDuration)) return left.integer() <=> right.integer();
  if (!left.is(Kind::kTimestamp)) return std::nullopt;
  if (left.time() == right.time()) return std::partial_ordering::equivalent;
  return left.time() < right.time() ? std::partial_ordering::less : std::partial_ordering::greater;
}

bool KeyLess(const Value& left, const Value& right) {
  const std::optional<std::partial_ordering> order = Compare(left, right);
  if (!order) return left.kind() < right.kind();
  if (*order == std::partial_ordering::unordered) return !std::isnan(AsDouble(left));
  return *order < 0;
}

Value MakeMap(Value::Entries entries, bool last_wins, Budget& budget) {
  const auto comparisons = static_cast<uint64_t>(std::bit_width(entries.size()));
  for (const auto& [key, value] : entries) {
    if (!IsMapKey(key)) return Value::Error(StrCat("unsupported key type: ", key.type_name()));
    if (!budget.Scan(comparisons * (key.is_text() ? key.text().size() : 0))) return {};
  }
  if (!budget.Allocate(sizeof(entries[0]) * entries.size())) return {};
  std::stable_sort(entries.begin(), entries.end(),
                   [](const auto& a, const auto& b) { return KeyLess(a.first, b.first); });
  Value::Entries unique;
  for (auto& entry : entries) {
    if (!unique.empty() && !KeyLess(unique.back().first, entry.first)) {
      if (!last_wins)
        return Value::Error(
            StrCat("insert failed: key ", ToStringValue(entry.first).text(), " already exists"));
      unique.pop_back();
    }
    unique.push_back(std::move(entry));
  }
  return Value::OfSortedEntries(std::move(unique));
}

Value Concatenate(const Value& left, const Value& right, Budget& budget) {
  if (!budget.Allocate(sizeof(Value) * (left.size() + right.size()))) return {};
  const Type* schema =
      left.schema() != nullptr && left.schema()->is_unordered ? left.schema() : nullptr;
  Value::List items;
  items.reserve(left.size() + right.size());
  std::map<std::string, size_t> places;
  for (const Value* list : {&left, &right}) {
    for (size_t i = 0; i < list->size() && budget.ok(); ++i) {
      Value item = list->At(i);
      if (item.is(Kind::kBytes)) budget.Allocate(item.text().size());  // it was decoded just now
      size_t place = items.size();
      if (schema != nullptr)
        place = places.emplace(ItemIdentity(*schema, item, budget), place).first->second;
      (place == items.size() ? items.emplace_back() : items[place]) = std::move(item);
    }
  }
  return Value::OfList(std::move(items), schema);
}

}  // namespace pintle::model::cel

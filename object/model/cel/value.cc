#include "object/model/cel/value.h"

#include <algorithm>

#include "object/model/cel/comparison.h"
#include "object/model/document/json.h"

namespace pintle::model::cel {

Value Value::Timestamp(absl::Time time) {
  constexpr int64_t kFirstSecond = -62'135'596'800, kLastSecond = 253'402'300'799;
  Value value(Kind::kTimestamp, absl::ToUnixSeconds(time));
  if (value.number_ < kFirstSecond || value.number_ > kLastSecond)
    return Error("timestamp overflow");
  value.nanos_ =
      static_cast<uint32_t>(absl::ToInt64Nanoseconds(time - absl::FromUnixSeconds(value.number_)));
  return value;
}

Value Value::Borrowing(Kind kind, std::string_view text) {
  Value value(kind, static_cast<int64_t>(text.size()));
  value.pointer_ = text.data();
  return value;
}

Value Value::Owning(Kind kind, std::string text) {
  auto owner = std::make_shared<const std::string>(std::move(text));
  Value value = Borrowing(kind, *owner);
  value.owner_ = std::move(owner);
  return value;
}

// Destruction and comparison recurse.
Value Value::Containing(Kind kind, int inner_depth, std::shared_ptr<const void> content) {
  if (inner_depth >= kMaxDepth) return Error("value is nested too deeply");
  Value value(kind, 0);
  value.depth_ = static_cast<uint8_t>(inner_depth + 1);
  value.owner_ = std::move(content);
  return value;
}

Value Value::OfList(List items, const Type* schema) {
  int depth = 0;
  for (const Value& item : items) depth = std::max<int>(depth, item.depth_);
  Value list = Containing(Kind::kList, depth, std::make_shared<const List>(std::move(items)));
  list.schema_ = schema;
  return list;
}

Value Value::OfSortedEntries(Entries entries) {
  int depth = 0;
  for (const auto& entry : entries) depth = std::max<int>(depth, entry.second.depth_);
  return Containing(Kind::kMap, depth, std::make_shared<const Entries>(std::move(entries)));
}

Value Value::Some(Value value) {
  if (value.is_error()) return value;
  const int depth = value.depth_;
  return Containing(Kind::kOptional, depth, std::make_shared<const Value>(std::move(value)));
}

Value Value::OfLazyFields(LazyFields& fields) {
  Value value(Kind::kObject, 0);
  value.source_ = Source::kLazy;
  value.pointer_ = &fields;
  return value;
}

std::string_view Value::type_name() const {
  return is(Kind::kOpaque) ? box().type_name() : KindName(kind_);
}

absl::Time Value::time() const {
  return absl::FromUnixSeconds(number_) + absl::Nanoseconds(nanos_);
}

std::string_view Value::text() const {
  return {static_cast<const char*>(pointer_), static_cast<size_t>(number_)};
}

Value Value::Substring(std::string_view part_of_text) const {
  Value part = Borrowing(kind_, part_of_text);
  part.owner_ = owner_;
  return part;
}

bool Value::OpaqueEquals(const Value& other) const {
  return type_name() == other.type_name() && box().Equals(other.box());
}

const Json* Value::json() const {
  return source_ == Source::kJson ? static_cast<const Json*>(pointer_) : nullptr;
}

size_t Value::size() const {
  if (source_ != Source::kBuilt) return source_ == Source::kJson ? json()->size() : 0;
  return is(Kind::kList) ? items().size() : entries().size();
}

Value Value::At(size_t index) const {
  if (source_ == Source::kBuilt) return items()[index];
  return OfJson((*json())[index], schema_ == nullptr ? nullptr : &schema_->element());
}

std::optional<Value> Value::Find(const Value& key) const {
  if (source_ == Source::kBuilt) {
    const auto found =
        std::ranges::lower_bound(entries(), key, KeyLess, &Entries::value_type::first);
    if (found == entries().end() || KeyLess(key, found->first)) return std::nullopt;
    return found->second;
  }
  if (!key.is(Kind::kString)) return std::nullopt;
  if (source_ == Source::kJson) return FindInJson(key);
  return static_cast<LazyFields*>(const_cast<void*>(pointer_))->Find(key.text());
}

void Value::ForEach(absl::FunctionRef<bool(const Value&, const Value&)> visit) const {
  if (is(Kind::kList)) {
    for (size_t i = 0; i < size() && visit(Int(static_cast<int64_t>(i)), At(i));) ++i;
  } else if (source_ == Source::kJson) {
    ForEachInJson(visit);
  } else if (source_ == Source::kBuilt) {
    for (const auto& [key, value] : entries()) {
      if (!visit(key, value)) return;
    }
  }
}

}  // namespace pintle::model::cel

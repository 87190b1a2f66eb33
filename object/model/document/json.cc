#include "object/model/document/json.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace pintle::model {
namespace {

template <typename Number>
bool ReadsAs(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return end == text.end() && error == std::errc();
}

bool EqualsFrozen(const Json& value, FrozenValue other);

bool MembersEqualFrozen(const Json::object_t& members, FrozenValue object) {
  // Different texts can still be equal, as 1 and 1.0 are.
  if (const std::optional<FrozenValue> own = members.frozen();
      own && (*own == object || own->text() == object.text()))
    return true;
  std::string buffer;
  FrozenValue other = object.begin();
  for (const auto& [name, value] : members) {
    if (other == object.end() || name != other.name(buffer) || !EqualsFrozen(value, other))
      return false;
    ++other;
  }
  return other == object.end();
}

bool EqualsFrozen(const Json& value, FrozenValue other) {
  if (const auto* members = value.get_ptr<const Json::object_t*>())
    return other.is_object() && MembersEqualFrozen(*members, other);
  if (const auto* text = value.get_ptr<const std::string*>()) {
    std::string buffer;
    return other.is_string() && *text == other.string(buffer);
  }
  const auto* items = value.get_ptr<const Json::array_t*>();
  if (items == nullptr) return !other.is_structured() && value == JsonOf(other);
  if (!other.is_array()) return false;
  FrozenValue other_item = other.begin();
  for (const Json& item : *items) {
    if (other_item == other.end() || !EqualsFrozen(item, other_item)) return false;
    ++other_item;
  }
  return other_item == other.end();
}

// Between the operations of a JSON patch a document can be too deep to recurse into. What lies
// below this depth waits for the outermost call.
constexpr int kMaxDestroyDepth = 128;
struct Doomed {
  Json::object_t* members;
  Json::array_t* items;
};
constinit thread_local int destroy_depth = 0;
constinit thread_local std::vector<Doomed>* deferred_parts = nullptr;

[[gnu::cold]] void DeferDestruction(Doomed part) {
  if (deferred_parts == nullptr) deferred_parts = new std::vector<Doomed>;
  deferred_parts->push_back(part);
}

[[gnu::cold]] void DestroyDeferred() {
  while (!deferred_parts->empty()) {
    const Doomed part = deferred_parts->back();
    deferred_parts->pop_back();
    delete part.members;
    delete part.items;
  }
  delete std::exchange(deferred_parts, nullptr);
}

void DestroyStructured(Doomed part) {
  if (destroy_depth == kMaxDestroyDepth) return DeferDestruction(part);
  ++destroy_depth;
  delete part.members;
  delete part.items;
  if (deferred_parts != nullptr && destroy_depth == 1) DestroyDeferred();
  --destroy_depth;
}

}  // namespace

template <>
void Json::object_t::Thaw() const {
  const std::lock_guard lock(text_.get()->thawing());
  const std::optional<FrozenValue> object = frozen();
  if (!object) return;
  std::string buffer;
  for (const FrozenValue member : *object)
    map_.emplace_hint(map_.end(), member.name(buffer), JsonOf(member));
  is_frozen_.store(false, std::memory_order_release);
}

template <>
bool Json::object_t::operator==(const Members& other) const {
  if (const std::optional<FrozenValue> text = other.frozen())
    return MembersEqualFrozen(*this, *text);
  if (const std::optional<FrozenValue> text = frozen()) return MembersEqualFrozen(other, *text);
  return map_ == other.map_;
}

template <>
std::partial_ordering Json::object_t::operator<=>(const Members& other) const {
  const auto compare = [](const value_type& left, const value_type& right) {
    if (left.first != right.first) return std::partial_ordering(left.first <=> right.first);
    if (left.second == right.second) return std::partial_ordering::equivalent;
    return left.second < right.second ? std::partial_ordering::less
                                      : std::partial_ordering::greater;
  };
  return std::lexicographical_compare_three_way(begin(), end(), other.begin(), other.end(),
                                                compare);
}

Json JsonOf(FrozenValue value) {
  if (value.is_string()) {
    std::string buffer;
    return value.string(buffer);
  }
  if (value.is_object())
    return value.has_parts() ? Json(Json::object_t(value)) : Json(Json::value_t::object);
  if (value.is_array()) {
    Json::array_t items;
    items.reserve(value.size());
    for (const FrozenValue item : value) items.push_back(JsonOf(item));
    return items;
  }
  if (value.is_null()) return nullptr;
  const std::string_view text = value.text();
  if (text[0] == 't' || text[0] == 'f') return text[0] == 't';
  return NumberOfText(text);
}

Json NumberOfText(std::string_view text) {
  if (uint64_t number = 0; ReadsAs(text, number)) return number;
  if (int64_t number = 0; ReadsAs(text, number)) return number;
  if (double number = 0; ReadsAs(text, number)) return number;
  return nullptr;
}

bool IsSameFrozen(const Json& left, const Json& right) {
  const std::optional<FrozenValue> one = FrozenOf(left), other = FrozenOf(right);
  return one && other && *one == *other;
}

std::optional<Json> ParseFrozen(std::string_view text, int max_depth) {
  const FrozenText::Ptr frozen = FrozenText::Scan(text, max_depth);
  if (frozen.get() == nullptr) return std::nullopt;
  const FrozenValue root(frozen.get(), frozen.get()->nodes());
  if (!root.is_object()) return std::make_optional(JsonOf(root));
  // Its members are not in order, and of those that repeat the last counts.
  Json object(Json::value_t::object);
  std::string buffer;
  for (const FrozenValue member : root) object[member.name(buffer)] = JsonOf(member);
  return std::make_optional(std::move(object));
}

void ThawAll(const Json& value) {
  if (!value.is_structured()) return;
  for (const Json& part : value) ThawAll(part);
}

}  // namespace pintle::model

template <>
void pintle::model::Json::json_value::destroy(value_t type) {
  using pintle::model::DestroyStructured;
  if (type == value_t::string) return delete string;
  if (type == value_t::object) return DestroyStructured({object, nullptr});
  if (type == value_t::array) return DestroyStructured({nullptr, array});
  if (type == value_t::binary) delete binary;
}

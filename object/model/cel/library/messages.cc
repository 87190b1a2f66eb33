#include "object/model/cel/library/messages.h"

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "object/model/cel/comparison.h"
#include "object/model/cel/json_values.h"
#include "object/model/document/json.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

using Fields = std::map<std::string, TypePtr, std::less<>>;

Value FieldOr(const Value& message, std::string_view name, Value otherwise) {
  return message.Find(Value::Borrowing(Kind::kString, name)).value_or(std::move(otherwise));
}

// Inside google.protobuf.Value every number is a double.
Value AsProtobufJson(const Json& json) {
  if (json.is_number()) return Value::Double(json.get<double>());
  if (json.is_string()) return Value::String(json.get<std::string>());
  if (!json.is_structured()) return Value::OfJson(json, nullptr);
  Value::List items;
  Value::Entries entries;
  for (auto it = json.begin(); it != json.end(); ++it) {
    if (json.is_array()) items.push_back(AsProtobufJson(*it));
    if (json.is_object()) entries.emplace_back(Value::String(it.key()), AsProtobufJson(*it));
  }
  return json.is_array() ? Value::OfList(std::move(items))
                         : Value::OfSortedEntries(std::move(entries));
}

Value ZeroOfKind(Kind kind) {
  switch (kind) {
    case Kind::kBool:
      return Value::Bool(false);
    case Kind::kInt:
      return Value::Int(0);
    case Kind::kUint:
      return Value::Uint(0);
    case Kind::kDouble:
      return Value::Double(0);
    case Kind::kList:
      return Value::OfList({});
    case Kind::kMap:
      return Value::OfSortedEntries({});
    case Kind::kDyn:
      return {};
    default:
      return Value::Borrowing(kind, "");
  }
}

template <bool Is32Bits>
Value Unbox(const Value& given, const Message& message, Budget& /*budget*/) {
  Value value = FieldOr(given, "value", ZeroOfKind(message.result->kind));
  if (!value.is(message.result->kind)) return Value::NoSuchOverload();
  if (!Is32Bits) return value;
  if (value.is(Kind::kDouble)) return Value::Double(static_cast<float>(value.real()));
  const bool fits = value.is(Kind::kInt) ? std::in_range<int32_t>(value.integer())
                                         : std::in_range<uint32_t>(value.unsigned_integer());
  return fits ? value : Value::Error("integer overflow");
}

// Value, ListValue and Struct stand for their only field.
Value UnboxJson(const Value& given, const Message& message, Budget& budget) {
  Value content = ZeroOfKind(message.result->kind);
  given.ForEach([&](const Value& name, const Value& value) {
    content = name.text() == "null_value" ? Value() : value;
    return true;
  });
  const std::optional<Json> json = ToJson(content, budget);
  return json ? AsProtobufJson(*json) : Value::Error("unsupported conversion to JSON");
}

Value UnboxTime(const Value& given, const Message& message, Budget& /*budget*/) {
  const Value seconds = FieldOr(given, "seconds", Value::Int(0)),
              nanos = FieldOr(given, "nanos", Value::Int(0));
  if (!seconds.is(Kind::kInt) || !nanos.is(Kind::kInt)) return Value::NoSuchOverload();
  const absl::Duration span = absl::Seconds(seconds.integer()) + absl::Nanoseconds(nanos.integer());
  if (message.result->kind == Kind::kDuration)
    return Value::Duration(absl::ToInt64Nanoseconds(span));
  return Value::Timestamp(absl::UnixEpoch() + span);
}

template <bool Is32Bits>
Message Wrapper(Kind kind) {
  return {ObjectOf("", {{"value", TypeOf(kind)}}),
          std::make_shared<const Type>(Type{.kind = kind, .nullable = true}), Unbox<Is32Bits>};
}

std::map<std::string_view, Message> WellKnownMessages() {
  const TypePtr &dyn = TypeOf(Kind::kDyn), &text = TypeOf(Kind::kString),
                &integer = TypeOf(Kind::kInt);
  const TypePtr list = ListOf(dyn), map = MapOf(text, dyn),
                empty = ObjectOf("google.protobuf.Empty", {});
  const TypePtr time = ObjectOf("", {{"seconds", integer}, {"nanos", integer}});
  const Fields value = {{"null_value", integer}, {"number_value", TypeOf(Kind::kDouble)},
                        {"string_value", text},  {"bool_value", TypeOf(Kind::kBool)},
                        {"struct_value", map},   {"list_value", list}};
  return {{"BoolValue", Wrapper<false>(Kind::kBool)},
          {"BytesValue", Wrapper<false>(Kind::kBytes)},
          {"StringValue", Wrapper<false>(Kind::kString)},
          {"DoubleValue", Wrapper<false>(Kind::kDouble)},
          {"FloatValue", Wrapper<true>(Kind::kDouble)},
          {"Int64Value", Wrapper<false>(Kind::kInt)},
          {"Int32Value", Wrapper<true>(Kind::kInt)},
          {"UInt64Value", Wrapper<false>(Kind::kUint)},
          {"UInt32Value", Wrapper<true>(Kind::kUint)},
          {"Value", {ObjectOf("", value), dyn, UnboxJson}},
          {"ListValue", {ObjectOf("", {{"values", list}}), list, UnboxJson}},
          {"Struct", {ObjectOf("", {{"fields", map}}), map, UnboxJson}},
          {"Duration", {time, TypeOf(Kind::kDuration), UnboxTime}},
          {"Timestamp", {time, TypeOf(Kind::kTimestamp), UnboxTime}},
          {"Empty", {empty, empty}}};
}

TypePtr OpenObject(std::string_view name) {
  return std::make_shared<const Type>(
      Type{.kind = Kind::kObject, .name = std::string(name), .is_open = true});
}

}  // namespace

TypePtr Message::TypeNamed(std::string_view name) const {
  return result != nullptr ? result : OpenObject(name);
}

Value Message::Build(Value::Entries entries, Budget& budget) const {
  for (auto& entry : entries) {
    const std::optional<std::string> name = UnescapeField(entry.first.text());
    if (name && *name != entry.first.text()) entry.first = Value::String(*name);
  }
  Value given = MakeMap(std::move(entries), /*last_wins=*/true, budget);
  return convert == nullptr || !given.has_entries() ? given : convert(given, *this, budget);
}

const Message* FindMessage(std::string_view name, bool with_patch_types) {
  constexpr std::string_view kPackage = "google.protobuf.";
  if (name.starts_with(kPackage)) {
    static const auto& known = *new auto(WellKnownMessages());
    const auto found = known.find(name.substr(kPackage.size()));
    return found == known.end() ? nullptr : &found->second;
  }
  if (!with_patch_types) return nullptr;
  const TypePtr& text = TypeOf(Kind::kString);
  static const Message& object = *new Message{OpenObject("Object"), nullptr};
  static const Message& patch = *new Message{
      ObjectOf("", {{"op", text}, {"from", text}, {"path", text}, {"value", TypeOf(Kind::kDyn)}}),
      nullptr};
  if (name == "JSONPatch") return &patch;
  return name == "Object" || name.starts_with("Object.") ? &object : nullptr;
}

}  // namespace pintle::model::cel

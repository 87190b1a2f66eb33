#include "object/model/cel/json_values.h"

#include <cmath>
#include <limits>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "object/model/cel/value_text.h"
#include "object/model/document/json.h"
#include "object/model/document/json_limits.h"
#include "object/model/formats/times.h"
#include "object/text.h"

namespace pintle::model::cel {
namespace {

constexpr uint64_t kBytesPerJsonValue = 100;

Value NumberOfJson(const Json& json) {
  const bool fits = json.is_number_unsigned()
                        ? json.get<uint64_t>() <= std::numeric_limits<int64_t>::max()
                        : json.is_number_integer();
  return fits ? Value::Int(json.get<int64_t>()) : Value::Double(json.get<double>());
}

Value InvalidData(Kind expected, const Json& json) {
  return Value::Error(
      StrCat("invalid data, expected ", KindName(expected), ", got ", json.type_name()));
}

Value FormattedString(const std::string& text, Kind kind) {
  if (kind == Kind::kDuration) {
    const std::optional<int64_t> nanos = ParseSchemaDuration(text);
    return nanos ? Value::Duration(*nanos) : Value::Error(StrCat("Invalid duration ", text));
  }
  if (kind == Kind::kTimestamp) {
    std::optional<absl::Time> time = ParseDate(text);
    if (!time) time = ParseRfc3339(text);
    return time ? Value::Timestamp(*time)
                : Value::Error(StrCat("Invalid date-time formatted string ", text));
  }
  std::string bytes;
  if (absl::Base64Unescape(text, &bytes)) return Value::Bytes(std::move(bytes));
  return Value::Error("Invalid byte formatted string");
}

Value ScalarOfJson(const Json& json, Kind kind) {
  if (json.is_null()) return {};
  if (json.is_string()) {
    const auto& text = json.get_ref<const std::string&>();
    if (kind == Kind::kString || kind == Kind::kDyn) return Value::Borrowing(Kind::kString, text);
    if (kind == Kind::kBytes || kind == Kind::kDuration || kind == Kind::kTimestamp)
      return FormattedString(text, kind);
  } else if (json.is_boolean()) {
    if (kind == Kind::kBool || kind == Kind::kDyn) return Value::Bool(json.get<bool>());
  } else if (json.is_number()) {
    if (kind == Kind::kDouble) return Value::Double(json.get<double>());
    Value number = NumberOfJson(json);
    if (kind == Kind::kDyn || kind == number.kind()) return number;
  }
  return InvalidData(kind, json);
}

std::optional<Json> ContainerToJson(const Value& value, Budget& budget) {
  Json json = value.is(Kind::kList) ? Json::array() : Json::object();
  bool complete = true;
  value.ForEach([&](const Value& key, const Value& item) {
    std::optional<Json> converted = ToJson(item, budget);
    complete = converted &&
               (json.is_array() || (key.is(Kind::kString) && budget.Allocate(key.text().size())));
    if (complete)
      (json.is_array() ? json.emplace_back() : json[key.text()]) = *std::move(converted);
    return complete;
  });
  return complete ? std::optional(std::move(json)) : std::nullopt;
}

}  // namespace

const Type& DynWithEscapedKeys() {
  static const Type& type = *[] {
    auto* made = new Type{.is_open = true};
    made->parameters.emplace_back(TypePtr(), made);  // its elements are the same
    return made;
  }();
  return type;
}

Value Value::OfJson(const Json& json, const Type* schema) {
  const Kind kind = schema == nullptr ? Kind::kDyn : schema->kind;
  if (!json.is_structured()) return ScalarOfJson(json, kind);
  const Kind natural = json.is_array() ? Kind::kList : Kind::kMap;
  if (kind != Kind::kDyn && (kind == Kind::kObject ? Kind::kMap : kind) != natural)
    return InvalidData(kind, json);
  Value view(kind == Kind::kDyn ? natural : kind, 0);
  view.source_ = Source::kJson;
  view.pointer_ = &json;
  view.schema_ = kind == Kind::kDyn && (schema == nullptr || !schema->is_open) ? nullptr : schema;
  return view;
}

std::optional<Value> Value::FindInJson(const Value& key) const {
  if (is(Kind::kMap)) {
    const bool unescapes = schema_ != nullptr && schema_->kind == Kind::kDyn;
    const std::optional<std::string> name = unescapes ? UnescapeField(key.text()) : std::nullopt;
    const auto found = json()->find(name ? std::string_view(*name) : key.text());
    if (found == json()->end()) return std::nullopt;
    return OfJson(*found, schema_ == nullptr ? nullptr : &schema_->element());
  }
  const std::optional<std::string> name = UnescapeField(key.text());
  if (!name) return std::nullopt;
  const auto field = schema_->fields.find(*name);
  const auto found = json()->find(*name);
  // In an object, null is the same as absent.
  if (field == schema_->fields.end() || found == json()->end() || found->is_null())
    return std::nullopt;
  return OfJson(*found, field->second.get());
}

// Includes the fields that the schema does not name: they count when objects are compared.
void Value::ForEachInJson(absl::FunctionRef<bool(const Value&, const Value&)> visit) const {
  for (const auto& [name, member] : json()->get_ref<const Json::object_t&>()) {
    const Type* type = nullptr;
    if (is(Kind::kObject)) {
      const auto field = schema_->fields.find(name);
      if (field != schema_->fields.end()) type = field->second.get();
    } else if (schema_ != nullptr) {
      type = &schema_->element();
    }
    if (!visit(Borrowing(Kind::kString, name), OfJson(member, type))) return;
  }
}

std::optional<Json> ToJson(const Value& value, Budget& budget) {
  if (!budget.Allocate(kBytesPerJsonValue + (value.is_text() ? 2 * value.text().size() : 0)))
    return std::nullopt;
  switch (value.kind()) {
    case Kind::kNull:
      return Json();
    case Kind::kBool:
      return Json(value.is_true());
    case Kind::kInt:
      return Json(value.integer());
    case Kind::kUint:
      return Json(value.unsigned_integer());
    case Kind::kDouble:
      return std::isfinite(value.real()) ? std::optional(Json(value.real())) : std::nullopt;
    case Kind::kBytes:
      return Json(absl::Base64Escape(std::string(value.text())));
    case Kind::kString:
    case Kind::kDuration:
    case Kind::kTimestamp:
      return Json(ToStringValue(value).text());
    case Kind::kList:
    case Kind::kMap:
    case Kind::kObject:
      return ContainerToJson(value, budget);
    case Kind::kOptional:
      return value.optional() == nullptr ? std::nullopt : ToJson(*value.optional(), budget);
    default:
      return std::nullopt;
  }
}

}  // namespace pintle::model::cel

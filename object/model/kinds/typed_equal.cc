#include "object/model/kinds/typed_equal.h"

#include <algorithm>
#include <string>

#include "base/check.h"
#include "object/model/document/path.h"
#include "object/model/schema/schema.h"

namespace pintle::model {
namespace {

bool IsEmptyValue(const Json& value) {
  switch (value.type()) {
    case Json::value_t::null:
      return true;
    case Json::value_t::boolean:
      return !value.get<bool>();
    case Json::value_t::string:
      return value.get_ref<const std::string&>().empty();
    case Json::value_t::number_integer:
    case Json::value_t::number_unsigned:
    case Json::value_t::number_float:
      return value == 0;
    case Json::value_t::array:
      return value.empty();
    case Json::value_t::object:
      for (const Json& member : value) {
        if (!IsEmptyValue(member)) return false;
      }
      return true;
    default:
      return false;
  }
}

bool MembersEqual(const Json& left, const Json& right) {
  for (const auto& [name, value] : left.items()) {
    const auto it = right.find(name);
    if (it == right.end() ? !IsEmptyValue(value) : !SemanticEqual(value, *it)) return false;
  }
  for (const auto& [name, value] : right.items()) {
    if (!left.contains(name) && !IsEmptyValue(value)) return false;
  }
  return true;
}

bool StructsEqual(const Definition& definition, const Json& left, const Json& right);

bool ElementsEqual(const Field& field, const Json& left, const Json& right) {
  if (field.kind != FieldKind::kObject) {
    const bool is_pointer = field.keeps_zero && !field.required;
    return is_pointer ? left == right : SemanticEqual(left, right);
  }
  const bool is_pointer = field.default_value.is_null() &&
                          (!field.required || field.definition->short_name == "LabelSelector");
  if (is_pointer && left.is_null() != right.is_null()) return false;
  return StructsEqual(*field.definition, left, right);
}

bool FieldValuesEqual(const Field& field, const Json& left, const Json& right) {
  if (field.shape == FieldShape::kSingle) return ElementsEqual(field, left, right);
  if (left.size() != right.size()) return false;
  for (auto l = left.begin(), r = right.begin(); l != left.end(); ++l, ++r) {
    if (left.is_object() && right.is_object() && l.key() != r.key()) return false;
    if (!ElementsEqual(field, *l, *r)) return false;
  }
  return true;
}

bool StructsEqual(const Definition& definition, const Json& left, const Json& right) {
  if (left == right) return true;
  return std::all_of(definition.fields.begin(), definition.fields.end(), [&](const Field& field) {
    return FieldValuesEqual(field, At(left, {field.name}), At(right, {field.name}));
  });
}

const Definition& BuiltInType(std::string_view type) {
  const Definition* definition =
      BuiltInSchema().Find((type.starts_with("io.") ? "" : "io.k8s.api.") + std::string(type));
  PINTLE_CHECK(definition != nullptr, "unknown built-in type");
  return *definition;
}

}  // namespace

bool SemanticEqual(const Json& left, const Json& right) {
  if (left.is_object() && right.is_object()) return MembersEqual(left, right);
  if (left.is_array() && right.is_array()) {
    if (left.size() != right.size()) return false;
    for (size_t i = 0; i < left.size(); ++i) {
      if (!SemanticEqual(left[i], right[i])) return false;
    }
    return true;
  }
  if (left == right) return true;
  return IsEmptyValue(left) && IsEmptyValue(right);
}

// SemanticEqual also covers stored fields that the schema does not know.
bool TypedEqual(std::string_view type, const Json& left, const Json& right) {
  return SemanticEqual(left, right) && StructsEqual(BuiltInType(type), left, right);
}

bool TypedFieldEqual(std::string_view type, std::string_view field, const Json& left,
                     const Json& right) {
  const Json& one = At(left, {field});
  const Json& other = At(right, {field});
  if (one == other) return true;
  if (!SemanticEqual(one, other)) return false;
  const auto& fields = BuiltInType(type).fields;
  const auto known =
      std::ranges::find_if(fields, [&](const Field& each) { return each.name == field; });
  return known == fields.end() || FieldValuesEqual(*known, one, other);
}

bool StringMapsEqual(const Json& left, const Json& right) {
  return left == right || (left.empty() && right.empty());
}

}  // namespace pintle::model

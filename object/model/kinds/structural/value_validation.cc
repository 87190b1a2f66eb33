#include <re2/re2.h>

#include <algorithm>
#include <cmath>

#include "object/model/cel/utf8.h"
#include "object/model/document/json_write.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/structural/object_validation.h"
#include "object/text.h"

namespace pintle::model {
namespace {

using StructuralType = StructuralSchema::Type;

const char* TypeNameOf(const Json& value) {
  if (value.is_object()) return "object";
  if (value.is_array()) return "array";
  if (value.is_string()) return "string";
  if (value.is_boolean()) return "boolean";
  if (value.is_null()) return "null";
  return value.is_number_integer() ? "integer" : "number";
}

bool HasType(StructuralType type, const Json& value) {
  switch (type) {
    case StructuralType::kAny:
      return true;
    case StructuralType::kObject:
      return value.is_object();
    case StructuralType::kArray:
      return value.is_array();
    case StructuralType::kString:
      return value.is_string();
    case StructuralType::kInteger:
      return value.is_number_integer();
    case StructuralType::kNumber:
      return value.is_number();
    case StructuralType::kBoolean:
      return value.is_boolean();
  }
  return false;
}

// 10, not 10.0.
std::string NumberText(double number) {
  if (std::floor(number) == number && std::abs(number) < 1e15)
    return std::to_string(static_cast<int64_t>(number));
  return Dump(number);
}

// Within what rounding explains: 0.3 is a multiple of 0.1.
bool IsMultiple(const Json& value, double factor) {
  if (value.is_number_integer() && std::trunc(factor) == factor && factor < 0x1p63)
    return value.get<int64_t>() % static_cast<int64_t>(factor) == 0;
  const double quotient = value.get<double>() / factor;
  return std::abs(quotient - std::round(quotient)) <= 1e-9 * std::abs(quotient);
}

bool FitsNumberFormat(const StructuralSchema& schema, double number) {
  const std::string& format = schema.rules().format;
  if (schema.type == StructuralType::kInteger)
    return (number >= INT32_MIN && number <= INT32_MAX) || format != "int32";
  return schema.type != StructuralType::kNumber || std::abs(number) < 0x1.ffffffp127 ||
         format != "float";
}

class ValueChecker {
 public:
  explicit ValueChecker(FieldErrors& errors) : errors_(errors) {}

  void Check(const StructuralSchema& schema, const Json& value, const Correlation& correlation,
             const std::string& at);

 private:
  // "spec.replicas in body should be …", with the value in front.
  void Refuse(const std::string& at, const Json& value, const std::string& what) {
    AddInvalid(errors_, at.empty() ? "<nil>" : at, value, at + " in body " + what);
  }
  void RefuseType(const std::string& at, std::string_view wanted, const std::string& found) {
    errors_.Add({FieldError::Type::kTypeInvalid, at.empty() ? "<nil>" : at,
                 StrCat("Invalid value: ", Dump(found), ": ", at, " in body must be of type ",
                        wanted, ": ", Dump(found))});
  }
  void CheckNumber(const ValueRules& rules, const Json& value, const std::string& at);
  void CheckText(const ValueRules& rules, const Json& value, const std::string& at);
  void CheckSizes(const ValueRules& rules, const Json& value, const std::string& at);
  void CheckAllowed(const ValueRules& rules, const Json& value, const std::string& at);
  void CheckJunctors(const ValueRules& rules, const Json& value, const Correlation& correlation,
                     const std::string& at);
  size_t CountMatches(const std::vector<StructuralSchemaPtr>& schemas, const Json& value,
                      const Correlation& correlation, const std::string& at,
                      FieldErrors& first_errors) const;

  FieldErrors& errors_;
};

void ValueChecker::CheckNumber(const ValueRules& rules, const Json& value, const std::string& at) {
  const auto number = value.get<long double>();  // holds every int64
  if (rules.multiple_of && (*rules.multiple_of <= 0 || !IsMultiple(value, *rules.multiple_of)))
    Refuse(at, value, "should be a multiple of " + NumberText(*rules.multiple_of));
  if (rules.minimum) {
    if (rules.exclusive_minimum && number <= *rules.minimum) {
      Refuse(at, value, "should be greater than " + NumberText(*rules.minimum));
    } else if (number < *rules.minimum) {
      Refuse(at, value, "should be greater than or equal to " + NumberText(*rules.minimum));
    }
  }
  if (rules.maximum) {
    if (rules.exclusive_maximum && number >= *rules.maximum) {
      Refuse(at, value, "should be less than " + NumberText(*rules.maximum));
    } else if (number > *rules.maximum) {
      Refuse(at, value, "should be less than or equal to " + NumberText(*rules.maximum));
    }
  }
}

void ValueChecker::CheckText(const ValueRules& rules, const Json& value, const std::string& at) {
  const std::string& text = value.get_ref<const std::string&>();
  const auto length = [&text] { return static_cast<int64_t>(cel::CountCodePoints(text)); };
  if (rules.max_length && length() > *rules.max_length) {
    AddTooLong(errors_, at, static_cast<int>(*rules.max_length));
  } else if (rules.min_length && length() < *rules.min_length) {
    Refuse(at, value, "should be at least " + std::to_string(*rules.min_length) + " chars long");
  } else if (!rules.pattern.empty() &&
             (rules.expression == nullptr || !re2::RE2::PartialMatch(text, *rules.expression))) {
    Refuse(at, value, "should match '" + rules.pattern + "'");
  }
  if (rules.format_check != nullptr && !rules.format_check(text))
    RefuseType(at, rules.format, text);
}

void ValueChecker::CheckSizes(const ValueRules& rules, const Json& value, const std::string& at) {
  const int64_t size = static_cast<int64_t>(value.size());
  const std::optional<int64_t>& most = value.is_array() ? rules.max_items : rules.max_properties;
  const std::optional<int64_t>& least = value.is_array() ? rules.min_items : rules.min_properties;
  if (most && size > *most)
    AddTooMany(errors_, at, value.size(), static_cast<size_t>(std::max<int64_t>(0, *most)));
  if (least && size < *least)
    Refuse(at, size,
           "should have at least " + std::to_string(*least) +
               (value.is_array() ? " items" : " properties"));
}

void ValueChecker::CheckAllowed(const ValueRules& rules, const Json& value, const std::string& at) {
  if (rules.allowed.empty() ||
      std::find(rules.allowed.begin(), rules.allowed.end(), value) != rules.allowed.end())
    return;
  std::string message = "Unsupported value: " + Dump(value);
  const char* separator = ": supported values: ";
  for (const Json& each : rules.allowed) {
    const std::string text = each.is_string() ? each.get<std::string>() : Dump(each);
    message += separator + Dump(text);
    separator = ", ";
  }
  errors_.Add({FieldError::Type::kNotSupported, at, std::move(message)});
}

size_t ValueChecker::CountMatches(const std::vector<StructuralSchemaPtr>& schemas,
                                  const Json& value, const Correlation& correlation,
                                  const std::string& at, FieldErrors& first_errors) const {
  size_t matches = 0;
  for (const StructuralSchemaPtr& schema : schemas) {
    FieldErrors errors;
    ValueChecker(errors).Check(*schema, value, correlation, at);
    if (errors.empty()) ++matches;
    if (first_errors.empty()) first_errors = std::move(errors);
  }
  return matches;
}

// The message names the value itself; upstream has no field for such complaints.
void ValueChecker::CheckJunctors(const ValueRules& rules, const Json& value,
                                 const Correlation& correlation, const std::string& at) {
  const auto refuse = [&](const std::string& what) {
    AddInvalid(errors_, "<nil>", "", Dump(at) + " " + what);
  };
  FieldErrors why;
  if (!rules.any_of.empty() && CountMatches(rules.any_of, value, correlation, at, why) == 0) {
    refuse("must validate at least one schema (anyOf)");
    errors_.Append(why);
  }
  if (!rules.one_of.empty()) {
    why = {};
    const size_t matches = CountMatches(rules.one_of, value, correlation, at, why);
    if (matches == 0) {
      refuse("must validate one and only one schema (oneOf). Found none valid");
      errors_.Append(why);
    } else if (matches > 1) {
      refuse("must validate one and only one schema (oneOf). Found " + std::to_string(matches) +
             " valid alternatives");
    }
  }
  size_t valid = 0;
  for (const StructuralSchemaPtr& schema : rules.all_of) {
    why = {};
    ValueChecker(why).Check(*schema, value, correlation, at);
    if (why.empty()) ++valid;
    errors_.Append(why);
  }
  if (valid < rules.all_of.size())
    refuse(StrCat("must validate all the schemas (allOf)", valid == 0 ? ". None validated" : ""));
  if (rules.negated == nullptr) return;
  FieldErrors errors;
  ValueChecker(errors).Check(*rules.negated, value, {}, at);
  if (errors.empty()) refuse("must not validate the schema (not)");
}

// In upstream's order, since tests of operators compare whole messages.
void ValueChecker::Check(const StructuralSchema& schema, const Json& value,
                         const Correlation& correlation, const std::string& at) {
  // Each further error could quote a long path or a large enum.
  if (errors_.full() || correlation.IsUnchanged()) return;
  const ValueRules& rules = schema.rules();
  if (value.is_null() && schema.nullable) return CheckAllowed(rules, value, at);
  if (schema.int_or_string ? !value.is_number_integer() && !value.is_string()
                           : !HasType(schema.type, value)) {
    RefuseType(at, schema.int_or_string ? "integer,string" : schema.type_name(), TypeNameOf(value));
    return CheckAllowed(rules, value, at);
  }
  if (!value.is_null()) CheckJunctors(rules, value, correlation, at);
  if (value.is_number()) CheckNumber(rules, value, at);
  if (value.is_number() && !FitsNumberFormat(schema, value.get<double>()))
    AddInvalid(errors_, "<nil>", "",
               StrCat("Checked value must be of type ", schema.type_name(), " with format ",
                      rules.format, " in ", at));
  if (value.is_string()) CheckText(rules, value, at);
  if (value.is_array()) {
    for (size_t i = 0; schema.items != nullptr && i < value.size(); ++i)
      Check(*schema.items, value[i], correlation.Item(i), Indexed(at, i));
    CheckSizes(rules, value, at);
  }
  CheckAllowed(rules, value, at);
  if (!value.is_object()) return;
  CheckSizes(rules, value, at);
  for (auto it = value.begin(); it != value.end(); ++it) {
    const std::string member_at = ChildPath(at, it.key());
    if (const StructuralSchema* member = schema.FindMember(it.key())) {
      // The old object was converted to this version, so its type excuses nothing.
      const bool is_type = at.empty() && (it.key() == "apiVersion" || it.key() == "kind");
      Check(*member, *it, is_type ? Correlation() : correlation.Member(it.key()), member_at);
    } else if (schema.any_additional == false) {
      AddInvalid(errors_, at, it.key(), member_at + " in body is a forbidden property");
    }
  }
  for (const std::string& name : rules.required) {
    if (!value.contains(name)) AddRequired(errors_, at.empty() ? name : at + "." + name);
  }
}

}  // namespace

void ValidateValues(const StructuralSchema& schema, const Json& value,
                    const Correlation& correlation, const std::string& path, FieldErrors& errors) {
  if (path.empty()) return ValueChecker(errors).Check(schema, value, correlation, path);
  // As upstream, the details name a field from `value` on.
  FieldErrors found;
  ValueChecker(found).Check(schema, value, correlation, "");
  for (const FieldError& error : found) {
    const bool is_whole = error.field.empty() || error.field == "<nil>";
    errors.Add({error.type, is_whole ? path : ChildPath(path, error.field), error.message});
  }
}

}  // namespace pintle::model

// What makes a schema structural: every field has a type where it stands, not within anyOf and its
// kin, so that unknown fields can be told and cut.
#include "object/model/kinds/structural/schema_validation.h"

#include <re2/re2.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "object/model/cel/library/regex.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/structural/rule_checks.h"
#include "object/model/kinds/structural/schema_keywords.h"
#include "object/text.h"

namespace pintle::model {
namespace {

enum class SchemaLevel { kRoot, kItem, kField };

bool IsSet(const Json& schema, const char* name) { return At(schema, {name}) == true; }

class StructureChecker {
 public:
  StructureChecker(cel::CompileBudget& budget, FieldErrors& errors)
      : errors_(errors), patterns_(budget) {}

  void Check(const Json& schema, SchemaLevel level, const std::string& at);

 private:
  void CheckPattern(const Json& schema, const std::string& at);
  void CheckExtensions(const Json& schema, const std::string& at);
  void CheckType(const Json& schema, SchemaLevel level, const std::string& at);
  void CheckMetadata(const Json& schema, SchemaLevel level, const std::string& at);
  void CheckMap(const Json& schema, SchemaLevel level, const std::string& at);
  // `owner`: the schema outside of any junctor that `nested` restricts; null when it has none.
  // That is an error unless `owner_at` is empty. `typed_levels`: how many levels, from here down
  // through allOf[0], may say "anyOf: [type: integer, type: string]", as an int-or-string does.
  void CheckJunctors(const Json& schema, const Json& owner, const std::string& at,
                     const std::string& owner_at, int typed_levels);
  void CheckNested(const Json& nested, const Json& owner, const std::string& at,
                   std::string owner_at, int typed_levels);

  FieldErrors& errors_;
  cel::CompileBudget& patterns_;
};

void StructureChecker::CheckPattern(const Json& schema, const std::string& at) {
  const std::string pattern = StringAt(schema, {"pattern"});
  if (pattern.empty() || patterns_.regex_instructions < 0) return;
  const std::shared_ptr<const re2::RE2> expression = cel::CompileRegex(pattern, patterns_);
  if (!expression->ok())
    AddInvalid(errors_, at + ".pattern", pattern,
               "must be a valid regular expression, but isn't: " + expression->error());
  if (patterns_.regex_instructions < 0)
    AddForbidden(errors_, at + ".pattern", "the regular expressions of this schema are too large");
}

void StructureChecker::CheckExtensions(const Json& schema, const std::string& at) {
  if (!IsSet(schema, kIntOrString)) return;
  for (const char* name : {kKeepsUnknown, kEmbedded}) {
    if (IsSet(schema, name))
      AddInvalid(errors_, at + "." + name, true,
                 "must be false if x-kubernetes-int-or-string is true");
  }
}

void StructureChecker::CheckType(const Json& schema, SchemaLevel level, const std::string& at) {
  const std::string type = StringAt(schema, {"type"});
  if (IsSet(schema, kEmbedded))
    return RequireKeyword(schema, "type", "object", at, "x-kubernetes-embedded-resource is true",
                          errors_);
  if (type.empty()) {
    if (IsSet(schema, kIntOrString) || IsSet(schema, kKeepsUnknown)) return;
    const char* where = level == SchemaLevel::kRoot ? "must not be empty at the root"
                        : level == SchemaLevel::kItem
                            ? "must not be empty for specified array items"
                            : "must not be empty for specified object fields";
    return AddRequired(errors_, at + ".type", where);
  }
  if (level == SchemaLevel::kRoot && type != "object")
    AddInvalid(errors_, at + ".type", type, "must be object at the root");
}

// What every object has is not the definition's to shape.
void StructureChecker::CheckMetadata(const Json& schema, SchemaLevel level, const std::string& at) {
  if (level != SchemaLevel::kRoot && !IsSet(schema, kEmbedded)) return;
  const Json& properties = At(schema, {"properties"});
  for (const auto& [name, type] : {std::pair("kind", "string"), std::pair("apiVersion", "string"),
                                   std::pair("metadata", "object")}) {
    const Json& property = At(properties, {name});
    const std::string is = StringAt(property, {"type"});
    if (!property.is_null() && is != type)
      AddInvalid(errors_, Keyed(at + ".properties", name) + ".type", is,
                 std::string("must be ") + type);
  }
  if (level != SchemaLevel::kRoot) return;
  Json rest = At(properties, {"metadata"});
  if (!rest.is_object()) return;
  Json& fields = MakeObject(rest, "properties");
  for (const char* name : {"name", "generateName"}) fields.erase(name);
  if (fields.empty()) rest.erase("properties");
  for (const char* name : {"type", "default", "example", "externalDocs"}) rest.erase(name);
  if (!rest.empty())
    AddForbidden(errors_, Keyed(at + ".properties", "metadata"),
                 "must not specify anything other than name and generateName, but metadata is "
                 "implicitly specified");
}

void StructureChecker::CheckMap(const Json& schema, SchemaLevel level, const std::string& at) {
  const Json& properties = At(schema, {"properties"});
  const Json& additional = At(schema, {"additionalProperties"});
  if (!additional.is_null()) {
    const std::string here = at + ".additionalProperties";
    if (level == SchemaLevel::kRoot) AddForbidden(errors_, here, "must not be used at the root");
    if (IsSet(schema, kEmbedded))
      AddForbidden(errors_, here, "must not be used if x-kubernetes-embedded-resource is set");
    if (additional.is_object()) Check(additional, SchemaLevel::kField, here);
  }
  for (auto it = properties.begin(); it != properties.end(); ++it)
    Check(*it, SchemaLevel::kField, Keyed(at + ".properties", it.key()));
  if (IsSet(schema, kEmbedded) && !IsSet(schema, kKeepsUnknown) && properties.empty())
    AddRequired(errors_, at + ".properties",
                "must not be empty if x-kubernetes-embedded-resource is true without "
                "x-kubernetes-preserve-unknown-fields");
}

void StructureChecker::CheckNested(const Json& nested, const Json& owner, const std::string& at,
                                   std::string owner_at, int typed_levels) {
  if (owner.is_null() && !owner_at.empty())
    AddRequired(errors_, std::exchange(owner_at, ""), "because it is defined in " + at);
  const auto below = [&](const std::string& step) {
    return owner_at.empty() ? "" : owner_at + step;
  };
  for (const char* name : {"type", "title", "description", kListKeys, "x-kubernetes-validations"}) {
    if (!At(nested, {name}).empty())
      AddForbidden(errors_, at + "." + name, "must be empty to be structural");
  }
  for (const char* name : {"additionalProperties", "default", kListType, kMapType}) {
    if (nested.contains(name) && (nested[name] != false || name == std::string_view("default")))
      AddForbidden(errors_, at + "." + name, "must be undefined to be structural");
  }
  for (const char* name : {"nullable", kKeepsUnknown, kEmbedded, kIntOrString}) {
    if (IsSet(nested, name))
      AddForbidden(errors_, at + "." + name, "must be false to be structural");
  }
  CheckPattern(nested, at);
  CheckJunctors(nested, owner, at, owner_at, typed_levels);
  if (const Json& items = At(nested, {"items"}); items.is_object())
    CheckNested(items, At(owner, {"items"}), at + ".items", below(".items"), 0);
  const Json& properties = At(nested, {"properties"});
  for (auto it = properties.begin(); it != properties.end(); ++it) {
    const std::string here = Keyed(at + ".properties", it.key());
    if (it.key() == "metadata")
      AddForbidden(errors_, here, "must not be specified in a nested context");
    CheckNested(*it, At(owner, {"properties", it.key()}), here,
                below(Keyed(".properties", it.key())), 0);
  }
}

void StructureChecker::CheckJunctors(const Json& schema, const Json& owner, const std::string& at,
                                     const std::string& owner_at, int typed_levels) {
  static const Json& either = *new Json(Json::parse(R"([{"type":"integer"},{"type":"string"}])"));
  for (const std::string junctor : {"allOf", "anyOf", "oneOf"}) {
    const Json& alternatives = At(schema, {junctor});
    if (typed_levels > 0 && junctor == "anyOf" && alternatives == either) continue;
    for (size_t i = 0; i < alternatives.size(); ++i)
      CheckNested(alternatives[i], owner, Indexed(StrCat(at, ".", junctor), i), owner_at,
                  junctor == "allOf" && i == 0 ? typed_levels - 1 : 0);
  }
  if (const Json& negated = At(schema, {"not"}); negated.is_object())
    CheckNested(negated, owner, at + ".not", owner_at, 0);
}

void StructureChecker::Check(const Json& schema, SchemaLevel level, const std::string& at) {
  if (!schema.is_object() || errors_.full()) return;
  CheckPattern(schema, at);
  CheckExtensions(schema, at);
  CheckType(schema, level, at);
  CheckMetadata(schema, level, at);
  if (At(schema, {"type"}) == "array" && !At(schema, {"items"}).is_object())
    AddRequired(errors_, at + ".items", "must be specified");
  Check(At(schema, {"items"}), SchemaLevel::kItem, at + ".items");
  CheckMap(schema, level, at);
  CheckJunctors(schema, schema, at, level == SchemaLevel::kRoot ? at : "", 2);
}

// The status is validated on its own, so nothing at the root may relate it to other fields.
void CheckRootWithStatus(const Json& schema, const std::string& at, FieldErrors& errors) {
  constexpr const char* kWhere = " at the root of the schema if the status subresource is enabled";
  if (schema.contains("type") && schema["type"] != "object")
    return AddInvalid(errors, at + ".type", schema["type"],
                      StrCat("only \"object\" is allowed as the type", kWhere));
  for (const char* name : {"allOf",
                           "anyOf",
                           "oneOf",
                           "not",
                           "default",
                           "enum",
                           "maxProperties",
                           "minProperties",
                           "nullable",
                           "additionalProperties",
                           "id",
                           "$schema",
                           "$ref",
                           "patternProperties",
                           "dependencies",
                           "additionalItems",
                           "definitions",
                           kEmbedded,
                           kIntOrString,
                           kMapType,
                           kListType,
                           kListKeys}) {
    if (schema.contains(name))
      return AddInvalid(errors, at, name, StrCat("is not allowed", kWhere));
  }
}

}  // namespace

bool ValidateStructuralSchema(const Json& schema, bool has_status, const std::string& field,
                              cel::CompileBudget& budget, FieldErrors& errors,
                              FieldErrors* withheld) {
  if (has_status) CheckRootWithStatus(schema, field, errors);
  if (IsSet(schema, "nullable"))
    AddForbidden(errors, field + ".nullable", "nullable cannot be true at the root");
  SchemaErrors found;
  bool is_reported = ValidateSchemaKeywords(schema, field, found.keywords);
  StructureChecker(budget, found.structure).Check(schema, SchemaLevel::kRoot, field);
  const bool is_structural = is_reported && found.structure.empty();
  ValidateRulesAndDefaults(*ParseStructuralSchema(schema, budget), field, budget, found);
  for (const FieldErrors* stage : {&found.structure, &found.defaults, &found.rules}) {
    (is_reported ? errors : found.withheld).Append(*stage);
    is_reported = is_reported && stage->empty();
  }
  errors.Append(found.keywords);
  if (withheld != nullptr) withheld->Append(found.withheld);
  return is_structural;
}

}  // namespace pintle::model

#include "object/model/custom/custom_rows.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>
#include <memory>
#include <set>
#include <utility>

#include "object/model/apidocs/schema_json.h"
#include "object/model/custom/json_path.h"
#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/formats/version_rank.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/structural/custom_shape.h"
#include "object/model/kinds/structural/object_validation.h"
#include "object/model/kinds/structural/values.h"
#include "object/model/kinds/warnings.h"
#include "object/text.h"
#include "object/times.h"

namespace pintle::model {
namespace {

// "stable.example.com" → "com.example.stable".
std::string ReversedGroup(std::string group) {
  std::string reversed;
  while (true) {
    const size_t dot = group.rfind('.');
    if (!reversed.empty()) reversed += '.';
    reversed += group.substr(dot == std::string::npos ? 0 : dot + 1);
    if (dot == std::string::npos) return reversed;
    group.resize(dot);
  }
}

bool HasDefaultStatus(const CustomShape& shape) {
  const StructuralSchema* status = shape.schema().FindProperty("status");
  return status != nullptr && status->default_value != nullptr;
}

std::string CellText(const Json& value) {
  return value.is_string() ? value.get<std::string>() : Dump(value);
}

struct CustomColumn {
  JsonPath path;
  std::string type;
};

Json DateCell(const Json& value) {
  std::string text = value.get<std::string>();
  return text.empty() || CanonicalTime(text).ok() ? TimeSince(value) : Json("<invalid>");
}

Json CustomCell(const CustomColumn& column, const Json& object) {
  const Json& first = column.path.First(object);
  if (first.is_null()) return nullptr;
  if (column.type == "date") return first.is_string() ? DateCell(first) : Json();
  if (column.type == "integer" && first.is_number_float() && std::abs(first.get<double>()) < 0x1p63)
    return static_cast<int64_t>(first.get<double>());
  if (column.type == "integer" || column.type == "number")
    return first.is_number() ? first : Json();
  if (column.type == "boolean") return first.is_boolean() ? first : Json();
  return CellText(first);
}

void AddColumns(const Json& version, Resource& row) {
  const Json& wanted = At(version, {"additionalPrinterColumns"});
  if (wanted.empty()) return;  // Name and Age
  auto columns = std::make_shared<std::vector<CustomColumn>>();
  row.columns = {NameColumn()};
  for (const Json& each : wanted) {
    std::optional<JsonPath> path = JsonPath::Parse(StringAt(each, {"jsonPath"}));
    if (!path) break;  // upstream also leaves out the columns that follow
    std::string description = StringAt(each, {"description"});
    if (description.empty())
      description =
          "Custom resource definition column (in JSONPath format): " + StringAt(each, {"jsonPath"});
    row.columns.push_back({StringAt(each, {"name"}), StringAt(each, {"type"}),
                           StringAt(each, {"format"}), std::move(description),
                           static_cast<int>(IntAt(each, {"priority"}))});
    columns->push_back({*std::move(path), StringAt(each, {"type"})});
  }
  row.row = [columns](const Json& object) {
    std::vector<Json> cells = {StringAt(object, {"metadata", "name"})};
    for (const CustomColumn& column : *columns) cells.push_back(CustomCell(column, object));
    return cells;
  };
}

void AddSelectableFields(const Json& version, Resource& row) {
  for (const Json& each : At(version, {"selectableFields"})) {
    const std::string text = StringAt(each, {"jsonPath"});
    std::optional<JsonPath> path = JsonPath::Parse(text);
    if (!path || text.size() < 2) continue;
    row.field_labels.push_back({text.substr(1), [path = *std::move(path)](const Json& object) {
                                  const Json& value = path.First(object);
                                  return value.is_null() ? std::string() : CellText(value);
                                }});
    const bool is_plain = text[0] == '.' && text.find_first_of("\\[*$@ ") == std::string::npos &&
                          text.find("..") == std::string::npos;
    if (!is_plain) row.field_labels.back().reads = {""};
  }
}

void AddSubresources(const Json& version, Resource& row) {
  const Json& subresources = At(version, {"subresources"});
  if (subresources.contains("status")) {
    row.has_status = true;
    std::vector<const char*> fixed = AllClientMetadata();
    fixed.insert(fixed.end(), {"generateName", "deletionGracePeriodSeconds"});
    row.subresources.push_back(StatusSubresource(std::move(fixed)));
    row.prepare_for_create = [shape = row.shape](Json& object, absl::Time) {
      object.erase("status");
      if (HasDefaultStatus(*shape)) DefaultCustomValue(shape->schema(), object);
    };
  }
  const Json& scale = At(subresources, {"scale"});
  std::optional<JsonPath> wanted = JsonPath::OfNames(StringAt(scale, {"specReplicasPath"}));
  std::optional<JsonPath> present = JsonPath::OfNames(StringAt(scale, {"statusReplicasPath"}));
  if (!scale.is_object() || !wanted || !present) return;
  row.subresources.push_back(ScaleSubresource());
  const std::optional<JsonPath> selector =
      JsonPath::OfNames(StringAt(scale, {"labelSelectorPath"}));
  row.scale.wanted = [path = *wanted](const Json& object) { return path.First(object); };
  row.scale.present = [path = *std::move(present)](const Json& object) {
    return path.First(object);
  };
  row.scale.selector = [selector](const Json& object) {
    if (!selector) return std::string();
    const Json& text = selector->First(object);
    return text.is_string() ? text.get<std::string>() : std::string();
  };
  row.scale.set = [path = *std::move(wanted)](Json& object, int64_t replicas) {
    path.Set(object, replicas);
  };
}

void PreserveUnknownFields(Json& schema) {
  if (!schema.is_object()) return;
  schema["x-kubernetes-preserve-unknown-fields"] = true;
  if (const auto properties = schema.find("properties"); properties != schema.end()) {
    for (Json& property : *properties) PreserveUnknownFields(property);
  }
  for (const char* name : {"items", "additionalProperties"}) {
    if (const auto part = schema.find(name); part != schema.end()) PreserveUnknownFields(*part);
  }
}

// A CRD that was created as v1beta1 may have a partial schema, or none. Pruning by it would erase
// the objects.
std::shared_ptr<const CustomShape> MakeShape(const Json& schema, bool preserves_unknown_fields) {
  if (schema.is_object() && !preserves_unknown_fields)
    return std::make_shared<const CustomShape>(schema);
  Json open = schema.is_object() ? schema : Json{{"type", "object"}};
  PreserveUnknownFields(open);
  return std::make_shared<const CustomShape>(open);
}

// Versions with the same schema share one shape.
std::shared_ptr<const CustomDefinition> ReadDefinition(const Json& object, std::string key,
                                                       int64_t create_revision, int64_t revision) {
  auto crd = std::make_shared<CustomDefinition>(
      CustomDefinition{.key = std::move(key),
                       .revision = revision,
                       .identity = StrCat(StringAt(object, {"metadata", "uid"}), "/",
                                          std::hash<Json>()(At(object, {"spec"})),
                                          Dump(At(object, {"status", "acceptedNames"}))),
                       .is_terminating = !At(object, {"metadata", "deletionTimestamp"}).is_null()});
  const Json* previous_schema = nullptr;
  std::shared_ptr<const CustomShape> shape;
  for (const Json& version : At(object, {"spec", "versions"})) {
    const Json& schema = At(version, {"schema", "openAPIV3Schema"});
    if (previous_schema == nullptr || schema != *previous_schema) {
      shape = MakeShape(schema, At(object, {"spec", "preserveUnknownFields"}) == true);
      crd->published[shape.get()] = HashPublishedSchema(*shape);
    }
    previous_schema = &schema;
    const std::string api_version =
        StrCat(StringAt(object, {"spec", "group"}), "/", StringAt(version, {"name"}));
    crd->shapes[api_version] = shape;
    if (At(version, {"storage"}) != true) continue;
    crd->storage_api_version = api_version;
    // Earlier releases stored no default status.
    if (IntAt(object, {"metadata", "generation"}, 1) == 1 && !HasDefaultStatus(*shape))
      crd->unedited_since = create_revision;
  }
  // An object that was written in a version with another schema lacks the stored one's defaults.
  if (std::ranges::any_of(crd->shapes, [&](const auto& each) { return each.second != shape; }))
    crd->unedited_since = INT64_MAX;
  return crd;
}

void ValidateReplicas(const Json& count, const Json& old_count, const std::string& path,
                      FieldErrors& errors) {
  if (count.is_null() || count == old_count) return;
  if (!count.is_number_integer() || count < 0)
    return AddInvalid(errors, path, count, "should be a non-negative integer");
  if (count > std::numeric_limits<int32_t>::max())
    AddInvalid(errors, path, count, "should be less than or equal to 2147483647");
}

bool SameOutsideStatus(const Json& object, const Json& old) {
  const auto is_in = [](const Json& part, const Json& whole) {
    return std::ranges::all_of(part.get_ref<const Json::object_t&>(), [&](const auto& member) {
      const auto& [name, value] = member;
      return name == "status" || name == "metadata" ||
             (whole.contains(name) && whole[name] == value);
    });
  };
  return is_in(object, old) && is_in(old, object);
}

// After AddSubresources.
void AddValidation(const Json& version, Resource& row) {
  row.set_defaults = [shape = row.shape](Json& object) {
    DefaultCustomValue(shape->schema(), object);
  };
  row.validate = [shape = row.shape, has_status = row.has_status, scale = row.scale,
                  paths = At(version, {"subresources", "scale"})](
                     const Json& object, const Json* old, FieldErrors& errors) {
    const bool only_status = has_status && old != nullptr && SameOutsideStatus(object, *old);
    ValidateCustomObject(*shape, object, old, only_status, errors);
    if (scale.wanted == nullptr) return;
    for (const auto& [count, name] : {std::pair(&scale.wanted, "specReplicasPath"),
                                      std::pair(&scale.present, "statusReplicasPath")})
      ValidateReplicas((*count)(object), old == nullptr ? Json() : (*count)(*old),
                       StringAt(paths, {name}), errors);
    const std::string at = StringAt(paths, {"labelSelectorPath"});
    const std::optional<JsonPath> path = JsonPath::OfNames(at);
    if (!path) return;
    if (const Json& selector = path->First(object);
        !selector.is_null() && !selector.is_string() &&
        (old == nullptr || selector != path->First(*old)))
      AddInvalid(errors, at, selector, "expected string");
  };
}

void WarnOfNewFinalizers(const Json& object, const Json* old, Warnings& warnings) {
  std::set<std::string> names;
  for (const Json& each : At(object, {"metadata", "finalizers"})) {
    if (std::string name = StringAt(each, {}); !Contains(name, "/")) names.insert(std::move(name));
  }
  if (names.empty()) return;
  for (const char* standard : {"kubernetes", "orphan", "foregroundDeletion"}) names.erase(standard);
  if (old != nullptr) {
    for (const Json& each : At(*old, {"metadata", "finalizers"})) names.erase(StringAt(each, {}));
  }
  for (const std::string& name : names)
    AddWarning(warnings, "metadata.finalizers",
               StrCat(Quoted(name), ": prefer a domain-qualified finalizer name ",
                      Contains(name, ".") ? "including a path (/) " : "",
                      "to avoid accidental conflicts with other finalizer writers"));
}

// After AddSubresources.
void AddCustomWarnings(Resource& row) {
  row.warn = [shape = row.shape](const Json& object, const Json* old, Warnings& warnings) {
    if (old != nullptr) WarnOfExcusedRules(*shape, object, *old, warnings);
    WarnOfNewFinalizers(object, old, warnings);
  };
  if (row.has_status) row.subresources.front().warn = row.warn;
}

// A conversion webhook runs between these and the store, and its results are pruned there.
void AddStorage(Resource& row) {
  const std::shared_ptr<const CustomDefinition>& crd = row.crd;
  const bool has_webhook = row.converter != nullptr;
  const bool has_other_schema = crd->Find(crd->storage_api_version) != row.shape.get();
  if (row.group_version() != crd->storage_api_version)
    row.stored_api_version = crd->storage_api_version;
  if (has_other_schema && !has_webhook)
    row.to_stored = [crd](Json& object) { crd->PruneFor(crd->storage_api_version, object); };
  row.from_stored = [crd, has_webhook, own = row.group_version()](Json& object) {
    crd->Refresh(object);
    if (!has_webhook && StringAt(object, {"apiVersion"}) != own) crd->PruneFor(own, object);
  };
}

Resource MakeCustomRow(const Json& definition, const Json& version) {
  const Json& spec = At(definition, {"spec"});
  const Json& names = At(definition, {"status", "acceptedNames"});
  Resource row;
  row.group = StringAt(spec, {"group"});
  row.version = StringAt(version, {"name"});
  row.plural = StringAt(names, {"plural"});
  row.singular = StringAt(names, {"singular"});
  row.kind = StringAt(names, {"kind"});
  row.list_kind = StringAt(names, {"listKind"});
  row.short_names = StringsOf(At(names, {"shortNames"}));
  row.categories = StringsOf(At(names, {"categories"}));
  row.namespaced = StringAt(spec, {"scope"}) == "Namespaced";
  row.verbs = AllVerbs();
  row.definition = ReversedGroup(row.group) + "." + row.version + "." + row.kind;
  row.storage_prefix = "/registry/" + row.group + "/" + row.plural;
  row.has_generation = true;
  row.columns = NameAndAgeColumns();
  row.row = NameAndAgeCells;
  row.unconditional_update = false;
  return row;
}

void AddDeprecation(const Json& definition, const Json& version, Resource& row) {
  if (At(version, {"deprecated"}) != true) return;
  row.deprecation = StringAt(version, {"deprecationWarning"});
  if (!row.deprecation.empty()) return;
  row.deprecation = row.group_version() + " " + row.kind + " is deprecated";
  std::string newest = row.version;
  for (const Json& other : At(definition, {"spec", "versions"})) {
    const std::string name = StringAt(other, {"name"});
    if (At(other, {"served"}) == true && At(other, {"deprecated"}) != true &&
        RankOfVersion(name) < RankOfVersion(newest))
      newest = name;
  }
  if (newest != row.version)
    StrAppend(&row.deprecation, "; use ", row.group, "/", newest, " ", row.kind);
}

}  // namespace

std::vector<Resource> MakeCustomRows(const Json& definition, std::string key,
                                     int64_t create_revision, int64_t revision) {
  const std::shared_ptr<const CustomDefinition> crd =
      ReadDefinition(definition, std::move(key), create_revision, revision);
  std::shared_ptr<const Json> converter;
  if (StringAt(definition, {"spec", "conversion", "strategy"}) == "Webhook")
    converter = std::make_shared<const Json>(At(definition, {"spec", "conversion", "webhook"}));
  std::vector<Resource> rows;
  for (const Json& version : At(definition, {"spec", "versions"})) {
    if (At(version, {"served"}) != true) continue;
    Resource row = MakeCustomRow(definition, version);
    row.crd = crd;
    row.shape = crd->shapes.at(row.group_version());
    row.converter = converter;
    AddStorage(row);
    AddColumns(version, row);
    AddSelectableFields(version, row);
    AddSubresources(version, row);
    AddValidation(version, row);
    AddCustomWarnings(row);
    AddDeprecation(definition, version, row);
    rows.push_back(std::move(row));
  }
  std::stable_sort(rows.begin(), rows.end(), [](const Resource& a, const Resource& b) {
    return RankOfVersion(a.version) < RankOfVersion(b.version);
  });
  return rows;
}

}  // namespace pintle::model

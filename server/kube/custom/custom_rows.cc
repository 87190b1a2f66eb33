#include "server/kube/custom/custom_rows.h"

#include <re2/re2.h>

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

#include "server/kube/custom/json_path.h"
#include "server/kube/custom/merge_definition.h"
#include "server/kube/custom/values.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/resources/apiserver/structural_schema.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

std::vector<std::string> TextsAt(const Json& object, std::string_view name) {
  std::vector<std::string> texts;
  for (const Json& each : At(object, {name})) {
    if (each.is_string()) texts.push_back(each.get<std::string>());
  }
  return texts;
}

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

std::string CellText(const Json& value) {
  return value.is_string() ? value.get<std::string>() : Dump(value);
}

struct CustomColumn {
  JsonPath path;
  std::string type;
};

Json CustomCell(const CustomColumn& column, const Json& object, absl::Time now) {
  const std::vector<const Json*> found = column.path.Find(object);
  if (found.empty() || found.front()->is_null()) return nullptr;
  const Json& first = *found.front();
  if (column.type == "date") return TimeSince(first, now);
  if (column.type == "integer" || column.type == "number")
    return first.is_number() ? first : Json();
  if (column.type == "boolean") return first.is_boolean() ? first : Json();
  std::string text;
  for (const Json* each : found) text += (text.empty() ? "" : " ") + CellText(*each);
  return text;
}

void AddColumns(const Json& version, Resource& row) {
  const Json& wanted = At(version, {"additionalPrinterColumns"});
  if (wanted.empty()) return;  // Name and Age
  auto columns = std::make_shared<std::vector<CustomColumn>>();
  row.columns = {NameColumn()};
  for (const Json& each : wanted) {
    std::optional<JsonPath> path = JsonPath::Parse(StringAt(each, {"jsonPath"}));
    if (!path) continue;
    row.columns.push_back({StringAt(each, {"name"}), StringAt(each, {"type"}),
                           StringAt(each, {"format"}), StringAt(each, {"description"}),
                           static_cast<int>(IntAt(each, {"priority"}))});
    columns->push_back({*std::move(path), StringAt(each, {"type"})});
  }
  row.row = [columns](const Json& object, absl::Time now) {
    std::vector<Json> cells = {StringAt(object, {"metadata", "name"})};
    for (const CustomColumn& column : *columns) cells.push_back(CustomCell(column, object, now));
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
  }
}

void AddSubresources(const Json& version, Resource& row) {
  const Json& subresources = At(version, {"subresources"});
  if (subresources.contains("status")) {
    row.has_status = true;
    std::vector<const char*> fixed = AllClientMetadata();
    fixed.insert(fixed.end(), {"generateName", "deletionGracePeriodSeconds"});
    row.subresources.push_back(StatusSubresource(std::move(fixed)));
    row.prepare_for_create = [](Json& object, absl::Time) { object.erase("status"); };
  }
  const Json& scale = At(subresources, {"scale"});
  std::optional<JsonPath> wanted = JsonPath::Parse(StringAt(scale, {"specReplicasPath"}));
  std::optional<JsonPath> present = JsonPath::Parse(StringAt(scale, {"statusReplicasPath"}));
  if (!scale.is_object() || !wanted || !present) return;
  row.subresources.push_back(ScaleSubresource());
  const std::optional<JsonPath> selector = JsonPath::Parse(StringAt(scale, {"labelSelectorPath"}));
  const bool has_selector = !StringAt(scale, {"labelSelectorPath"}).empty();
  row.scale.wanted = [path = *wanted](const Json& object) { return path.First(object); };
  row.scale.present = [path = *std::move(present)](const Json& object) {
    return path.First(object);
  };
  row.scale.selector = [selector, has_selector](const Json& object) {
    const Json& text = selector->First(object);
    return has_selector && text.is_string() ? text.get<std::string>() : std::string();
  };
  row.scale.set = [path = *std::move(wanted)](Json& object, int64_t replicas) {
    path.Set(object, replicas);
  };
}

void AddShape(const Json& definition, const Json& version, Resource& row) {
  const Json& schema = At(version, {"schema", "openAPIV3Schema"});
  auto shape = std::make_shared<CustomShape>();
  shape->schema = ParseStructuralSchema(schema);
  shape->merge = MakeMergeDefinition(schema);
  shape->openapi = Dump(schema);
  row.shape = shape;
  row.set_defaults = [shape](Json& object) { DefaultCustomValue(*shape->schema, object); };
  row.validate = [shape](const Json& object, const Json* old, FieldErrors& errors) {
    const size_t before = errors.size();
    ValidateCustomObject(*shape->schema, object, errors);
    if (errors.size() == before) ValidateCustomRules(*shape->schema, object, old, errors);
  };
  // What was written under an earlier schema gets the defaults that have come since.
  const bool changed = IntAt(definition, {"metadata", "generation"}, 1) > 1;
  if (changed && shape->openapi.find("\"default\":") != std::string::npos)
    row.from_stored = row.set_defaults;
  const std::string unsupported = FindUnsupportedRule(schema);
  if (!unsupported.empty())
    row.unobeyed = "a rule in x-kubernetes-validations was not evaluated: " + unsupported;
}

void AddDeprecation(const Json& version, Resource& row) {
  if (At(version, {"deprecated"}) != true) return;
  row.deprecation = StringAt(version, {"deprecationWarning"});
  if (row.deprecation.empty())
    row.deprecation = row.group_version() + " " + row.kind + " is deprecated";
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
  row.short_names = TextsAt(names, "shortNames");
  row.categories = TextsAt(names, "categories");
  row.namespaced = StringAt(spec, {"scope"}) == "Namespaced";
  row.verbs = AllVerbs();
  row.definition = ReversedGroup(row.group) + "." + row.version + "." + row.kind;
  row.storage_prefix = "/registry/" + row.group + "/" + row.plural;
  row.has_generation = true;
  row.columns = NameAndAgeColumns();
  row.row = NameAndAgeCells;
  if (!At(definition, {"metadata", "deletionTimestamp"}).is_null()) {
    row.ends = true;
    std::erase(row.verbs, "create");
  }
  return row;
}

// v2 before v1 before v1beta2 before v1alpha1, and anything else behind them.
std::tuple<int, int, int> VersionRank(const std::string& version) {
  static const re2::RE2& released = *new re2::RE2("v(\\d{1,6})");
  static const re2::RE2& early = *new re2::RE2("v(\\d{1,6})(alpha|beta)(\\d{1,6})");
  int major = 0, minor = 0;
  std::string stage;
  if (re2::RE2::FullMatch(version, released, &major)) return {0, -major, 0};
  if (re2::RE2::FullMatch(version, early, &major, &stage, &minor))
    return {stage == "beta" ? 1 : 2, -major, -minor};
  return {3, 0, 0};
}

}  // namespace

std::vector<Resource> MakeCustomRows(const Json& definition) {
  const Json& versions = At(definition, {"spec", "versions"});
  std::string stored;
  for (const Json& version : versions) {
    if (At(version, {"storage"}) == true) stored = StringAt(version, {"name"});
  }
  std::shared_ptr<const Json> converter;
  if (StringAt(definition, {"spec", "conversion", "strategy"}) == "Webhook")
    converter = std::make_shared<const Json>(
        At(definition, {"spec", "conversion", "webhook", "clientConfig"}));
  std::vector<Resource> rows;
  for (const Json& version : versions) {
    const std::string name = StringAt(version, {"name"});
    if (At(version, {"served"}) != true) continue;
    Resource row = MakeCustomRow(definition, version);
    row.converter = converter;
    for (const Json& each : versions) row.custom_versions.push_back(StringAt(each, {"name"}));
    if (name != stored) row.stored_api_version = row.group + "/" + stored;
    AddShape(definition, version, row);
    AddColumns(version, row);
    AddSelectableFields(version, row);
    AddSubresources(version, row);
    AddDeprecation(version, row);
    rows.push_back(std::move(row));
  }
  std::stable_sort(rows.begin(), rows.end(), [](const Resource& a, const Resource& b) {
    return VersionRank(a.version) < VersionRank(b.version);
  });
  return rows;
}

}  // namespace pintle::server::kube

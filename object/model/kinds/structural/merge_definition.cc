#include "object/model/kinds/structural/merge_definition.h"

#include <string>
#include <utility>
#include <vector>

namespace pintle::model {
namespace {

using OwnedDefinitions = std::vector<std::unique_ptr<Definition>>;

class MergeDefinitionMaker {
 public:
  explicit MergeDefinitionMaker(OwnedDefinitions& owned) : owned_(owned) {}

  // `is_open`: a parent preserves unknown fields. Apply then takes them here too, and pruning
  // removes them afterwards.
  const Definition* MakeObject(const StructuralSchema& schema, bool is_resource, bool is_open) {
    is_open = is_open || schema.keeps_unknown_fields;
    auto definition = std::make_unique<Definition>();
    definition->partial =
        is_open || schema.any_additional == true || (schema.properties.empty() && !is_resource);
    if (schema.atomic_map) definition->map_type = "atomic";
    for (const auto& [name, property] : schema.properties) {
      if (is_resource && IsResourceField(name)) continue;
      definition->fields.push_back(MakeField(*property, is_open));
      definition->fields.back().name = name;
    }
    if (is_resource) {
      definition->fields.push_back({.name = "apiVersion"});
      definition->fields.push_back({.name = "kind"});
      definition->fields.push_back(
          {.name = "metadata",
           .kind = FieldKind::kObject,
           .definition = BuiltInSchema().Find("io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta")});
    }
    definition->SortFields();
    return owned_.emplace_back(std::move(definition)).get();
  }

 private:
  static FieldKind KindOf(const StructuralSchema& schema) {
    if (schema.int_or_string) return FieldKind::kIntOrString;
    switch (schema.type) {
      case StructuralSchema::Type::kString:
        return FieldKind::kString;
      case StructuralSchema::Type::kInteger:
      case StructuralSchema::Type::kNumber:
        return FieldKind::kNumber;
      case StructuralSchema::Type::kBoolean:
        return FieldKind::kBoolean;
      case StructuralSchema::Type::kAny:
        return FieldKind::kRaw;
      default:
        return FieldKind::kObject;
    }
  }

  Field MakeField(const StructuralSchema& schema, bool is_open) {
    is_open = is_open || schema.keeps_unknown_fields;
    Field field{.kind = KindOf(schema)};
    field.is_custom = true;
    if (schema.default_value != nullptr && !schema.default_value->is_structured())
      field.default_value = *schema.default_value;  // counts where it is a list's key
    if (const StructuralSchema* element =
            schema.items != nullptr ? schema.items.get() : schema.additional.get()) {
      field.shape = schema.items != nullptr ? FieldShape::kList : FieldShape::kMap;
      field.element = std::make_shared<const Field>(MakeField(*element, is_open));
      field.kind = field.element->kind;
      field.definition = field.element->definition;
      if (schema.list_type != StructuralSchema::ListType::kAtomic)
        field.list_type = schema.list_type == StructuralSchema::ListType::kSet ? "set" : "map";
      field.list_map_keys = schema.rules().list_map_keys;
      if (schema.atomic_map) field.map_type = "atomic";
    } else if (field.kind == FieldKind::kObject || field.kind == FieldKind::kRaw) {
      field.definition = MakeObject(schema, schema.embedded_resource, is_open);
    }
    return field;
  }

  OwnedDefinitions& owned_;
};

}  // namespace

std::shared_ptr<const Definition> MakeMergeDefinition(const StructuralSchema& schema) {
  auto owned = std::make_shared<OwnedDefinitions>();
  const Definition* root =
      MergeDefinitionMaker(*owned).MakeObject(schema, /*is_resource=*/true, /*is_open=*/false);
  return {std::move(owned), root};
}

}  // namespace pintle::model

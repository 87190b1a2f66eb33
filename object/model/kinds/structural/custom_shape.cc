#include "object/model/kinds/structural/custom_shape.h"

#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/structural/merge_definition.h"
#include "object/model/kinds/structural/rules.h"
#include "object/model/kinds/structural/values.h"

namespace pintle::model {

CustomShape::CustomShape(const Json& open_api_schema) : open_api_(Dump(open_api_schema)) {
  cel::CompileBudget budget;
  schema_ = ParseStructuralSchema(open_api_schema, budget);
}

const Definition* CustomShape::merge_definition() const {
  std::call_once(has_merge_definition_,
                 [this] { merge_definition_ = MakeMergeDefinition(*schema_); });
  return merge_definition_.get();
}

const RuleSet& CustomShape::rules() const {
  std::call_once(has_rules_, [this] {
    cel::CompileBudget budget;
    rules_ = std::make_shared<const RuleSet>(*schema_, /*is_stored=*/true, budget);
  });
  return *rules_;
}

const CustomShape* CustomDefinition::Find(std::string_view api_version) const {
  const auto found = shapes.find(api_version);
  return found == shapes.end() ? nullptr : found->second.get();
}

void CustomDefinition::PruneFor(std::string_view api_version, Json& object) const {
  if (const CustomShape* shape = Find(api_version)) PruneCustomObject(shape->schema(), object);
}

void CustomDefinition::Refresh(Json& object) const {
  const CustomShape* shape = Find(StringAt(object, {"apiVersion"}));
  if (shape == nullptr) return;
  PruneCustomObject(shape->schema(), object);
  DefaultCustomValue(shape->schema(), object);
}

}  // namespace pintle::model

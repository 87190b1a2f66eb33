#include "server/kube/storage/feature_levels.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/functional/function_ref.h"
#include "object/model/document/path.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

// Calls `keep` for each field above `level`, and removes it unless that returns true.
void FilterByLevel(const Definition& definition, uint32_t level, Json& object,
                   absl::FunctionRef<bool(const Field&)> keep) {
  if (!object.is_object() || definition.either) return;
  for (const Field& field : definition.fields) {
    const auto found = object.find(field.name);
    if (found == object.end()) continue;
    if (std::cmp_greater(field.history.level, level) && !keep(field)) {
      object.erase(found);
    } else if (field.definition != nullptr && field.shape == FieldShape::kSingle) {
      FilterByLevel(*field.definition, level, *found, keep);
    } else if (field.definition != nullptr && found->is_structured()) {
      for (Json& item : *found) FilterByLevel(*field.definition, level, item, keep);
    }
  }
}

// A controller whose copy of a template lost a field would make one copy after another.
bool IsCopyOfTemplate(const Json& object) {
  return std::ranges::any_of(At(object, {"metadata", "ownerReferences"}), [](const Json& owner) {
    const Json& version = At(owner, {"apiVersion"});
    return At(owner, {"controller"}) == true &&
           (version == "apps/v1" || version == "batch/v1" || version == "v1");
  });
}

}  // namespace

bool IsServedAtLevel(const Resource& built_in, uint32_t level) {
  const Definition* const definition = BuiltInSchema().Find(built_in.definition);
  return definition == nullptr || std::cmp_less_equal(definition->history.level, level);
}

std::vector<std::string> DropFieldsAboveLevel(const Definition& definition, uint32_t level,
                                              Json& object, const Json* old) {
  std::set<const Field*> in_use;
  if (old == nullptr && IsCopyOfTemplate(object)) return {};
  Json before = old == nullptr ? Json() : *old;
  if (before.is_object()) before.erase("status");  // its controller writes that again
  FilterByLevel(definition, level, before, [&](const Field& field) {
    in_use.insert(&field);
    return true;
  });
  std::vector<std::string> warnings;
  FilterByLevel(definition, level, object, [&](const Field& field) {
    if (in_use.contains(&field)) return true;
    std::string warning =
        StrCat("the field ", Quoted(field.name), " is dropped until every member is upgraded");
    if (std::ranges::count(warnings, warning) == 0) warnings.push_back(std::move(warning));
    return false;
  });
  return warnings;
}

}  // namespace pintle::server::kube

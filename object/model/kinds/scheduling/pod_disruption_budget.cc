#include <string>

#include "object/model/document/json_write.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"

namespace pintle::model {
namespace {

constexpr const char* kBudgetLimits[] = {"minAvailable", "maxUnavailable"};

void ValidateDisruptionBudget(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  if (!At(spec, {"minAvailable"}).is_null() && !At(spec, {"maxUnavailable"}).is_null()) {
    AddInvalid(errors, "spec", spec, "minAvailable and maxUnavailable cannot be both set");
  }
}

std::vector<Json> DisruptionBudgetCells(const Json& object) {
  std::vector<Json> cells = {StringAt(object, {"metadata", "name"})};
  for (const char* name : kBudgetLimits) {
    const Json& limit = At(object, {"spec", name});
    cells.emplace_back(limit.is_null()     ? "N/A"
                       : limit.is_string() ? limit.get<std::string>()
                                           : Dump(limit));
  }
  cells.emplace_back(IntAt(object, {"status", "disruptionsAllowed"}));
  cells.emplace_back(ObjectAge(object));
  return cells;
}

}  // namespace

Resource PodDisruptionBudgetRow() {
  Resource row =
      PlainRow("policy", "io.k8s.api.policy.v1", "PodDisruptionBudget", "poddisruptionbudgets");
  row.short_names = {"pdb"};
  row.name_rule = NameRule::kPathSegment;
  row.has_generation = true;
  row.unconditional_update = false;
  const Json counts = {
      {"currentHealthy", 0}, {"desiredHealthy", 0}, {"disruptionsAllowed", 0}, {"expectedPods", 0}};
  GiveStatus(row, counts);
  row.set_defaults = [](Json& object) { MakeObject(object, "spec"); };
  row.validate = ValidateDisruptionBudget;
  row.columns = {
      NameColumn(),
      TextColumn("Min Available", "Minimum number of available pods."),
      TextColumn("Max Unavailable", "Maximum number of unavailable pods."),
      {"Allowed Disruptions", "integer", "", "Number of disruptions currently allowed.", 0},
      AgeColumn()};
  row.row = DisruptionBudgetCells;
  return row;
}

}  // namespace pintle::model

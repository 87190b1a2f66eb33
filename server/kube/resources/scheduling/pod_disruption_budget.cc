#include <string>

#include "absl/strings/numbers.h"
#include "object/path.h"
#include "server/kube/openapi/json_write.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

constexpr const char* kBudgetLimits[] = {"minAvailable", "maxUnavailable"};

void ValidateDisruptionBudget(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  if (!At(spec, {"minAvailable"}).is_null() && !At(spec, {"maxUnavailable"}).is_null()) {
    AddInvalid(errors, "spec", spec, "minAvailable and maxUnavailable cannot be both set");
  }
  for (const char* name : kBudgetLimits) {
    const Json& limit = At(spec, {name});
    const std::string at = std::string("spec.") + name;
    ValidateCountOrPercent(limit, at, errors);
    if (!limit.is_string()) continue;
    std::string text = limit.get<std::string>();
    int percent = 0;
    if (!text.ends_with('%')) continue;
    text.pop_back();
    if (absl::SimpleAtoi(text, &percent) && percent > 100) {
      AddInvalid(errors, at, limit, "must not be greater than 100%");
    }
  }
  ValidateLabelSelector(At(spec, {"selector"}), "spec.selector", errors);
  ValidateOneOf(spec, "unhealthyPodEvictionPolicy", "spec", {"AlwaysAllow", "IfHealthyBudget"},
                errors);
  for (const char* count :
       {"disruptionsAllowed", "currentHealthy", "desiredHealthy", "expectedPods"}) {
    ValidateNonNegative(At(object, {"status"}), count, "status", errors);
  }
}

std::vector<Json> DisruptionBudgetCells(const Json& object, absl::Time now) {
  std::vector<Json> cells = {StringAt(object, {"metadata", "name"})};
  for (const char* name : kBudgetLimits) {
    const Json& limit = At(object, {"spec", name});
    cells.emplace_back(limit.is_null()     ? "N/A"
                       : limit.is_string() ? limit.get<std::string>()
                                           : Dump(limit));
  }
  cells.emplace_back(IntAt(object, {"status", "disruptionsAllowed"}));
  cells.emplace_back(ObjectAge(object, now));
  return cells;
}

}  // namespace

Resource PodDisruptionBudgetRow() {
  Resource row =
      PlainRow("policy", "io.k8s.api.policy.v1", "PodDisruptionBudget", "poddisruptionbudgets");
  row.short_names = {"pdb"};
  row.has_generation = true;
  row.unconditional_update = false;
  const Json counts = {
      {"currentHealthy", 0}, {"desiredHealthy", 0}, {"disruptionsAllowed", 0}, {"expectedPods", 0}};
  GiveStatus(row, counts);
  row.set_defaults = [counts](Json& object) {
    MakeObject(object, "spec");
    for (const auto& [name, zero] : counts.items())
      SetDefault(MakeObject(object, "status"), name.c_str(), zero);
  };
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

}  // namespace pintle::server::kube

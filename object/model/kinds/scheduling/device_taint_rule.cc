#include <vector>

#include "absl/time/time.h"
#include "object/model/document/path.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/times.h"

namespace pintle::model {
namespace {

// Tolerations count their seconds from this time, so a new effect starts it again.
void DateTaint(Json& rule, const Json& old, absl::Time now) {
  const Json& before = At(old, {"spec", "taint"});
  Json& taint = MakeObject(MakeObject(rule, "spec"), "taint");
  if (At(taint, {"effect"}) != At(before, {"effect"}) && !old.is_null() &&
      At(taint, {"timeAdded"}) == At(before, {"timeAdded"}))
    taint.erase("timeAdded");
  SetDefault(taint, "timeAdded", Rfc3339Seconds(now));
}

}  // namespace

Resource DeviceTaintRuleRow() {
  Resource row =
      PlainRow("resource.k8s.io", "io.k8s.api.resource.v1", "DeviceTaintRule", "devicetaintrules");
  row.namespaced = false;
  row.has_generation = true;
  row.answers_deleted = true;
  row.unobeyed = "Pintle stores DeviceTaintRules, but its controllers do not act on them";
  row.reconciler = Reconciler::kControllerManager;
  GiveStatus(row, Json::object(), AllClientMetadata());
  row.prepare_for_create = [](Json& rule, absl::Time now) {
    rule["status"] = Json::object();
    DateTaint(rule, nullptr, now);
  };
  row.date_update = DateTaint;
  row.columns = {NameColumn(),
                 TextColumn("Key", "Key of the taint."),
                 TextColumn("Value", "Value of the taint."),
                 TextColumn("Effect", "Effect of the taint."),
                 TextColumn("TimeAdded", "Time since the taint was added."),
                 AgeColumn()};
  row.row = [](const Json& rule) -> std::vector<Json> {
    const Json& taint = At(rule, {"spec", "taint"});
    return {StringAt(rule, {"metadata", "name"}), StringAt(taint, {"key"}),
            StringAt(taint, {"value"}),           StringAt(taint, {"effect"}),
            TimeSince(At(taint, {"timeAdded"})),  ObjectAge(rule)};
  };
  return row;
}

}  // namespace pintle::model

#include "server/undo/apply/failure_report.h"

#include <algorithm>
#include <set>
#include <string>

#include "base/advice.h"
#include "object/dotted_path.h"
#include "object/text.h"
#include "server/undo/apply/backends.h"
#include "server/undo/apply/blockers.h"
#include "server/undo/apply/kubectl_advice.h"
#include "server/undo/apply/object_task.h"

namespace pintle::server::undo {

absl::Status ReportFailures(const std::vector<const PlannedObject*>& failed, const ObjectPlan& plan,
                            LiveApi& api) {
  if (failed.empty()) return absl::OkStatus();
  std::string failures;
  std::set<std::string> missing_namespaces;
  for (const PlannedObject* const each : failed) {
    StrAppend(&failures, "\n  ", plan.Label(each->outline()), ": ",
              std::string(each->result.message()));
    const auto name_space = plan.namespaces.find(Str(each->outline(), "metadata.namespace"));
    if (each->action == UndoAction::kFail && name_space != plan.namespaces.end() &&
        name_space->second.is_null())
      missing_namespaces.insert(name_space->first);
  }
  const std::string blockers = DescribeBlockers(plan, api);
  std::vector<std::string> advice = {blockers, AdviseOnWebhooks(failures + blockers, api)};
  if (std::ranges::any_of(failed, IsDenial, &PlannedObject::result)) {
    advice.emplace_back(
        "Change the quota, policy or permission that rejects an object, or leave the object out "
        "with --exclude.");
  }
  for (const std::string& name : missing_namespaces) {
    advice.push_back(StrCat("Undo the deletion of the namespace ", name, ", or create it empty:",
                            AdvisedKubectl(api, {"create", "namespace", name})));
  }
  std::erase(advice, "");
  return base::WithAdvice(absl::AbortedError("some objects are not restored:" + failures),
                          object::Join(advice, "\n"));
}

}  // namespace pintle::server::undo

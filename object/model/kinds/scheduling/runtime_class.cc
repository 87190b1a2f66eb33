#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/pod/pod_parts.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/warnings.h"
#include "object/names.h"

namespace pintle::model {
namespace {

void ValidateRuntimeClass(const Json& object, const Json*, FieldErrors& errors) {
  const Json& overhead = At(object, {"overhead", "podFixed"});
  if (!overhead.is_null()) {
    ValidateResources({{"limits", overhead}}, "overhead", PodContext(), errors);
  }
  const Json& tolerations = At(object, {"scheduling", "tolerations"});
  ValidateTolerations(tolerations, "scheduling.tolerations", errors);
  std::set<Json> seen;
  for (size_t i = 0; i < tolerations.size(); ++i) {
    Json identity = tolerations[i];
    if (identity.is_object()) identity.erase("tolerationSeconds");
    if (!seen.insert(identity).second)
      AddDuplicate(errors, Indexed("scheduling.tolerations", i), identity);
  }
}

void WarnOfRuntimeClass(const Json& object, const Json*, Warnings& warnings) {
  for (const auto& [key, value] : At(object, {"scheduling", "nodeSelector"}).items()) {
    if (const std::string text = NodeLabelDeprecation(key); !text.empty())
      AddWarning(warnings, "scheduling.nodeSelector", text);
  }
}

}  // namespace

Resource RuntimeClassRow() {
  Resource row = PlainRow("node.k8s.io", "io.k8s.api.node.v1", "RuntimeClass", "runtimeclasses");
  row.namespaced = false;
  row.create_on_update = true;
  row.unconditional_update = false;
  row.unobeyed = "Pintle stores RuntimeClasses, but its simulated nodes run no containers";
  row.validate = ValidateRuntimeClass;
  row.warn = WarnOfRuntimeClass;
  row.columns = {NameColumn(), TextColumn("Handler", "Container runtime handler."), AgeColumn()};
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), StringAt(object, {"handler"}),
            ObjectAge(object)};
  };
  return row;
}

}  // namespace pintle::model

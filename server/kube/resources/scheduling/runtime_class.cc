#include <string>

#include "object/names.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/pod/pod_parts.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {
namespace {

void ValidateRuntimeClass(const Json& object, const Json*, FieldErrors& errors) {
  const Json& overhead = At(object, {"overhead", "podFixed"});
  if (!overhead.is_null()) {
    ValidateResources({{"limits", overhead}}, "overhead", PodContext(), errors);
  }
  ValidateTolerations(At(object, {"scheduling", "tolerations"}), "scheduling.tolerations", errors);
}

}  // namespace

Resource RuntimeClassRow() {
  Resource row = PlainRow("node.k8s.io", "io.k8s.api.node.v1", "RuntimeClass", "runtimeclasses");
  row.namespaced = false;
  row.create_on_update = true;
  row.unconditional_update = false;
  row.unobeyed = "Pintle stores RuntimeClasses, but its simulated nodes run no containers";
  row.validate = ValidateRuntimeClass;
  row.columns = {NameColumn(), TextColumn("Handler", "Container runtime handler."), AgeColumn()};
  row.row = [](const Json& object, absl::Time now) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}), StringAt(object, {"handler"}),
            ObjectAge(object, now)};
  };
  return row;
}

}  // namespace pintle::server::kube

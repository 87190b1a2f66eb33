// The older way to pods/binding, with the pod's name in the body.
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"

namespace pintle::model {

Resource BindingRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "Binding", "bindings");
  row.verbs = {"create"};
  row.handler = SubresourceHandler::kBinding;
  return row;
}

}  // namespace pintle::model

// The older way to pods/binding, with the pod's name in the body.
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/row_parts.h"

namespace pintle::server::kube {

Resource BindingRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "Binding", "bindings");
  row.verbs = {"create"};
  row.handler = SubresourceHandler::kBinding;
  return row;
}

}  // namespace pintle::server::kube

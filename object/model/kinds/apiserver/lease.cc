#include "object/model/document/path.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"

namespace pintle::model {
namespace {

// Their feature gate is off, so only a Lease that has them keeps them.
void DropCoordinatedElection(Json& lease, const Json& old) {
  for (const char* name : {"strategy", "preferredHolder"}) {
    if (At(lease, {"spec"}).contains(name) && !At(old, {"spec"}).contains(name))
      lease["spec"].erase(name);
  }
}

std::vector<Json> LeaseCells(const Json& object) {
  return {StringAt(object, {"metadata", "name"}), StringAt(object, {"spec", "holderIdentity"}),
          ObjectAge(object)};
}

}  // namespace

Resource LeaseRow() {
  Resource row = PlainRow("coordination.k8s.io", "io.k8s.api.coordination.v1", "Lease", "leases");
  row.create_on_update = true;
  row.unconditional_update = false;
  row.set_defaults = [](Json& object) { MakeObject(object, "spec"); };
  row.prepare_for_create = [](Json& lease, absl::Time) { DropCoordinatedElection(lease, nullptr); };
  row.prepare_for_update = DropCoordinatedElection;
  row.columns = {
      NameColumn(), {"Holder", "string", "", "Identity of the lease holder.", 0}, AgeColumn()};
  row.row = LeaseCells;
  return row;
}

}  // namespace pintle::model

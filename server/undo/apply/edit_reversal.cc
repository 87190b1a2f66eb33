#include "server/undo/apply/edit_reversal.h"

#include <utility>

#include "object/dotted_path.h"
#include "server/undo/plan/field_reversal.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {
namespace {

void EraseNodePorts(nlohmann::json& service) {
  if (Array(service, "spec.ports").empty()) return;
  service["spec"].erase("healthCheckNodePort");
  for (nlohmann::json& port : service["spec"]["ports"]) {
    if (port.is_object()) port.erase("nodePort");
  }
}

}  // namespace

nlohmann::json WithEditsReversed(PlannedObject& planned, nlohmann::json live,
                                 const UndoRequest& request) {
  nlohmann::json before = planned.Wanted();
  nlohmann::json after = ForCreation(planned.basis.Unpack());
  for (nlohmann::json* each : {&before, &after}) {
    // A Service keeps its address. Unless a person is named, finalizers are controllers' work.
    if (IsKind(live, "Service")) ReleaseClusterIps(*each);
    // An earlier run has given it other node ports because its own were taken, and has said so. If
    // that counted as a difference, repeating a successful undo would fail.
    if (IsKind(live, "Service") && planned.is_replaced() && !request.overwrites &&
        Str(live, "metadata.uid") == planned.restored_uid)
      EraseNodePorts(*each);
    if (!request.selection.names_authors()) (*each)["metadata"].erase("finalizers");
  }
  const bool forces = request.forces && !GrantsAccess(live);
  FieldNotes conflicts;
  ReverseEdit({before, after, planned.definition.Unpack(), nullptr, forces}, live, conflicts);
  for (const auto& [path, note] : conflicts)
    planned.conflicts[path] = note + (forces ? "; overwritten" : "; left alone");
  planned.is_partial |= !conflicts.empty() && !forces;
  return live;
}

}  // namespace pintle::server::undo

#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"

namespace pintle::model {
namespace {

// Whoever gets this answer got it from a store that works: the request was read from it.
std::vector<Json> ComponentStatuses() {
  return {{{"kind", "ComponentStatus"},
           {"apiVersion", "v1"},
           {"metadata", {{"name", "etcd-0"}, {"creationTimestamp", nullptr}}},
           {"conditions",
            Json::array({{{"type", "Healthy"}, {"status", "True"}, {"message", "ok"}}})}}};
}

std::vector<Json> ComponentStatusCells(const Json& object) {
  for (const Json& condition : At(object, {"conditions"})) {
    if (StringAt(condition, {"type"}) != "Healthy") continue;
    return {StringAt(object, {"metadata", "name"}),
            StringAt(condition, {"status"}) == "True" ? "Healthy" : "Unhealthy",
            StringAt(condition, {"message"}), StringAt(condition, {"error"})};
  }
  return {StringAt(object, {"metadata", "name"}), "Unknown", "", ""};
}

}  // namespace

Resource ComponentStatusRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "ComponentStatus", "componentstatuses");
  row.short_names = {"cs"};
  row.namespaced = false;
  row.deprecation = "v1 ComponentStatus is deprecated in v1.19+";
  row.verbs = {"get", "list"};
  row.make_all = ComponentStatuses;
  row.columns = {NameColumn(), TextColumn("Status", "Healthy, Unhealthy or Unknown."),
                 TextColumn("Message", "Response of the health check."),
                 TextColumn("Error", "Error of the health check.")};
  row.row = ComponentStatusCells;
  return row;
}

}  // namespace pintle::model

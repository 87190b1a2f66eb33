#include "object/model/kinds/row_parts.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "object/model/document/path.h"
#include "object/model/kinds/cells.h"
#include "object/storage_key.h"
#include "object/times.h"

namespace pintle::model {

std::vector<std::string> AllVerbs() {
  return {"create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"};
}

std::vector<std::string> AllVerbsButDeleteCollection() {
  return {"create", "delete", "get", "list", "patch", "update", "watch"};
}

std::vector<const char*> AllClientMetadata() {
  return {"labels", "annotations", "finalizers", "ownerReferences", "deletionTimestamp"};
}

Subresource StatusSubresource(std::vector<const char*> fixed_metadata) {
  return {"status",
          "",
          "",
          "",
          {"get", "patch", "update"},
          SubresourceHandler::kStatus,
          UpdateScope::kStatus,
          std::move(fixed_metadata)};
}

Subresource ScaleSubresource() {
  return {"scale",
          "autoscaling",
          "v1",
          "Scale",
          {"get", "patch", "update"},
          SubresourceHandler::kScale};
}

Subresource ProxySubresource(std::string options_kind) {
  return {"proxy",
          "",
          "v1",
          std::move(options_kind),
          {"create", "delete", "get", "patch", "update"},
          SubresourceHandler::kProxy};
}

Resource PlainRow(std::string group, const std::string& package, std::string kind,
                  std::string plural) {
  Resource row;
  row.group = std::move(group);
  row.version = package.substr(package.rfind('.') + 1);
  row.singular = absl::AsciiStrToLower(kind);
  row.definition = package + "." + kind;
  row.kind = std::move(kind);
  row.storage_prefix = std::string(kDefaultKeyRoot).append(StoredResourceOf(plural));
  row.plural = std::move(plural);
  row.verbs = AllVerbs();
  row.columns = NameAndAgeColumns();
  row.row = NameAndAgeCells;
  return row;
}

void GiveStatus(Resource& row, Json initial, std::vector<const char*> fixed_metadata) {
  row.has_status = true;
  row.subresources.push_back(StatusSubresource(std::move(fixed_metadata)));
  row.prepare_for_create = [initial = std::move(initial)](Json& object, absl::Time) {
    object["status"] = initial;
  };
}

void PrintCreationTime(Resource& row) {
  row.columns = {NameColumn(), {"Created At", "date", "", "Creation time of the object.", 0}};
  row.row = [](const Json& object) -> std::vector<Json> {
    return {StringAt(object, {"metadata", "name"}),
            StringAt(object, {"metadata", "creationTimestamp"})};
  };
}

Column NameColumn() {
  return {"Name", "string", "name", "Name of the object, unique within its namespace and kind.", 0};
}

Column AgeColumn() { return {"Age", "string", "", "Time since the object was created.", 0}; }

Column TextColumn(std::string name, std::string description) {
  return {std::move(name), "string", "", std::move(description), 0};
}

Column WideColumn(std::string name, std::string type, std::string description) {
  return {std::move(name), std::move(type), "", std::move(description), 1};
}

std::vector<Column> NameAndAgeColumns() { return {NameColumn(), AgeColumn()}; }

std::vector<Json> NameAndAgeCells(const Json& object) {
  return {StringAt(object, {"metadata", "name"}), ObjectAge(object)};
}

std::string NameWithDefault(const Json& object, const char* annotation) {
  const bool is_default = At(object, {"metadata", "annotations", annotation}) == "true";
  return StringAt(object, {"metadata", "name"}) + (is_default ? " (default)" : "");
}

std::string LoadBalancerAddresses(const Json& object) {
  std::string text;
  for (const Json& ingress : At(object, {"status", "loadBalancer", "ingress"})) {
    const std::string ip = StringAt(ingress, {"ip"});
    const std::string address = ip.empty() ? StringAt(ingress, {"hostname"}) : ip;
    if (!address.empty()) text += (text.empty() ? "" : ",") + address;
  }
  return text;
}

std::string OrNone(std::string text) { return text.empty() ? "<none>" : text; }

Json TimeSince(const Json& timestamp) {
  const std::optional<absl::Time> time = TimeOf(timestamp);
  return time ? AgeCell(*time) : Json("<unknown>");
}

Json ObjectAge(const Json& object) {
  return TimeSince(At(object, {"metadata", "creationTimestamp"}));
}

}  // namespace pintle::model

#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/names.h"
#include "object/times.h"

namespace pintle::model {
namespace {

void ValidateApiServer(const Json& spec, FieldErrors& errors) {
  const Json& service = At(spec, {"service"});
  const std::string bundle = StringAt(spec, {"caBundle"});
  const bool unchecked = At(spec, {"insecureSkipTLSVerify"}) == true;
  if (service.is_null()) {
    if (!bundle.empty()) {
      AddInvalid(errors, "spec.caBundle", std::to_string(bundle.size() / 4 * 3) + " bytes",
                 "local APIServices may not have a caBundle");
    }
    if (unchecked) {
      AddInvalid(errors, "spec.insecureSkipTLSVerify", true,
                 "local APIServices may not have insecureSkipTLSVerify");
    }
    return;
  }
  if (unchecked && !bundle.empty()) {
    AddInvalid(errors, "spec.insecureSkipTLSVerify", true,
               "may not be true if caBundle is present");
  }
}

void ValidateApiService(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const std::string group = StringAt(spec, {"group"});
  const std::string version = StringAt(spec, {"version"});
  const std::string name = StringAt(object, {"metadata", "name"});
  const std::string required = version + "." + group;
  if (name != required) {
    AddInvalid(errors, "metadata.name", name,
               "must be `spec.version+\".\"+spec.group`: \"" + required + "\"");
  }
  if (group.empty() && version != "v1")
    AddRequired(errors, "spec.group",
                "only v1 may have an empty group and it better be legacy kube");
  ValidateApiServer(spec, errors);
}

std::string AvailabilityCell(const Json& object) {
  for (const Json& condition : At(object, {"status", "conditions"})) {
    if (StringAt(condition, {"type"}) != "Available") continue;
    const std::string status = StringAt(condition, {"status"});
    const std::string reason = StringAt(condition, {"reason"});
    return status == "True" || reason.empty() ? status : status + " (" + reason + ")";
  }
  return "Unknown";
}

}  // namespace

Resource APIServiceRow() {
  Resource row =
      PlainRow("apiregistration.k8s.io", "io.k8s.kube-aggregator.pkg.apis.apiregistration.v1",
               "APIService", "apiservices");
  row.storage_prefix = "/registry/apiregistration.k8s.io/apiservices";
  row.categories = {"api-extensions"};
  row.namespaced = false;
  row.name_rule = NameRule::kPathSegment;
  row.unconditional_update = false;
  GiveStatus(row, Json::object(), AllClientMetadata());
  row.set_defaults = [](Json& object) { MakeObject(object, "spec"); };
  row.prepare_for_create = [](Json& object, absl::Time now) {
    object["status"] = Json::object();
    if (!At(object, {"spec", "service"}).is_null()) return;
    object["status"]["conditions"].push_back({{"type", "Available"},
                                              {"status", "True"},
                                              {"reason", "Local"},
                                              {"message", "Local APIServices are always available"},
                                              {"lastTransitionTime", Rfc3339Seconds(now)}});
  };
  row.validate = ValidateApiService;
  row.columns = {NameColumn(), TextColumn("Service", "Service of the aggregated API server."),
                 TextColumn("Available", "Whether the API server is available."), AgeColumn()};
  row.row = [](const Json& object) -> std::vector<Json> {
    const Json& service = At(object, {"spec", "service"});
    return {StringAt(object, {"metadata", "name"}),
            service.is_null()
                ? "Local"
                : StringAt(service, {"namespace"}) + "/" + StringAt(service, {"name"}),
            AvailabilityCell(object), ObjectAge(object)};
  };
  return row;
}

}  // namespace pintle::model

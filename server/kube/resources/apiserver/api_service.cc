#include <string>

#include "object/names.h"
#include "object/path.h"
#include "server/kube/resources/field_error.h"
#include "server/kube/resources/kinds.h"
#include "server/kube/resources/row_parts.h"
#include "server/kube/resources/validation.h"

namespace pintle::server::kube {
namespace {

void SetApiServiceDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  if (spec.contains("service")) SetDefault(spec["service"], "port", 443);
}

void ValidateApiPriority(const Json& spec, const char* name, int64_t most, FieldErrors& errors) {
  const int64_t priority = IntAt(spec, {name});
  if (priority > 0 && priority <= most) return;
  AddInvalid(errors, std::string("spec.") + name, priority,
             "must be positive and less than " + std::to_string(most));
}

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
  for (const char* name : {"namespace", "name"}) {
    if (StringAt(service, {name}).empty()) {
      AddRequired(errors, std::string("spec.service.") + name);
    }
  }
  const int64_t port = IntAt(service, {"port"});
  if (port < 1 || port > 65535) {
    AddInvalid(errors, "spec.service.port", port,
               "port is not valid: must be between 1 and 65535, inclusive");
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
  if (!group.empty()) {
    AddComplaints(errors, "spec.group", group, CheckDns1123Subdomain(group));
  } else if (version != "v1") {
    AddRequired(errors, "spec.group",
                "only v1 may have an empty group and it better be legacy kube");
  }
  AddComplaints(errors, "spec.version", version, CheckDns1035Label(version));
  ValidateApiPriority(spec, "groupPriorityMinimum", 20'000, errors);
  ValidateApiPriority(spec, "versionPriority", 1000, errors);
  ValidateApiServer(spec, errors);
  const Json& conditions = At(object, {"status", "conditions"});
  for (size_t i = 0; i < conditions.size(); ++i) {
    ValidateOneOf(conditions[i], "status", Indexed("status.conditions", i),
                  {"True", "False", "Unknown"}, errors);
  }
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
  row.set_defaults = SetApiServiceDefaults;
  row.validate = ValidateApiService;
  row.columns = {NameColumn(), TextColumn("Service", "Service of the aggregated API server."),
                 TextColumn("Available", "Whether the API server is available."), AgeColumn()};
  row.row = [](const Json& object, absl::Time now) -> std::vector<Json> {
    const Json& service = At(object, {"spec", "service"});
    return {StringAt(object, {"metadata", "name"}),
            service.is_null()
                ? "Local"
                : StringAt(service, {"namespace"}) + "/" + StringAt(service, {"name"}),
            AvailabilityCell(object), ObjectAge(object, now)};
  };
  return row;
}

}  // namespace pintle::server::kube

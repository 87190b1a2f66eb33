#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/rule_walker.h"
#include "object/names.h"

namespace pintle::model {
namespace {

void ValidateSubset(const Json& subset, const std::string& field, FieldErrors& errors) {
  const Json& ready = At(subset, {"addresses"});
  const Json& not_ready = At(subset, {"notReadyAddresses"});
  if (ready.empty() && not_ready.empty()) {
    AddRequired(errors, field, "must specify `addresses` or `notReadyAddresses`");
  }
  const Json& ports = At(subset, {"ports"});
  for (size_t i = 0; ports.size() > 1 && i < ports.size(); ++i) {
    if (StringAt(ports[i], {"name"}).empty())
      AddRequired(errors, Indexed(field + ".ports", i) + ".name");
  }
}

void ValidateEndpoints(const Json& object, const Json*, FieldErrors& errors) {
  const Json& subsets = At(object, {"subsets"});
  for (size_t i = 0; i < subsets.size(); ++i) {
    ValidateSubset(subsets[i], Indexed("subsets", i), errors);
  }
}

// The first three "ip:port", and how many more.
std::string EndpointsSummary(const Json& object) {
  constexpr int kShown = 3;
  std::string text;
  int count = 0;
  const auto add = [&](const std::string& endpoint) {
    if (++count > kShown) return;
    if (!text.empty()) text += ",";
    text += endpoint;
  };
  for (const Json& subset : At(object, {"subsets"})) {
    const Json& ports = At(subset, {"ports"});
    for (const Json& address : At(subset, {"addresses"})) {
      const std::string ip = StringAt(address, {"ip"});
      if (ports.empty()) add(ip);
      for (const Json& port : ports) {
        const std::string host = ip.find(':') == std::string::npos ? ip : "[" + ip + "]";
        add(host + ":" + std::to_string(IntAt(port, {"port"})));
      }
    }
  }
  if (count > kShown) text += " + " + std::to_string(count - kShown) + " more...";
  return text.empty() ? "<none>" : text;
}

std::vector<Json> EndpointsCells(const Json& object) {
  return {StringAt(object, {"metadata", "name"}), EndpointsSummary(object), ObjectAge(object)};
}

}  // namespace

Resource EndpointsRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "Endpoints", "endpoints");
  row.short_names = {"ep"};
  row.create_on_update = true;
  row.deprecation = "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice";
  row.validate = ValidateEndpoints;
  row.warn = [](const Json& object, const Json*, Warnings& warnings) {
    if (At(object, {"metadata", "labels", "endpoints.kubernetes.io/managed-by"}) !=
        "endpoint-controller")
      AddFieldWarnings("io.k8s.api.core.v1.Endpoints", object, "", warnings);
  };
  row.columns = {NameColumn(),
                 {"Endpoints", "string", "", "Addresses and ports that are ready.", 0},
                 AgeColumn()};
  row.row = EndpointsCells;
  return row;
}

}  // namespace pintle::model

#include "object/model/document/path.h"
#include "object/model/kinds/core/service_network.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/model/kinds/warnings.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void AppendPart(std::string& text, const std::string& part) {
  if (part.empty()) return;
  if (!text.empty()) text += ",";
  text += part;
}

std::string ExternalIps(const Json& service) {
  const std::string type = StringAt(service, {"spec", "type"});
  if (type == "ExternalName") return StringAt(service, {"spec", "externalName"});
  std::string text = type == "LoadBalancer" ? LoadBalancerAddresses(service) : "";
  for (const Json& ip : At(service, {"spec", "externalIPs"})) {
    AppendPart(text, ip.get<std::string>());
  }
  if (text.empty() && type == "LoadBalancer") return "<pending>";
  return OrNone(text);
}

// "80/TCP,443:30443/TCP".
std::string Ports(const Json& service) {
  std::string text;
  for (const Json& port : At(service, {"spec", "ports"})) {
    std::string part = std::to_string(IntAt(port, {"port"}));
    const int64_t node_port = IntAt(port, {"nodePort"});
    if (node_port > 0) part += ":" + std::to_string(node_port);
    AppendPart(text, part + "/" + StringAt(port, {"protocol"}));
  }
  return OrNone(text);
}

// Services from before dual stack. Their cluster had one family, that of their address.
void FillOldService(Json& service) {
  FillClusterIps(service);
  Json& spec = MakeObject(service, "spec");
  if (StringAt(spec, {"type"}) == "ExternalName") {
    spec.erase("internalTrafficPolicy");
    return;
  }
  if (!At(spec, {"ipFamilies"}).empty()) return;
  if (StringAt(spec, {"clusterIP"}) == "None" && At(spec, {"selector"}).empty()) {
    spec["ipFamilies"] = {"IPv4", "IPv6"};
    spec["ipFamilyPolicy"] = "RequireDualStack";
    return;
  }
  Json families = Json::array();
  for (const Json& ip : At(spec, {"clusterIPs"}))
    families.push_back(Contains(StringAt(ip, {}), ":") ? "IPv6" : "IPv4");
  if (families.empty()) return;
  spec["ipFamilyPolicy"] = families.size() == 1 ? "SingleStack" : "RequireDualStack";
  spec["ipFamilies"] = std::move(families);
}

std::vector<Column> ServiceColumns() {
  return {NameColumn(),
          {"Type", "string", "", "Type of the Service.", 0},
          {"Cluster-IP", "string", "", "Cluster IP address.", 0},
          {"External-IP", "string", "", "External IP addresses.", 0},
          {"Port(s)", "string", "", "Ports, each followed by its node port if it has one.", 0},
          AgeColumn(),
          WideColumn("Selector", "string", "Label selector for the backing pods.")};
}

std::vector<Json> ServiceCells(const Json& service) {
  return {StringAt(service, {"metadata", "name"}),
          StringAt(service, {"spec", "type"}),
          OrNone(StringAt(service, {"spec", "clusterIP"})),
          ExternalIps(service),
          Ports(service),
          ObjectAge(service),
          FormatLabels(At(service, {"spec", "selector"}))};
}

}  // namespace

Resource ServiceRow() {
  Resource row = PlainRow("", "io.k8s.api.core.v1", "Service", "services");
  row.short_names = {"svc"};
  row.categories = {"all"};
  row.subresources = {ProxySubresource("ServiceProxyOptions"), StatusSubresource()};
  row.name_rule = NameRule::kDns1123Label;
  row.has_status = true;
  row.create_on_update = true;
  row.answers_deleted = true;
  row.set_defaults = SetServiceDefaults;
  row.default_on_read = FillOldService;
  row.prepare_for_create = [](Json& object, absl::Time) {
    FillClusterIps(object);
    object["status"] = {{"loadBalancer", Json::object()}};
  };
  row.prepare_for_update = CarryOverServiceNetwork;
  row.validate = ValidateService;
  row.warn = WarnOfService;
  row.subresources.back().warn = WarnOfLoadBalancer;
  row.columns = ServiceColumns();
  row.row = ServiceCells;
  row.field_labels = {{"spec.clusterIP",
                       [](const Json& object) {
                         return StringAt(object, {"spec", "clusterIP"});
                       }},
                      {"spec.type", [](const Json& object) {
                         return StringAt(object, {"spec", "type"});
                       }}};
  return row;
}

}  // namespace pintle::model

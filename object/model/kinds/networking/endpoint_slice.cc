#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/rule_walker.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

void SetEndpointSliceDefaults(Json& object) {
  ForEach(object, "endpoints", [](Json& endpoint) {
    // Most endpoints of an update are unchanged, and should stay frozen.
    const std::optional<FrozenValue> frozen = FrozenOf(endpoint);
    const std::optional<FrozenValue> conditions =
        frozen ? frozen->Find("conditions") : std::nullopt;
    if (!conditions || !conditions->is_object()) MakeObject(endpoint, "conditions");
  });
}

// Only v1beta1 may write the topology. A node that it has named moves to nodeName.
void DropSliceTopology(Json& slice, const Json& old) {
  if (At(slice, {"endpoints"}) == At(old, {"endpoints"})) return;
  const auto node_of = [](const Json& endpoint) {
    return StringAt(endpoint, {"deprecatedTopology", "kubernetes.io/hostname"});
  };
  std::set<std::string> known;
  for (const Json& endpoint : At(old, {"endpoints"})) known.insert(node_of(endpoint));
  ForEach(slice, "endpoints", [&](Json& endpoint) {
    if (!endpoint.contains("deprecatedTopology")) return;
    const std::string node = node_of(endpoint);
    if (known.contains(node) && CheckDns1123Subdomain(node).empty())
      SetDefault(endpoint, "nodeName", node);
    endpoint.erase("deprecatedTopology");
  });
}

// Proxies run on the node, so loopback and link-local addresses would lead a Service's clients to
// what only the node may reach.
void ValidateSliceIp(bool is_v6, const std::string& text, const std::string& list, size_t index,
                     FieldErrors& errors) {
  const std::string field = Indexed(list, index);
  if (!ValidateCanonicalIp(text, field, errors)) return;
  if (Contains(text, ":") != is_v6)
    AddInvalid(errors, list, text, is_v6 ? "must be an IPv6 address" : "must be an IPv4 address");
  ValidateRoutableIp(text, field, errors);
}

void ValidateSliceDomain(std::string name, const std::string& field, FieldErrors& errors) {
  if (name.empty()) return AddRequired(errors, field);
  if (name.ends_with('.')) name.pop_back();
  if (const Complaints found = CheckDns1123Subdomain(name); !found.empty())
    return AddInvalid(errors, field, name, Join(found, ","));
  if (!Contains(name, ".")) {
    return AddInvalid(errors, field, name,
                      "should be a domain with at least two segments separated by dots");
  }
  for (const std::string_view label : Split(name, '.')) {
    if (const Complaints found = CheckDns1123Label(label); !found.empty())
      return AddInvalid(errors, field, label, Join(found, ","));
  }
}

void ValidateSlicePorts(const Json& ports, FieldErrors& errors) {
  std::set<std::string> names;
  for (size_t i = 0; i < ports.size(); ++i) {
    const std::string name = StringAt(ports[i], {"name"});
    if (!names.insert(name).second) AddDuplicate(errors, Indexed("ports", i) + ".name", name);
  }
}

void ValidateEndpointSlice(const Json& object, const Json* old, FieldErrors& errors) {
  const std::string type = StringAt(object, {"addressType"});
  const Json& endpoints = At(object, {"endpoints"});
  // A stored slice can have more errors than an update can excuse one by one.
  const bool is_unchanged = old != nullptr && endpoints == At(*old, {"endpoints"});
  for (size_t i = 0; i < endpoints.size() && !is_unchanged; ++i) {
    const Json& addresses = At(endpoints[i], {"addresses"});
    const std::string field = Indexed("endpoints", i) + ".addresses";
    for (size_t k = 0; k < addresses.size(); ++k) {
      const std::string address = StringAt(addresses[k], {});
      if (type == "FQDN") ValidateSliceDomain(address, Indexed(field, k), errors);
      if (type == "IPv4" || type == "IPv6")
        ValidateSliceIp(type == "IPv6", address, field, k, errors);
    }
  }
  ValidateSlicePorts(At(object, {"ports"}), errors);
}

// At most three, then how many more; "<unset>" for none.
std::string FirstThree(const std::vector<std::string>& parts) {
  if (parts.empty()) return "<unset>";
  std::string text;
  for (size_t i = 0; i < parts.size() && i < 3; ++i) text += (i > 0 ? "," : "") + parts[i];
  if (parts.size() > 3) text += " + " + std::to_string(parts.size() - 3) + " more...";
  return text;
}

std::vector<Json> EndpointSliceCells(const Json& object) {
  std::vector<std::string> ports;
  for (const Json& port : At(object, {"ports"})) {
    const Json& number = At(port, {"port"});
    ports.push_back(number.is_number() ? std::to_string(number.get<int64_t>()) : "*");
  }
  std::vector<std::string> addresses;
  for (const Json& endpoint : At(object, {"endpoints"})) {
    for (const Json& address : At(endpoint, {"addresses"})) {
      addresses.push_back(address.get<std::string>());
    }
  }
  return {StringAt(object, {"metadata", "name"}), StringAt(object, {"addressType"}),
          FirstThree(ports), FirstThree(addresses), ObjectAge(object)};
}

}  // namespace

Resource EndpointSliceRow() {
  Resource row =
      PlainRow("discovery.k8s.io", "io.k8s.api.discovery.v1", "EndpointSlice", "endpointslices");
  row.has_generation = true;
  row.generation_counts = "labels";
  row.set_defaults = SetEndpointSliceDefaults;
  row.prepare_for_create = [](Json& slice, absl::Time) { DropSliceTopology(slice, {}); };
  row.prepare_for_update = DropSliceTopology;
  row.warn = [](const Json& slice, const Json* old, Warnings& warnings) {
    if (old == nullptr && At(slice, {"addressType"}) == "FQDN")
      warnings.emplace_back("spec.addressType: FQDN endpoints are deprecated");
    const Json& manager =
        At(slice, {"metadata", "labels", "endpointslice.kubernetes.io/managed-by"});
    if (manager != "endpointslice-controller.k8s.io" &&
        manager != "endpointslicemirroring-controller.k8s.io")
      AddFieldWarnings("io.k8s.api.discovery.v1.EndpointSlice", slice, "", warnings);
  };
  row.validate = ValidateEndpointSlice;
  row.columns = {NameColumn(),
                 {"AddressType", "string", "", "Address type of the endpoints.", 0},
                 {"Ports", "string", "", "Ports exposed by each endpoint.", 0},
                 {"Endpoints", "string", "", "Addresses of the endpoints.", 0},
                 AgeColumn()};
  row.row = EndpointSliceCells;
  return row;
}

}  // namespace pintle::model

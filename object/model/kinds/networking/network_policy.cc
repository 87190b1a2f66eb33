
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"

namespace pintle::model {
namespace {

void SetNetworkPolicyDefaults(Json& object) {
  Json& spec = MakeObject(object, "spec");
  MakeObject(spec, "podSelector");
  if (!At(spec, {"policyTypes"}).empty()) return;
  Json types = Json::array({"Ingress"});
  if (!At(spec, {"egress"}).empty()) types.push_back("Egress");
  spec["policyTypes"] = std::move(types);
}

void ValidatePolicyPort(const Json& port, const std::string& field, FieldErrors& errors) {
  const Json& first = At(port, {"port"});
  const Json& last = At(port, {"endPort"});
  if (last.is_null()) return;
  if (!first.is_number()) {
    return AddInvalid(errors, field + ".endPort", last,
                      first.is_null() ? "may not be specified when `port` is not specified"
                                      : "may not be specified when `port` is non-numeric");
  }
  if (last < first) {
    AddInvalid(errors, field + ".endPort", last, "must be greater than or equal to `port`");
  }
}

void ValidateIpBlock(const Json& block, const std::string& field, FieldErrors& errors) {
  const std::optional<IpPrefix> outer = ParseLegacyCidr(StringAt(block, {"cidr"}));
  if (!outer) return;
  const Json& exceptions = At(block, {"except"});
  for (size_t i = 0; i < exceptions.size(); ++i) {
    const std::string exception = exceptions[i].get<std::string>();
    const std::string at = Indexed(field + ".except", i);
    const std::optional<IpPrefix> inner = ParseLegacyCidr(exception);
    if (inner && (inner->length <= outer->length || !outer->Contains(inner->address))) {
      AddInvalid(errors, at, exception, "must be a strict subset of `cidr`");
    }
  }
}

void ValidatePolicyPeer(const Json& peer, const std::string& field, FieldErrors& errors) {
  const bool selects = peer.contains("podSelector") || peer.contains("namespaceSelector");
  const Json& block = At(peer, {"ipBlock"});
  if (!block.is_null()) ValidateIpBlock(block, field + ".ipBlock", errors);
  if (selects && !block.is_null()) {
    AddForbidden(errors, field, "may not specify both ipBlock and another peer");
  } else if (!selects && block.is_null()) {
    AddRequired(errors, field, "must specify a peer");
  }
}

void ValidatePolicyRules(const Json& rules, const char* peers_name, const std::string& field,
                         FieldErrors& errors) {
  for (size_t i = 0; i < rules.size(); ++i) {
    const std::string at = Indexed(field, i);
    const Json& ports = At(rules[i], {"ports"});
    for (size_t k = 0; k < ports.size(); ++k) {
      ValidatePolicyPort(ports[k], Indexed(at + ".ports", k), errors);
    }
    const Json& peers = At(rules[i], {peers_name});
    for (size_t k = 0; k < peers.size(); ++k) {
      ValidatePolicyPeer(peers[k], Indexed(at + "." + peers_name, k), errors);
    }
  }
}

void ValidateNetworkPolicy(const Json& object, const Json*, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  ValidatePolicyRules(At(spec, {"ingress"}), "from", "spec.ingress", errors);
  ValidatePolicyRules(At(spec, {"egress"}), "to", "spec.egress", errors);
  const Json& types = At(spec, {"policyTypes"});
  if (types.size() > 2) {
    return AddInvalid(errors, "spec.policyTypes", types,
                      "may not specify more than two policyTypes");
  }
  for (size_t i = 0; i < types.size(); ++i) {
    if (types[i] != "Ingress" && types[i] != "Egress")
      AddNotSupported(errors, Indexed("spec.policyTypes", i), types[i], {"Ingress", "Egress"});
  }
}

std::vector<Json> NetworkPolicyCells(const Json& object) {
  return {StringAt(object, {"metadata", "name"}),
          FormatLabelSelector(At(object, {"spec", "podSelector"})), ObjectAge(object)};
}

}  // namespace

Resource NetworkPolicyRow() {
  Resource row =
      PlainRow("networking.k8s.io", "io.k8s.api.networking.v1", "NetworkPolicy", "networkpolicies");
  row.short_names = {"netpol"};
  row.has_generation = true;
  row.unobeyed = "Pintle stores NetworkPolicies; enforcing them requires a network plugin";
  row.set_defaults = SetNetworkPolicyDefaults;
  row.validate = ValidateNetworkPolicy;
  row.columns = {NameColumn(), TextColumn("Pod-Selector", "Pods that the policy applies to."),
                 AgeColumn()};
  row.row = NetworkPolicyCells;
  return row;
}

}  // namespace pintle::model

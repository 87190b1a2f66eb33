#include <algorithm>
#include <set>
#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/core/service_network.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/rule_walker.h"
#include "object/model/kinds/validation.h"
#include "object/names.h"
#include "object/text.h"

namespace pintle::model {
namespace {

constexpr const char* kSourceRanges = "service.beta.kubernetes.io/load-balancer-source-ranges";
constexpr const char* kTopologyHints = "service.kubernetes.io/topology-aware-hints";
constexpr const char* kTopologyMode = "service.kubernetes.io/topology-mode";

void ValidateServicePorts(const Json& service, FieldErrors& errors) {
  const Json& ports = At(service, {"spec", "ports"});
  std::set<std::string> numbers;
  std::set<std::string> node_ports;
  for (size_t i = 0; i < ports.size(); ++i) {
    const std::string at = Indexed("spec.ports", i);
    if (ports.size() > 1 && StringAt(ports[i], {"name"}).empty()) AddRequired(errors, at + ".name");
    const std::string protocol = StringAt(ports[i], {"protocol"});
    const int64_t port = IntAt(ports[i], {"port"});
    const int64_t node_port = IntAt(ports[i], {"nodePort"});
    if (node_port != 0 && ServiceType(service) == "ClusterIP") {
      AddForbidden(errors, at + ".nodePort", "may not be used when `type` is 'ClusterIP'");
    } else if (node_port != 0 && !node_ports.insert(protocol + std::to_string(node_port)).second) {
      AddDuplicate(errors, at + ".nodePort", ports[i]["nodePort"]);
    }
    const std::string number = protocol + std::to_string(port);
    if (!numbers.insert(number).second) {
      AddDuplicate(errors, at, {{"port", At(ports[i], {"port"})}, {"protocol", protocol}});
    }
  }
}

void ValidateExternalName(const Json& service, FieldErrors& errors) {
  for (const char* name : {"clusterIPs", "ipFamilies", "ipFamilyPolicy"}) {
    if (!At(service, {"spec", name}).empty()) {
      AddForbidden(errors, std::string("spec.") + name, "may not be set for ExternalName services");
    }
  }
  const std::string name = StringAt(service, {"spec", "externalName"});
  std::string_view host = name;
  if (host.ends_with('.')) host.remove_suffix(1);
  if (host.empty()) {
    AddRequired(errors, "spec.externalName");
  } else {
    AddComplaints(errors, "spec.externalName", host, CheckDns1123Subdomain(host));
  }
}

void ValidateServiceType(const Json& service, FieldErrors& errors) {
  const std::string type = ServiceType(service);
  if (At(service, {"spec", "ports"}).empty() && !IsHeadless(service) && NeedsClusterIp(service)) {
    AddRequired(errors, "spec.ports");
  }
  if (NeedsNodePorts(service) && IsHeadless(service)) {
    AddInvalid(errors, "spec.clusterIPs[0]", "None",
               "may not be set to 'None' for " + type + " services");
  }
  if (type == "ExternalName") ValidateExternalName(service, errors);
}

void ValidateClusterIps(const Json& service, const Json* old, FieldErrors& errors) {
  if (!NeedsClusterIp(service)) return;
  const Json& spec = At(service, {"spec"});
  const Json& ips = At(spec, {"clusterIPs"});
  const Json& families = At(spec, {"ipFamilies"});
  const std::string first = ServiceClusterIp(service);
  if (first.empty() && !ips.empty()) {
    AddInvalid(errors, "spec.clusterIPs", ips, "must be empty when `clusterIP` is not specified");
  } else if (!ips.empty() && ips[0] != first) {
    AddInvalid(errors, "spec.clusterIPs", ips, "first value must match `clusterIP`");
  }
  if (ips.size() > 2) AddInvalid(errors, "spec.clusterIPs", ips, "may only hold up to 2 values");
  const size_t before = errors.size();
  const bool is_none = !ips.empty() && ips[0] == "None";
  if (is_none && ips.size() > 1)
    AddInvalid(errors, "spec.clusterIPs", ips, "'None' must be the first and only value");
  const Json known = old == nullptr ? Json() : At(*old, {"spec", "clusterIPs"});
  for (size_t i = is_none ? 1 : 0; i < ips.size(); ++i) {
    if (i >= known.size() || ips[i] != known[i])
      ValidateIpAddress(StringAt(ips[i], {}), Indexed("spec.clusterIPs", i), errors);
  }
  if (is_none || errors.size() != before) return;
  std::set<std::string> seen;
  for (size_t i = 0; i < ips.size(); ++i) {
    const std::string at = Indexed("spec.clusterIPs", i);
    const std::string ip = ips[i].get<std::string>();
    const std::string family = ip.find(':') == std::string::npos ? "IPv4" : "IPv6";
    if (!seen.insert(family).second) {
      AddInvalid(errors, "spec.clusterIPs", ips,
                 "may specify no more than one IP for each IP family");
    }
    if (i < families.size() && families[i] == (family == "IPv4" ? "IPv6" : "IPv4")) {
      AddInvalid(errors, at, ip,
                 "expected an " + families[i].get<std::string>() + " value as indicated by `" +
                     Indexed("ipFamilies", i) + "`");
    }
  }
}

// An address that the Service already has may keep a spelling that is no longer allowed.
void ValidateExternalIps(const Json& service, const Json* old, FieldErrors& errors) {
  std::set<std::string> known;
  if (old != nullptr) {
    for (const Json& ip : At(*old, {"spec", "externalIPs"})) known.insert(StringAt(ip, {}));
  }
  size_t index = 0;
  for (const Json& each : At(service, {"spec", "externalIPs"})) {
    const std::string ip = StringAt(each, {});
    const std::string field = Indexed("spec.externalIPs", index++);
    const size_t before = errors.size();
    if (!known.contains(ip)) ValidateIpAddress(ip, field, errors);
    if (errors.size() == before) ValidateRoutableIp(ip, field, errors);
  }
}

// From where a load balancer takes traffic: the field, or the annotation that was there before it.
void ValidateSourceRanges(const Json& service, FieldErrors& errors) {
  const Json& ranges = At(service, {"spec", "loadBalancerSourceRanges"});
  const Json& annotation = At(service, {"metadata", "annotations", kSourceRanges});
  if (ranges.empty() && annotation.is_null()) return;
  const std::string field = ranges.empty() ? Keyed("metadata.annotations", kSourceRanges)
                                           : "spec.LoadBalancerSourceRanges";
  if (ServiceType(service) != "LoadBalancer")
    AddForbidden(errors, field, "may only be used when `type` is 'LoadBalancer'");
  for (size_t i = 0; i < ranges.size(); ++i)
    ValidateCidr(std::string(Trim(StringAt(ranges[i], {}))), Indexed(field, i), errors);
  const std::string text = StringAt(annotation, {});
  if (!ranges.empty() || Trim(text).empty()) return;
  for (const std::string_view range : Split(text, ','))
    ValidateCidr(std::string(Trim(range)), field, errors);
}

void ValidateLoadBalancer(const Json& service, FieldErrors& errors) {
  ValidateSourceRanges(service, errors);
  const Json& spec = At(service, {"spec"});
  const bool balanced = ServiceType(service) == "LoadBalancer";
  for (const char* name : {"allocateLoadBalancerNodePorts", "loadBalancerClass"}) {
    if (!balanced && !At(spec, {name}).is_null()) {
      AddForbidden(errors, std::string("spec.") + name,
                   "may only be used when `type` is 'LoadBalancer'");
    }
  }
}

void ValidateTraffic(const Json& service, FieldErrors& errors) {
  const Json& spec = At(service, {"spec"});
  const std::string external = StringAt(spec, {"externalTrafficPolicy"});
  if (!external.empty() && !IsExternallyAccessible(service)) {
    AddInvalid(errors, "spec.externalTrafficPolicy", external,
               "may only be set for externally-accessible services");
  }
  const Json& mode = At(service, {"metadata", "annotations", kTopologyMode});
  const Json& hints = At(service, {"metadata", "annotations", kTopologyHints});
  if (!mode.is_null() && !hints.is_null() && mode != hints)
    AddInvalid(errors, Keyed("metadata.annotations", kTopologyMode), mode,
               StrCat("must match annotations[", kTopologyHints, "] when both are specified"));
  const Json& health = At(spec, {"healthCheckNodePort"});
  if (health.is_number() && health != 0 && !NeedsHealthCheckPort(service)) {
    AddInvalid(
        errors, "spec.healthCheckNodePort", health,
        "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'");
  }
}

void ValidateKeptIps(const Json& service, const Json& old, FieldErrors& errors) {
  const Json &ips = At(service, {"spec", "clusterIPs"}), &old_ips = At(old, {"spec", "clusterIPs"});
  for (size_t i = 0; i < std::min(ips.size(), old_ips.size()); ++i) {
    if (ips[i] != old_ips[i])
      AddInvalid(errors, Indexed("spec.clusterIPs", i), ips, "may not change once set");
  }
  const Json &now = At(service, {"spec", "ipFamilies"}), &before = At(old, {"spec", "ipFamilies"});
  if (!IsHeadless(service) && !IsHeadless(old) && !now.empty() && !before.empty() &&
      now[0] != before[0])
    AddInvalid(errors, "spec.ipFamilies[0]", now, "may not change once set");
}

void ValidateServiceUpdate(const Json& service, const Json& old, FieldErrors& errors) {
  if (NeedsClusterIp(service) && NeedsClusterIp(old)) ValidateKeptIps(service, old, errors);
  if (ServiceType(service) == "LoadBalancer" && ServiceType(old) == "LoadBalancer" &&
      At(service, {"spec", "loadBalancerClass"}) != At(old, {"spec", "loadBalancerClass"})) {
    AddInvalid(errors, "spec.loadBalancerClass", At(service, {"spec", "loadBalancerClass"}),
               "may not change once set");
  }
  if (NeedsHealthCheckPort(service) && NeedsHealthCheckPort(old) &&
      IntAt(service, {"spec", "healthCheckNodePort"}) !=
          IntAt(old, {"spec", "healthCheckNodePort"})) {
    AddForbidden(errors, "spec.healthCheckNodePort", "field is immutable");
  }
}

void ValidateLoadBalancerStatus(const Json& service, FieldErrors& errors) {
  const Json& ingress = At(service, {"status", "loadBalancer", "ingress"});
  if (!ingress.empty() && StringAt(service, {"spec", "type"}) != "LoadBalancer")
    return AddForbidden(errors, "status.loadBalancer.ingress",
                        "may only be used when `spec.type` is 'LoadBalancer'");
  for (size_t i = 0; i < ingress.size(); ++i) {
    const std::string at = Indexed("status.loadBalancer.ingress", i);
    const std::string ip = StringAt(ingress[i], {"ip"});
    if (ip.empty() && ingress[i].contains("ipMode"))
      AddForbidden(errors, at + ".ipMode", "may not be specified when `ip` is not set");
    // The default is missing if the request has named another type than the stored one.
    if (!ip.empty() && !ingress[i].contains("ipMode"))
      AddRequired(errors, at + ".ipMode", "must be specified when `ip` is set");
  }
}

}  // namespace

void ValidateServiceIpFields(const Json& service, const Json* old, FieldErrors& errors) {
  Json changed = Json::object();
  for (const char* name : {"clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"}) {
    const Json& value = At(service, {"spec", name});
    if (old == nullptr || value != At(*old, {"spec", name})) changed[name] = value;
  }
  if (changed.empty()) return;
  SetFieldDefaults("io.k8s.api.core.v1.ServiceSpec", changed);
  ValidateFields("io.k8s.api.core.v1.ServiceSpec", changed, "spec", errors);
  ValidateClusterIps(service, old, errors);
}

void ValidateService(const Json& service, const Json* old, FieldErrors& errors) {
  ValidateExternalIps(service, old, errors);
  if (old != nullptr) ValidateServiceUpdate(service, *old, errors);
  ValidateServiceType(service, errors);
  ValidateServicePorts(service, errors);
  ValidateClusterIps(service, old, errors);
  ValidateLoadBalancer(service, errors);
  ValidateTraffic(service, errors);
  ValidateLoadBalancerStatus(service, errors);
}

void WarnOfService(const Json& service, const Json*, Warnings& warnings) {
  const Json& spec = At(service, {"spec"});
  if (!At(service, {"metadata", "annotations", kTopologyHints}).is_null())
    warnings.push_back(StrCat("annotation ", kTopologyHints, " is deprecated, please use ",
                              kTopologyMode, " instead"));
  const bool is_headless = IsHeadless(service), is_alias = !NeedsClusterIp(service);
  if (is_headless && spec.contains("loadBalancerIP"))
    warnings.emplace_back("spec.loadBalancerIP is ignored for headless services");
  if (!At(spec, {"externalIPs"}).empty())
    warnings.push_back(
        StrCat("spec.externalIPs is ",
               is_headless ? "ignored for headless services"
               : is_alias  ? R"(ignored when spec.type is "ExternalName")"
                           : "deprecated and may no longer be implemented in some clusters"));
  if (is_headless && At(spec, {"sessionAffinity"}) != "None")
    warnings.emplace_back("spec.SessionAffinity is ignored for headless services");
  AddFieldWarnings("io.k8s.api.core.v1.Service", service, "", warnings);
  if (!is_alias && spec.contains("externalName"))
    warnings.emplace_back(R"(spec.externalName is ignored when spec.type is not "ExternalName")");
  if (At(spec, {"trafficDistribution"}) == "PreferClose")
    warnings.emplace_back(
        R"(spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone")");
}

}  // namespace pintle::model

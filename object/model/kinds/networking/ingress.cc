#include <string>

#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/model/kinds/kinds.h"
#include "object/model/kinds/row_parts.h"
#include "object/model/kinds/validation.h"
#include "object/model/kinds/warnings.h"
#include "object/names.h"

namespace pintle::model {
namespace {

void ValidateServiceBackend(const Json& service, const std::string& field, FieldErrors& errors) {
  const std::string port = StringAt(service, {"port", "name"});
  const int64_t number = IntAt(service, {"port", "number"});
  if (!port.empty() && number != 0)
    AddInvalid(errors, field, "", "cannot set both port name & port number");
  if (port.empty() && number == 0) AddRequired(errors, field, "port name or number is required");
}

void ValidateIngressBackend(const Json& backend, const std::string& field, FieldErrors& errors) {
  const Json& resource = At(backend, {"resource"});
  const Json& service = At(backend, {"service"});
  if (resource.is_null() && service.is_null()) {
    return AddInvalid(errors, field, "", "resource or service backend is required");
  }
  if (resource.is_null()) return ValidateServiceBackend(service, field, errors);
  if (!service.is_null()) {
    return AddInvalid(errors, field, "", "cannot set both resource and service backends");
  }
  const std::string group = StringAt(resource, {"apiGroup"});
  if (resource.contains("apiGroup")) {
    AddComplaints(errors, field + ".resource.apiGroup", group, CheckDns1123Subdomain(group));
  }
  ValidateObjectReference(resource, field + ".resource", errors);
}

void ValidateIngressPath(const Json& path, const std::string& field, FieldErrors& errors) {
  const Json& type = At(path, {"pathType"});
  if (type.is_null() || type == "") return;
  const std::string text = StringAt(path, {"path"});
  const std::string at = field + ".path";
  const bool compared = type == "Exact" || type == "Prefix";
  if (!text.starts_with('/') && (compared || (type == "ImplementationSpecific" && !text.empty()))) {
    AddInvalid(errors, at, text, "must be an absolute path");
  }
  if (compared) {
    for (const char* part : {"//", "/./", "/../", "%2f", "%2F"}) {
      if (text.find(part) == std::string::npos) continue;
      AddInvalid(errors, at, text, "must not contain '" + std::string(part) + "'");
    }
    for (const char* end : {"/..", "/."}) {
      if (text.ends_with(end)) {
        AddInvalid(errors, at, text, "cannot end with '" + std::string(end) + "'");
      }
    }
  }
  ValidateIngressBackend(At(path, {"backend"}), field + ".backend", errors);
}

void ValidateIngressRule(const Json& rule, const std::string& field, FieldErrors& errors) {
  const Json& paths = At(rule, {"http", "paths"});
  for (size_t i = 0; i < paths.size(); ++i) {
    ValidateIngressPath(paths[i], Indexed(field + ".http.paths", i), errors);
  }
}

// The class has an old name, an annotation; both must agree at first.
void ValidateIngressClassName(const Json& object, bool is_new, FieldErrors& errors) {
  constexpr const char* kAnnotation = "kubernetes.io/ingress.class";
  const Json& name = At(object, {"spec", "ingressClassName"});
  if (!name.is_string()) return;
  const Json& annotated = At(object, {"metadata", "annotations", kAnnotation});
  if (is_new && annotated.is_string() && annotated != name) {
    AddInvalid(errors, std::string("annotations.") + kAnnotation, annotated,
               "must match `ingressClassName` when both are specified");
  }
}

void ValidateIngress(const Json& object, const Json* old, FieldErrors& errors) {
  const Json& spec = At(object, {"spec"});
  const Json& rules = At(spec, {"rules"});
  const Json& backend = At(spec, {"defaultBackend"});
  if (rules.empty() && backend.is_null()) {
    AddInvalidText(errors, "spec", "[]networking.IngressRule(nil)",
                   "either `defaultBackend` or `rules` must be specified");
  }
  if (!backend.is_null()) ValidateIngressBackend(backend, "spec.defaultBackend", errors);
  for (size_t i = 0; i < rules.size(); ++i) {
    ValidateIngressRule(rules[i], Indexed("spec.rules", i), errors);
  }
  ValidateIngressClassName(object, old == nullptr, errors);
}

// At most three, then how many more; "*" for none.
std::string IngressHosts(const Json& rules) {
  std::string text;
  int hosts = 0;
  for (const Json& rule : rules) {
    const std::string host = StringAt(rule, {"host"});
    if (host.empty()) continue;
    if (hosts == 3) return text + " + " + std::to_string(rules.size() - 3) + " more...";
    text += (hosts++ > 0 ? "," : "") + host;
  }
  return text.empty() ? "*" : text;
}

std::vector<Json> IngressCells(const Json& object) {
  const Json& spec = At(object, {"spec"});
  return {StringAt(object, {"metadata", "name"}),
          OrNone(StringAt(spec, {"ingressClassName"})),
          IngressHosts(At(spec, {"rules"})),
          LoadBalancerAddresses(object),
          At(spec, {"tls"}).empty() ? "80" : "80, 443",
          ObjectAge(object)};
}

void ValidateIngressClass(const Json& object, const Json*, FieldErrors& errors) {
  const Json& parameters = At(object, {"spec", "parameters"});
  const Json& scope = At(parameters, {"scope"});
  const char* const field = "spec.parameters.namespace";
  if (scope == "Namespace" && !parameters.contains("namespace"))
    AddRequired(errors, field, "`parameters.scope` is set to 'Namespace'");
  if (scope == "Cluster" && parameters.contains("namespace"))
    AddForbidden(errors, field, "`parameters.scope` is set to 'Cluster'");
}

std::vector<Json> IngressClassCells(const Json& object) {
  const Json& parameters = At(object, {"spec", "parameters"});
  std::string text = StringAt(parameters, {"kind"});
  const std::string group = StringAt(parameters, {"apiGroup"});
  if (!group.empty()) text += "." + group;
  if (!parameters.is_null()) text += "/" + StringAt(parameters, {"name"});
  return {NameWithDefault(object, "ingressclass.kubernetes.io/is-default-class"),
          StringAt(object, {"spec", "controller"}), OrNone(text), ObjectAge(object)};
}

constexpr const char* kNoTraffic =
    "Pintle stores Ingresses and IngressClasses; routing traffic requires an ingress controller";

}  // namespace

Resource IngressRow() {
  Resource row = PlainRow("networking.k8s.io", "io.k8s.api.networking.v1", "Ingress", "ingresses");
  row.short_names = {"ing"};
  row.has_generation = true;
  row.unobeyed = kNoTraffic;
  GiveStatus(row, {{"loadBalancer", Json::object()}});
  row.validate = ValidateIngress;
  row.warn = [](const Json& object, const Json* old, Warnings& warnings) {
    if (old == nullptr && At(object, {"spec", "ingressClassName"}).is_null() &&
        At(object, {"metadata", "annotations", "kubernetes.io/ingress.class"}).is_string())
      warnings.emplace_back(
          "annotation \"kubernetes.io/ingress.class\" is deprecated, please use "
          "'spec.ingressClassName' instead");
  };
  row.subresources.back().warn = WarnOfLoadBalancer;
  row.columns = {NameColumn(),
                 TextColumn("Class", "Name of the IngressClass."),
                 TextColumn("Hosts", "Hosts in the rules."),
                 TextColumn("Address", "Load balancer address."),
                 TextColumn("Ports", "Exposed ports."),
                 AgeColumn()};
  row.row = IngressCells;
  return row;
}

Resource IngressClassRow() {
  Resource row =
      PlainRow("networking.k8s.io", "io.k8s.api.networking.v1", "IngressClass", "ingressclasses");
  row.namespaced = false;
  row.has_generation = true;
  row.unobeyed = kNoTraffic;
  row.validate = ValidateIngressClass;
  row.columns = {NameColumn(), TextColumn("Controller", "Controller that implements the class."),
                 TextColumn("Parameters", "Reference to additional configuration."), AgeColumn()};
  row.row = IngressClassCells;
  return row;
}

}  // namespace pintle::model

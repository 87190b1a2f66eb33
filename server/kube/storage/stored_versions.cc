#include "server/kube/storage/stored_versions.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "object/model/document/path.h"
#include "object/model/kinds/other_version.h"
#include "object/model/schema/definition_texts.h"
#include "object/text.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kOwnMessages = R"(
package io.k8s.api.networking.v1beta1 networking.k8s.io v1beta1 like v1 Ingress
type IngressSpec
  backend IngressBackend pb=1
  ingressClassName string pb=4?
  rules []IngressRule pb=3
  tls []IngressTLS pb=2
type IngressBackend
  resource core.TypedLocalObjectReference pb=3
  serviceName string pb=1
  servicePort intorstring pb=2

package io.k8s.api.resource.v1beta1 resource.k8s.io v1beta1 like v1 ResourceClaim ResourceClaimTemplate ResourceSlice
type Device
  basic BasicDevice pb=2
  name string pb=1?
type BasicDevice
  allNodes bool pb=6?
  allowMultipleAllocations bool pb=11?
  attributes map[DeviceAttribute] pb=1
  bindingConditions []string pb=9
  bindingFailureConditions []string pb=10
  bindsToNode bool pb=8?
  capacity map[DeviceCapacity] pb=2
  consumesCounters []DeviceCounterConsumption pb=3
  nodeAllocatableResourceMappings map[NodeAllocatableResourceMapping] pb=12
  nodeName string pb=4?
  nodeSelector core.NodeSelector pb=5
  taints []DeviceTaint pb=7
type DeviceRequest
  adminAccess bool pb=6?
  allocationMode string pb=4
  capacity CapacityRequirements pb=9
  count int64 pb=5
  deviceClassName string pb=2
  firstAvailable []DeviceSubRequest pb=7
  name string pb=1?
  selectors []DeviceSelector pb=3
  tolerations []DeviceToleration pb=8
type DeviceSubRequest
  allocationMode string pb=4
  capacity CapacityRequirements pb=8
  count int64 pb=5
  deviceClassName string pb=2?
  name string pb=1?
  selectors []DeviceSelector pb=3
  tolerations []DeviceToleration pb=7
)";

// Null if the object has no such member that is an object.
Json* ObjectIn(Json& object, std::initializer_list<const char*> path) {
  Json* at = &object;
  for (const char* name : path) {
    const auto found = at->find(name);
    if (found == at->end() || !found->is_object()) return nullptr;
    at = &*found;
  }
  return at;
}

// v1beta1 has these once in the spec when all versions agree.
void MoveIntoVersions(Json& spec) {
  RenameMember(spec, "validation", "schema");
  for (const char* name :
       {"schema", "subresources", "additionalPrinterColumns", "selectableFields"}) {
    const Json shared = TakeMember(spec, name);
    if (!shared.is_null())
      ForEach(spec, "versions", [&](Json& version) { SetDefault(version, name, shared); });
  }
  ForEach(spec, "versions", [](Json& version) {
    ForEach(version, "additionalPrinterColumns",
            [](Json& column) { RenameMember(column, "JSONPath", "jsonPath"); });
  });
}

void NestWebhook(Json& conversion) {
  Json client = TakeMember(conversion, "webhookClientConfig");
  Json versions = TakeMember(conversion, "conversionReviewVersions");
  if (!client.is_null()) MakeObject(conversion, "webhook")["clientConfig"] = std::move(client);
  if (!versions.empty())
    MakeObject(conversion, "webhook")["conversionReviewVersions"] = std::move(versions);
}

void UpgradeCrd(Json& crd) {
  Json* spec = ObjectIn(crd, {"spec"});
  if (spec == nullptr) return;
  const Json first = TakeMember(*spec, "version");
  if (first.is_string() && At(*spec, {"versions"}).empty())
    (*spec)["versions"] = Json::array({{{"name", first}, {"served", true}, {"storage", true}}});
  // Its default is true in v1beta1 and false in v1.
  if (At(*spec, {"preserveUnknownFields"}) == false) {
    spec->erase("preserveUnknownFields");
  } else {
    (*spec)["preserveUnknownFields"] = true;
  }
  MoveIntoVersions(*spec);
  if (Json* conversion = ObjectIn(*spec, {"conversion"})) NestWebhook(*conversion);
}

void UpgradeBackend(Json* backend) {
  if (backend == nullptr) return;
  const Json name = TakeMember(*backend, "serviceName");
  const Json port = TakeMember(*backend, "servicePort");
  if (name.is_null() || name == "") return;
  Json& service = (*backend)["service"] = {{"name", name}, {"port", Json::object()}};
  if (!port.is_null() && port != 0) service["port"][port.is_string() ? "name" : "number"] = port;
}

void UpgradeIngress(Json& ingress) {
  Json* spec = ObjectIn(ingress, {"spec"});
  if (spec == nullptr) return;
  RenameMember(*spec, "backend", "defaultBackend");
  UpgradeBackend(ObjectIn(*spec, {"defaultBackend"}));
  ForEach(*spec, "rules", [](Json& rule) {
    Json* http = ObjectIn(rule, {"http"});
    if (http == nullptr) return;
    ForEach(*http, "paths", [](Json& path) {
      SetDefault(path, "pathType", "ImplementationSpecific");
      UpgradeBackend(ObjectIn(path, {"backend"}));
    });
  });
}

void UpgradeDevices(Json& slice) {
  Json* spec = ObjectIn(slice, {"spec"});
  if (spec == nullptr) return;
  ForEach(*spec, "devices", [](Json& device) {
    if (const Json basic = TakeMember(device, "basic"); basic.is_object()) device.update(basic);
  });
}

// Of a claim or a template.
void UpgradeRequests(Json& object) {
  Json* devices = ObjectIn(object, {"spec", "devices"});
  if (devices == nullptr) devices = ObjectIn(object, {"spec", "spec", "devices"});
  if (devices == nullptr) return;
  ForEach(*devices, "requests", [](Json& request) {
    for (const char* name : {"adminAccess", "allocationMode", "capacity", "count",
                             "deviceClassName", "selectors", "tolerations"}) {
      Json value = TakeMember(request, name);
      if (!value.is_null() && value != "") MakeObject(request, "exactly")[name] = std::move(value);
    }
  });
}

void UpgradePriorityLevel(Json& level) {
  if (Json* limited = ObjectIn(level, {"spec", "limited"}))
    RenameMember(*limited, "assuredConcurrencyShares", "nominalConcurrencyShares");
  // v1beta3 could not tell zero shares from none.
  Json* annotations = ObjectIn(level, {"metadata", "annotations"});
  if (annotations == nullptr) return;
  annotations->erase("flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares");
  if (annotations->empty()) level["metadata"].erase("annotations");
}

// Those that differ from v1. The others are on their kind's schema line.
constexpr StoredVersion kConvertedVersions[] = {
    {"apiextensions.k8s.io/v1beta1", "CustomResourceDefinition", UpgradeCrd},
    {"flowcontrol.apiserver.k8s.io/v1alpha1", "FlowSchema PriorityLevelConfiguration",
     UpgradePriorityLevel},
    {"flowcontrol.apiserver.k8s.io/v1beta1", "FlowSchema PriorityLevelConfiguration",
     UpgradePriorityLevel},
    {"flowcontrol.apiserver.k8s.io/v1beta2", "FlowSchema PriorityLevelConfiguration",
     UpgradePriorityLevel},
    {"flowcontrol.apiserver.k8s.io/v1beta3", "FlowSchema PriorityLevelConfiguration",
     UpgradePriorityLevel},
    {"networking.k8s.io/v1beta1", "Ingress", UpgradeIngress, true},
    {"resource.k8s.io/v1beta1", "ResourceClaim ResourceClaimTemplate", UpgradeRequests, true},
    {"resource.k8s.io/v1beta1", "ResourceSlice", UpgradeDevices, true},
};

Schema ParseStoredVersionSchema() {
  std::vector<std::string_view> texts = DefinitionTexts();
  texts.push_back(kOwnMessages);
  absl::StatusOr<Schema> schema = Schema::Parse(texts);
  PINTLE_CHECK(schema.ok(), "the schema of stored versions is malformed");
  return *std::move(schema);
}

}  // namespace

const StoredVersion* FindStoredVersion(std::string_view api_version, std::string_view kind) {
  for (const StoredVersion& each : kConvertedVersions) {
    if (each.api_version == api_version && std::ranges::count(Split(each.kinds, ' '), kind) > 0)
      return &each;
  }
  static constexpr StoredVersion kSameAsV1;
  const size_t slash = api_version.find('/');
  const Definition* const v1 =
      slash == std::string_view::npos
          ? nullptr
          : BuiltInSchema().FindByKind(api_version.substr(0, slash), "v1", kind);
  const bool is_listed =
      v1 != nullptr && std::ranges::count(v1->stored_versions, api_version.substr(slash + 1)) > 0;
  return is_listed ? &kSameAsV1 : nullptr;
}

const Schema& StoredVersionSchema() {
  static const Schema& schema = *new Schema(ParseStoredVersionSchema());
  return schema;
}

}  // namespace pintle::server::kube

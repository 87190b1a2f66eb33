#include "server/kube/admission/quota_usage.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "object/quantity.h"
#include "object/text.h"
#include "server/kube/document/path.h"
#include "server/kube/resources/pod/pod_spec.h"
#include "server/kube/resources/resource_names.h"

namespace pintle::server::kube {
namespace {

constexpr std::string_view kOfStorageClass = ".storageclass.storage.k8s.io/";

constexpr std::string_view kOfDeviceClass = ".deviceclass.resource.k8s.io/devices";

bool IsDeviceClaim(const Resource& resource) {
  return resource.group == "resource.k8s.io" && resource.plural == "resourceclaims";
}

bool IsCoreKind(const Resource& resource, std::string_view plural) {
  return resource.group.empty() && resource.plural == plural;
}

bool HasEnded(const Json& pod) {
  const std::string phase = StringAt(pod, {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed";
}

// How quotas call what a pod requests, or is limited to, of one resource.
std::vector<std::string> QuotaNamesOf(const std::string& name, bool is_limit) {
  const bool is_measured = name == "cpu" || name == "memory" || name == "ephemeral-storage";
  if (is_limit)
    return is_measured ? std::vector{StrCat("limits.", name)} : std::vector<std::string>();
  if (is_measured || IsHugePages(name)) return {name, StrCat("requests.", name)};
  if (!IsNativeResource(name)) return {StrCat("requests.", name)};
  return {};
}

void AddPodUsage(const Amounts& requests, const Amounts& limits, Amounts& usage) {
  for (const bool is_limit : {false, true}) {
    for (const auto& [name, amount] : is_limit ? limits : requests) {
      for (std::string& known : QuotaNamesOf(name, is_limit)) usage[std::move(known)] = amount;
    }
  }
}

// A container that was resized down keeps its resources until the kubelet reports the new ones.
// nullopt: the spec has the larger amounts.
std::optional<Json> SpecDuringResize(const Json& pod) {
  std::optional<Json> spec;
  if (IntAt(pod, {"metadata", "generation"}) <= 1) return spec;  // never resized
  for (const auto& [list, statuses] : {std::pair("containers", "containerStatuses"),
                                       std::pair("initContainers", "initContainerStatuses")}) {
    std::map<std::string, const Json*> reported;
    for (const Json& status : At(pod, {"status", statuses}))
      reported[StringAt(status, {"name"})] = &At(status, {"resources"});
    const Json& containers = At(pod, {"spec", list});
    for (size_t i = 0; i < containers.size() && !reported.empty(); ++i) {
      const auto actual = reported.find(StringAt(containers[i], {"name"}));
      if (actual == reported.end()) continue;
      for (const char* kind : {"requests", "limits"}) {
        const Amounts wanted = ReadAmounts(At(containers[i], {"resources", kind}));
        for (const auto& [name, amount] : ReadAmounts(At(*actual->second, {kind}))) {
          if (wanted.contains(name) && wanted.at(name) < amount) {
            if (!spec) spec = pod["spec"];
            (*spec)[list][i]["resources"][kind][name] = amount.Canonical();
          }
        }
      }
    }
  }
  return spec;
}

void AddServiceUsage(const Json& service, Amounts& usage) {
  const std::string type = StringAt(service, {"spec", "type"});
  const Json& ports = At(service, {"spec", "ports"});
  int64_t node_ports = type == "NodePort" || type == "LoadBalancer" ? ports.size() : 0;
  if (type == "LoadBalancer" && At(service, {"spec", "allocateLoadBalancerNodePorts"}) == false)
    node_ports = std::count_if(ports.begin(), ports.end(),
                               [](const Json& port) { return IntAt(port, {"nodePort"}) != 0; });
  usage["services"] = Quantity::Whole(1);
  usage["services.nodeports"] = Quantity::Whole(node_ports);
  usage["services.loadbalancers"] = Quantity::Whole(type == "LoadBalancer" ? 1 : 0);
}

std::string ClaimedClass(const Json& claim) {
  const std::string old_way =
      StringAt(claim, {"metadata", "annotations", "volume.beta.kubernetes.io/storage-class"});
  return old_way.empty() ? StringAt(claim, {"spec", "storageClassName"}) : old_way;
}

void AddClaimUsage(const Json& claim, Amounts& usage) {
  const std::string of_class = StrCat(ClaimedClass(claim), kOfStorageClass);
  const bool has_class = of_class.size() > kOfStorageClass.size();
  const auto add = [&](const std::string& name, const Quantity& amount) {
    usage[name] = amount;
    if (has_class) usage[of_class + name] = amount;
  };
  add("persistentvolumeclaims", Quantity::Whole(1));
  const Amounts requests = ReadAmounts(At(claim, {"spec", "resources", "requests"}));
  const auto storage = requests.find("storage");
  if (storage != requests.end()) add("requests.storage", storage->second);
}

// Of alternatives, each class counts with the most that one of them may get.
void AddDeviceUsage(const Json& claim, Amounts& usage) {
  constexpr int64_t kAllDevices = 32;  // the most that one claim is allocated
  for (const Json& request : At(claim, {"spec", "devices", "requests"})) {
    Json alternatives = At(request, {"firstAvailable"});
    if (request.contains("exactly")) alternatives = Json::array({request["exactly"]});
    std::map<std::string, int64_t> most;
    for (const Json& each : alternatives) {
      int64_t& count = most[StrCat(StringAt(each, {"deviceClassName"}), kOfDeviceClass)];
      count = std::max(
          count, At(each, {"allocationMode"}) == "All" ? kAllDevices : IntAt(each, {"count"}, 1));
    }
    for (const auto& [name, count] : most) usage[name] += Quantity::Whole(count);
  }
}

bool MatchesNames(const Json& expression, const std::set<std::string>& names) {
  const std::string op = StringAt(expression, {"operator"});
  if (op == "Exists") return !names.empty();
  if (op == "DoesNotExist") return names.empty();
  const Json& values = At(expression, {"values"});
  const bool is_among = std::any_of(values.begin(), values.end(), [&](const Json& value) {
    return value.is_string() && names.contains(value.get<std::string>());
  });
  return op == "In" ? is_among : !is_among;
}

std::set<std::string> NameAt(const Json& object, const char* field) {
  const std::string name = StringAt(object, {"spec", field});
  return name.empty() ? std::set<std::string>() : std::set<std::string>{name};
}

bool ReachesOtherNamespaces(const Json& pod) {
  for (const char* kind : {"podAffinity", "podAntiAffinity"}) {
    const Json& affinity = At(pod, {"spec", "affinity", kind});
    const auto reaches = [](const Json& term) {
      return !At(term, {"namespaces"}).empty() || !At(term, {"namespaceSelector"}).is_null();
    };
    for (const Json& term : At(affinity, {"requiredDuringSchedulingIgnoredDuringExecution"}))
      if (reaches(term)) return true;
    for (const Json& term : At(affinity, {"preferredDuringSchedulingIgnoredDuringExecution"}))
      if (reaches(At(term, {"podAffinityTerm"}))) return true;
  }
  return false;
}

bool PodIsInScope(const std::string& scope, const Json& expression, const Json& pod) {
  const bool ends = IntAt(pod, {"spec", "activeDeadlineSeconds"}, -1) >= 0;
  if (scope == "Terminating") return ends;
  if (scope == "NotTerminating") return !ends;
  if (scope == "BestEffort") return QosClass(At(pod, {"spec"})) == "BestEffort";
  if (scope == "NotBestEffort") return QosClass(At(pod, {"spec"})) != "BestEffort";
  if (scope == "PriorityClass") return MatchesNames(expression, NameAt(pod, "priorityClassName"));
  return scope == "CrossNamespacePodAffinity" && ReachesOtherNamespaces(pod);
}

}  // namespace

bool IsCounted(const Resource& resource) {
  return resource.namespaced && resource.plural != "events";
}

bool CountsObjectsOnly(const Resource& resource) {
  return !IsCoreKind(resource, "pods") && !IsCoreKind(resource, "services") &&
         !IsCoreKind(resource, "persistentvolumeclaims") && !IsDeviceClaim(resource);
}

bool MayUse(const Resource& resource, std::string_view name) {
  if (name.starts_with("count/"))
    return name.substr(6).starts_with(resource.plural) && name.substr(6) == resource.qualified();
  if (name.ends_with(kOfDeviceClass)) return IsDeviceClaim(resource);
  if (IsCoreKind(resource, "services")) return name.starts_with("services");
  const bool of_claims = name == "persistentvolumeclaims" || name == "requests.storage" ||
                         Contains(name, kOfStorageClass);
  if (IsCoreKind(resource, "persistentvolumeclaims")) return of_claims;
  static const std::set<std::string_view> kPlainNames = {"configmaps", "replicationcontrollers",
                                                         "resourcequotas", "secrets"};
  if (kPlainNames.contains(name)) return IsCoreKind(resource, name);
  return IsCoreKind(resource, "pods") && !of_claims && !name.starts_with("services");
}

Amounts UsageOf(const Resource& resource, const Json& object) {
  Amounts usage;
  usage[StrCat("count/", resource.qualified())] = Quantity::Whole(1);
  if (IsCoreKind(resource, "services")) {
    AddServiceUsage(object, usage);
  } else if (IsCoreKind(resource, "persistentvolumeclaims")) {
    AddClaimUsage(object, usage);
  } else if (IsDeviceClaim(resource)) {
    AddDeviceUsage(object, usage);
  } else if (!IsCoreKind(resource, "pods")) {
    if (resource.group.empty()) usage[resource.plural] = Quantity::Whole(1);
  } else if (!HasEnded(object)) {
    const std::optional<Json> resizing = SpecDuringResize(object);
    const Json& spec = resizing ? *resizing : At(object, {"spec"});
    usage["pods"] = Quantity::Whole(1);
    AddPodUsage(PodAmountsWithOverhead(spec, "requests"), PodAmountsWithOverhead(spec, "limits"),
                usage);
  }
  return usage;
}

const JsonProjection& UsageProjection(const Resource& resource) {
  const auto make = [](std::string_view paths) {
    auto* const projection = new JsonProjection;
    for (const std::string_view path : Split(paths, ' ')) projection->Add(path);
    return projection;
  };
  static const JsonProjection* const of_pods = make(
      "metadata.generation spec.activeDeadlineSeconds spec.affinity spec.overhead "
      "spec.priorityClassName spec.resources spec.containers.name spec.containers.resources "
      "spec.initContainers.name spec.initContainers.resources spec.initContainers.restartPolicy "
      "status.phase status.containerStatuses.name status.containerStatuses.resources "
      "status.initContainerStatuses.name status.initContainerStatuses.resources");
  static const JsonProjection* const of_others = make("metadata.annotations spec");
  return IsCoreKind(resource, "pods") ? *of_pods : *of_others;
}

bool MayChangeUsage(const Resource& resource, const Json& old, const Json& object) {
  if (CountsObjectsOnly(resource)) return false;
  if (!IsCoreKind(resource, "pods")) return At(old, {"spec"}) != At(object, {"spec"});
  if (HasEnded(old) != HasEnded(object)) return true;
  if (At(old, {"spec"}) != At(object, {"spec"}) &&
      At(old, {"spec", "activeDeadlineSeconds"}) != At(object, {"spec", "activeDeadlineSeconds"}))
    return true;
  return IntAt(object, {"metadata", "generation"}) > 1 &&
         UsageOf(resource, old) != UsageOf(resource, object);
}

bool IsInOneScope(const Json& expression, const Resource& resource, const Json& object) {
  const std::string scope = StringAt(expression, {"scopeName"});
  if (IsCoreKind(resource, "pods")) return PodIsInScope(scope, expression, object);
  return IsCoreKind(resource, "persistentvolumeclaims") && scope == "VolumeAttributesClass" &&
         MatchesNames(expression, NameAt(object, "volumeAttributesClassName"));
}

bool InScope(const Json& quota, const Resource& resource, const Json& object) {
  for (const Json& scope : At(quota, {"spec", "scopes"})) {
    if (!IsInOneScope({{"scopeName", scope}, {"operator", "Exists"}}, resource, object))
      return false;
  }
  for (const Json& each : At(quota, {"spec", "scopeSelector", "matchExpressions"})) {
    if (!IsInOneScope(each, resource, object)) return false;
  }
  return true;
}

std::string UnstatedAmounts(const Json& hard, const Json& pod) {
  std::map<std::string, std::set<std::string>> missing;  // of which containers
  for (const char* list : {"containers", "initContainers"}) {
    for (const Json& container : At(pod, {"spec", list})) {
      Amounts stated;
      for (const Json* who : {&container, &At(pod, {"spec"})})
        AddPodUsage(ReadAmounts(At(*who, {"resources", "requests"})),
                    ReadAmounts(At(*who, {"resources", "limits"})), stated);
      for (const char* name :
           {"cpu", "memory", "requests.cpu", "requests.memory", "limits.cpu", "limits.memory"}) {
        if (hard.contains(name) && !stated.contains(name))
          missing[name].insert(StringAt(container, {"name"}));
      }
    }
  }
  std::string text;
  for (const auto& [name, containers] : missing)
    StrAppend(&text, text.empty() ? "" : "; ", name,
              " for: ", Join({containers.begin(), containers.end()}, ","));
  return text;
}

}  // namespace pintle::server::kube

#include "server/kube/admission/quota/quota_usage.h"

#include <algorithm>
#include <vector>

#include "object/model/document/path.h"
#include "object/model/kinds/resource_names.h"
#include "object/text.h"
#include "server/kube/authentication/claims.h"
#include "server/kube/meta/member_error.h"

namespace pintle::server::kube {
namespace {

Result<Amounts> ServiceUsage(const Json& service, UsageContext& /*context*/) {
  const std::string type = StringAt(service, {"spec", "type"});
  const Json& ports = At(service, {"spec", "ports"});
  int64_t node_ports = type == "NodePort" || type == "LoadBalancer" ? ports.size() : 0;
  if (type == "LoadBalancer" && At(service, {"spec", "allocateLoadBalancerNodePorts"}) == false)
    node_ports = std::count_if(ports.begin(), ports.end(),
                               [](const Json& port) { return IntAt(port, {"nodePort"}) != 0; });
  return Amounts{{"services.nodeports", Quantity::Whole(node_ports)},
                 {"services.loadbalancers", Quantity::Whole(type == "LoadBalancer" ? 1 : 0)}};
}

constexpr QuotaEvaluator kServiceEvaluator = {
    .reads = "spec",
    .may_use =
        [](std::string_view name) {
          return name == "services.nodeports" || name == "services.loadbalancers";
        },
    .usage = ServiceUsage,
    .changes =
        [](const Json& old, const Json& service, UsageContext& context) {
          return *ServiceUsage(old, context) != *ServiceUsage(service, context);
        }};

// "secrets" means the same as "count/secrets".
bool HasCountAlias(const Resource& resource) {
  constexpr std::string_view kAliased[] = {
      "configmaps", "persistentvolumeclaims", "replicationcontrollers", "resourcequotas", "secrets",
      "services"};
  return resource.group.empty() && std::ranges::count(kAliased, resource.plural) > 0;
}

}  // namespace

const QuotaEvaluator* EvaluatorOf(const Resource& resource) {
  if (resource.group == "resource.k8s.io" && resource.plural == "resourceclaims")
    return &kDeviceClaimEvaluator;
  if (!resource.group.empty()) return nullptr;
  if (resource.plural == "pods") return &kPodEvaluator;
  if (resource.plural == "services") return &kServiceEvaluator;
  return resource.plural == "persistentvolumeclaims" ? &kVolumeClaimEvaluator : nullptr;
}

bool IsCounted(const Resource& resource) {
  return resource.namespaced && (resource.plural != "events" || resource.crd != nullptr);
}

bool MayUse(const Resource& resource, std::string_view name) {
  if (name.starts_with("count/"))
    return name.substr(6).starts_with(resource.plural) && name.substr(6) == resource.qualified();
  if (name == resource.plural && HasCountAlias(resource)) return true;
  const QuotaEvaluator* evaluator = EvaluatorOf(resource);
  return evaluator != nullptr && evaluator->may_use(name);
}

Result<Amounts> UsageOf(const Resource& resource, const Json& object, UsageContext& context) {
  Amounts usage;
  if (const QuotaEvaluator* evaluator = EvaluatorOf(resource)) {
    KUBE_ASSIGN_OR_RETURN(usage, evaluator->usage(object, context));
  }
  usage[StrCat("count/", resource.qualified())] = Quantity::Whole(1);
  if (HasCountAlias(resource)) usage[resource.plural] = Quantity::Whole(1);
  return usage;
}

Result<bool> VisitCounted(const StoreView& view, const Resource& resource, kv::KeyRange& rest,
                          absl::FunctionRef<Result<Done>(const Json&)> visit) {
  constexpr int64_t kObjectsAtOnce = 50;
  JsonProjection projection;
  for (const std::string_view path : Split(EvaluatorOf(resource)->reads, ' ')) projection.Add(path);
  const kv::RangeRequest request{.range = rest,
                                 .limit = kObjectsAtOnce,
                                 .revision = view.revision(),
                                 .skip_count = true,
                                 .max_bytes = kMaxPageBytes};
  KUBE_ASSIGN_OR_RETURN(const PairPage page, ReadPairs(view, request));
  for (const StoredPair& pair : page.pairs) {
    rest.key = kv::KeyAfter(pair.key);
    const Result<Json> object = DecodeStoredPart(resource, pair, projection);
    if (object.ok()) KUBE_RETURN_IF_ERROR(visit(*object));
  }
  return page.more;
}

bool IsInOneScope(const Json& expression, const Resource& resource, const Json& object) {
  const QuotaEvaluator* evaluator = EvaluatorOf(resource);
  return evaluator != nullptr && evaluator->is_in_scope != nullptr &&
         evaluator->is_in_scope(expression, object);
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

bool IsExtendedRequest(std::string_view name) {
  return name.starts_with(kDeviceClassRequests) ||
         (name.starts_with("requests.") && !IsNativeResource(name));
}

bool MatchesClasses(const Json& expression, std::set<std::string> classes) {
  classes.erase("");
  const std::string op = StringAt(expression, {"operator"});
  if (classes.empty()) return op == "DoesNotExist" || op == "NotIn";
  const std::vector<std::string> values = StringsOf(At(expression, {"values"}));
  return op == "Exists" || std::ranges::any_of(classes, [&](const std::string& name) {
           return op == (std::ranges::count(values, name) > 0 ? "In" : "NotIn");
         });
}

}  // namespace pintle::server::kube

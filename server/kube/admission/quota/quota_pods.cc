// The quota evaluator of pods.
#include <algorithm>

#include "object/model/document/path.h"
#include "object/model/kinds/pod/pod_spec.h"
#include "object/model/kinds/resource_names.h"
#include "object/text.h"
#include "server/kube/admission/quota/quota_usage.h"

namespace pintle::server::kube {
namespace {

bool HasEnded(const Json& pod) {
  const std::string phase = StringAt(pod, {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed";
}

// Its deletion is a further grace period late, as on a lost node.
bool IsOverdue(const Json& pod, absl::Time now) {
  const int64_t grace = IntAt(pod, {"metadata", "deletionGracePeriodSeconds"}, -1);
  const std::optional<absl::Time> deletion = TimeOf(At(pod, {"metadata", "deletionTimestamp"}));
  return grace >= 0 && deletion && now > *deletion + absl::Seconds(grace);
}

bool HasActiveDeadline(const Json& pod) {
  return IntAt(pod, {"spec", "activeDeadlineSeconds"}, -1) >= 0;
}

bool PodMayUse(std::string_view name) {
  if (name == "pods" || IsExtendedRequest(name)) return true;
  const bool is_limit = name.starts_with("limits.");
  if (is_limit || name.starts_with("requests.")) name.remove_prefix(name.find('.') + 1);
  return name == "cpu" || name == "memory" || name == "ephemeral-storage" ||
         (!is_limit && IsHugePages(name));
}

Amounts ByQuotaNames(const Amounts& requests, const Amounts& limits) {
  Amounts usage;
  for (const auto& [name, amount] : requests) {
    usage["requests." + name] = amount;
    if (!IsExtendedRequest(name)) usage[name] = amount;
  }
  for (const auto& [name, amount] : limits) usage["limits." + name] = amount;
  std::erase_if(usage, [](const auto& each) { return !PodMayUse(each.first); });
  usage["pods"] = Quantity::Whole(1);
  return usage;
}

Result<Amounts> PodUsage(const Json& pod, UsageContext& context) {
  if (HasEnded(pod) || IsOverdue(pod, context.now)) return Amounts();
  const Json &spec = At(pod, {"spec"}), &status = At(pod, {"status"});
  return ByQuotaNames(PodAmountsWithOverhead(spec, "requests", status),
                      PodAmountsWithOverhead(spec, "limits", status));
}

bool ReportsSameResources(const Json& old, const Json& status) {
  const auto same = [](const Json& a, const Json& b) {
    return At(a, {"name"}) == At(b, {"name"}) && At(a, {"resources"}) == At(b, {"resources"}) &&
           At(a, {"allocatedResources"}) == At(b, {"allocatedResources"});
  };
  for (const char* list : {"containerStatuses", "initContainerStatuses"}) {
    const Json &before = At(old, {list}), &after = At(status, {list});
    if (!std::equal(before.begin(), before.end(), after.begin(), after.end(), same)) return false;
  }
  return IsResizeInfeasible(old) == IsResizeInfeasible(status);
}

// Every update of a pod comes here, so the sums are the last resort.
bool ChangesPodUsage(const Json& old, const Json& pod, UsageContext& context) {
  if (HasEnded(old) || HasEnded(pod)) return HasEnded(old) != HasEnded(pod);
  if (IsOverdue(old, context.now) != IsOverdue(pod, context.now)) return true;
  const auto differs = [&](std::initializer_list<std::string_view> path) {
    return At(old, path) != At(pod, path);
  };
  const bool has_new_spec = differs({"spec"});
  if (has_new_spec && HasActiveDeadline(old) != HasActiveDeadline(pod)) return true;
  const bool may_change = (has_new_spec && differs({"metadata", "generation"})) ||
                          !ReportsSameResources(At(old, {"status"}), At(pod, {"status"}));
  return may_change && *PodUsage(old, context) != *PodUsage(pod, context);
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

bool PodIsInScope(const Json& expression, const Json& pod) {
  const std::string scope = StringAt(expression, {"scopeName"});
  if (scope == "Terminating") return HasActiveDeadline(pod);
  if (scope == "NotTerminating") return !HasActiveDeadline(pod);
  if (scope == "PriorityClass")
    return MatchesClasses(expression, {StringAt(pod, {"spec", "priorityClassName"})});
  if (scope == "CrossNamespacePodAffinity") return ReachesOtherNamespaces(pod);
  // Upstream trusts status.qosClass, with which a pod's creator could choose the scope.
  const std::string qos = QosClass(At(pod, {"spec"}));
  return scope == (qos == "BestEffort" ? "BestEffort" : "NotBestEffort");
}

// The last count may have left it out as overdue, or a ResourceClaim as covered by it.
bool PodNeedsRecount(const Json& hard, const Json& old, UsageContext& context) {
  constexpr absl::Duration kMaxCountAhead = absl::Seconds(15);  // by clock skew, or a slow request
  if (!HasEnded(old) && IsOverdue(old, context.now + kMaxCountAhead)) return true;
  const auto is_device = [&](const auto& each) {
    return IsExtendedRequest(each.first) && hard.contains(each.first);
  };
  const Resource& claims = *FindResource("resource.k8s.io", "v1", "resourceclaims");
  return context.view.Count(CollectionRange(claims, context.name_space)).value_or(0) > 0 &&
         std::ranges::any_of(*PodUsage(old, context), is_device);
}

std::string UnstatedAmounts(const Json& hard, const Json& pod) {
  const Json& of_pod = At(pod, {"spec", "resources"});
  if (!At(of_pod, {"requests"}).empty() || !At(of_pod, {"limits"}).empty()) return {};
  std::map<std::string, std::set<std::string>> missing;  // of which containers
  for (const char* list : {"containers", "initContainers"}) {
    for (const Json& container : At(pod, {"spec", list})) {
      const Amounts stated = ByQuotaNames(ReadAmounts(At(container, {"resources", "requests"})),
                                          ReadAmounts(At(container, {"resources", "limits"})));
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

}  // namespace

const QuotaEvaluator kPodEvaluator = {
    .reads =
        "metadata.deletionGracePeriodSeconds metadata.deletionTimestamp spec.activeDeadlineSeconds "
        "spec.affinity spec.overhead spec.priorityClassName spec.resources spec.containers.name "
        "spec.containers.resources spec.initContainers.name spec.initContainers.resources "
        "spec.initContainers.restartPolicy status.conditions.reason status.conditions.type "
        "status.phase status.containerStatuses.allocatedResources "
        "status.containerStatuses.name status.containerStatuses.resources "
        "status.initContainerStatuses.allocatedResources status.initContainerStatuses.name "
        "status.initContainerStatuses.resources",
    .may_use = PodMayUse,
    .usage = PodUsage,
    .changes = ChangesPodUsage,
    .is_in_scope = PodIsInScope,
    .needs_recount = PodNeedsRecount,
    .unstated = UnstatedAmounts};

}  // namespace pintle::server::kube

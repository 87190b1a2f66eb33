// What objects use of a namespace's quotas, by the names that quotas have for it ("pods",
// "requests.cpu", "count/deployments.apps"), and which quotas count them at all.
// Source: kube-apiserver, pkg/quota/v1/evaluator/core. Pure; any thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "server/kube/admission/amounts.h"
#include "server/kube/storage/stored_form.h"

namespace pintle::server::kube {

// What usage depends on besides the object, during one write or one count.
struct UsageContext {
  StoreView view;
  std::string name_space;
  absl::Time now;
  // By a pod's UID, the age of its oldest claim for extended resources. Read on first use.
  std::optional<std::map<std::string, std::string>> oldest_claims{};
};

// Of a kind whose objects use more than their number. The last three functions may be null.
struct QuotaEvaluator {
  std::string_view reads;  // the paths that `usage` and `is_in_scope` need
  bool (*may_use)(std::string_view name);
  Result<Amounts> (*usage)(const Json& object, UsageContext& context);
  // Whether an update may change what the object uses, or which quotas count it.
  bool (*changes)(const Json& old, const Json& object, UsageContext& context);
  bool (*is_in_scope)(const Json& expression, const Json& object) = nullptr;
  // Whether time or other objects have a say in its part of status.used. Only a new count can then
  // tell what its change or removal releases.
  bool (*needs_recount)(const Json& hard, const Json& old, UsageContext& context) = nullptr;
  // What the quota requires the object to state: "limits.cpu for: a,b; …", or nothing.
  std::string (*unstated)(const Json& hard, const Json& object) = nullptr;
};
extern const QuotaEvaluator kPodEvaluator, kVolumeClaimEvaluator, kDeviceClaimEvaluator;
// Null: only the number of objects counts, whatever is in them.
const QuotaEvaluator* EvaluatorOf(const Resource& resource);
inline bool CountsObjectsOnly(const Resource& resource) { return EvaluatorOf(resource) == nullptr; }

// Events, which come in masses and go by themselves, are never counted.
bool IsCounted(const Resource& resource);
// Whether objects of the kind can use something of that name.
bool MayUse(const Resource& resource, std::string_view name);
Result<Amounts> UsageOf(const Resource& resource, const Json& object, UsageContext& context);

// Visits the parts that the evaluator reads of a few objects, and takes those off `rest`. False:
// none is left.
Result<bool> VisitCounted(const StoreView& view, const Resource& resource, kv::KeyRange& rest,
                          absl::FunctionRef<Result<Done>(const Json&)> visit);

// `expression`: of a scopeSelector.
bool IsInOneScope(const Json& expression, const Resource& resource, const Json& object);
// Whether the quota's scopes take in the object.
bool InScope(const Json& quota, const Resource& resource, const Json& object);

// --- For evaluators
inline constexpr std::string_view kDeviceClassRequests =
    "requests.deviceclass.resource.kubernetes.io/";
bool IsExtendedRequest(std::string_view name);
// Whether one of the object's classes satisfies the expression. "" is no class.
bool MatchesClasses(const Json& expression, std::set<std::string> classes);

}  // namespace pintle::server::kube

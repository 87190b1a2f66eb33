// pods/eviction: a deletion that the disruption budgets must allow. The budget pays in the very
// transaction that deletes the pod, so that two evictions cannot spend the same allowance.
// Source: kube-apiserver, registry/core/pod/storage/eviction.go.
#include <utility>
#include <vector>

#include "object/json_selectors.h"
#include "object/model/document/path.h"
#include "object/model/kinds/field_error.h"
#include "object/text.h"
#include "object/times.h"
#include "server/kube/meta/object_meta.h"
#include "server/kube/storage/read_range.h"
#include "server/kube/subresources/posted_operation.h"
#include "server/kube/subresources/subresources.h"

namespace pintle::server::kube {
namespace {

constexpr size_t kMostDisruptedPods = 2000;  // of one budget, until its controller has seen them
constexpr int kSecondsToBeSeen = 10;

const Resource& Budgets() { return *FindResource("policy", "v1", "poddisruptionbudgets"); }

StatusError WithBudgetCause(StatusError error, std::string why) {
  error.details["causes"] =
      Json::array({{{"reason", "DisruptionBudget"}, {"message", std::move(why)}}});
  return error;
}

StatusError WouldViolate(std::string why, int retry_after_seconds) {
  StatusError error =
      TooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.");
  error.retry_after_seconds = retry_after_seconds;
  return WithBudgetCause(std::move(error), std::move(why));
}

// Sets the condition of that type; the time stays while the status does.
void SetDisruptionCondition(Json& status, Json condition, absl::Time now) {
  Json& conditions = status["conditions"];
  if (!conditions.is_array()) conditions = Json::array();
  condition["lastTransitionTime"] = Rfc3339Seconds(now);
  for (Json& each : conditions) {
    if (condition["type"] != StringAt(each, {"type"})) continue;
    if (condition["status"] == each.value("status", "") && each.contains("lastTransitionTime"))
      condition["lastTransitionTime"] = each["lastTransitionTime"];
    each = std::move(condition);
    return;
  }
  conditions.push_back(std::move(condition));
}

// What does not run yet, or no longer, is missed by nobody.
bool NeedsNoBudget(const Json& pod) {
  const std::string phase = StringAt(pod, {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed" || phase == "Pending" || IsBeingDeleted(pod);
}

// Why nothing may be disrupted now, in upstream's words.
std::string WhyNot(const Json& budget) {
  const std::string name = Name(budget);
  const int64_t desired = IntAt(budget, {"status", "desiredHealthy"});
  const int64_t current = IntAt(budget, {"status", "currentHealthy"});
  std::string reason, message;
  for (const Json& each : At(budget, {"status", "conditions"})) {
    if (StringAt(each, {"type"}) != "DisruptionAllowed" || StringAt(each, {"status"}) != "False")
      continue;
    reason = StringAt(each, {"reason"});
    message = StringAt(each, {"message"});
  }
  const std::string not_now =
      StrCat("The disruption budget ", name, " does not allow evicting pods currently");
  if (reason == "SyncFailed" && !message.empty())
    return StrCat(not_now, " because it failed sync: ", message);
  if (current <= desired)
    return StrCat("The disruption budget ", name, " needs ", desired, " healthy pods and has ",
                  current, " currently");
  return message.empty() ? not_now : StrCat(not_now, " (", reason, "): ", message);
}

// Takes one disruption from the budget for the pod of that name.
Result<Done> Pay(Json& budget, const std::string& pod, absl::Time now) {
  const std::string name = Name(budget);
  Json& status = MakeObject(budget, "status");
  const int64_t observed = IntAt(status, {"observedGeneration"});
  if (observed < IntAt(budget, {"metadata", "generation"}))
    return WouldViolate(
        StrCat("The disruption budget ", name, " is still being processed by the server."),
        kSecondsToBeSeen);
  if (At(status, {"disruptedPods"}).size() > kMostDisruptedPods) {
    Resource one = Budgets();
    one.plural = one.singular;  // upstream names it so here
    return WithBudgetCause(
        Forbidden(one, name,
                  "DisruptedPods map too big - too many evictions not confirmed by PDB controller"),
        StrCat("The disruption budget ", name,
               " does not allow evicting pods currently: too many pending evictions not confirmed "
               "by PDB controller"));
  }
  const int64_t allowed = IntAt(status, {"disruptionsAllowed"});
  if (allowed <= 0) return WouldViolate(WhyNot(budget), 0);
  status["disruptionsAllowed"] = allowed - 1;
  MakeObject(status, "disruptedPods")[pod] = Rfc3339Seconds(now);
  if (allowed == 1)
    SetDisruptionCondition(status,
                           {{"type", "DisruptionAllowed"},
                            {"status", "False"},
                            {"reason", "InsufficientPods"},
                            {"message", ""},
                            {"observedGeneration", observed}},
                           now);
  return Done{};
}

// The pod's budget, if there is one.
Result<std::optional<Stored>> BudgetOf(const Json& pod, const std::string& name_space,
                                       const StoreView& view) {
  KUBE_ASSIGN_OR_RETURN(std::vector<Stored> budgets,
                        ReadRange(view, Budgets(), CollectionRange(Budgets(), name_space)));
  std::erase_if(budgets, [&](const Stored& each) {
    const Json& selector = At(each.object, {"spec", "selector"});
    return selector.is_null() || !SelectorMatches(selector, At(pod, {"metadata", "labels"}));
  });
  if (budgets.empty()) return std::optional<Stored>();
  if (budgets.size() > 1) {
    StatusError error;
    error.message =
        "This pod has more than one PodDisruptionBudget, which the eviction subresource does not "
        "support.";
    return error;
  }
  return std::optional<Stored>(std::move(budgets.front()));
}

// Whether a pod that is not ready may go without the budget's paying.
bool MayGoUnready(const Json& pod, const Json& budget) {
  if (HasCondition(pod, "Ready")) return false;
  if (StringAt(budget, {"spec", "unhealthyPodEvictionPolicy"}) == "AlwaysAllow") return true;
  const int64_t desired = IntAt(budget, {"status", "desiredHealthy"});
  return desired > 0 && IntAt(budget, {"status", "currentHealthy"}) >= desired;
}

// What the budget has to do with it, as a part of the transaction.
Result<Done> AskBudget(const PlanContext& context, const Json& pod, const StoreView& view,
                       StoreTxn& txn) {
  const std::string& name_space = context.info.name_space;
  KUBE_ASSIGN_OR_RETURN(std::optional<Stored> budget, BudgetOf(pod, name_space, view));
  if (!budget) return Done{};
  if (!MayGoUnready(pod, budget->object)) {
    KUBE_RETURN_IF_ERROR(Pay(budget->object, context.info.name, context.now));
    return AddRewrite(Budgets(), *budget, budget->object, txn);
  }
  txn.guards.push_back(
      {StorageKey(Budgets(), {name_space, Name(budget->object)}), budget->mod_revision});
  return Done{};
}

Result<DeleteOptions> DeleteOptionsIn(const Json& eviction) {
  constexpr char kUnsafe[] = "ignoreStoreReadErrorWithClusterBreakingPotential";
  Json wanted = At(eviction, {"deleteOptions"});
  if (At(wanted, {kUnsafe}) == true) {
    FieldErrors errors;
    AddInvalid(errors, StrCat("deleteOptions.", kUnsafe), true,
               "can not be set for pod eviction, try after removing the option");
    return InvalidKind("policy", "Eviction", Name(eviction), errors);
  }
  return wanted.is_object() ? DeleteOptionsOf(wanted) : DeleteOptions();
}

class EvictionOperation final : public PostedOperation {
 public:
  using PostedOperation::PostedOperation;

  Result<Done> Validate(WriteAttempt& attempt) override {
    if (Name(attempt.object) != attempt.context.info.name)
      return BadRequest("name in URL does not match name in Eviction object");
    KUBE_RETURN_IF_ERROR(DeleteOptionsIn(attempt.object));
    return Done{};
  }

  Result<Done> Plan(WriteAttempt& attempt) override {
    KUBE_ASSIGN_OR_RETURN(const DeleteOptions options, DeleteOptionsIn(attempt.object));
    KUBE_RETURN_IF_ERROR(RequireStored(attempt));
    const Json& pod = attempt.stored->object;
    if (!NeedsNoBudget(pod))
      KUBE_RETURN_IF_ERROR(AskBudget(attempt.context, pod, attempt.view, attempt.plan.txn));
    KUBE_RETURN_IF_ERROR(CheckPreconditions(attempt, options));
    if (options.dry_run) return Done{};
    PlanDeletion(attempt, options);
    if (attempt.effect == WriteAttempt::Effect::kPut) {
      // It stays for a while, and says why it goes.
      SetDisruptionCondition(MakeObject(attempt.plan.object, "status"),
                             {{"type", "DisruptionTarget"},
                              {"status", "True"},
                              {"reason", "EvictionByEvictionAPI"},
                              {"message", "Eviction API: evicting"}},
                             attempt.context.now);
    }
    return Done{};
  }
};

}  // namespace

Result<OperationPtr> MakeEviction(Call& call) { return MakePosted<EvictionOperation>(call); }

}  // namespace pintle::server::kube

#include "client/controllers/disruption/disruption.h"

#include <utility>

#include "object/json_selectors.h"

namespace pintle::client::controllers {

DisruptionController::DisruptionController(Context context)
    : Controller(context, "disruption", kManyWorkers),
      budgets_(context.informers.Of(DisruptionBudgets())),
      pods_(context.informers.Of(Pods())),
      deployments_(context.informers.Of(Deployments())),
      replica_sets_(context.informers.Of(ReplicaSets())),
      stateful_sets_(context.informers.Of(StatefulSets())),
      replication_controllers_(context.informers.Of(ReplicationControllers())) {
  Read(budgets_, Each([this](const ObjectPtr& budget) { queue().Add(KeyOf(*budget)); }));
  Read(pods_, Each([this](const ObjectPtr& pod) { EnqueueForPod(pod); }));
  for (Informer* informer :
       {&deployments_, &replica_sets_, &stateful_sets_, &replication_controllers_}) {
    Read(*informer, {});
  }
}

void DisruptionController::EnqueueAll() {
  for (const auto& [key, budget] : budgets_.objects()) queue().Add(key);
}

void DisruptionController::EnqueueForPod(const ObjectPtr& pod) {
  for (const ObjectPtr& budget : budgets_.InNamespace(Namespace(*pod))) {
    if (MatchesLabelSelector(At(*budget, "spec.selector"), At(*pod, "metadata.labels"))) {
      queue().Add(KeyOf(*budget));
    }
  }
}

std::optional<PodController> DisruptionController::Find(std::string_view name_space,
                                                        const Json& reference) const {
  const std::string_view kind = Str(reference, "kind");
  const Informer* informer = kind == "ReplicaSet"              ? &replica_sets_
                             : kind == "StatefulSet"           ? &stateful_sets_
                             : kind == "ReplicationController" ? &replication_controllers_
                             : kind == "Deployment"            ? &deployments_
                                                               : nullptr;
  if (informer == nullptr) return std::nullopt;
  const ObjectPtr found = informer->Get(MakeKey(name_space, Str(reference, "name")));
  if (found == nullptr || Uid(*found) != Str(reference, "uid")) return std::nullopt;
  // During a rollout there are several sets of one Deployment: what it wants counts, once.
  const Json& above = ControllerRef(*found);
  if (Str(above, "kind") == "Deployment") return Find(name_space, above);
  return PodController{std::string(Uid(*found)), Int(*found, "spec.replicas", 1)};
}

Plan DisruptionController::Sync(const std::string& key) {
  Plan plan;
  const ObjectPtr budget = budgets_.Get(key);
  if (budget == nullptr) return plan;
  DisruptionView view;
  view.budget = budget;
  view.now = context().loop.now();
  view.find_controller = [this, &budget](const Json& reference) {
    return Find(Namespace(*budget), reference);
  };
  for (ObjectPtr& pod : pods_.InNamespace(Namespace(*budget))) {
    if (MatchesLabelSelector(At(*budget, "spec.selector"), At(*pod, "metadata.labels"))) {
      view.pods.push_back(std::move(pod));
    }
  }
  DisruptionResult result = DisruptionStatus(view);
  plan.requeue_after = result.look_again;
  if (SemanticEqual(At(*budget, "status"), result.status)) return plan;
  Json changed = *budget;
  changed["status"] = std::move(result.status);
  Action action;
  action.request = UpdateSubresource(DisruptionBudgets(), std::move(changed), "status");
  plan.actions.push_back(std::move(action));
  return plan;
}

}  // namespace pintle::client::controllers

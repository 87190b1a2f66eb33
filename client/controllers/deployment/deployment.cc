#include "client/controllers/deployment/deployment.h"

#include <algorithm>
#include <utility>

#include "client/controllers/deployment/deployment_reconcile.h"
#include "client/controllers/framework/owned_objects.h"
#include "client/controllers/framework/ownership.h"
#include "object/json_selectors.h"

namespace pintle::client::controllers {

DeploymentController::DeploymentController(Context context)
    : Controller(context, "deployment", kManyWorkers),
      deployments_(context.informers.Of(Deployments())),
      sets_(context.informers.Of(ReplicaSets())),
      pods_(context.informers.Of(Pods())) {
  ReadPrimary(deployments_);
  InformerHandler handler = Each([this](const ObjectPtr& set) { EnqueueOwnerOf(set); });
  handler.on_delete = [this](const ObjectPtr& set) {
    written_.erase(std::string(Uid(*set)));
    EnqueueOwnerOf(set);
  };
  Read(sets_, std::move(handler));
  // Only Recreate waits for pods, and only for their end.
  InformerHandler pods;
  pods.on_delete = [this](const ObjectPtr& pod) { EnqueueForPod(pod); };
  pods.on_update = [this](const ObjectPtr&, const ObjectPtr& pod) {
    const std::string_view phase = Str(*pod, "status.phase");
    if (phase == "Succeeded" || phase == "Failed") EnqueueForPod(pod);
  };
  Read(pods_, std::move(pods));
}

void DeploymentController::EnqueueOwnerOf(const ObjectPtr& set) {
  if (const std::string key = ControllerKey(Deployments(), *set); !key.empty()) queue().Add(key);
  if (!ControllerRef(*set).is_null()) return;
  for (const ObjectPtr& deployment : deployments_.InNamespace(Namespace(*set))) {
    if (MatchesLabelSelector(At(*deployment, "spec.selector"), At(*set, "metadata.labels"))) {
      queue().Add(KeyOf(*deployment));
    }
  }
}

void DeploymentController::EnqueueForPod(const ObjectPtr& pod) {
  const ObjectPtr set = sets_.Get(ControllerKey(ReplicaSets(), *pod));
  if (set != nullptr) EnqueueOwnerOf(set);
}

bool DeploymentController::CacheIsBehind(const std::vector<ObjectPtr>& sets) {
  bool behind = false;
  for (const ObjectPtr& set : sets) {
    const auto written = written_.find(std::string(Uid(*set)));
    if (written == written_.end()) continue;
    if (ResourceVersion(*set) < written->second) {
      behind = true;
    } else {
      written_.erase(written);
    }
  }
  return behind;
}

Plan DeploymentController::Sync(const std::string& key) {
  const ObjectPtr deployment = deployments_.Get(key);
  if (deployment == nullptr || IsEmptySelector(At(*deployment, "spec.selector"))) return {};
  Claims claims = ClaimObjects(Deployments(), *deployment, ReplicaSets(),
                               sets_.InNamespace(Namespace(*deployment)));
  if (!claims.changes.empty()) return {std::move(claims.changes)};
  if (CacheIsBehind(claims.owned)) return {};  // the event that is on its way brings us back

  DeploymentView view{deployment, claims.owned, {}, context().loop.now()};
  for (const ObjectPtr& set : claims.owned) {
    for (ObjectPtr& pod : OwnedBy(pods_, *set)) view.pods.push_back(std::move(pod));
  }
  Plan plan = ReconcileDeployment(view);
  for (Action& action : plan.actions) {
    if (action.request.method != "PUT" || Str(action.request.body, "kind") != "ReplicaSet")
      continue;
    action.after = [this](const ApiReply& reply) {
      // If the cache has already seen its deletion, nothing would erase the entry.
      if (reply.ok() && sets_.Get(KeyOf(reply.body)) != nullptr)
        written_[std::string(Uid(reply.body))] = ResourceVersion(reply.body);
    };
  }
  return plan;
}

}  // namespace pintle::client::controllers

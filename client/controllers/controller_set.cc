#include "client/controllers/controller_set.h"

#include <algorithm>

#include "base/check.h"
#include "client/controllers/deployment/deployment.h"
#include "client/controllers/disruption/disruption.h"
#include "client/controllers/endpoints/endpoints.h"
#include "client/controllers/garbagecollector/garbage_collector.h"
#include "client/controllers/namespace/namespace_defaults.h"
#include "client/controllers/namespace/namespaces.h"
#include "client/controllers/replicaset/replica_set.h"
#include "client/controllers/scheduler/scheduler.h"

namespace pintle::client::controllers {

ControllerSet::ControllerSet(Loop& loop, Transport& transport, EndpointSet& endpoints,
                             InformerSet& informers, const ControllerSetOptions& options) {
  client_ = std::make_unique<KubeClient>(loop, transport, endpoints, options.client);
  // Events must not take the place of work, so they have a limit of their own.
  event_client_ = std::make_unique<KubeClient>(loop, transport, endpoints, options.client);
  events_ = std::make_unique<EventRecorder>(loop, *event_client_, "pintle-controllers");
  scheduler_events_ = std::make_unique<EventRecorder>(loop, *event_client_, "default-scheduler");
  // Sweeping a namespace takes a request for each resource. kube-controller-manager raises the
  // limit likewise.
  KubeClientOptions sweeping = options.client;
  sweeping.qps *= 20;
  namespace_client_ = std::make_unique<KubeClient>(loop, transport, endpoints, sweeping);
  const Context context{loop, *client_, *events_, informers};
  const Context scheduling{loop, *client_, *scheduler_events_, informers};
  controllers_.push_back(std::make_unique<DeploymentController>(context));
  controllers_.push_back(std::make_unique<ReplicaSetController>(context));
  controllers_.push_back(std::make_unique<Scheduler>(scheduling));
  controllers_.push_back(std::make_unique<EndpointsController>(context));
  controllers_.push_back(std::make_unique<NamespaceController>(
      Context{loop, *namespace_client_, *events_, informers}));
  controllers_.push_back(std::make_unique<NamespaceDefaults>(context, options.root_certificates));
  controllers_.push_back(std::make_unique<DisruptionController>(context));
  controllers_.push_back(std::make_unique<NodeLifecycle>(context, options.node_lifecycle));
  // Last: it shares the whole-object informers that the others have asked for.
  controllers_.push_back(std::make_unique<GarbageCollector>(context));
}

void ControllerSet::Start(const ControllerChoice& choice) {
  const auto& known = KnownControllers();
  for (const auto& controller : controllers_) {
    PINTLE_CHECK(std::find(known.begin(), known.end(), controller->name()) != known.end(),
                 "controller_choice.cc does not list every controller");
  }
  std::erase_if(controllers_,
                [&](const auto& controller) { return !IsChosen(controller->name(), choice); });
  for (const auto& controller : controllers_) controller->Start();
}

}  // namespace pintle::client::controllers

// ControllerSet: every controller, made when this process is elected and destroyed when it no
// longer is.
//
// Destroying it drops the client first, so that nothing under way is answered, then the
// controllers.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "client/controllers/controller_choice.h"
#include "client/controllers/framework/controller.h"
#include "client/controllers/nodelifecycle/node_lifecycle.h"
#include "client/event_recorder.h"
#include "client/informer_set.h"

namespace pintle::client::controllers {

struct ControllerSetOptions {
  KubeClientOptions client;
  NodeLifecycleOptions node_lifecycle;
  std::string root_certificates;  // PEM: whom pods are to believe about API servers; may be empty
};

class ControllerSet {
 public:
  ControllerSet(Loop& loop, Transport& transport, EndpointSet& endpoints, InformerSet& informers,
                const ControllerSetOptions& options);

  // Those that are chosen; the others are forgotten.
  void Start(const ControllerChoice& choice);
  bool IsReady() const { return std::ranges::all_of(controllers_, &Controller::has_live_caches); }

 private:
  std::vector<std::unique_ptr<Controller>> controllers_;
  std::unique_ptr<EventRecorder> events_;
  std::unique_ptr<EventRecorder> scheduler_events_;
  std::unique_ptr<KubeClient> event_client_;
  std::unique_ptr<KubeClient> namespace_client_;
  std::unique_ptr<KubeClient> client_;
};

}  // namespace pintle::client::controllers

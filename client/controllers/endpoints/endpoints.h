// EndpointsController: Services and pods → Endpoints and EndpointSlices. Decisions are in
// endpoints_reconcile.h and slices_reconcile.h; this reads and writes.
//
// The Endpoints of a Service without selector are somebody else's: they are left alone, and
// mirrored into slices. Those of a deleted Service are deleted; its slices go as its dependents do.
#pragma once

#include <string>
#include <vector>

#include "client/controllers/framework/controller.h"

namespace pintle::client::controllers {

class EndpointsController final : public Controller {
 public:
  explicit EndpointsController(Context context);

 protected:
  Plan Sync(const std::string& key) override;
  void OnStarted() override;

 private:
  void EnqueueForPod(const ObjectPtr& pod);
  void Follow(const ObjectPtr& service, const ObjectPtr& endpoints, Plan& plan);
  std::vector<ObjectPtr> SelectedBy(const Json& service) const;
  std::vector<ObjectPtr> SlicesOf(const std::string& key, const char* manager) const;
  std::string ZoneOf(std::string_view node) const;

  Informer& services_;
  Informer& pods_;
  Informer& nodes_;
  Informer& endpoints_;
  Informer& slices_;
};

}  // namespace pintle::client::controllers

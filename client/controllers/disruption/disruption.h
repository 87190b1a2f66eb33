// DisruptionController: keeps the status of PodDisruptionBudgets, which evictions spend. Decisions
// are in disruption_reconcile.h.
#pragma once

#include <optional>
#include <string>

#include "client/controllers/disruption/disruption_reconcile.h"
#include "client/controllers/framework/controller.h"

namespace pintle::client::controllers {

class DisruptionController final : public Controller {
 public:
  explicit DisruptionController(Context context);

 protected:
  Plan Sync(const std::string& key) override;
  void EnqueueAll() override;

 private:
  void EnqueueForPod(const ObjectPtr& pod);
  std::optional<PodController> Find(std::string_view name_space, const Json& reference) const;

  Informer& budgets_;
  Informer& pods_;
  Informer& deployments_;
  Informer& replica_sets_;
  Informer& stateful_sets_;
  Informer& replication_controllers_;
};

}  // namespace pintle::client::controllers

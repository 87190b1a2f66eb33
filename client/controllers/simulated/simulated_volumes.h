// SimulatedVolumes: binds PersistentVolumeClaims for simulated nodes, to an existing volume or to a
// new one without storage behind it, and releases the volumes (volume_binding.h).
//
// While the cluster has a Node that is not simulated, it only cleans up its own volumes: a real pod
// must never get a volume that cannot be mounted. Thread: the Loop's. Like SimulatedNodes, it is
// independent of leader election.
#pragma once

#include <map>
#include <string>

#include "client/controllers/framework/controller.h"

namespace pintle::client::controllers {

class SimulatedVolumes final : public Controller {
 public:
  explicit SimulatedVolumes(Context context);

 protected:
  // Keys: "<namespace>/<name>" for a claim, "<name>" for a volume.
  Plan Sync(const std::string& key) override;
  void EnqueueAll() override;

 private:
  void OnClaim(const ObjectPtr& claim);
  void OnVolume(const ObjectPtr& volume);
  void EnqueueUnboundClaims();
  bool HasRealNodes() const;
  Plan SyncClaim(const std::string& key);
  Plan SyncVolume(const std::string& name);

  Informer& claims_;
  Informer& volumes_;
  Informer& classes_;
  Informer& pods_;
  Informer& nodes_;
  std::map<std::string, absl::Time> provision_at_;  // by the key of an unbound claim
};

}  // namespace pintle::client::controllers

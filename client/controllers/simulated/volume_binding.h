// The next step for a PersistentVolumeClaim or a PersistentVolume on simulated nodes. Pure.
//
// The steps are kube-controller-manager's: the volume's claimRef reserves it, then the claim names
// the volume, then both report Bound. Each write has a resourceVersion, so several processes and
// kube-controller-manager can work on the same objects.
#pragma once

#include <string_view>
#include <vector>

#include "client/controllers/framework/plan.h"

namespace pintle::client::controllers {

// The CSI driver and provisioner of the volumes that are provisioned here. No such driver exists.
inline constexpr std::string_view kSimulatedProvisioner = "simulated.pintle.dev";

struct ClaimView {
  ObjectPtr claim;
  ObjectPtr storage_class;  // null: it names none, or one that does not exist
  // The volume that it names; otherwise those that name it, and those that name no claim.
  std::vector<ObjectPtr> volumes;
  std::vector<ObjectPtr> pods;  // that use it
  bool may_provision = false;   // the cache has had time to show a volume created just before it
};
Plan ReconcileClaim(const ClaimView& view);

// `claim`: the cached one with the name in the volume's claimRef, or null.
Plan ReconcileVolume(const ObjectPtr& volume, const ObjectPtr& claim);

bool IsSimulatedVolume(const Json& volume);

}  // namespace pintle::client::controllers

#include "server/undo/plan/volume_storage.h"

#include <algorithm>
#include <string_view>

#include "object/dotted_path.h"
#include "server/undo/plan/object_rules.h"

namespace pintle::server::undo {

bool HasProvisionersFinalizer(const nlohmann::json& volume) {
  return std::ranges::any_of(Array(volume, "metadata.finalizers"), [](const nlohmann::json& each) {
    return each == "external-provisioner.volume.kubernetes.io/finalizer" ||
           each == "kubernetes.io/pv-controller";
  });
}

VolumeStorage StorageOf(const Life& volume, bool has_gaps) {
  if (!volume.last->problem.ok()) return VolumeStorage::kUnknown;
  const nlohmann::json last = volume.last->object.Unpack();
  if (Str(last, kReclaimPolicy) == "Retain" || Str(last, "spec.claimRef.uid").empty())
    return VolumeStorage::kIntact;
  // The past ends before the volume did, as a backup does.
  if (!volume.finalized || volume.removed == INT64_MAX) return VolumeStorage::kUnknown;
  // Without its finalizer, a provisioner ignores a volume whose deletion has begun (KEP-2644), so a
  // later release does not count.
  const bool is_held = HasProvisionersFinalizer(last);
  const std::string_view phase = is_held && !volume.final_phase.empty()
                                     ? std::string_view(volume.final_phase)
                                     : Str(last, "status.phase");
  // A provisioner deletes only the storage of a volume that is marked as released. So the storage
  // survives if the volume is removed while it is still bound, as by `etcdctl del` or by a person
  // who removes its finalizers.
  if (phase != "Released" && phase != "Failed")
    return has_gaps ? VolumeStorage::kUnknown : VolumeStorage::kIntact;
  // After the storage, the provisioner deletes the object and removes its finalizer. If a person
  // may have done that instead, or the provisioner has failed, nothing tells how far it had come.
  // The same holds if that write is older than the changes that were read.
  const AuthorRole role = volume.finalized->author.role();
  const bool is_by_provisioner = (role == AuthorRole::kProgram || role == AuthorRole::kComponent) &&
                                 (is_held || !volume.last->is_being_deleted);
  return phase == "Released" && is_by_provisioner ? VolumeStorage::kReclaimed
                                                  : VolumeStorage::kUnknown;
}

}  // namespace pintle::server::undo
